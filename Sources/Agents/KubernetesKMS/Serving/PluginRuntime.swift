package import Logging
import Synchronization
import Telemetry
package import Transport
import UnaryGRPC

/// The whole plugin: connects, serves each socket as soon as its key is proved, and ends cleanly.
package struct PluginRuntime: Sendable {
    /// Descriptors that are kept for each socket's connections to nodes, and for files.
    private static let reservedDescriptors = 128

    private let configuration: PluginConfiguration
    private let version: String
    private let logger: Logger

    /// - Parameter version: the program's version, for the metrics.
    package init(_ configuration: PluginConfiguration, version: String = "", logger: Logger) {
        self.configuration = configuration
        self.version = version
        self.logger = logger
    }

    /// Runs until its task is cancelled, and waits as long for a federation that does not answer. Throws if an identity
    /// cannot be read, a port cannot be opened, or a socket cannot be made or kept. No socket is left behind.
    ///
    /// - Parameter onServing: called once for each socket when it takes calls, with the names of those that still wait.
    package func run(onServing: @escaping @Sendable ([String]) -> Void = { _ in }) async throws(TransportError) {
        try checkPlaces()
        let registry = MetricsRegistry()
        ProcessMetrics.register(in: registry, version: version, node: "")
        var sockets: [ServedSocket] = []
        var ports = PluginPorts()
        var failure: TransportError?
        do throws(TransportError) {
            for socket in configuration.sockets { sockets.append(try await connect(socket, registry: registry)) }
            try await ports.open(configuration, sockets: sockets, registry: registry, logger: logger)
            failure = await serve(sockets, onServing: onServing)
        } catch {
            failure = error
        }
        if failure == nil { logger.notice("stopping") }
        await withDiscardingTaskGroup { group in
            for socket in sockets { group.addTask { await socket.close() } }
        }
        await ports.close()
        if let failure { throw failure }
    }

    private var hasSeveralSockets: Bool { configuration.sockets.count > 1 }

    /// A socket is made only when its key works, which may be hours after the start. A mistake in its path must not
    /// wait that long to end a plugin whose other sockets are in use.
    private func checkPlaces() throws(TransportError) {
        guard hasSeveralSockets else { return }
        var names: [String: String] = [:]
        for entry in configuration.sockets {
            do throws(TransportError) {
                try entry.socket.checkPlace()
                if let twin = names.updateValue(entry.name, forKey: entry.socket.resolvedPath) {
                    throw TransportError("\(entry.socket.path) is also the socket '\(twin)'; give each its own path")
                }
            } catch {
                throw naming(entry.name, in: error)
            }
        }
    }

    private func connect(
        _ socket: SocketConfiguration, registry: MetricsRegistry
    ) async throws(TransportError) -> ServedSocket {
        var logger = logger
        if hasSeveralSockets { logger[metadataKey: "socket"] = "\(socket.name)" }
        do {
            return try await ServedSocket(socket, limits: serverLimits(), registry: registry, logger: logger)
        } catch {
            throw naming(socket.name, in: error)
        }
    }

    /// Returns the first failure of a socket, or nil when cancelled.
    private func serve(
        _ sockets: [ServedSocket], onServing: @escaping @Sendable ([String]) -> Void
    ) async -> TransportError? {
        let waiting = Mutex(sockets.map(\.name))
        let announce: @Sendable (String) -> Void = { name in
            waiting.withLock { waiting in
                waiting.removeAll { $0 == name }
                onServing(waiting)
            }
        }
        return await withTaskGroup(of: TransportError?.self) { group -> TransportError? in
            defer { group.cancelAll() }
            for socket in sockets {
                group.addTask { await socket.run { announce(socket.name) }.map { naming(socket.name, in: $0) } }
            }
            for await failure in group { if let failure { return failure } }
            return nil
        }
    }

    private func naming(_ socket: String, in error: TransportError) -> TransportError {
        hasSeveralSockets ? TransportError("socket '\(socket)': \(error)") : error
    }

    /// The standard limits, as far as one socket's share of the process's descriptors allows.
    private func serverLimits() -> UnaryServerConfiguration {
        let hasPorts = configuration.metricsAddress != nil || configuration.healthAddress != nil
        let available = DescriptorLimit.raise() - (hasPorts ? PluginPorts.maximumConnections : 0)
        var limits = PluginServer.standardConfiguration
        limits.fit(sockets: available / configuration.sockets.count - Self.reservedDescriptors)
        return limits
    }
}
