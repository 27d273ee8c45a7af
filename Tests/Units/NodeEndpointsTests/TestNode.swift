import AccessOperations
import Audit
import Backup
import ClientAPI
import Cluster
import EpochOperations
import FederationOperations
import Foundation
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import Logging
import NIOCore
import NIOPosix
import NodeEndpoints
import Peering
import Raft
import RemnantOperations
import ServiceCore
import Serving
import Sovereignty
import Storage
import SwiftProtobuf
import Synchronization
import Telemetry
import TestSupport
import Testing
import UnaryGRPC
import Wire

/// One node that is a whole federation and serves keys at a port of this machine. It ends with its last holder.
final class TestNode: Sendable {
    static let nodeID = "spiffe://claviger.local/region/eu-west/node/node-1"
    static let operatorID = "spiffe://claviger.local/operator/ann"
    static let workload = "spiffe://claviger.local/workload/shop"

    static let methods = ["Encrypt", "Decrypt", "EncryptBatch", "DecryptBatch"]

    let core: NodeCore
    let services: KeyServices
    let runner: CallRunner
    var keys: KeyService { services.keys }
    var crypto: CryptoService { services.crypto }
    var rotations: RotationService { services.rotations }
    var lifecycle: LifecycleService { services.lifecycle }
    var policies: PolicyService { PolicyService(core: core) }
    var limits: LimitService { LimitService(core: core) }
    let registry = MetricsRegistry()
    let auditDirectory: String
    let disk: BreakingDisk
    private let authority: TestAuthority
    private let folder: TemporaryFolder
    private let network: LoopbackPeerNetwork
    private let cluster: ClusterNode
    private let audit: AuditLog
    private let controllers: (DirectoryController, PlacementController, EpochKeyDistributor)
    let server: UnaryServer
    private let port = Atomic(0)
    private let tasks = Mutex<[Task<Void, Never>]>([])

    /// A node with key `eu/acme/orders`, which `workload` may use.
    static func started(
        isolation: NodeIsolation = NodeIsolation(handOver: { true }, takeUp: {}), handlers: [any NativeHandler] = []
    ) async throws -> TestNode {
        let node = try TestNode(isolation: isolation, handlers: handlers)
        try await node.start()
        return node
    }

