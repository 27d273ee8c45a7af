import Cluster
import Raft
import Storage
import Testing

/// A group in two regions, in virtual time. The test plays the witness.
private struct Regions {
    typealias Node = ShardCluster.Node

    let cluster: ShardCluster
    let leader: Node
    /// The voters of the leader's region, and those of the other one.
    let near: [Node]
    let far: [Node]

    init(voters count: Int) throws {
        let cluster = try ShardCluster(UInt64(count), voters: 0)
        let first = Array(cluster.nodes.prefix(count / 2))
        let second = Array(cluster.nodes.suffix(count / 2))
        var members = Membership(voters: cluster.nodes.map(\.replica))
        members.regions = [
            RegionVoters("a", voters: first.map(\.replica)), RegionVoters("b", voters: second.map(\.replica)),
        ]
        for node in cluster.nodes { cluster.create(members, on: node) }
        let leader = try #require(cluster.elect())
        cluster.sleep(milliseconds: 3_000)
        let isInFirst = first.contains { $0 === leader }
        self.cluster = cluster
        self.leader = leader
        near = isInFirst ? first : second
        far = isInFirst ? second : first
    }

    func status(of node: Node) -> GroupStatus? { node.core.status(of: ShardCluster.group) }

    /// Nil without a leader.
    var mode: QuorumMode? { cluster.leader.flatMap { status(of: $0) }?.mode }

    func cutApart() {
        for one in near {
            for other in far { cluster.cut.insert([one.replica, other.replica].sorted()) }
        }
    }

    func tell(_ node: Node, _ event: ShardEvent) {
        cluster.turn(node, [event])
        cluster.settle()
    }

    /// Proposes a write, and does not wait for it.
    func propose(_ text: String) {
        tell(leader, .propose(ShardCluster.group, Array(text.utf8), deadline: cluster.deadline(in: 60)) { _ in })
    }

    /// The milliseconds until the condition holds; the limit if it never does.
    func wait(atMost limit: UInt64, until condition: () -> Bool) -> UInt64 {
        let start = cluster.now
        cluster.sleep(milliseconds: limit, until: condition)
        return (cluster.now - start) / 1_000_000
    }

    func asker(among nodes: [Node]) -> Node? { nodes.first { status(of: $0)?.aloneRequest != nil } }

    /// The milliseconds until one of the nodes asks for a grant; 10,000 if none does.
    func waitForRequest(among nodes: [Node]) -> UInt64 { wait(atMost: 10_000) { asker(among: nodes) != nil } }

    func waitForReturn() -> UInt64 { wait(atMost: 30_000) { mode == .both } }

    func grant(for node: Node) throws -> AloneGrant {
        let asked = try #require(status(of: node))
        let request = try #require(asked.aloneRequest)
        return AloneGrant(request, term: asked.term.next) { _ in Array("mode=alone".utf8) }
    }

    /// Returns whether the node has stood for election.
    func give(_ grant: AloneGrant, to node: Node) -> Bool {
        let answer = Answer<Bool>()
        tell(node, .goAlone(ShardCluster.group, grant) { answer.set($0) })
        return answer.value == true
    }

    /// Grants the first request of the leader's region, and returns who leads then.
    @discardableResult
    func goAlone() throws -> Node {
        _ = waitForRequest(among: near)
        let node = try #require(asker(among: near))
        let hasStood = give(try grant(for: node), to: node)
        try #require(hasStood && status(of: node)?.isLeader == true)
        return node
    }
}

@Suite("When a group in two regions goes alone, and back")
struct ShardModeTests {
    // MARK: Asking

    @Test func `nobody asks while each region has its majority`() throws {
        let regions = try Regions(voters: 6)
        regions.near.first { $0 !== regions.leader }?.isUp = false
        regions.far[0].isUp = false
        regions.propose("a=1")
        #expect(regions.waitForRequest(among: regions.cluster.nodes) == 10_000)
    }

    /// The last word from the other region may have come a node heartbeat before the cut.
    @Test(arguments: [2, 6], [false, true])
    func `a region asks after two timeouts of silence, or three if the other one has led`(voters: Int, hasLed: Bool)
        throws
    {
        let regions = try Regions(voters: voters)
        regions.cutApart()
        let waited = regions.waitForRequest(among: hasLed ? regions.near : regions.far)
        let earliest: UInt64 = hasLed ? 1_700 : 2_700
        #expect(waited >= earliest && waited <= 6_000)
    }

    @Test func `a former leader that keeps asking for votes does not hold its region up`() throws {
        let regions = try Regions(voters: 6)
        let former = regions.leader.replica
        regions.cutApart()
        regions.cluster.holds = { receiver, _ in receiver == former }
        #expect(regions.waitForRequest(among: regions.near.filter { $0.replica != former }) < 10_000)
    }

    @Test func `a minority of a region does not ask`() throws {
        let regions = try Regions(voters: 6)
        regions.cutApart()
        for node in regions.far.dropFirst() { node.isUp = false }
        #expect(regions.waitForRequest(among: [regions.far[0]]) == 10_000)
    }

    @Test func `a node that drains does not ask`() throws {
        let regions = try Regions(voters: 2)
        regions.tell(regions.far[0], .drain)
        regions.cutApart()
        #expect(regions.waitForRequest(among: regions.far) == 10_000)
    }

