import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("Replicas that a recovery has left behind")
struct KeptReplicaTests {
    private static let first = DirectoryGroup(id: 2, placement: Scene.name, replicas: Scene.replicas(1, 2, 3))

    private static var recovered: DirectoryGroup {
        var group = first
        group.founder = .init(replica: Scene.replicas(2)[0], term: 1000)
        return group
    }

    private static func end(inTerm term: UInt64) -> LogPosition { LogPosition(term: Term(term), index: LogIndex(7)) }

    @Test func `only a recovery goes on without a node`() {
        #expect(!Self.first.wasFoundedWithout(4))
        #expect(!Self.recovered.wasFoundedWithout(1))
        #expect(Self.recovered.wasFoundedWithout(4))
    }

    @Test func `a log is left behind if it ends before the founder's term`() {
        #expect(Self.recovered.hasLeftBehind(Self.end(inTerm: 999)))
        #expect(!Self.recovered.hasLeftBehind(Self.end(inTerm: 1000)))
        #expect(!Self.recovered.hasLeftBehind(.zero))
        #expect(!Self.first.hasLeftBehind(Self.end(inTerm: 1)))
    }

    @Test func `a new group supersedes no replica, and no group that of a forgotten holder`() {
        var reassigned = Self.first
        reassigned.version = 2
        #expect(!Self.first.maySupersedeReplica(of: 1))
        #expect(reassigned.maySupersedeReplica(of: 1))
        #expect(Self.recovered.maySupersedeReplica(of: 1))
        #expect(!Self.recovered.maySupersedeReplica(of: 4))
    }

    @Test func `a leaving voter may be the leader`() {
        var moving = Self.first
        moving.previous = Scene.replicas(1, 2, 5)
        #expect(moving.possibleLeaders(beside: ReplicaID(node: 1)).map(\.rawValue) == Scene.replicas(2, 3, 5))
    }

    @Test func `the leader of an earlier history supersedes no replica of a later one`() {
        let leader = Scene.log(50, isLeader: true)
        #expect(leader.supersedes(Self.end(inTerm: 4)))
        #expect(!leader.supersedes(Self.end(inTerm: 5)))
        #expect(leader.supersedes(Self.end(inTerm: 5), at: FeatureLevel.markedHistories))
    }

    @Test(arguments: [
        (FeatureLevel.markedHistories, ["EU"], true), (FeatureLevel.safeRestores, ["EU"], false),
        (FeatureLevel.markedHistories, ["US"], false), (FeatureLevel.markedHistories, ["EU", "US"], false),
    ])
    func `a forgotten replica makes way only if its remnant can be merged`(
        level: UInt32, allowed: [String], expected: Bool
    ) throws {
        var state = try Scene(level: level).evidence.directory
        state.placements = [Placement(name: Scene.name, allowedJurisdictions: allowed)]
        let rule = Placement(name: Scene.name, allowedJurisdictions: ["EU"])
        #expect(state.canMergeRemnant(under: rule, in: ReplicaFixture.regions[0]) == expected)
    }

    @Test func `a node is fenced only by a later incarnation`() {
        let state = DirectoryState(cluster: nil, nodes: [Scene.node(1), Scene.node(2, incarnation: 2)], groups: [])
        #expect(state.fence(of: ReplicaID(node: 1), named: "n1") == nil)
        #expect(state.fence(of: ReplicaID(node: 2), named: "n2") != nil)
        #expect(state.fence(of: ReplicaID(node: 2, incarnation: 3), named: "n2") == nil)
        #expect(state.fence(of: ReplicaID(node: 3), named: "n3") == nil)
    }
}
