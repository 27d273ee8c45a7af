import Logging
import Telemetry
import Transport
import UnaryGRPC

/// One socket with its key. It shares no connection, queue or state with another socket, so a key fails alone.
struct ServedSocket: Sendable {
    let configuration: SocketConfiguration
    let access: FederationAccess
    let plugin: KMSPlugin
    let server: PluginServer
    private let logger: Logger

    var name: String { configuration.name }

    /// Reads the identity and begins to connect.
    init(
        _ configuration: SocketConfiguration, limits: UnaryServerConfiguration, registry: MetricsRegistry,
        logger: Logger
    ) async throws(TransportError) {
        self.configuration = configuration
        self.logger = logger
        let metrics = SocketMetrics(socket: configuration.name, in: registry)
        access = try await FederationAccess(configuration, logger: logger, metrics: metrics)
        var timing = PluginTiming()
        timing.refresh = configuration.statusRefresh
        timing.proof = configuration.proofInterval
        plugin = KMSPlugin(upstream: access.upstream, timing: timing, logger: logger, metrics: metrics)
        server = PluginServer(plugin: plugin, allowedUsers: configuration.allowedUsers, configuration: limits)
        registerReadings(in: registry)
    }

    /// Waits until the key is proved, and serves until cancelled. Returns why the socket could not be made or kept.
    ///
    /// - Parameter onServing: called once, when the socket takes calls.
    func run(onServing: @Sendable () -> Void) async -> TransportError? {
        logger.notice("waiting for the first successful check of the key before creating the socket")
        return await withTaskGroup(of: Void.self) { group -> TransportError? in
            defer { group.cancelAll() }
            group.addTask { await access.followIdentity() }
            group.addTask { await access.countHolders() }
            do throws(CancellationError) { try await plugin.prepare() } catch { return nil }
            do throws(TransportError) {
                try await server.listen(configuration.socket)
                logger.notice("serving", metadata: [LogKey.path: "\(configuration.socket.path)"])
                onServing()
                group.addTask { await plugin.run() }
                try await server.keep(configuration.socket, logger: logger)
                return nil
            } catch {
                return error
            }
        }
    }

    /// Lets running calls finish, removes the socket, and ends the connections to the nodes.
    func close() async {
        await server.shutdown()
        await access.close()
    }
}
