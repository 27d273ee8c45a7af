package import Logging
import Telemetry
package import Transport
import UnaryGRPC

/// The whole plugin: connects, waits until the key is proved, serves, and ends cleanly.
package struct PluginRuntime: Sendable {
    private let configuration: PluginConfiguration
    private let logger: Logger

    package init(_ configuration: PluginConfiguration, logger: Logger) {
        self.configuration = configuration
        self.logger = logger
    }

    /// Runs until its task is cancelled, and waits as long for a federation that does not answer. Throws if the
    /// identity cannot be read or the socket cannot be made or kept.
    ///
    /// - Parameter onServing: called once, when the socket takes calls.
    package func run(onServing: @Sendable () -> Void = {}) async throws(TransportError) {
        let access = try await FederationAccess(configuration, logger: logger)
        var timing = PluginTiming()
        timing.refresh = configuration.statusRefresh
        timing.proof = configuration.proofInterval
        let plugin = KMSPlugin(upstream: access.upstream, timing: timing, logger: logger)
        let server = PluginServer(
            plugin: plugin, allowedUsers: configuration.allowedUsers, configuration: Self.serverConfiguration())
        logger.notice("waiting for the first successful check of the key before creating the socket")
        let failure = await withTaskGroup(of: TransportError?.self) { group -> TransportError? in
            defer { group.cancelAll() }
            group.addTask {
                await access.followIdentity()
                return nil
            }
            do throws(CancellationError) { try await plugin.prepare() } catch { return nil }
            do throws(TransportError) { try await server.listen(configuration.socket) } catch { return error }
            logger.notice("serving", metadata: [LogKey.path: "\(configuration.socket.path)"])
            onServing()
            group.addTask {
                await plugin.run()
                return nil
            }
            group.addTask {
                do throws(TransportError) {
                    try await server.keep(configuration.socket, logger: logger)
                    return nil
                } catch {
                    return error
                }
            }
            for await failure in group { if let failure { return failure } }
            return nil
        }
        if failure == nil { logger.notice("stopping") }
        await server.shutdown()
        await access.close()
        if let failure { throw failure }
    }

    /// The standard one, as far as the process may have descriptors for it. Some are kept for connections to nodes and
    /// for files.
    private static func serverConfiguration() -> UnaryServerConfiguration {
        var configuration = PluginServer.standardConfiguration
        configuration.fit(sockets: DescriptorLimit.raise() - 128)
        return configuration
    }
}
