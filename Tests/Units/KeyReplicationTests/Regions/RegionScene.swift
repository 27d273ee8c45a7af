import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Storage
import Testing
import Wire

/// What the replica at node 1 sees. Nodes 1 and 2 hold the placement, each in its own region, and node 3 is in a third.
/// Node 1 leads both regions in term 4, which the directory has had on record since term 3.
struct RegionScene {
    static let lineage = WitnessLineage(origin: 5, recovery: 7)
    static let replica = ReplicaID(node: 1)
    /// That of node 1, and that of node 2.
    static let (own, other) = ("eu-west", "eu-central")

    var state: DirectoryState
    var record: PlacementRecord
    var status: GroupStatus
    var epochs: [Epoch] = []

    static var rule: Placement {
        var rule = Placement(name: Scene.name, allowedJurisdictions: ["EU"], replicas: 2)
        rule.regions = [other, own]
        return rule
    }

    static var members: Membership {
        var members = Scene.members(1, 2)
        members.regions = [RegionVoters(other, voters: [ReplicaID(node: 2)]), RegionVoters(own, voters: [replica])]
        return members
    }

    static var directory: DirectoryState {
        var cluster = ClusterRecord(
            cluster: [7], operators: [], nextGroup: 3, clock: 1, featureLevel: FeatureLevel.twoRegions)
        cluster.lineage = lineage.origin
        cluster.recoveries = [lineage.recovery]
        var group = DirectoryGroup(id: 2, placement: Scene.name, replicas: Scene.replicas(1, 2))
        group.regions = rule.regions
        group.witness = WitnessRecord(mode: .both, term: 3, bothTerm: 3, since: 1)
        return DirectoryState(
            cluster: cluster, nodes: [node(1), node(2), node(3)], regions: ReplicaFixture.regions, placements: [rule],
            groups: [group])
    }

    /// Rows with an active first epoch. Every entry of theirs is of term 1.
    static func rows() throws -> ReplicaFixture {
        let holders = [ReplicaFixture.holder(1), ReplicaFixture.holder(2)]
        let bodies: [KeyCommand.Body] = [
            .initialize(placement: rule, regions: ReplicaFixture.regions, holders: holders),
            .raiseFeatureLevel(FeatureLevel.twoRegions), .beginEpoch(.first, keyCheckValue: [9]),
            .recordReceipt(.first, replica: holders[0].replica, digest: [1]),
            .recordReceipt(.first, replica: holders[1].replica, digest: [1]), .activateEpoch(.first),
        ]
        let fixture = ReplicaFixture()
        for body in bodies {
            let refusal = try fixture.apply(body).refusal
            try #require(refusal == nil, "\(body)")
        }
        return fixture
    }

    init() throws {
        var record = PlacementRecord(placement: Self.rule, regions: ReplicaFixture.regions)
        record.mode.lineage = Self.lineage
        self.record = record
        state = Self.directory
        status = try Self.statusOfLeader()
    }

    var group: DirectoryGroup {
        get { state.groups[0] }
        set { state.groups[0] = newValue }
    }

    /// Gives the directory another mode and term, and keeps its last report.
    mutating func witness(_ mode: RegionMode, term: UInt64) {
        group.witness = WitnessRecord(mode: mode, term: term, bothTerm: min(term, 3), since: 1)
    }

    private static func node(_ number: UInt16) -> DirectoryNode {
        DirectoryNode(
            name: "n\(number)", number: number, incarnation: 1, region: ReplicaFixture.holder(number).region,
            storeID: [UInt8(number)], sealingKey: [1], peerEndpoint: "n\(number):1", apiEndpoint: "n\(number):2")
    }

    /// Only a shard makes a status.
    private static func statusOfLeader() throws -> GroupStatus {
        let store = InMemoryStore()
        try store.initialize(
            StoreIdentity(cluster: [1], node: 1, incarnation: 1, store: [UInt8](repeating: 1, count: 16)))
        let configuration = ShardConfiguration(replica: replica, seed: 1, session: 1)
        let shard = ShardCore(configuration: configuration, store: store, outbox: SilentOutbox()) { _ in }
        let specification = GroupSpecification(group: Scene.group, membership: members)
        _ = shard.turn([.createGroup(specification, KeyReplica()) { _ in }], now: 1)
        var status = try #require(shard.status(of: Scene.group))
        status.leader = replica
        status.isLeader = true
        status.hasCommittedInTerm = true
        status.term = Term(4)
        status.lastTerm = Term(4)
        return status
    }
}

private final class SilentOutbox: ShardOutbox {
    func send(_ frames: [PeerFrame], to replica: ReplicaID) {}
    func answer(_ completions: [@Sendable () -> Void]) {}
}
