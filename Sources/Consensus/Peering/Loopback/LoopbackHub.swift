import Addressing
import NIOCore
import NIOPosix

/// Connects the loopback networks of one process, and breaks the connections on request.
// SAFETY: every property but `loop` is read and written on `loop` only.
package final class LoopbackHub: @unchecked Sendable {
    let loop: any EventLoop
    private var listeners: [Int: (transport: LoopbackTransport, engine: PeerEngine)] = [:]
    private var nextPort = 1
    private var partitions: Set<Pair> = []
    private var delays: [Pair: TimeAmount] = [:]
    private var pipes: [LoopbackPipe] = []

    /// Two node names, in order.
    struct Pair: Hashable {
        let low: String
        let high: String

        init(_ a: String, _ b: String) {
            low = min(a, b)
            high = max(a, b)
        }
    }

    package init() { loop = MultiThreadedEventLoopGroup.singleton.next() }

    /// Bytes between two nodes vanish from now on, and dials go unanswered: both sides notice by silence only.
    package func partition(_ a: String, _ b: String) async {
        await run { hub in
            hub.partitions.insert(Pair(a, b))
            for pipe in hub.pipes where pipe.pair == Pair(a, b) { pipe.isBlackholed = true }
        }
    }

    /// New connections between two nodes work again.
    package func heal(_ a: String, _ b: String) async {
        await run { $0.partitions.remove(Pair(a, b)) }
    }

    /// Bytes between two nodes take this long from now on.
    package func delay(_ a: String, _ b: String, by time: Duration) async {
        await run { $0.delays[Pair(a, b)] = TimeAmount(time) }
    }

    /// Ends every connection between two nodes without a goodbye.
    package func cut(_ a: String, _ b: String) async {
        await run { hub in
            for pipe in hub.pipes where pipe.pair == Pair(a, b) { pipe.lose() }
        }
    }

    private func run(_ body: @escaping @Sendable (LoopbackHub) -> Void) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            loop.execute {
                body(self)
                continuation.resume()
            }
        }
    }

    // MARK: On the loop

    /// Takes the engine's port, or any free one for zero; nil when it is taken.
    func listen(_ transport: LoopbackTransport, at port: Int, for engine: PeerEngine) -> Int? {
        var port = port
        if port == 0 {
            while listeners[nextPort] != nil { nextPort += 1 }
            port = nextPort
            nextPort += 1
        }
        guard listeners[port] == nil else { return nil }
        listeners[port] = (transport, engine)
        return port
    }

    func close(_ transport: LoopbackTransport) { listeners = listeners.filter { $0.value.transport !== transport } }

    func connect(_ transport: LoopbackTransport, to port: Int, for connection: PeerConnection) {
        guard let (target, engine) = listeners[port] else { return connection.pipeEnded(.connectRefused) }
        let pair = Pair(transport.name, target.name)
        // Unanswered: the connection's own handshake timer ends it.
        guard !partitions.contains(pair) else { return }
        guard let accepted = engine.accept() else { return connection.pipeEnded(.lost) }
        let near = LoopbackPipe(hub: self, connection: connection, pair: pair)
        let far = LoopbackPipe(hub: self, connection: accepted, pair: pair)
        near.other = far
        far.other = near
        pipes += [near, far]
        connection.attach(near)
        accepted.attach(far)
        accepted.secured(uri: transport.uri)
        connection.secured(uri: target.uri)
    }

    /// Runs `arrival` when bytes that leave now are there; in the order in which they left.
    func carry(_ pair: Pair, _ arrival: @escaping @Sendable () -> Void) {
        guard let delay = delays[pair] else { return loop.execute(arrival) }
        loop.scheduleTask(in: delay, arrival)
    }

    func forget(_ pipe: LoopbackPipe) { pipes.removeAll { $0 === pipe } }
}

/// One end of a stream in memory.
// SAFETY: used on the hub's event loop only.
final class LoopbackPipe: PeerPipe, @unchecked Sendable {
    private let hub: LoopbackHub
    private var connection: PeerConnection?
    let pair: LoopbackHub.Pair
    weak var other: LoopbackPipe?
    var isBlackholed = false

    init(hub: LoopbackHub, connection: PeerConnection, pair: LoopbackHub.Pair) {
        self.hub = hub
        self.connection = connection
        self.pair = pair
    }

    var remoteAddress: String { "loopback" }

    var isWritable: Bool { connection != nil }

    func write(_ bytes: ByteBuffer) {
        guard connection != nil, !isBlackholed, let other else { return }
        hub.carry(pair) {
            other.connection?.received(bytes)
            other.connection?.readCompleted()
        }
    }

    func close() {
        guard connection != nil else { return }
        connection = nil
        hub.forget(self)
        guard !isBlackholed, let other else { return }
        hub.loop.execute { other.lose() }
    }

    func sever() { close() }

    /// The stream broke: this end notices, and the other.
    func lose() {
        let connection = self.connection
        close()
        connection?.pipeEnded(.lost)
    }
}

/// Streams in memory.
final class LoopbackTransport: PeerTransport {
    private let hub: LoopbackHub
    let name: String
    /// The one URI name in the certificate, if there is just one.
    let uri: String?

    init(hub: LoopbackHub, name: String, uri: String?) {
        self.hub = hub
        self.name = name
        self.uri = uri
    }

    var loop: any EventLoop { hub.loop }

    func listen(at address: HostPort, for engine: PeerEngine) async throws -> Int {
        let port = try await loop.submit { self.hub.listen(self, at: address.port, for: engine) }.get()
        guard let port else { throw PeeringError.invalidConfiguration("port \(address.port) is taken") }
        return port
    }

    func stopListening() async { try? await loop.submit { self.hub.close(self) }.get() }

    func shutDown() async {}

    func dial(_ address: PeerAddress, for connection: PeerConnection) {
        loop.execute { self.hub.connect(self, to: address.port, for: connection) }
    }
}
