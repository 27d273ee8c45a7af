import Audit
import Cluster
import Glibc
import Identity
import KeyOperations
import KeyReplication
import Logging
import NIOCore
import NIOPosix
import NodeEndpoints
import Peering
import ProgramSupport
import Synchronization
import Telemetry
import Topology
import UnaryGRPC

/// All parts of a node, put together from its settings. Starting and stopping them in order is `NodeService`'s part.
final class Node: Sendable {
    static let version = ProgramVersion.reported

    let settings: NodeSettings
    let logger: Logger
    let metrics = MetricsRegistry()
    let seals: NodeSeals
    let audit: AuditLog
    let network: TLSPeerNetwork
    let cluster: ClusterNode
    let fence: NodeFence
    let directory: DirectoryView
    let placements: PlacementTable
    let keys: KeyService
    let controllers: NodeControllers
    let federation: FederationService
    let backups: NodeBackups
    let auditing: NodeAudit
    let compliance: NodeCompliance
    let loops: MultiThreadedEventLoopGroup
    let server: UnaryServer
    let endpoints: AssignedEndpoints
    /// What the server shows first; `identityReloader` replaces it.
    let credentials: TLSCredentials
    let identityReloader: IdentityReloader
    let certificateEnd: CertificateEnd
    private let reporter = HealthReporter()
    let drainFlag = Latch()
    /// Set when callers are let in.
    let openFlag = Latch()
    let isolation: NodeIsolation
    /// Fires when `readiness` may say something else.
    let readinessTrigger = Trigger()

    init(_ settings: NodeSettings, seals: NodeSeals, logger: Logger) throws {
        self.settings = settings
        self.logger = logger
        self.seals = seals
        let expected = settings.topology.identity(of: settings.node)
        let material = try IdentityMaterial(reading: settings.identity)
        let watch = IdentityWatch(material, of: expected, summary: try material.check(expecting: expected))
        let resources = try NodeResources(settings, material, seal: seals.keyring, metrics: metrics, logger: logger)
        seals.attach(resources)
        let admission = resources.admission
        credentials = try TLSCredentials(material, admission.callers)
        audit = resources.audit
        network = resources.network
        cluster = resources.cluster
        fence = resources.fence
        directory = resources.directory
        placements = resources.placements
        keys = try resources.keyService(settings, logger: logger)
        controllers = NodeControllers(settings, on: resources, keys: keys, logger: logger)
        isolation = Self.isolation(of: cluster, firing: readinessTrigger, logger: logger)
        federation = FederationService(
            service: keys, controller: controllers.directory, network: network, hints: controllers.hints,
            startDrain: { [drainFlag] in
                // Whoever asks after the answer learns that this node is leaving.
                drainFlag.set()
                kill(getpid(), SIGTERM)
            }, isolation: isolation)
        backups = NodeBackups(settings, on: resources, federation: federation)
        auditing = try NodeAudit(settings, on: resources, keys: keys, metrics: metrics, logger: logger)
        compliance = try NodeCompliance(settings, on: resources, keys: keys, metrics: metrics, logger: logger)
        loops = MultiThreadedEventLoopGroup(numberOfThreads: settings.threads.eventLoops)
        let refusals = RefusalLog(logger: logger)
        certificateEnd = CertificateEnd(credentials)
        server = Self.server(
            settings, keys: keys, federation: federation, fence: fence, metrics: metrics, loops: loops,
            drainFlag: drainFlag, certificateEnd: certificateEnd, admission: admission, reporter: reporter,
            onRefusal: { refusals.tell($0) },
            further: { [backups, auditing, compliance] in
                backups.services($0) + auditing.services($0) + compliance.services($0)
            })
        endpoints = AssignedEndpoints(
            of: settings.node, directory: controllers.directory, network: network, server: server, logger: logger)
        identityReloader = Self.reloader(settings, watch, on: resources, logger: logger) { [server, certificateEnd] in
            try server.replaceCredentials($0)
            certificateEnd.change(to: $0)
        }
        reporter.attach(self)
        registerMetrics()
        if settings.descriptors.isShort {
            logger.warning(
                "the limit on open files (LimitNOFILE) is low, so only few callers can be connected at a time",
                metadata: [
                    "descriptors": "\(settings.descriptors.limit)",
                    "connections": "\(settings.descriptors.server.maximumConnections)",
                ])
        }
    }

