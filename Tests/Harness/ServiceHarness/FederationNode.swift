package import AccessOperations
package import Audit
import Backup
package import Cluster
package import EpochOperations
package import FederationOperations
import Foundation
import InMemoryTables
package import KeyCrypto
package import KeyModel
package import KeyOperations
import KeyReplication
import Logging
package import Peering
package import Raft
package import RecoveryOperations
package import RemnantOperations
package import ServiceCore
import Storage
package import Synchronization
import Wire

/// All parts of one node.
package final class FederationNode: Sendable {
    package let name: String
    package let replica: ReplicaID
    let secrets: String
    package let auditDirectory: String
    package let network: LoopbackPeerNetwork
    package let cluster: ClusterNode
    package let placements = PlacementTable()
    package let epochs: EpochStore
    package let audit: AuditLog
    private let changes: ChangeAuditor?
    package let core: NodeCore
    package let services: KeyServices
    let distributor: EpochKeyDistributor
    let rotationController: RotationController
    package let directoryController: DirectoryController
    package let remnants: RemnantKeeper
    package let placementController: PlacementController
    package let auditBreaks = SharedFlag()
    package let clocks = ClockOffsets()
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
        network = try Self.makeNetwork(at: place, hub: hub, hello: hello)
        cluster = try Self.makeCluster(of: identity, number: number, network: network)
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

    private static func makeNetwork(at place: Int, hub: LoopbackHub, hello: PeerHello) throws -> LoopbackPeerNetwork {
        let peers = Federation.regions.indices.filter { $0 != place }.map { other in
            PeerAddress(
                name: "node-\(other + 1)", region: Federation.regions[other].name, number: UInt16(other + 1),
                host: "loopback", port: other + 1)
        }
        return try LoopbackPeerNetwork(
            hub: hub,
            configuration: PeeringConfiguration(
                trustDomain: "claviger.local", hello: hello, host: "loopback", port: place + 1),
            peers: peers, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private static func makeCluster(of identity: StoreIdentity, number: UInt16, network: LoopbackPeerNetwork) throws
        -> ClusterNode
    {
        let store = InMemoryStore()
        try store.initialize(identity)
        var shard = ShardConfiguration(
            replica: identity.replica, seed: UInt64(number), session: UInt64.random(in: 1 ... .max))
        shard.freshnessInterval = 100_000_000
        return try ClusterNode(
            configuration: shard, store: store, network: network,
            machineFor: { _ throws(ClusterError) in throw ClusterError.refused("the store of a new node is empty") },
            observer: { _ in }, fatal: { preconditionFailure("the store failed: \($0)") })
    }

    package var keys: KeyService { services.keys }
    package var crypto: CryptoService { services.crypto }
    package var rotations: RotationService { services.rotations }
    package var lifecycle: LifecycleService { services.lifecycle }
    package var imports: ImportService { services.imports }
    package var exports: ExportService { services.exports }
    package var objects: ObjectService { services.objects }
    package var publications: PublicationService { services.publications }
    package var subscriptions: SubscriptionService { services.subscriptions }
    package var policies: PolicyService { PolicyService(core: core) }
    package var grants: GrantService { GrantService(core: core) }
    package var limits: LimitService { LimitService(core: core) }
    package var aliases: AliasService { AliasService(core: core) }
    package var approvals: ApprovalService { ApprovalService(core: core) }
    package var turnover: TurnoverService { TurnoverService(core: core, remnants: remnants) }
    package var custodians: CustodianService { CustodianService(core: core) }

    package var runtime: PlacementRuntime? { placements.all.first { $0.name.rawValue == "eu" } }
    package var isRegistered: Bool { directoryController.isRegistered }
    package var hasEpochKey: Bool { epochs.get(placement: "eu", epoch: 1) != nil }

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

    /// Starts the controller of rotations, destructions and turnovers, on the clock that `clocks` moves.
    package func controlLifecycles(resync: Duration = .seconds(3600)) {
        let controller = LifecycleController(rotations: rotations) { [clocks] in
            clocks.monotonic.add(clocks.step.load(ordering: .relaxed), ordering: .relaxed).newValue
        } observe: { _, _ in
        }
        tasks.withLock { $0.append(Task { await controller.run(every: .milliseconds(20), resync: resync) }) }
    }

    /// Starts the task that hands out and fetches epoch keys.
    package func distributeEpochKeys() {
        tasks.withLock { $0.append(Task { [distributor] in await distributor.run() }) }
    }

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

    /// The context of a call that arrives now.
    package func context(
        _ principal: String = Federation.workload, token: ConsistencyToken? = nil, within: Duration = .seconds(20)
    ) -> RequestContext {
        RequestContext(
            requestID: "r", principal: principal, source: "test", door: "test", receivedAt: monotonicNow(),
            deadline: .now + within, token: token)
    }

    /// A KMIP client of a tenant in the placement.
    package func caller(
        _ tenant: String = "acme", receivesMaterial: Bool = true, in context: RequestContext? = nil
    ) throws -> ObjectCaller {
        try ObjectCaller(
            placement: PlacementName("eu"), tenant: TenantName(tenant), receivesMaterial: receivesMaterial,
            context: context ?? self.context())
    }

    /// Creates an AES key without tags.
    package func createKey(
        _ name: String = Federation.keyName, idempotencyKey: [UInt8] = [], in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await keys.createKey(
            name, algorithm: .aes256, tags: [], idempotencyKey: idempotencyKey, in: context ?? self.context())
    }

    /// Rotates the key `Federation.keyName`.
    package func rotateKey(
        expected: UInt64 = 0, idempotencyKey: [UInt8] = [], in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await rotations.rotateKey(
            Federation.keyName, expected: expected, idempotencyKey: idempotencyKey, in: context ?? self.context())
    }

    /// Enables or disables a key.
    package func setEnabled(
        _ isEnabled: Bool, key: String = Federation.keyName, expected: UInt64 = 0, in context: RequestContext? = nil
    ) async throws(KMSError) -> Written<Key> {
        try await keys.setEnabled(
            isEnabled, key: key, expected: expected, idempotencyKey: [], in: context ?? self.context())
    }

    /// Encrypts as an endpoint does: the reply is there when its record is durable.
    package func encrypt(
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

    /// Decrypts what `encrypt` has made, as an endpoint does.
    package func decrypt(_ ciphertext: [UInt8], as principal: String = Federation.workload) async throws(KMSError)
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
    package func records(_ limit: Int = 1000) throws -> [AuditRecord] {
        try AuditReader.tail(directory: auditDirectory, limit: limit).map(\.record)
    }
}

/// A node's clocks as a test moves them, in milliseconds.
package final class ClockOffsets: Sendable {
    package let wallReads = Atomic(0)
    package let wall = Atomic<Int64>(0)
    /// The clock of deadlines advances by `step` whenever it is read.
    package let monotonic = Atomic<Int64>(0)
    package let step = Atomic<Int64>(0)
}

/// A switch that a test turns while another thread looks at it.
package final class SharedFlag: Sendable {
    private let flag = Atomic<Bool>(false)

    package init() {}

    package var isSet: Bool { flag.load(ordering: .acquiring) }

    /// Turns the switch on or off.
    package func set(_ value: Bool) { flag.store(value, ordering: .releasing) }
}

/// The error that a call ends with; nil when it succeeds.
package func refusal<Value>(_ body: () async throws -> Value) async -> KMSError? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? KMSError ?? KMSError(.internalError, "\(error)")
    }
}
