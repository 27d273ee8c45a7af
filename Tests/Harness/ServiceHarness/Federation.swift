import AccessOperations
import Cluster
import FederationOperations
import KeyCrypto
package import KeyModel
import KeyReplication
import Peering
import Raft
package import ServiceCore
import Storage
import TestSupport
import Wire

/// Nodes of several regions in one process, connected by streams in memory: everything of `clavigerd` but sockets and
/// RocksDB.
///
/// A federation has many threads, and test targets run side by side. So each target keeps all tests that start one in
/// a single serialized suite, which has the name `OnFederation` where it contains further suites.
package final class Federation: Sendable {
    package static let cluster = [UInt8](repeating: 7, count: 16)
    package static let operatorID = "spiffe://claviger.local/operator/ann"
    package static let workload = "spiffe://claviger.local/workload/shop"
    /// The key that most tests use.
    package static let keyName = "eu/acme/orders"
    package static let regions = [
        Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"]),
        Region(name: "eu-central", cloud: "gcp", jurisdictions: ["EU"]),
        Region(name: "eu-north", cloud: "azure", jurisdictions: ["EU"]),
        Region(name: "us-east", cloud: "aws", jurisdictions: ["US"]),
    ]

    let hub = LoopbackHub()
    private let folder: TemporaryFolder
    package let nodes: [FederationNode]
    package let eu: PlacementName

    /// Three nodes in the EU and one outside, in this order.
    private init(locks: SovereigntyLocks, carriesRecords: Bool) throws {
        folder = try TemporaryFolder()
        eu = try PlacementName("eu")
        nodes = try Self.regions.indices.map { [hub, folder] place in
            try FederationNode(
                place, hub: hub, directory: "\(folder.path)/\(place + 1)", locks: locks, carriesRecords: carriesRecords)
        }
    }

    package var holders: [FederationNode] { Array(nodes.prefix(3)) }
    package var outsider: FederationNode { nodes[3] }
    /// The leader of the placement's group.
    package var leader: FederationNode? { holders.first { $0.runtime?.status.isLeader ?? false } }
    package var followers: [FederationNode] { holders.filter { !($0.runtime?.status.isLeader ?? true) } }

    /// Starts a federation, gives placement `eu` its group in the three EU nodes, and ends everything afterwards.
    package static func run(
        opening locks: Set<SovereigntyLock> = [], founds: Bool = true, maxStaleness: Int64 = 60_000,
        completesRotations: Bool = true, carriesRecords: Bool = false, _ body: (Federation) async throws -> Void
    ) async throws {
        let federation = try Federation(locks: SovereigntyLocks(without: locks), carriesRecords: carriesRecords)
        do {
            for node in federation.nodes { try await node.start() }
            try await federation.hastenFirstElection(in: GroupID.directory, candidate: 1)
            if completesRotations { for node in federation.nodes { node.completeRotations() } }
            try await eventually("every node is in the directory") { federation.nodes.allSatisfy { $0.isRegistered } }
            if founds { try await federation.foundPlacement(maxStaleness: maxStaleness) }
            try await body(federation)
        } catch {
            await federation.stop()
            throw error
        }
        await federation.stop()
    }

    /// As `run`, with a key that every holder knows and `workload` may do everything with.
    package static func runWithKey(
        maxStaleness: Int64 = 60_000, completesRotations: Bool = true, _ body: (Federation) async throws -> Void
    ) async throws {
        try await run(maxStaleness: maxStaleness, completesRotations: completesRotations) { federation in
            try await federation.allow()
            _ = try await federation.makeKey()
            try await body(federation)
        }
    }

    /// As `run` at the highest feature level, where `workload` may do everything.
    package static func runAtHighestLevel(_ body: (Federation) async throws -> Void) async throws {
        try await run(carriesRecords: true) { federation in
            try await federation.raiseToHighestLevel()
            try await body(federation)
        }
    }

    private func stop() async {
        for node in nodes { await node.stop() }
    }

    /// Gives placement `eu` its group. The nodes at the places `distributors` hand out epoch keys.
    package func foundPlacement(running distributors: [Int] = [0, 1, 2, 3], maxStaleness: Int64 = 60_000) async throws {
        for place in distributors { nodes[place].distributeEpochKeys() }
        let first = nodes[0]
        let placement = Placement(name: eu, allowedJurisdictions: ["EU"], maxStaleness: maxStaleness)
        _ = try await first.directoryController.propose(.putPlacement(placement))
        let group = DirectoryGroup(id: 2, placement: eu, replicas: holders.map { $0.replica.rawValue })
        _ = try await first.directoryController.propose(.putGroup(group))
        try await hastenFirstElection(in: GroupID(group.id), candidate: 0)
        try await eventually("the placement has its group") {
            self.holders.allSatisfy { $0.runtime?.view.placement != nil }
        }
        if distributors.count == 4 { try await untilReady() }
    }

    /// Tells the holder at this place to campaign, so that no test waits an election timeout for a new group.
    /// The message has the group's first term, so it has no effect once any election has begun.
    private func hastenFirstElection(in group: GroupID, candidate place: Int) async throws {
        let candidate = holders[place]
        let sender = holders[(place + 1) % holders.count]
        let term = GroupSpecification.origin.term
        let message = Message(kind: .timeoutNow, to: candidate.replica, from: sender.replica, term: term)
        try await eventually("the first election of group \(group.rawValue) has begun") {
            let terms = self.holders.compactMap { $0.cluster.publishedStatus(of: group)?.term }
            guard terms.count == self.holders.count else { return false }
            sender.network.send([.message(group: group, message)], to: candidate.replica)
            return terms.contains { $0 > term }
        }
    }

    /// Waits until the epoch key is active and at every holder.
    package func untilReady() async throws {
        try await eventually("every holder is fresh and has the active epoch key") {
            self.holders.allSatisfy { node in
                node.runtime?.view.epochStatus.current != nil && node.runtime?.age(now: monotonicNow()) != nil
                    && node.hasEpochKey
            }
        }
    }

    /// Waits until this epoch is the only open one, and the only one whose key a holder has.
    package func untilOnlyEpoch(_ number: UInt32) async throws {
        try await eventually("epoch \(number) is the only one") {
            self.holders.allSatisfy {
                $0.epochs.list().map(\.id.epoch) == [number] && $0.runtime?.view.openEpochs.count == 1
            }
        }
    }

    /// Gives `workload` these actions in place of its earlier ones. The default lets it use, manage and read keys.
    package func allow(_ actions: [ActionSelector] = [.group(.use), .group(.manage), .group(.read)]) async throws {
        let policy = Policy(
            name: "shop",
            statements: [
                PolicyStatement(
                    id: "all", effect: .allow, principals: [try PrincipalPattern(parsing: Self.workload)],
                    actions: actions)
            ], document: "# What a test needs.\n")
        let written = try await nodes[0].policies.putPolicy(
            policy, placement: "eu", idempotencyKey: [], in: nodes[0].context(Self.operatorID))
        try await follow(written.token)
    }

    /// Puts the highest feature level in force at every holder, and gives `workload` every group of actions.
    package func raiseToHighestLevel() async throws {
        _ = try await nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
        try await eventually("the level is in force") {
            self.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
        }
        try await allow(ActionGroup.allCases.map { .group($0) })
    }

    /// A write that changes no key. It makes the controllers look at what no event tells of, before their resync would.
    package func wakeControllers() async throws {
        let policy = Policy(
            name: "other",
            statements: [
                PolicyStatement(
                    id: "read", effect: .allow, principals: [try PrincipalPattern(parsing: Self.operatorID)],
                    actions: [.group(.read)])
            ])
        _ = try await nodes[0].policies.putPolicy(
            policy, placement: "eu", idempotencyKey: [], in: nodes[0].context(Self.operatorID))
    }

    /// Waits until every holder has applied a write.
    package func follow(_ token: ConsistencyToken) async throws {
        try await eventually("every holder has applied the write") {
            self.holders.allSatisfy { $0.runtime.map { $0.status.applied.rawValue >= token.index } ?? false }
        }
    }

    /// A key with its first version, known to every holder.
    package func makeKey(_ name: String = keyName) async throws -> Key {
        let made = try await nodes[0].createKey(name)
        try await follow(made.token)
        return made.value
    }

    /// Every byte between this node and the others vanishes from now on.
    package func isolate(_ node: FederationNode) async {
        for other in nodes where other.name != node.name { await hub.partition(node.name, other.name) }
    }

    /// Whatever the node and the others tell each other takes this long.
    package func slow(_ node: FederationNode, by time: Duration) async {
        for other in nodes where other.name != node.name { await hub.delay(node.name, other.name, by: time) }
    }

    /// The node and the others may connect again.
    package func reconnect(_ node: FederationNode) async {
        for other in nodes where other.name != node.name {
            await hub.heal(node.name, other.name)
            await hub.cut(node.name, other.name)
        }
    }

    /// Proposes that the placement's group stands on these nodes.
    package func move(to nodes: [FederationNode]) async throws {
        _ = try await self.nodes[0].directoryController.propose(
            .setGroupReplicas(id: 2, replicas: nodes.map { $0.replica.rawValue }))
    }
}

extension SovereigntyLock {
    /// The locks to open, so that this one has to hold alone.
    package static func allBut(_ lock: SovereigntyLock) -> Set<SovereigntyLock> { Set(allCases).subtracting([lock]) }
}