    /// `serve` gives the API its renewed credentials.
    private static func reloader(
        _ settings: NodeSettings, _ watch: IdentityWatch, on resources: NodeResources, logger: Logger,
        serve: @escaping @Sendable (TLSCredentials) throws -> Void
    ) -> IdentityReloader {
        let admission = resources.admission
        let network = resources.network
        let renewer = CertificateRenewer(settings, logger: logger)
        return IdentityReloader(watch, admission: admission, renewer: renewer, logger: logger) { material in
            try material.checkScope(under: settings.region.jurisdictions)
            let credentials = try TLSCredentials(material, admission.callers)
            // What TLS cannot use changes nothing; and a scope is known before TLS lets anybody in for its authority.
            _ = try credentials.serverContext()
            let distrusted = try admission.adopt(material)
            try network.reload(identity: TLSIdentity(TLSCredentials(material, admission.peers)))
            try serve(credentials)
            for connection in distrusted { connection.drain() }
        }
    }

    private static func server(
        _ settings: NodeSettings, keys: KeyService, federation: FederationService, fence: NodeFence,
        metrics: MetricsRegistry, loops: any EventLoopGroup, drainFlag: Latch, certificateEnd: CertificateEnd,
        admission: CertificateAdmission, reporter: HealthReporter,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void, further: (OperationMetrics) -> [any UnaryService]
    ) -> UnaryServer {
        let operations = OperationMetrics(
            ["Encrypt", "Decrypt", "EncryptBatch", "DecryptBatch"] + KeyHandler.operations
                + OperationsHandler.operations + LifecycleHandler.operations + AccessHandler.operations
                + FederationHandler.operations + CertificateHandler.operations + NodeBackups.operations
                + NodeAudit.operations
                + NodeCompliance.operations, in: metrics, service: keys)
        let scheduler = FairScheduler(service: keys, metrics: metrics)
        let crypto = CryptoHandler(service: keys, scheduler: scheduler, metrics: operations)
        let services: [any UnaryService] = [
            IsolationGate(crypto, isolation: federation.isolation),
            IsolationGate(KeyDispatcher(service: keys, metrics: operations), isolation: federation.isolation),
            IsolationGate(
                FairOperations(service: keys, scheduler: scheduler, metrics: operations),
                isolation: federation.isolation),
            IsolationGate(
                AsyncUnaryAdapter(LifecycleHandler(service: keys, metrics: operations)),
                isolation: federation.isolation),
            IsolationGate(
                AsyncUnaryAdapter(AccessHandler(service: keys, metrics: operations)),
                isolation: federation.isolation),
            AsyncUnaryAdapter(
                FederationHandler(
                    federation: federation, metrics: operations, version: version, startedAt: wallClock(),
                    isDraining: { drainFlag.isSet }, certificateEnds: { certificateEnd.milliseconds },
                    host: { hostState(settings, keys.cluster) }, health: { reporter.report(for: $0, groups: $1) })),
            AsyncUnaryAdapter(
                CertificateHandler(federation: federation, admission: admission, metrics: operations)),
        ]
        let gated: [any UnaryService] = (services + further(operations)).map { FenceGate($0, fence: fence) }
        let health = HealthCheckHandler(beside: gated) { reporter.isReady }
        return UnaryServer(
            services: gated + [health], configuration: settings.descriptors.server, group: loops, onRefusal: onRefusal)
    }

    private static func isolation(of cluster: ClusterNode, firing readiness: Trigger, logger: Logger) -> NodeIsolation {
        NodeIsolation(
            handOver: {
                logger.notice("leaving service for a drill")
                await cluster.drain(timeout: .seconds(5))
                readiness.fire()
                return !cluster.publishedStatuses.contains { $0.isLeader && !$0.isStopped }
            },
            takeUp: {
                cluster.endDrain()
                logger.notice("back in service")
            })
    }

    /// Milliseconds since 1970.
    static let wallClock: @Sendable () -> Int64 = { Timestamp.now().nanoseconds / 1_000_000 }
}

extension TLSCredentials {
    /// As the server shows it.
    init(_ material: IdentityMaterial, _ admission: any ConnectionAdmission) throws(TransportError) {
        try self.init(
            caPEM: Array(material.authorities.utf8), certificatePEM: Array(material.certificates.utf8),
            keyPEM: Array(material.privateKey.utf8))
        directory = material.directory.path
        self.admission = admission
    }
}

/// A flag that is set once, and read by any thread.
final class Latch: Sendable {
    private let flag = Atomic<Bool>(false)
    var isSet: Bool { flag.load(ordering: .relaxed) }
    func set() { flag.store(true, ordering: .relaxed) }
}

/// When the certificate ends that the server shows.
final class CertificateEnd: Sendable {
    private let seconds: Atomic<Int64>
    init(_ credentials: TLSCredentials) { seconds = Atomic(credentials.term.ends) }
    var milliseconds: Int64 { min(seconds.load(ordering: .relaxed), .max / 1000) * 1000 }
    func change(to credentials: TLSCredentials) { seconds.store(credentials.term.ends, ordering: .relaxed) }
}