    private init(isolation: NodeIsolation, handlers: [any NativeHandler]) throws {
        folder = try TemporaryFolder()
        let directory = folder.path
        auditDirectory = directory + "/audit"
        authority = try TestAuthority()
        let clusterID = [UInt8](repeating: 7, count: 16)
        let region = Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"])
        let identity = StoreIdentity(cluster: clusterID, node: 1, incarnation: 1, store: clusterID)
        let seal = try DevFileSeal(path: directory + "/dev-seal.key", isProduction: false)
        let nodeKeys = try NodeKeys(directory: directory, seal: seal)
        let epochs = try EpochStore(
            directory: directory, cluster: clusterID, replica: identity.replica.rawValue, seal: seal)
        let hello = PeerHello(
            cluster: clusterID, replica: identity.replica, store: clusterID, node: "node-1", region: "eu-west",
            sealingKey: nodeKeys.publicKey)
        network = try LoopbackPeerNetwork(
            hub: LoopbackHub(),
            configuration: PeeringConfiguration(trustDomain: "claviger.local", hello: hello, host: "loopback", port: 1),
            peers: [], logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let store = InMemoryStore()
        try store.initialize(identity)
        var shard = ShardConfiguration(replica: identity.replica, seed: 1, session: UInt64.random(in: 1 ... .max))
        // A sole voter cannot lose the lead, so the timeout only delays its start.
        shard.electionTicks = shard.heartbeatTicks + 1
        cluster = try ClusterNode(
            configuration: shard, store: store, network: network,
            machineFor: { _ throws(ClusterError) in throw ClusterError.refused("the store of a new node is empty") },
            observer: { _ in }, fatal: { preconditionFailure("the store failed: \($0)") })
        let broken = BreakingDisk()
        disk = broken
        var configuration = AuditConfiguration(directory: auditDirectory, node: "node-1", region: "eu-west")
        configuration.reserve = 0
        configuration.probeInterval = .milliseconds(20)
        configuration.commitHook = { try broken.commit() }
        audit = try AuditLog(configuration)
        let wallClock: @Sendable () -> Int64 = { Int64(Date().timeIntervalSince1970 * 1000) }
        let view = DirectoryView()
        core = NodeCore(
            node: "node-1", region: region, clusterID: clusterID, cluster: cluster, placements: PlacementTable(),
            directory: view, materials: try KeyUnwrapper(cluster: clusterID, epochs: epochs), audit: audit,
            random: { count in (0..<count).map { _ in UInt8.random(in: .min ... .max) } }, wallClock: wallClock)
        let entry = DirectoryNode(
            name: "node-1", number: 1, incarnation: 1, region: "eu-west", storeID: clusterID,
            sealingKey: nodeKeys.publicKey, peerEndpoint: "node-1:1", apiEndpoint: "node-1:2")
        let remnantStore = try RemnantStore(data: directory, cluster: clusterID, seal: seal)
        let remnants = RemnantKeeper(core: core, store: remnantStore, keys: nodeKeys) { _ in }
        controllers = (
            DirectoryController(
                cluster: cluster, view: view,
                start: .init(clusterID: clusterID, regions: [region], operators: [Self.operatorID], node: entry),
                wallClock: wallClock, observe: { _ in }),
            PlacementController(core: core, remnants: remnants, observe: { _ in }),
            EpochKeyDistributor(core: core, keys: nodeKeys, network: network, observe: { _, _ in })
        )
        services = KeyServices(core: core)
        let fence = NodeFence(node: "node-1", cluster: cluster, directory: view)
        runner = CallRunner(core: core, fence: fence, isolation: isolation, metrics: registry, windowFactor: 1)
        server = Self.server(of: services, core: core, runner: runner, handlers: handlers)
    }

    private static func server(
        of services: KeyServices, core: NodeCore, runner: CallRunner, handlers: [any NativeHandler]
    ) -> UnaryServer {
        let own: [any NativeHandler] = [
            OperationsHandler(service: services.crypto, imports: services.imports, exports: services.exports),
            KeyHandler(
                keys: services.keys, rotations: services.rotations, policies: PolicyService(core: core),
                clusterID: core.clusterID),
        ]
        var served: [any UnaryService] = [CryptoHandler(service: services.crypto, core: core, runner: runner)]
        for handler in own + handlers { served.append(NativeService(handler, runner: runner)) }
        return UnaryServer(services: served, group: MultiThreadedEventLoopGroup.singleton)
    }

    private func start() async throws {
        cluster.start()
        try await network.start(delegate: cluster)
        let membership = Membership(voters: [cluster.replica])
        _ = try await cluster.createGroup(
            GroupSpecification(group: GroupID.directory, membership: membership),
            machine: DirectoryReplica(view: core.directory))
        let (directory, placements, epochs) = controllers
        tasks.withLock {
            $0 = [Task { await directory.run() }, Task { await placements.run() }, Task { await epochs.run() }]
        }
        try await eventually("the node is in the directory") { directory.isRegistered }
        let eu = try PlacementName("eu")
        _ = try await directory.propose(
            .putPlacement(Placement(name: eu, allowedJurisdictions: ["EU"], replicas: 1, survive: .node)))
        _ = try await directory.propose(
            .putGroup(DirectoryGroup(id: 2, placement: eu, replicas: [cluster.replica.rawValue])))
        try await eventually("the placement is ready") {
            let runtime = self.core.placements[eu]
            return runtime?.view.epochStatus.current != nil && runtime?.age(now: monotonicNow()) != nil
        }
        let policy = Policy(
            name: "shop",
            statements: [
                PolicyStatement(
                    id: "all", effect: .allow, principals: [try PrincipalPattern(parsing: Self.workload)],
                    actions: [.group(.use), .group(.manage)])
            ])
        _ = try await policies.putPolicy(policy, placement: "eu", idempotencyKey: [], in: context(Self.operatorID))
        _ = try await keys.createKey(
            "eu/acme/orders", algorithm: .aes256, tags: [], idempotencyKey: [], in: context(Self.workload))
        let address = try await server.listen(host: "127.0.0.1", port: 0, credentials: try authority.issue(Self.nodeID))
        port.store(address.port ?? 0, ordering: .releasing)
    }

    deinit {
        for task in tasks.withLock({ $0 }) { task.cancel() }
        Task { [server, network, cluster, audit, folder] in
            await server.shutdown()
            await network.shutdown(goodbye: false)
            cluster.stop()
            audit.close()
            withExtendedLifetime(folder) {}
        }
    }

    func context(_ principal: String) -> RequestContext {
        RequestContext(
            requestID: "r", principal: principal, source: "test", door: "test", receivedAt: monotonicNow(),
            deadline: .now + .seconds(20))
    }

    func client(as principal: String = workload) throws -> UnaryClient {
        try UnaryClient(
            target: .tls(
                host: "127.0.0.1", port: port.load(ordering: .acquiring), credentials: try authority.issue(principal),
                accepts: { $0 == Self.nodeID }),
            configuration: .init(), eventLoop: MultiThreadedEventLoopGroup.singleton.any())
    }

    /// The value of a metric without labels.
    func metric(_ name: String) -> Int? {
        let line = registry.exposition().split(separator: "\n").first { $0.hasPrefix(name + " ") }
        return line.flatMap { Int($0.dropFirst(name.count + 1)) }
    }

    func raiseFeatureLevel() async throws {
        _ = try await controllers.0.propose(.raiseFeatureLevel(FeatureLevel.highest))
        try await eventually("the placement has the level") {
            self.core.placements.all.first?.view.featureLevel == FeatureLevel.highest
        }
    }

    func recordCount() throws -> Int { try AuditReader.tail(directory: auditDirectory, limit: 5000).count }
}

/// A disk that a test fills or stalls while the audit thread writes to it.
final class BreakingDisk: Sendable {
    private let flag = Atomic<Bool>(false)
    private let isStalled = Atomic<Bool>(false)
    func fill(_ value: Bool) { flag.store(value, ordering: .releasing) }
    func stall(_ value: Bool) { isStalled.store(value, ordering: .releasing) }