    /// A node that has drained closes its connections, and those of one that has died are reset.
    @Test(arguments: [true, false])
    func `nobody waits out the silence of a process that has ended, and its return ends the request`(died: Bool) throws
    {
        let regions = try Regions(voters: 2)
        let other = regions.far[0]
        other.isUp = false
        regions.tell(regions.leader, .peerDown(other.replica, died: died))
        #expect(regions.waitForRequest(among: regions.near) <= 700)
        other.isUp = true
        regions.tell(regions.leader, .peerUp(other.replica))
        regions.cluster.sleep(milliseconds: 300)
        #expect(regions.status(of: regions.leader)?.aloneRequest == nil)
    }

    @Test func `a peer that connects again at once is not left behind`() throws {
        let regions = try Regions(voters: 2)
        regions.tell(regions.leader, .peerDown(regions.far[0].replica, died: false))
        #expect(regions.wait(atMost: 200, until: { regions.asker(among: regions.near) != nil }) == 200)
        regions.tell(regions.leader, .peerUp(regions.far[0].replica))
        #expect(regions.waitForRequest(among: regions.near) == 10_000)
    }

    // MARK: Grants

    @Test(arguments: [2, 6])
    func `a grant begins its term with its command, and the region writes and reads`(voters: Int) throws {
        let regions = try Regions(voters: voters)
        regions.cutApart()
        let leader = try regions.goAlone()
        let replaced = try regions.cluster.write("mode=written", at: leader)?.outcome as? [UInt8]
        let index = try regions.cluster.read(at: leader).value?.get()
        let outdated = regions.cluster.read(at: regions.far[0])
        #expect(replaced == Array("alone".utf8))
        #expect(index != nil)
        #expect(regions.waitForRequest(among: regions.near) == 10_000)
        #expect(regions.cluster.leader === leader)
        #expect((try? outdated.value?.get()) == nil)
    }

    @Test func `a grant is dropped once the need has passed`() throws {
        let regions = try Regions(voters: 2)
        regions.cutApart()
        _ = regions.waitForRequest(among: regions.near)
        var grant = try regions.grant(for: regions.leader)
        // The election of both regions must not be what outdates the grant.
        grant.term = Term(grant.term.rawValue + 100)
        regions.cluster.cut = []
        regions.cluster.sleep(milliseconds: 5_000)
        #expect(!regions.give(grant, to: regions.leader))
        #expect(regions.mode == .both)
    }

    @Test func `a grant is dropped once the log names another witness, even in an entry that is not committed`() throws
    {
        let regions = try Regions(voters: 2)
        regions.far[0].isUp = false
        regions.tell(regions.leader, .peerDown(regions.far[0].replica, died: true))
        _ = regions.waitForRequest(among: regions.near)
        let former = try regions.grant(for: regions.leader)
        regions.propose(NotesMachine.newWitness)
        #expect(!regions.give(former, to: regions.leader))
        let present = try regions.grant(for: regions.leader)
        #expect(present.request.lineage > former.request.lineage)
        #expect(regions.give(present, to: regions.leader))
    }

    @Test func `a successor in the region that is alone asks for a grant of its own`() throws {
        let regions = try Regions(voters: 6)
        regions.cutApart()
        let leader = try regions.goAlone()
        let successor = regions.near[regions.near[0] === leader ? 1 : 0]
        regions.cluster.sleep(milliseconds: 300)
        regions.cluster.transferLeadership(from: leader, to: successor)
        #expect(regions.cluster.leader === leader)
        let next = try regions.goAlone()
        #expect(next === successor)
    }

    @Test func `only the leader of both regions stands again for the witness`() throws {
        let regions = try Regions(voters: 2)
        func standsAgain(_ node: ShardCluster.Node, in term: UInt64) -> Bool {
            let answer = Answer<Bool>()
            regions.tell(node, .standAgain(ShardCluster.group, Term(term)) { answer.set($0) })
            return answer.value == true
        }
        #expect(!standsAgain(regions.far[0], in: 50))
        #expect(standsAgain(regions.leader, in: 50))
        #expect(regions.status(of: regions.leader)?.term == Term(50) && regions.mode == .both)
        regions.cutApart()
        try regions.goAlone()
        #expect(!standsAgain(regions.leader, in: 90))
    }

    // MARK: Going back

    @Test func `a region with a full disk is left behind, and counts again only when it takes entries`() throws {
        let regions = try Regions(voters: 2)
        let full = regions.far[0]
        regions.tell(full, .space(.full))
        regions.propose("a=1")
        let waited = regions.waitForRequest(among: regions.near)
        #expect(waited >= 1_900 && waited <= 3_000)
        try regions.goAlone()
        #expect(regions.waitForReturn() == 30_000)
        let refusal = try #require(regions.cluster.transferLeadership(from: regions.leader, to: full))
        let reason = "the region of replica \(full.replica.rawValue) has not caught up with the one that is alone"
        #expect(refusal == ClusterError.refused(reason))
        regions.tell(full, .space(.good))
        #expect(regions.waitForReturn() <= 9_000)
    }

    @Test func `a region must keep up for five timeouts, and twice as long after each relapse`() throws {
        let regions = try Regions(voters: 2)
        let rounds: [(calm: UInt64, probation: UInt64)] = [
            (1_000, 5_000), (1_000, 10_000), (1_000, 20_000), (61_000, 5_000),
        ]
        for (calm, probation) in rounds {
            regions.cluster.sleep(milliseconds: calm)
            regions.cutApart()
            try regions.goAlone()
            regions.cluster.cut = []
            let waited = regions.waitForReturn()
            // The leader looks once a second.
            #expect(waited >= probation && waited <= probation + 4_000, "\(waited) ms instead of \(probation)")
        }
    }
}
