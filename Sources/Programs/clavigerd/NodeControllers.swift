import EpochOperations
import FederationOperations
import KeyCrypto
import KeyModel
import KeyOperations
import LeaseOperations
import Logging
import LoginOperations
import Peering
import RemnantOperations
import SecretOperations
import ServiceCore
import Storage
import Synchronization
import Telemetry
import Topology

/// The control loops of a node: each compares what is with what should be, again and again, and does the next step.
struct NodeControllers: Sendable {
    let directory: DirectoryController
    let placements: PlacementController
    let modes: ModeController
    let remnants: RemnantKeeper
    let directoryRemnants: DirectoryRemnantKeeper
    let epochs: EpochKeyDistributor
    let rotations: RotationController
    let lifecycle: LifecycleController
    let tokens: TokenSweeper
    let schedules: SecretScheduler
    let leases: LeaseSweeper
    let hints: LeaderHints
    /// Runs apart from the others: a node needs it to join.
    let addresses: AddressBook
    private let core: NodeCore
    private let changes: ChangeAuditor

    init(
        _ settings: NodeSettings, on resources: NodeResources, core: NodeCore, rotations service: RotationService,
        logger: Logger
    ) {
        self.core = core
        changes = resources.changes
        epochs = EpochKeyDistributor(
            core: core, keys: resources.nodeKeys, network: resources.network,
            observe: Self.reporter("epoch keeper", to: logger, core.failures))
        lifecycle = LifecycleController(
            rotations: service, observe: Self.reporter("lifecycle controller", to: logger, core.failures))
        rotations = RotationController(
            rotations: service, observe: Self.reporter("rotation keeper", to: logger, core.failures))
        tokens = TokenSweeper(
            core: core, trustDomain: settings.topology.trustDomain,
            observe: Self.reporter("token sweeper", to: logger, core.failures))
        schedules = SecretScheduler(core: core, observe: Self.reporter("secret scheduler", to: logger, core.failures))
        leases = LeaseSweeper(
            core: core, trustDomain: settings.topology.trustDomain,
            observe: Self.reporter("lease sweeper", to: logger, core.failures))
        remnants = RemnantKeeper(core: core, store: resources.remnants, keys: resources.nodeKeys) { problem in
            core.failures.report(problem, during: "remnant keeper")
        }
        directoryRemnants = DirectoryRemnantKeeper(core: core, store: DirectoryRemnantStore(data: settings.data)) {
            core.failures.report($0, during: "remnant keeper")
        }
        let note = { @Sendable (problem: KMSError, controller: String) in
            core.failures.report(problem, during: controller)
            logger.debug("\(controller)", metadata: [LogKey.errorReason: "\(problem)"])
        }
        placements = PlacementController(core: core, remnants: remnants) { placement in
            logger.notice("replica and epoch keys wiped", metadata: [LogKey.placement: "\(placement)"])
        } observe: {
            note($0, "placement controller")
        }
        modes = ModeController(core: core) { note($0, "mode controller") }
        let node = settings.node
        let entry = DirectoryNode(
            name: node.name, number: node.number, incarnation: resources.identity.incarnation, region: node.region,
            storeID: resources.identity.store, sealingKey: resources.nodeKeys.publicKey,
            peerEndpoint: node.peerEndpoint, apiEndpoint: node.apiEndpoint)
        directory = DirectoryController(
            cluster: resources.cluster, view: resources.directory,
            start: .init(
                clusterID: settings.topology.clusterID, regions: settings.topology.regions.map { KeyModel.Region($0) },
                operators: settings.topology.operators.map(\.uri), node: entry),
            wallClock: Node.wallClock
        ) { note($0, "directory controller") }
        hints = LeaderHints(core: core, network: resources.network)
        addresses = AddressBook(core: core, own: PeerAddress(node), configured: settings.peers) {
            [network = resources.network] peers in
            do {
                try network.update(peers: peers)
            } catch {
                logger.error("the list of peers could not be updated", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
    }

    /// What no election or repetition mends is an error, logged once a minute; the rest is for debugging.
    static func reporter(_ who: String, to logger: Logger, _ failures: FailureLog)
        -> @Sendable (any Error, PlacementName) -> Void
    {
        let last = Mutex<[PlacementName: ContinuousClock.Instant]>([:])
        return { error, placement in
            if let error = error as? KMSError, error.cause != nil, !Task.isCancelled {
                failures.report(error, during: who)
            }
            let lasts = [nil, .corruption, .internalError, .quotaExceeded].contains((error as? KMSError)?.code)
            let isDue = last.withLock { last in
                guard lasts, !Task.isCancelled, last[placement].map({ .now - $0 > .seconds(60) }) ?? true else {
                    return false
                }
                last[placement] = .now
                return true
            }
            logger.log(
                level: isDue ? .error : .debug, "\(who)",
                metadata: [LogKey.placement: "\(placement)", LogKey.errorReason: "\(error)"])
        }
    }

    /// All of them until cancelled.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await directory.run() }
            group.addTask { await placements.run() }
            group.addTask { await modes.run() }
            group.addTask { await remnants.run() }
            group.addTask { await directoryRemnants.run() }
            group.addTask { await epochs.run() }
            group.addTask { await rotations.run() }
            group.addTask { await lifecycle.run() }
            group.addTask { await tokens.run() }
            group.addTask { await schedules.run() }
            group.addTask { await leases.run() }
            group.addTask { await hints.run() }
            group.addTask { await core.recorder.recordRepeats() }
            group.addTask { await changes.run(on: core.cluster) }
            group.addTask { await core.materials.wipeIdleKeys() }
            await group.waitForAll()
        }
    }
}
