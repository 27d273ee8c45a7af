import Addressing
import NIOCore
import NIOPosix
import Transport

/// Opens the socket of one connection, and adds its handlers.
struct ClientDialer {
    let target: UnaryTarget
    let configuration: UnaryClientConfiguration
    let eventLoop: any EventLoop

    func makeConnection() -> ClientConnection {
        let (scheme, authority) =
            switch target {
            case .tls(let host, let port, _, _), .foreignTLS(let host, let port, _):
                ("https", "\(HostPort(host: host, port: port))")
            case .cleartext(let host, let port): ("http", "\(HostPort(host: host, port: port))")
            case .unixSocket: ("http", "localhost")
            }
        return ClientConnection(configuration: configuration, scheme: scheme, authority: authority)
    }

    /// On the loop. A failure ends the attempt.
    func dial(_ connection: ClientConnection, _ attempt: ConnectAttempt, _ tls: TLSContext?) {
        let installer = ClientInstaller(target: target, tls: tls)
        let bound = NIOLoopBound(connection, eventLoop: eventLoop)
        let boundAttempt = NIOLoopBound(attempt, eventLoop: eventLoop)
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(configuration.connectTimeout)
            .channelOption(.maxMessagesPerRead, value: 4)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    boundAttempt.value.channel = channel
                    try installer.install(channel, bound.value) { boundAttempt.value.fail($0) }
                }
            }
        let connected: EventLoopFuture<any Channel> =
            switch target {
            case .tls(let host, let port, _, _), .foreignTLS(let host, let port, _), .cleartext(let host, let port):
                bootstrap.channelOption(.tcpOption(.tcp_nodelay), value: 1).connect(host: host, port: port)
            case .unixSocket(let path):
                bootstrap.connect(unixDomainSocketPath: path)
            }
        connected.whenFailure { boundAttempt.value.fail(.init(connecting: $0)) }
    }
}
