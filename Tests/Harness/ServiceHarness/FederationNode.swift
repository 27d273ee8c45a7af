import AccessOperations
import Audit
import Backup
import Cluster
import EpochOperations
import FederationOperations
import Foundation
import InMemoryTables
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import Logging
import Peering
import Raft
import RecoveryOperations
import RemnantOperations
import ServiceCore
import Storage
import Synchronization
import TestSupport
import Testing
import Wire

/// All parts of one node.
final class FederationNode: Sendable {
    let name: String
    let replica: ReplicaID
    let secrets: String
    let auditDirectory: String
    let network: LoopbackPeerNetwork
    let cluster: ClusterNode
    let placements = PlacementTable()
    let epochs: EpochStore
    let audit: AuditLog
    private let changes: ChangeAuditor?
    let core: NodeCore
    private let services: KeyServices
    let distributor: EpochKeyDistributor
    let rotationController: RotationController
    let directoryController: DirectoryController
    let remnants: RemnantKeeper
    let placementController: PlacementController
    let auditBreaks = SharedFlag()
    let clocks = ClockOffsets()
    private let enforcement: PlacementEnforcement
    private let tasks = Mutex<[Task<Void, Never>]>([])

    init(_ place: Int, hub: LoopbackHub, directory: String, locks: SovereigntyLocks, carriesRecords: Bool)
        throws
    {
        let region = Federation.regions[place]
        let number = UInt16(place + 1)
        name = "node-\(number)"
        secrets = directory + "/secrets"
        auditDirectory = directory + "/audit"
        try FileManager.default.createDirectory(atPath: secrets, withIntermediateDirectories: true)
        let identity = StoreIdentity(
            cluster: Federation.cluster, node: number, incarnation: 1,
            store: [UInt8](repeating: UInt8(number), count: 16))
        replica = identity.replica
        let seal = try DevFileSeal(path: secrets + "/dev-seal.key", isProduction: false)
        let nodeKeys = try NodeKeys(directory: secrets, seal: seal)
        epochs = try EpochStore(directory: secrets, cluster: Federation.cluster, replica: replica.rawValue, seal: seal)
        let hello = PeerHello(
            cluster: Federation.cluster, replica: replica, store: identity.store, node: name, region: region.name,
            sealingKey: nodeKeys.publicKey)
        let peers = Federation.regions.indices.filter { $0 != place }.map { other in
            PeerAddress(
                name: "node-\(other + 1)", region: Federation.regions[other].name, number: UInt16(other + 1),
                host: "loopback", port: other + 1)
        }
        network = try LoopbackPeerNetwork(
            hub: hub,
            configuration: PeeringConfiguration(
                trustDomain: "claviger.local", hello: hello, host: "loopback", port: place + 1),
            peers: peers, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let store = InMemoryStore()
        try store.initialize(identity)
        var shard = ShardConfiguration(replica: replica, seed: UInt64(number), session: UInt64.random(in: 1 ... .max))
        shard.freshnessInterval = 100_000_000
        cluster = try ClusterNode(
            configuration: shard, store: store, network: network,
            machineFor: { _ throws(ClusterError) in throw ClusterError.refused("the store of a new node is empty") },
            observer: { _ in }, fatal: { preconditionFailure("the store failed: \($0)") })
        var configuration = AuditConfiguration(directory: auditDirectory, node: name, region: region.name)
        configuration.reserve = 0
        configuration.probeInterval = .milliseconds(20)
        configuration.commitHook = { [auditBreaks] in if auditBreaks.isSet { throw AuditError.noSpace } }
        configuration.terminate = { _ in }
        audit = try AuditLog(configuration)
        changes = carriesRecords ? ChangeAuditor(audit: audit, configuration: configuration) : nil
        let view = DirectoryView()
        enforcement = locks.enforces(.admission) ? .strict : .off
        let wallClock: @Sendable () -> Int64 = { [clocks] in
            clocks.wallReads.add(1, ordering: .relaxed)
            return Int64(Date().timeIntervalSince1970 * 1000) + clocks.wall.load(ordering: .relaxed)
        }
        core = NodeCore(
            node: name, region: region, clusterID: Federation.cluster, cluster: cluster, placements: placements,
            directory: view, materials: try KeyUnwrapper(cluster: Federation.cluster, epochs: epochs), audit: audit,
            changes: changes, locks: locks, resourceCatalog: .withSamples, nameResolvers: [.aliases],
            random: { count in (0..<count).map { _ in UInt8.random(in: .min ... .max) } }, wallClock: wallClock)
        services = KeyServices(core: core)
        distributor = EpochKeyDistributor(core: core, keys: nodeKeys, network: network) { _, _ in }
        rotationController = RotationController(rotations: services.rotations) { _, _ in }
        let remnantStore = try RemnantStore(data: directory, cluster: Federation.cluster, seal: seal)
        remnants = RemnantKeeper(core: core, store: remnantStore, keys: nodeKeys) { _ in }
        placementController = PlacementController(core: core, remnants: remnants) { _ in }
        let entry = DirectoryNode(
            name: name, number: number, incarnation: 1, region: region.name, storeID: identity.store,
            sealingKey: nodeKeys.publicKey, peerEndpoint: "\(name):1", apiEndpoint: "\(name):2")
        directoryController = DirectoryController(
            cluster: cluster, view: view,
            start: .init(
                clusterID: Federation.cluster, regions: Federation.regions, operators: [Federation.operatorID],
                node: entry),
            wallClock: wallClock
        ) { _ in }
    }

    var keys: KeyService { services.keys }
    var crypto: CryptoService { services.crypto }
    var rotations: RotationService { services.rotations }
    var lifecycle: LifecycleService { services.lifecycle }
    var imports: ImportService { services.imports }
    var exports: ExportService { services.exports }
    var objects: ObjectService { services.objects }
    var publications: PublicationService { services.publications }
    var subscriptions: SubscriptionService { services.subscriptions }
    var policies: PolicyService { PolicyService(core: core) }
    var grants: GrantService { GrantService(core: core) }
    var limits: LimitService { LimitService(core: core) }
    var aliases: AliasService { AliasService(core: core) }
    var approvals: ApprovalService { ApprovalService(core: core) }
    var turnover: TurnoverService { TurnoverService(core: core, remnants: remnants) }
    var custodians: CustodianService { CustodianService(core: core) }

    var runtime: PlacementRuntime? { placements.all.first { $0.name.rawValue == "eu" } }
    var isRegistered: Bool { directoryController.isRegistered }
    var hasEpochKey: Bool { epochs.get(placement: "eu", epoch: 1) != nil }

    func start() async throws {
        cluster.start()
        try await network.start(delegate: cluster)
        let founders = Membership(voters: (1...3).map { ReplicaID(node: $0) }, learners: [ReplicaID(node: 4)])
        _ = try await cluster.createGroup(
            GroupSpecification(group: GroupID.directory, membership: founders),
            machine: DirectoryReplica(view: core.directory, enforcement: enforcement))
        tasks.withLock { tasks in
            tasks.append(Task { [directoryController] in await directoryController.run() })
            tasks.append(Task { [placementController] in await placementController.run() })
            tasks.append(Task { [changes, cluster] in await changes?.run(on: cluster) })
        }
    }

    func completeRotations() {
        tasks.withLock { $0.append(Task { [rotationController] in await rotationController.run() }) }
    }
    func controlLifecycles(resync: Duration = .seconds(3600)) {
        let controller = LifecycleController(rotations: rotations) { [clocks] in
            clocks.monotonic.add(clocks.step.load(ordering: .relaxed), ordering: .relaxed).newValue
        } observe: { _, _ in
        }
        tasks.withLock { $0.append(Task { await controller.run(every: .milliseconds(20), resync: resync) }) }
    }

    func distributeEpochKeys() { tasks.withLock { $0.append(Task { [distributor] in await distributor.run() }) } }

    func stop() async {
        let running = tasks.withLock { tasks in
            defer { tasks = [] }
            return tasks
        }
        for task in running { task.cancel() }
        // The last pass of the auditor needs the shard.
        if changes != nil { await running.dropFirst(2).first?.value }
        await network.shutdown(goodbye: false)
        cluster.stop()
        audit.close()
    }

    // MARK: Calls

    func context(
        _ principal: String = Federation.workload, token: ConsistencyToken? = nil, within: Duration = .seconds(20)
    ) -> RequestContext {
        RequestContext(
            requestID: "r", principal: principal, source: "test", door: "test", receivedAt: monotonicNow(),
            deadline: .now + within, token: token)
    }

    func createKey(
        _ name: String = Federation.keyName, idempotencyKey: [UInt8] = [], in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await keys.createKey(
            name, algorithm: .aes256, tags: [], idempotencyKey: idempotencyKey, in: context ?? self.context())
    }

    func rotateKey(
        expected: UInt64 = 0, idempotencyKey: [UInt8] = [], in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await rotations.rotateKey(
            Federation.keyName, expected: expected, idempotencyKey: idempotencyKey, in: context ?? self.context())
    }

    func setEnabled(
        _ isEnabled: Bool, key: String = Federation.keyName, expected: UInt64 = 0, in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await keys.setEnabled(
            isEnabled, key: key, expected: expected, idempotencyKey: [], in: context ?? self.context())
    }

    /// Encrypts as an endpoint does: the reply is there when its record is durable.
    func encrypt(
        _ plaintext: [UInt8], under key: String = Federation.keyName, version: UInt32 = 0,
        as principal: String = Federation.workload
    ) async throws(KMSError) -> EncryptReply {
        let request = EncryptRequest(key: key, version: version, plaintext: plaintext, context: [("purpose", "test")])
        let lane = try crypto.makeLane()
        return try await answer(context(principal)) { context in
            var batch = CryptoBatch(service: crypto, context: context, lane: lane)
            return batch.encrypt(request)
        }
    }

    func decrypt(_ ciphertext: [UInt8], as principal: String = Federation.workload) async throws(KMSError)
        -> DecryptReply
    {
        let request = DecryptRequest(ciphertext: ciphertext, context: [("purpose", "test")])
        let lane = try crypto.makeLane()
        return try await answer(context(principal)) { context in
            var batch = CryptoBatch(service: crypto, context: context, lane: lane)
            return batch.decrypt(request)
        }
    }

    private func answer<Value: Sendable>(_ context: RequestContext, _ ask: (RequestContext) -> AuditedResult<Value>)
        async throws(KMSError) -> Value
    {
        var batch = AuditBatch()
        var audited = ask(context)
        if let placement = audited.placementToConfirm {
            audited = ask(await core.tryQuorumRead(of: [placement], in: context))
        }
        let result = batch.take(audited)
        let settled = batch
        let failure: KMSError? = await withCheckedContinuation { continuation in
            core.recorder.write(settled.records) { continuation.resume(returning: $0) }
        }
        if let failure { throw failure }
        return try result.get()
    }

    /// The newest records of this node.
    func records(_ limit: Int = 1000) throws -> [AuditRecord] {
        try AuditReader.tail(directory: auditDirectory, limit: limit).map(\.record)
    }
}

/// A node's clocks as a test moves them, in milliseconds.
final class ClockOffsets: Sendable {
    let wallReads = Atomic(0)
    let wall = Atomic<Int64>(0)
    /// The clock of deadlines advances by `step` whenever it is read.
    let monotonic = Atomic<Int64>(0)
    let step = Atomic<Int64>(0)
}

/// A switch that a test turns while another thread looks at it.
final class SharedFlag: Sendable {
    private let flag = Atomic<Bool>(false)
    var isSet: Bool { flag.load(ordering: .acquiring) }
    func set(_ value: Bool) { flag.store(value, ordering: .releasing) }
}

/// The error that a call ends with; nil when it succeeds.
func refusal<Value>(_ body: () async throws -> Value) async -> KMSError? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? KMSError ?? KMSError(.internalError, "\(error)")
    }
}
