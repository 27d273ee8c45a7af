import Addressing
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
import UnaryGRPC

/// Streams over TCP and TLS 1.3.
final class TLSTransport: PeerTransport {
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop: any EventLoop
    private let timing: PeeringTiming
    private let contexts: Mutex<TLSContexts>
    private let listeners = Mutex<[any Channel]>([])

    init(timing: PeeringTiming, contexts: TLSContexts) {
        loop = group.next()
        self.timing = timing
        self.contexts = Mutex(contexts)
    }

    /// Connections from now on use these; open ones stay.
    func reload(_ fresh: TLSContexts) { contexts.withLock { $0 = fresh } }

    func listen(at address: HostPort, for engine: PeerEngine) async throws -> Int {
        let bootstrap = ServerBootstrap(group: loop)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(Self.userTimeout, value: userTimeoutMilliseconds)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let connection = engine.accept() else {
                        throw PeeringError.refused("the network does not run")
                    }
                    // Who does not read what it asked for is not read either. Not for dialed connections: two ends that
                    // both wait for the other to read would wait for ever.
                    try channel.pipeline.syncOperations.addHandler(BackPressureHandler())
                    let contexts = self.contexts.withLock { $0 }
                    try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: contexts.server))
                    try channel.pipeline.syncOperations.addHandler(
                        TLSPipe(connection: connection, contexts: contexts))
                }
            }
        do {
            let channel = try await bootstrap.bind(host: address.host, port: address.port).get()
            listeners.withLock { $0.append(channel) }
            return channel.localAddress?.port ?? address.port
        } catch {
            throw ListenError(address, code: (error as? IOError)?.errnoCode)
        }
    }

    func stopListening() async {
        for listener in listeners.withLock({ exchange(&$0, with: []) }) { try? await listener.close().get() }
    }

    func shutDown() async { try? await group.shutdownGracefully() }

    func dial(_ address: PeerAddress, for connection: PeerConnection) {
        ClientBootstrap(group: loop)
            .connectTimeout(TimeAmount(timing.handshake))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(Self.userTimeout, value: userTimeoutMilliseconds)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let contexts = self.contexts.withLock { $0 }
                    try channel.pipeline.syncOperations.addHandler(
                        NIOSSLClientHandler(context: contexts.client, serverHostname: nil))
                    try channel.pipeline.syncOperations.addHandler(
                        TLSPipe(connection: connection, contexts: contexts))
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
