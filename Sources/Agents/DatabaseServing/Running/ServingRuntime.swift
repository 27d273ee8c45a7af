import Addressing
import Files
package import Logging
import MetricsPort
import NIOCore
import NIOPosix
import Telemetry
import Transport

/// The whole of `claviger-database`: its workers, its link to the federation, and its metrics port.
package struct ServingRuntime: Sendable {
    private let configuration: ServingConfiguration
    private let driver: any DatabaseDriver
    private let logger: Logger

    package init(_ configuration: ServingConfiguration, driver: any DatabaseDriver, logger: Logger) {
        self.configuration = configuration
        self.driver = driver
        self.logger = logger
    }

    /// Runs until its task is cancelled. It throws only at the start, for a file or for the metrics port.
    ///
    /// - Parameters:
    ///   - version: the program's version, for the metrics.
    ///   - onReady: called whenever the program has reached both the database and the federation again.
    package func run(version: String, onReady: @escaping @Sendable () -> Void) async throws {
        try checkPasswordFile()
        let registry = MetricsRegistry()
        ProcessMetrics.register(in: registry, version: version, node: "")
        observeCertificate(in: registry)
        let monitor = ServingMonitor(registry: registry, logger: logger, onReady: onReady)
        let link = try await FederationLink(configuration)
        let port = try await openMetricsPort(registry: registry, monitor: monitor)
        let leases = LeaseWorker(
            roles: configuration.roles, rotations: configuration.rotations, driver: driver, source: link,
            monitor: monitor)
        let rotations = RotationWorker(driver: driver, store: link, monitor: monitor)
        let rules = configuration.rotations
        await withDiscardingTaskGroup { group in
            group.addTask { await link.followFiles() }
            group.addTask { await leases.run() }
            group.addTask { await rotations.run(rules) }
        }
        logger.notice("stopping")
        await port?.close()
        await link.close()
    }

    /// Performs one rotation, whether or not it is due, and returns what is published then.
    package func rotateNow(_ rule: RotationRule, isForced: Bool) async throws -> PublishedLogin {
        try checkPasswordFile()
        let link = try await FederationLink(configuration)
        let monitor = ServingMonitor(registry: MetricsRegistry(), logger: logger)
        let worker = RotationWorker(driver: driver, store: link, monitor: monitor)
        let published = try await worker.rotateNow(rule, isForced: isForced)
        await link.close()
        return published
    }

    private func checkPasswordFile() throws(DatabaseError) {
        _ = try configuration.server.readPassword()
        guard let path = configuration.server.passwordFile, let mode = PrivateFile.permissions(of: path) else { return }
        if mode & 0o004 != 0 {
            logger.warning(
                "everybody may read the administrator's password; run chmod 600", metadata: [LogKey.path: "\(path)"])
        }
    }

    private func observeCertificate(in registry: MetricsRegistry) {
        let identity = configuration.identity
        registry.observe(MetricName.databaseCertificateExpiry, help: "When the certificate on disk expires.") {
            guard let credentials = try? TLSCredentials(directory: identity) else { return [] }
            return [MetricSample(Double(credentials.term.ends))]
        }
    }

    private func openMetricsPort(registry: MetricsRegistry, monitor: ServingMonitor) async throws -> MetricsServer? {
        guard let address = configuration.metricsAddress else { return nil }
        let readiness: @Sendable () -> Readiness = {
            let problems = monitor.problems
            return Readiness(isReady: problems.isEmpty, reasons: problems)
        }
        let parts = PartProbe(placeholder: "PART") { name in
            guard name == "rotations" else { return .unknown("no such part; the only one is rotations") }
            return monitor.hasFailingRotations ? .refuses("a rotation fails; see the program's log") : .serves
        }
        // The port has a thread of its own, because anybody who reaches it can keep it busy. It ends with the process.
        let server = try await MetricsServer.open(
            at: address, on: MultiThreadedEventLoopGroup(numberOfThreads: 1),
            watching: Array(MultiThreadedEventLoopGroup.singleton.makeIterator()), metrics: { registry.exposition() },
            readiness: readiness, parts: parts)
        logger.notice("the metrics port is open", metadata: [LogKey.address: "\(address)"])
        return server
    }
}
