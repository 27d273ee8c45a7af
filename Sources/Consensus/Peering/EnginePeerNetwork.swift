package import Addressing
import Logging
import NIOCore
package import Raft
import Synchronization
package import Wire

/// A peer network, whatever its bytes travel over: `TLSPeerNetwork` and `LoopbackPeerNetwork` add a transport.
// SAFETY: all properties are constants; what changes behind them is locked, or confined to the engine's loop.
package class EnginePeerNetwork: PeerNetwork, @unchecked Sendable {
    private let engine: PeerEngine
    private let transport: any PeerTransport
    private let peers: Mutex<[PeerAddress]>
    private let port = Mutex<Int?>(nil)

    /// Takes what `PeerEngine.validate` has passed.
    init(configuration: PeeringConfiguration, transport: any PeerTransport, peers: [PeerAddress], logger: Logger) {
        engine = PeerEngine(configuration: configuration, loop: transport.loop, logger: logger)
        self.transport = transport
        self.peers = Mutex(peers)
    }

    /// Listens and begins to dial. The delegate is held weakly. Throws when the address cannot be had.
    package func start(delegate: any PeerNetworkDelegate) async throws {
        let engine = self.engine
        let transport = self.transport
        let peers = self.peers.withLock { $0 }
        try await engine.loop.submit { [weak delegate] in
            engine.delegate = delegate
            engine.open(over: transport, peers: peers)
        }.get()
        let address = HostPort(host: engine.configuration.host, port: engine.configuration.port)
        let bound = try await transport.listen(at: address, for: engine)
        port.withLock { $0 = bound }
        try await engine.loop.submit { engine.dialAll() }.get()
    }

    /// Lets peers connect at one more address.
    package func listen(at address: HostPort) async throws { _ = try await transport.listen(at: address, for: engine) }

    /// Where this network listens; nil before `start`.
    package var localPort: Int? { port.withLock { $0 } }

    /// Ends all connections and the listener. With `goodbye` peers see an orderly end, without it the death of a
    /// process.
    package func shutdown(goodbye: Bool) async {
        let engine = self.engine
        guard !engine.outboxes.isShut else { return }
        engine.outboxes.shut()
        port.withLock { $0 = nil }
        await transport.stopListening()
        try? await engine.loop.submit { engine.stop(goodbye: goodbye) }.get()
        await transport.shutDown()
    }

    /// Replaces the address book: new peers are dialed, removed ones refused. Throws
    /// `PeeringError.invalidConfiguration`.
    package func update(peers: [PeerAddress]) throws(PeeringError) {
        let engine = self.engine
        try PeerEngine.validate(peers, own: engine.configuration.hello)
        self.peers.withLock { $0 = peers }
        guard !engine.outboxes.isShut else { return }
        engine.loop.execute { engine.update(peers: peers) }
    }

    /// Ends every connection without a goodbye, as the death of the process would, and dials again. For tests of
    /// failures.
    package func severConnections() {
        let engine = self.engine
        engine.loop.execute { engine.severConnections() }
    }

    /// Counters since the start.
    package var statistics: PeeringStatistics { engine.meter.snapshot }

    // MARK: PeerNetwork

    package func send(_ frames: [PeerFrame], to peer: ReplicaID) { engine.send(frames, to: peer) }

    package func isConnected(to peer: ReplicaID) -> Bool { engine.outboxes.isOpen(for: peer) }

    package func isDialed(by peer: ReplicaID) -> Bool { engine.outboxes.isDialed(by: peer) }

    package func reconsiderPeers() {
        let engine = self.engine
        guard !engine.outboxes.isShut else { return }
        engine.loop.execute { engine.reconsiderPeers() }
    }

    package func call(
        _ service: PeerService, on peer: ReplicaID, body: [UInt8], timeout: Duration
    ) async throws(PeeringError) -> [UInt8] {
        try await engine.call(service, on: peer, body: body, timeout: timeout)
    }

    package func serve(
        _ service: PeerService, _ handler: @escaping @Sendable (PeerIdentity, [UInt8]) async throws -> [UInt8]
    ) {
        engine.handlers.withLock { $0[service] = handler }
    }
}
