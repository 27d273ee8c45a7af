import Addressing
import Logging
import MetricsPort
import NIOCore
import NIOPosix
import Telemetry
import Transport

/// The plugin's metrics port and health port. Liveness never depends on the federation: a restart would not bring it
/// back, and a plugin that starts without it has no socket.
struct PluginPorts {
    /// The descriptors that both ports may need.
    static let maximumConnections = 2 * MetricsServer.maximumConnections

    private var servers: [MetricsServer] = []
    /// A thread of their own, because anybody who reaches a port can keep it busy.
    private var loop: MultiThreadedEventLoopGroup?

    /// Opens the ports that the configuration names. After an error, `close` closes those that are open.
    mutating func open(
        _ configuration: PluginConfiguration, sockets: [ServedSocket], registry: MetricsRegistry, logger: Logger
    ) async throws(TransportError) {
        if let address = configuration.metricsAddress {
            try await open("metricsAddress", at: address, sockets: sockets, metrics: { registry.exposition() })
            logger.notice("the metrics port is open", metadata: [LogKey.address: "\(address)"])
        }
        if let address = configuration.healthAddress, address != configuration.metricsAddress {
            try await open("healthAddress", at: address, sockets: sockets, metrics: nil)
            logger.notice("the health port is open", metadata: [LogKey.address: "\(address)"])
        }
    }

    func close() async {
        for server in servers { await server.close() }
        try? await loop?.shutdownGracefully()
    }

    private mutating func open(
        _ field: String, at address: HostPort, sockets: [ServedSocket], metrics: (@Sendable () -> String)?
    ) async throws(TransportError) {
        let loop = loop ?? MultiThreadedEventLoopGroup(numberOfThreads: 1)
        self.loop = loop
        let parts = PartProbe(placeholder: "SOCKET") { name in
            guard let socket = sockets.first(where: { $0.name == name }) else {
                return .unknown("no such socket; the sockets are \(sockets.map(\.name).joined(separator: ", "))")
            }
            return Self.problem(of: socket).map { .refuses($0) } ?? .serves
        }
        let readiness: @Sendable () -> Readiness = {
            let problems = sockets.compactMap(Self.problem)
            return Readiness(isReady: problems.isEmpty, reasons: problems)
        }
        do {
            let watched = Array(MultiThreadedEventLoopGroup.singleton.makeIterator())
            let server = try await MetricsServer.open(
                at: address, on: loop, watching: watched, metrics: metrics, readiness: readiness, parts: parts)
            servers.append(server)
        } catch {
            throw TransportError("\(field): \(error)")
        }
    }

    private static func problem(of socket: ServedSocket) -> String? {
        socket.health.problem.map { "socket \(socket.name): \($0); see the plugin's log" }
    }
}
