import Audit
import Cluster
import Glibc
import Identity
import KeyCrypto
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
    static let version = ProgramVersion.number

    let settings: NodeSettings
    let logger: Logger
    let metrics = MetricsRegistry()
    let audit: AuditLog
    let network: TLSPeerNetwork
    let cluster: ClusterNode
    let directory: DirectoryView
    let placements: PlacementTable
    let keys: KeyService
    let controllers: NodeControllers
    let federation: FederationService
    let loops: MultiThreadedEventLoopGroup
    let server: UnaryServer
    let endpoints: AssignedEndpoints
    /// What the server shows first; `identityReloader` replaces it.
    let credentials: TLSCredentials
    let identityReloader: IdentityReloader
    let drainFlag = Latch()
    /// Set when callers are let in.
    let openFlag = Latch()
    let isolation: NodeIsolation

    init(_ settings: NodeSettings, logger: Logger) throws {
        self.settings = settings
        self.logger = logger
        try SelfTest.run()
        try NodeSecrets.takeMemory(settings, logger: logger)
        let expected = settings.topology.identity(of: settings.node)
        let material = try IdentityMaterial(reading: settings.identity)
        let summary = try material.check(expecting: expected)
        credentials = try TLSCredentials(material)
        let resources = try NodeResources(settings, material, metrics: metrics, logger: logger)
        audit = resources.audit
        network = resources.network
        cluster = resources.cluster
        directory = resources.directory
        placements = resources.placements
        keys = try resources.keyService(settings)
        controllers = NodeControllers(settings, on: resources, keys: keys, logger: logger)
        isolation = Self.isolation(of: cluster, logger: logger)
        federation = FederationService(
            service: keys, controller: controllers.directory, network: network, hints: controllers.hints,
            startDrain: { [drainFlag] in
                // Whoever asks after the answer learns that this node is leaving.
                drainFlag.set()
                kill(getpid(), SIGTERM)
            }, isolation: isolation)
        loops = MultiThreadedEventLoopGroup(numberOfThreads: max(1, System.coreCount / 2))
        let refusals = RefusalLog(logger: logger)
        let end = CertificateEnd(credentials)
        server = Self.server(
            settings.descriptors.server, keys: keys, federation: federation, metrics: metrics, loops: loops,
            drainFlag: drainFlag, certificateEnd: end, onRefusal: { refusals.tell($0) })
        endpoints = AssignedEndpoints(
            of: settings.node, directory: controllers.directory, network: network, server: server, logger: logger)
        identityReloader = IdentityReloader(IdentityWatch(material, of: expected, summary: summary), logger: logger) {
            [network, server] material in
            let credentials = try TLSCredentials(material)
            try network.reload(identity: TLSIdentity(credentials))
            try server.replaceCredentials(credentials)
            end.change(to: credentials)
        }
        registerMetrics()
        if settings.descriptors.isShort {
            logger.warning(
                "few callers can be connected at a time: the process may have few open files (LimitNOFILE)",
                metadata: [
                    "descriptors": "\(settings.descriptors.limit)",
                    "connections": "\(settings.descriptors.server.maximumConnections)",
                ])
        }
    }

    private static func server(
        _ configuration: UnaryServerConfiguration, keys: KeyService, federation: FederationService,
        metrics: MetricsRegistry, loops: any EventLoopGroup, drainFlag: Latch, certificateEnd: CertificateEnd,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void
    ) -> UnaryServer {
        let operations = OperationMetrics(
            ["Encrypt", "Decrypt", "EncryptBatch", "DecryptBatch"] + KeyHandler.operations
                + FederationHandler.operations, in: metrics)
        return UnaryServer(
            services: [
                IsolationGate(CryptoHandler(service: keys, metrics: operations), isolation: federation.isolation),
                IsolationGate(
                    AsyncUnaryAdapter(KeyHandler(service: keys, metrics: operations)), isolation: federation.isolation),
                AsyncUnaryAdapter(
                    FederationHandler(
                        federation: federation, metrics: operations, version: version, startedAt: wallClock(),
                        isDraining: { drainFlag.isSet }, certificateEnds: { certificateEnd.milliseconds })),
            ], configuration: configuration, group: loops, onRefusal: onRefusal)
    }

    private static func isolation(of cluster: ClusterNode, logger: Logger) -> NodeIsolation {
        NodeIsolation(
            handOver: {
                logger.notice("leaving service for a drill")
                await cluster.drain(timeout: .seconds(5))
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
    init(_ material: IdentityMaterial) throws(TransportError) {
        try self.init(
            caPEM: Array(material.authorities.utf8), certificatePEM: Array(material.certificates.utf8),
            keyPEM: Array(material.privateKey.utf8))
        directory = material.directory.path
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
