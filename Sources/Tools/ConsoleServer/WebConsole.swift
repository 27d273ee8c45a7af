import Addressing
import ClientAPI
import HTTPServer
import NIOCore
import NIOPosix
import Synchronization

/// A console that listens on 127.0.0.1. It needs no node to start, or to log a browser in.
package final class WebConsole: Sendable {
    private let service: ConsoleService
    private let server: HTTP1Server

    /// Port 0 selects a free port.
    package init(_ settings: ConsoleSettings, port: Int) async throws {
        var limits = HTTPServerConfiguration()
        limits.maximumConnections = 128
        // Verifying an audit log reads all of it.
        limits.responseTimeout = .minutes(15)
        limits.drainGrace = .seconds(2)
        service = ConsoleService(ConsoleState(settings))
        server = HTTP1Server(service: service, configuration: limits, group: MultiThreadedEventLoopGroup.singleton)
        let address = try await server.listen(at: HostPort(host: "127.0.0.1", port: port))
        service.authority = "127.0.0.1:\(address.port ?? port)"
    }

    /// A link that logs one tab in. Browsers send a fragment to no server, so the code reaches no log on its way.
    package func newLink() -> String {
        "http://\(service.authority)/#code=\(service.state.logins.withLock { $0.newCode(at: .now) })"
    }

    /// Ends a running drill, so that its nodes return to service, and closes all connections.
    package func shutdown() async {
        await server.shutdown()
        await service.state.drills.shutdown()
        await service.state.map.shutdown()
        await service.state.settings.client.close()
    }
}
