import KeyModel
import KeyReplication
import Raft
import Testing

/// Node 1 has claimed the group in term 100. Node 2 leads it with nodes 3 and 4, in term 5.
@Suite("A leader below the term of a claim")
struct LedHistoryTests {
    private var group = DirectoryGroup(
        id: 2, placement: ReplicaFixture.name.placement, replicas: [2, 3, 4].map { ReplicaID(node: $0).rawValue },
        version: 3)
    private var history = LedHistory(
        leader: ReplicaID(node: 2), term: Term(5), members: Membership(voters: [2, 3, 4].map { ReplicaID(node: $0) }),
        assignment: 3)
    private var state = DirectoryState(nodes: (1...5).map { node($0) })
    private var isAbandoned: Bool { history.isAbandoned(by: group, in: state) }

    private static func node(_ number: UInt16, incarnation: UInt16 = 1) -> DirectoryNode {
        DirectoryNode(
            name: "n\(number)", number: number, incarnation: incarnation, region: "eu-west", storeID: [1],
            sealingKey: [1], peerEndpoint: "n\(number):1", apiEndpoint: "n\(number):2")
    }

    init() {
        group.founder = DirectoryGroup.Founder(replica: ReplicaID(node: 1).rawValue, term: 100)
        group.departures = [Departure(node: 1, version: 3, state: .leaving)]
    }

    @Test func `finishes the move that has removed the founder`() { #expect(!isAbandoned) }

    @Test mutating func `is abandoned if its rows lack that move`() {
        history.assignment = 2
        #expect(isAbandoned)
    }

    @Test mutating func `is abandoned if it is fenced`() {
        state.nodes[1] = Self.node(2, incarnation: 2)
        #expect(isAbandoned)
    }

    @Test mutating func `is abandoned if the directory does not know it as a holder`() {
        history.leader = ReplicaID(node: 5)
        #expect(isAbandoned)
    }

    @Test mutating func `is abandoned if it lacks a founder that stays`() {
        group.departures = []
        group.replicas = [1, 2, 3].map { ReplicaID(node: $0).rawValue }
        #expect(isAbandoned)
        history.members = Membership(voters: group.replicas.map { ReplicaID($0) })
        #expect(!isAbandoned)
    }
}
