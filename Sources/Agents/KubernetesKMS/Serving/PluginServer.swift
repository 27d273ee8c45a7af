package import Logging
import NIOCore
import NIOPosix
import Telemetry
package import Transport
package import UnaryGRPC

/// One unix socket of the plugin.
package struct PluginServer: Sendable {
    private let server: UnaryServer

    package init(
        plugin: KMSPlugin, allowedUsers: Set<UInt32>? = nil,
        configuration: UnaryServerConfiguration = PluginServer.standardConfiguration
    ) {
        server = UnaryServer(
            services: [KMSService(plugin: plugin, allowedUsers: allowedUsers)], configuration: configuration,
            group: MultiThreadedEventLoopGroup.singleton)
    }

    /// Many more streams and connections than API servers on one host have, and messages no longer than the contract
    /// allows: a seed, or a ciphertext with key_id and 32 KiB of annotations.
    package static var standardConfiguration: UnaryServerConfiguration {
        var configuration = UnaryServerConfiguration()
        configuration.maximumStreams = 4096
        configuration.maximumConnections = 4096
        configuration.maximumMessageBytes = 64 << 10
        configuration.maximumReplyBytes = 64 << 10
        configuration.maximumBufferedBytes = 8 << 20
        configuration.drainGrace = .seconds(5)
        return configuration
    }

    /// Makes the socket. A socket that nobody answers on is replaced, a running one is not.
    package func listen(_ socket: UnixSocketOptions) async throws(TransportError) {
        try await server.listen(unixSocket: socket)
    }

    /// Whether callers reach this server at the path.
    func isFound(at path: String) -> Bool { server.isFound(atUnixSocket: path) }

    /// Makes the socket anew whenever its file or directory was taken away, until cancelled. Throws once that has
    /// failed for `patience`: nobody can call a plugin without a socket, and whoever starts it again may make the
    /// directory.
    package func keep(
        _ socket: UnixSocketOptions, lookInterval: Duration = .seconds(1), patience: Duration = .seconds(5),
        logger: Logger
    ) async throws(TransportError) {
        try await server.keep(unixSocket: socket, lookInterval: lookInterval, patience: patience) {
            logger.warning("the socket was removed, and is created again", metadata: [LogKey.path: "\(socket.path)"])
        }
    }

    /// Says GOAWAY, lets running calls finish, and removes the socket.
    package func shutdown() async { await server.shutdown() }
}