    func commit() throws {
        while isStalled.load(ordering: .acquiring) { usleep(1000) }
        if flag.load(ordering: .acquiring) { throw AuditError.noSpace }
    }
}

extension UnaryClient {
    /// One call of the key service with messages as they are.
    func call<Reply: SwiftProtobuf.Message>(
        _ method: String, _ message: some SwiftProtobuf.Message, as: Reply.Type = Reply.self
    ) async throws -> Reply {
        let body = ByteBuffer(bytes: try message.serializedBytes() as [UInt8])
        return try Reply(serializedBytes: Array(try await raw(method, body).readableBytesView))
    }

    @discardableResult
    func encrypt(_ request: Claviger_V1_EncryptRequest) async throws -> Claviger_V1_EncryptResponse {
        try await call("Encrypt", request)
    }

    func decrypt(_ request: Claviger_V1_DecryptRequest) async throws -> Claviger_V1_DecryptResponse {
        try await call("Decrypt", request)
    }

    func raw(_ method: String, _ body: ByteBuffer) async throws -> ByteBuffer {
        try await call("/claviger.v1.KeyService/\(method)", body, deadline: .now() + .seconds(20))
    }
}

/// The status that a call fails with, or nil if it succeeds.
func failure<Value>(_ body: () async throws -> Value) async -> GRPCStatus? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? GRPCStatus ?? GRPCStatus(.unknown, "\(error)")
    }
}
