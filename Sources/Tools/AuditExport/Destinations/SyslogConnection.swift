import Addressing
import Administration
import Glibc
import NIOCore
import NIOPosix
import NIOSSL
import Retrying
import Synchronization

/// One connection to a syslog collector, which notes when and how the collector ends it.
final class SyslogConnection {
    /// How long a collector may take to read a page, and to close.
    private static let patience = Duration.seconds(30)

    let opened = ContinuousClock.now
    private let channel: any Channel
    private let observer: ConnectionObserver

    private init(channel: any Channel, observer: ConnectionObserver) {
        self.channel = channel
        self.observer = observer
    }

    deinit { channel.close(promise: nil) }

    /// Without `tls` the connection is plain.
    static func open(to collector: HostPort, tls: NIOSSLContext?) async throws -> SyslogConnection {
        // An address is compared with the certificate, but is no name for the handshake.
        let name = HostKind(collector.host) == .name ? collector.host : nil
        // A name with several addresses gets a channel for each attempt, and each needs an observer of its own.
        let (channel, observer) = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(.seconds(10))
            .connect(host: collector.host, port: collector.port) { channel in
                channel.eventLoop.makeCompletedFuture { () -> (any Channel, ConnectionObserver) in
                    let pipeline = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: name)) }
                    let observer = ConnectionObserver()
                    try pipeline.addHandler(observer)
                    return (channel, observer)
                }
            }
        return SyslogConnection(channel: channel, observer: observer)
    }

    /// Returns when the kernel has the bytes.
    func send(_ frames: ByteBuffer) async throws {
        let earlier = observer.events.writes
        channel.writeAndFlush(frames).whenSuccess { [observer] in observer.noteWrite() }
        let events = try await wait(until: .now + Self.patience) { $0.writes > earlier || $0.closed != nil }
        guard events.closed == nil else { throw Self.closedEarly }
        guard events.writes > earlier else {
            throw DeliveryFailure(description: "the server did not accept the records within 30 seconds")
        }
    }

    /// Throws if the collector closes the connection before the deadline.
    func requireOpen(until deadline: ContinuousClock.Instant) async throws {
        guard try await wait(until: deadline, for: { $0.closed != nil }).closed == nil else { throw Self.closedEarly }
    }

    /// Ends this side of the connection, and returns how much later the collector closed its side in order.
    func finish() async throws -> Duration {
        let ended = ContinuousClock.now
        channel.close(mode: .output, promise: nil)
        guard let closed = try await wait(until: ended + Self.patience, for: { $0.closed != nil }).closed else {
            throw DeliveryFailure(
                description: "the server did not accept the records and close the connection within 30 seconds")
        }
        guard closed > ended else { throw Self.closedEarly }
        return closed - ended
    }

    private static let closedEarly = DeliveryFailure(
        description:
            "the server closed the connection unexpectedly. Check its log for a refused sender or client certificate, "
            + "a port that expects TLS, a message above its size limit, or a proxy that reaches no collector")

    /// Returns the events when they meet the condition, or at the deadline. Throws the connection's error.
    private func wait(
        until deadline: ContinuousClock.Instant, for condition: (ConnectionObserver.Events) -> Bool
    ) async throws -> ConnectionObserver.Events {
        var backoff = Backoff(first: .milliseconds(1), longest: .milliseconds(20))
        while true {
            let events = observer.events
            if let failure = events.failure {
                // A collector that closes with unread bytes resets the connection.
                let isReset = (failure as? IOError).map { [ECONNRESET, EPIPE].contains($0.errnoCode) } ?? false
                throw isReset ? Self.closedEarly : failure
            }
            if condition(events) || ContinuousClock.now >= deadline { return events }
            try await Task.sleep(for: backoff.next())
        }
    }
}

/// Records what happens on a channel, for a task that looks at it later.
private final class ConnectionObserver: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    struct Events {
        var writes = 0
        var failure: (any Error)?
        var closed: ContinuousClock.Instant?
    }

    private let state = Mutex(Events())

    var events: Events { state.withLock { $0 } }

    func noteWrite() { state.withLock { $0.writes += 1 } }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let problem =
            "the server sent a response, which syslog collectors never do. Check the port, and whether it expects TLS"
        errorCaught(context: context, error: DeliveryFailure(description: problem))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Many collectors end TLS without its closing message.
        if case NIOSSLError.uncleanShutdown = error { return }
        state.withLock { $0.failure = $0.failure ?? error }
    }

    func channelInactive(context: ChannelHandlerContext) { state.withLock { $0.closed = .now } }
}
