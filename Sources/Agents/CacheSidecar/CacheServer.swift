package import Addressing
import ClavigerClient
package import ClientAPI
package import Logging
import MetricsPort
import NIOCore
import NIOPosix
import Telemetry
package import Transport
import UnaryGRPC

/// A `DataKeyCache` behind a Unix socket, for applications in any language.
package final class CacheServer: Sendable {
    /// What the operator chooses.
    package struct Settings: Sendable {
        /// An entry has its context, so this also bounds the memory.
        package static let capacities = 1...100_000
        package static let defaultCapacity = DataKeyCache.defaultCapacity

        package var socket: UnixSocketOptions
        /// The user IDs that may call, as the kernel names them. Nil admits whoever can open the socket.
        package var allowedUsers: Set<UInt32>?
        package var capacity = Settings.defaultCapacity
        /// Where `/metrics` and the probes are served, if anywhere.
        package var metricsAddress: HostPort?

        package init(socket: UnixSocketOptions) { self.socket = socket }
    }

    /// The requests that are still arriving, and the replies that are not read yet, over all connections. Buffers can
    /// be twice as large as their contents. With `CacheService.waitingBytes`, that fits the manifest's 512 MiB.
    private static let arrivingBytes = 48 << 20
    private static let unreadBytes = 96 << 20
    /// Descriptors for the connections to nodes, for the metrics port, and for files.
    private static let reservedDescriptors = 192

    private let settings: Settings
    private let server: UnaryServer
    private let registry: MetricsRegistry
    private let logger: Logger

    /// - Parameter descriptors: how many files the process may have open.
    package init(_ settings: Settings, client: FailoverClient, descriptors: Int, logger: Logger) {
        let registry = MetricsRegistry()
        let cache = DataKeyCache(
            source: FederationDataKeys(client: client), capacity: settings.capacity,
            maximumCalls: CacheService.waitingCalls)
        let service = CacheService(
            cache: cache, allowedUsers: settings.allowedUsers, metrics: SidecarMetrics(of: cache, in: registry),
            logger: logger)
        var limits = UnaryServerConfiguration()
        limits.maximumMessageBytes = CacheRequest.maximumBytes
        // A client with one connection must have streams left for hits while its misses wait.
        limits.maximumStreams = 2 * CacheService.waitingCalls
        limits.bufferBudget = ByteBudget(limit: Self.arrivingBytes)
        limits.heldReplies.callerBytes = Self.unreadBytes
        limits.heldReplies.serverBytes = Self.unreadBytes
        limits.drainGrace = .seconds(5)
        limits.fit(sockets: descriptors - Self.reservedDescriptors)
        server = UnaryServer(services: [service], configuration: limits, group: MultiThreadedEventLoopGroup.singleton)
        self.settings = settings
        self.registry = registry
        self.logger = logger
    }

    /// Serves until the task is cancelled, and then lets running calls finish and removes the socket.
    package func run(whenReady: () throws -> Void) async throws {
        let port = try await openMetricsPort()
        var failure: (any Error)?
        do {
            try await server.listen(unixSocket: settings.socket)
            try whenReady()
            try await server.keep(unixSocket: settings.socket) {
                logger.warning(
                    "the socket was removed, and is created again", metadata: [LogKey.path: "\(settings.socket.path)"])
            }
        } catch {
            failure = error
        }
        // This task may be cancelled, and running calls must still get their time.
        let closing = Task { [server] in
            await server.shutdown()
            await port?.close()
        }
        await closing.value
        if let failure { throw failure }
    }

    /// Readiness does not depend on the federation, because cached entries serve through an outage.
    private func openMetricsPort() async throws -> MetricsServer? {
        guard let address = settings.metricsAddress else { return nil }
        let readiness: @Sendable () -> Readiness = { [self] in
            let isReady = server.isFound(atUnixSocket: settings.socket.path)
            return Readiness(isReady: isReady, reasons: isReady ? [] : ["the socket is not there"])
        }
        let parts = PartProbe(placeholder: "socket") { name in
            guard name == "socket" else { return .unknown("the only part is socket") }
            return readiness().isReady ? .serves : .refuses("the socket is not there")
        }
        // The port has a thread of its own, because anybody who reaches it can keep it busy.
        let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        do {
            return try await MetricsServer.open(
                at: address, on: loop, watching: Array(MultiThreadedEventLoopGroup.singleton.makeIterator()),
                metrics: { [registry] in registry.exposition() }, readiness: readiness, parts: parts)
        } catch {
            throw TransportError("the metrics port cannot be opened: \(error)")
        }
    }
}
