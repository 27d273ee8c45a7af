import Addressing
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
import Transport

/// Streams over TCP and TLS 1.3.
final class TLSTransport: PeerTransport {
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop: any EventLoop
    private let timing: PeeringTiming
    private let contexts: Mutex<TLSContexts>
    private let listener: Listener
    private let silence: Silence?

    init(timing: PeeringTiming, contexts: TLSContexts, silence: Silence?) {
        loop = group.next()
        var options = ListenerOptions(backlog: 256)
        options.silence = silence
        listener = Listener(group: loop, options: options)
        self.silence = silence
        self.timing = timing
        self.contexts = Mutex(contexts)
    }

    /// Connections from now on use these; open ones stay.
    func reload(_ fresh: TLSContexts) { contexts.withLock { $0 = fresh } }

    func listen(at address: HostPort, for engine: PeerEngine) async throws -> Int {
        let bound = try await listener.listen(at: address) { channel in
            try channel.syncOptions?.setOption(Self.userTimeout, value: self.userTimeoutMilliseconds)
            guard let connection = engine.accept() else { throw PeeringError.refused("the network does not run") }
            let tls = self.contexts.withLock { $0.server }
            try channel.pipeline.syncOperations.addHandlers(
                NIOSSLServerHandler(context: tls.ssl), TLSPipe(connection: connection, tls: tls))
        }
        return bound.port ?? address.port
    }

    func stopListening() async { await listener.close() }

    func shutDown() async { try? await group.shutdownGracefully() }

    /// Unlike an accepted connection, a dialed one keeps reading while its output waits. If both ends stopped reading,
    /// each would wait for the other forever.
    func dial(_ address: PeerAddress, for connection: PeerConnection) {
        guard silence?.isActive != true else {
            return loop.execute { connection.pipeEnded(.unreachable(.timedOut)) }
        }
        ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(timing.handshake))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(Self.userTimeout, value: userTimeoutMilliseconds)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try self.silence?.cover(channel)
                    let tls = self.contexts.withLock { $0.client }
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: tls.ssl, serverHostname: nil),
                        TLSPipe(connection: connection, tls: tls))
                }
            }
            .connect(host: address.host, port: address.port)
            .whenFailure { connection.pipeEnded(Self.end(for: $0)) }
    }

    /// TCP_USER_TIMEOUT (RFC 5482): sent bytes that stay unacknowledged this long end the connection.
    private static let userTimeout = ChannelOptions.Types.SocketOption(
        level: .tcp, name: NIOBSDSocket.Option(rawValue: 18))

    private var userTimeoutMilliseconds: SocketOptionValue {
        let parts = timing.silence.components
        return SocketOptionValue(clamping: max(parts.seconds, 0)) &* 1000
            &+ SocketOptionValue(clamping: parts.attoseconds / 1_000_000_000_000_000)
    }

    private static func end(for error: any Error) -> PipeEnd {
        let cause = ConnectionFailure.Cause(connecting: error)
        return cause == .refused ? .connectRefused : .unreachable(cause)
    }
}
