import Audit
import Cluster
import FederationOperations
import Files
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
import ServiceCore
import Serving
import Synchronization
import Telemetry
import Topology
import Transport
import UnaryGRPC

/// All parts of a node, put together from its settings. Starting and stopping them in order is `NodeService`'s part.
final class Node: Sendable {
    static let version = ProgramVersion.reported

    let settings: NodeSettings
    let logger: Logger
    let metrics = MetricsRegistry()
    let startedAt = ContinuousClock.now
    let seals: NodeSeals
    let audit: AuditLog
    let network: TLSPeerNetwork
    let cluster: ClusterNode
    let fence: NodeFence
    let core: NodeCore
    var directory: DirectoryView { core.directory }
    var placements: PlacementTable { core.placements }
    let keys: KeyServices
    let runner: CallRunner
    let controllers: NodeControllers
    let federation: FederationService
    let backups: NodeBackups
    let auditing: NodeAudit
    let compliance: NodeCompliance
    let drills: NodeDrills
    let silence: Silence
    let loops: MultiThreadedEventLoopGroup
    let server: UnaryServer
    let partners: PartnerAdmission
    let http: NodeHTTP?
    let kmip: NodeKMIP?
    let publications: NodePublications
    let endpoints: AssignedEndpoints
    /// What the server shows first; `identityReloader` replaces it.
    let credentials: TLSCredentials
    let identityReloader: IdentityReloader
    let certificateEnd: CertificateEnd
    private let reporter = HealthReporter()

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
        let identity = try IdentityReloader.follow(settings.identity, expecting: expected, logger: logger)
        let material = identity.value.material
        let resources = try NodeResources(settings, material, seal: seals.keyring, metrics: metrics, logger: logger)
        seals.attach(resources)
        let admission = resources.admission
        credentials = try TLSCredentials(material, admission.callers)
        audit = resources.audit
        network = resources.network
        cluster = resources.cluster
        fence = resources.fence
        core = try resources.serviceCore(settings, logger: logger)
        keys = KeyServices(core: core)
        controllers = NodeControllers(settings, on: resources, core: core, rotations: keys.rotations, logger: logger)
        isolation = Self.isolation(of: cluster, firing: readinessTrigger, logger: logger)
        runner = CallRunner(core: core, fence: fence, isolation: isolation, metrics: metrics)
        federation = Self.federation(core: core, controllers, network: network, runner: runner, isolation: isolation)
        backups = NodeBackups(settings, on: resources, federation: federation, remnants: controllers.remnants)
        auditing = try NodeAudit(settings, on: resources, core: core, metrics: metrics, logger: logger)
        compliance = try NodeCompliance(
            settings, on: resources, core: core, lifecycle: keys.lifecycle, keyring: seals.keyring, metrics: metrics,
            logger: logger)
        silence = resources.silence
        drills = try NodeDrills(
            settings, on: resources, core: core, audit: auditing.service,
            isServing: { [runner, isolation] in !runner.isDraining && !isolation.isActive }, metrics: metrics,
            logger: logger)
        loops = MultiThreadedEventLoopGroup(numberOfThreads: settings.threads.eventLoops)
        certificateEnd = CertificateEnd(credentials)
        var handlers = Self.keyHandlers(keys, core: core, remnants: controllers.remnants) + backups.handlers
        handlers += auditing.handlers + compliance.handlers + Self.leaseHandlers(settings, core: core)
        handlers += [drills.handler, CertificateHandler(federation: federation, admission: admission)]
        handlers += Self.callerHandlers(settings, core: core, admission: admission)
        handlers += Self.federationHandlers(
            settings, federation: federation, runner: runner, certificateEnd: certificateEnd, reporter: reporter,
            remnants: controllers.remnants, directoryRemnants: controllers.directoryRemnants)
        partners = PartnerAdmission(trustDomain: expected.trustDomain, core: core)
        server = Self.server(
            of: Self.services(handlers, crypto: keys.crypto, core: core, runner: runner, reporter: reporter), settings,
            under: silence, admitting: partners, on: loops, logger: logger)
        endpoints = AssignedEndpoints(
            of: settings.node, directory: controllers.directory, network: network, server: server, logger: logger)
        http = try NodeHTTP(
            settings, core: core, keys: keys, runner: runner, identity: credentials, reporter: reporter,
            silence: silence, metrics: metrics, logger: logger)
        kmip = try NodeKMIP(
            settings, on: resources, core: core, keys: keys, runner: runner, identity: credentials, metrics: metrics,
            logger: logger)
        publications = NodePublications(core: core, keys: keys, identity: credentials, metrics: metrics, logger: logger)
        identityReloader = Self.reloader(
            settings, identity, on: resources, server: server, http: http, kmip: kmip, links: publications.links,
            end: certificateEnd, logger: logger)
        startReporting()
    }

    private func startReporting() {
        reporter.attach(self)
        registerMetrics()
        warnOfFewDescriptors()
    }

    private static func federation(
        core: NodeCore, _ controllers: NodeControllers, network: TLSPeerNetwork, runner: CallRunner,
        isolation: NodeIsolation
    ) -> FederationService {
        FederationService(
            core: core, controller: controllers.directory, network: network, hints: controllers.hints,
            startDrain: { startDrain(of: runner) }, isDraining: { runner.isDraining }, isolation: isolation)
    }

    private static func startDrain(of runner: CallRunner) {
        // Whoever asks after the answer learns that this node is leaving.
        runner.beginDrain()
        kill(getpid(), SIGTERM)
    }

    private func warnOfFewDescriptors() {
        guard settings.descriptors.isShort else { return }
        logger.warning(
            "the limit on open files (LimitNOFILE) is low, so only few callers can be connected at a time",
            metadata: [
                "descriptors": "\(settings.descriptors.limit)",
                "connections": "\(settings.descriptors.server.maximumConnections)",
            ])
    }

    /// Gives all ports, and the links to partners, their renewed credentials.
    private static func reloader(
        _ settings: NodeSettings, _ identity: FollowedFiles<CheckedIdentity>, on resources: NodeResources,
        server: UnaryServer,
        http: NodeHTTP?, kmip: NodeKMIP?, links: PartnerLinks, end: CertificateEnd, logger: Logger
    ) -> IdentityReloader {
        let admission = resources.admission
        let network = resources.network
        let renewer = CertificateRenewer(settings, logger: logger)
        return IdentityReloader(identity, admission: admission, renewer: renewer, logger: logger) { material in
            try material.checkScope(under: settings.region.jurisdictions)
            let credentials = try TLSCredentials(material, admission.callers)
            // What TLS cannot use changes nothing; and a scope is known before TLS lets anybody in for its authority.
            _ = try credentials.serverContext()
            let distrusted = try admission.adopt(material)
            try network.reload(identity: TLSIdentity(TLSCredentials(material, admission.peers)))
            try server.replaceCredentials(credentials)
            try http?.replaceIdentity(credentials)
            try kmip?.replaceIdentity(credentials)
            links.replaceIdentity(credentials)
            end.change(to: credentials)
            for connection in distrusted { connection.drain() }
        } checkOtherFiles: { isAsked in
            http?.lookAtCertificate(isAsked: isAsked)
            kmip?.lookAtCertificate(isAsked: isAsked)
        }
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
        do {
            try self.init(
                caPEM: Array(material.authorities.utf8), certificatePEM: Array(material.certificates.utf8),
                keyPEM: Array(material.privateKey.utf8))
        } catch {
            // Only the reader of files can say which one is damaged, and where.
            _ = try TLSCredentials(directory: material.directory.path)
            throw error
        }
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
