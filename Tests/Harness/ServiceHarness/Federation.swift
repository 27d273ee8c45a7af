import AccessOperations
import Audit
import Cluster
import FederationOperations
import Foundation
import KeyCrypto
import KeyModel
import KeyReplication
import Logging
import Peering
import Raft
import ServiceCore
import Storage
import Synchronization
import TestSupport
import Testing
import Wire

/// All suites of this target, one test after the other, because a federation has threads enough of its own.
@Suite("Use cases", .serialized, .timeLimit(.minutes(5)))
struct Operations {}

/// Nodes of several regions in one process, connected by streams in memory: everything of `clavigerd` but sockets and
/// RocksDB.
final class Federation: Sendable {
    static let cluster = [UInt8](repeating: 7, count: 16)
    static let operatorID = "spiffe://claviger.local/operator/ann"
    static let workload = "spiffe://claviger.local/workload/shop"
    /// The key that most tests use.
    static let keyName = "eu/acme/orders"
    static let regions = [
        Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"]),
        Region(name: "eu-central", cloud: "gcp", jurisdictions: ["EU"]),
        Region(name: "eu-north", cloud: "azure", jurisdictions: ["EU"]),
        Region(name: "us-east", cloud: "aws", jurisdictions: ["US"]),
    ]

    let hub = LoopbackHub()
    private let folder: TemporaryFolder
    let nodes: [FederationNode]
    let eu: PlacementName

    /// Three nodes in the EU and one outside, in this order.
    private init(locks: SovereigntyLocks, carriesRecords: Bool) throws {
        folder = try TemporaryFolder()
        eu = try PlacementName("eu")
        nodes = try Self.regions.indices.map { [hub, folder] place in
            try FederationNode(
                place, hub: hub, directory: "\(folder.path)/\(place + 1)", locks: locks, carriesRecords: carriesRecords)
        }
    }

    var holders: [FederationNode] { Array(nodes.prefix(3)) }
    var outsider: FederationNode { nodes[3] }
    /// Of the placement's group.
    var leader: FederationNode? { holders.first { $0.runtime?.status.isLeader ?? false } }
    var followers: [FederationNode] { holders.filter { !($0.runtime?.status.isLeader ?? true) } }

    /// Starts a federation, gives placement `eu` its group in the three EU nodes, and ends everything afterwards.
    static func run(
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
    static func runWithKey(
        maxStaleness: Int64 = 60_000, completesRotations: Bool = true, _ body: (Federation) async throws -> Void
    ) async throws {
        try await run(maxStaleness: maxStaleness, completesRotations: completesRotations) { federation in
            try await federation.allow()
            _ = try await federation.makeKey()
            try await body(federation)
        }
    }

    private func stop() async {
        for node in nodes { await node.stop() }
    }

    func foundPlacement(running distributors: [Int] = [0, 1, 2, 3], maxStaleness: Int64 = 60_000) async throws {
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

    /// Until the epoch key is active and at every holder.
    func untilReady() async throws {
        try await eventually("every holder is fresh and has the active epoch key") {
            self.holders.allSatisfy { node in
                node.runtime?.view.epochStatus.current != nil && node.runtime?.age(now: monotonicNow()) != nil
                    && node.hasEpochKey
            }
        }
    }

    /// Lets `workload` do everything with keys of the placement.
    func allow(_ actions: [ActionSelector] = [.group(.use), .group(.manage), .group(.read)]) async throws {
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

    /// Until every holder has applied a write.
    func follow(_ token: ConsistencyToken) async throws {
        try await eventually("every holder has applied the write") {
            self.holders.allSatisfy { $0.runtime.map { $0.status.applied.rawValue >= token.index } ?? false }
        }
    }

    /// A key with its first version, known to every holder.
    func makeKey(_ name: String = keyName) async throws -> Key {
        let made = try await nodes[0].createKey(name)
        try await follow(made.token)
        return made.value
    }

    /// Every byte between this node and the others vanishes from now on.
    func isolate(_ node: FederationNode) async {
        for other in nodes where other.name != node.name { await hub.partition(node.name, other.name) }
    }

    /// Whatever the node and the others tell each other takes this long.
    func slow(_ node: FederationNode, by time: Duration) async {
        for other in nodes where other.name != node.name { await hub.delay(node.name, other.name, by: time) }
    }

    /// The node and the others may connect again.
    func reconnect(_ node: FederationNode) async {
        for other in nodes where other.name != node.name {
            await hub.heal(node.name, other.name)
            await hub.cut(node.name, other.name)
        }
    }

    /// Proposes that the placement's group stands on these nodes.
    func move(to nodes: [FederationNode]) async throws {
        _ = try await self.nodes[0].directoryController.propose(
            .setGroupReplicas(id: 2, replicas: nodes.map { $0.replica.rawValue }))
    }
}
