import Raft
import Testing

/// Replica 1 leads at first. The test plays the witness: it grants every term in which a replica stands alone.
@Suite("The modes of a group in two regions")
struct ModeTests {
    private static let opening: [UInt8] = [9]

    private func started(_ layout: String) -> TestGroup {
        var group = TestGroup(Membership(layout: layout))
        group.elect(1)
        return group
    }

    /// Region b is cut off, and replica 1 has stood alone.
    private func alone(_ layout: String) -> TestGroup {
        var group = started(layout)
        group.cut(Membership(layout: layout).regions[1].voters.map(\.rawValue))
        stand(1, for: .alone("a"), in: &group)
        return group
    }

    private func stand(_ id: UInt64, for mode: QuorumMode, in group: inout TestGroup) {
        let highest = group.nodes.map(\.core.term).max() ?? .zero
        let candidacy = Candidacy(mode, term: Term(highest.rawValue + 2), opening: mode == .both ? [] : Self.opening)
        let hasStood = group[id].core.stand(for: candidacy)
        #expect(hasStood)
        group.settle()
    }

    // MARK: Both regions

    @Test func `a write is committed only with a majority in each region`() throws {
        var group = started("aaabbb")
        group.cut([5, 6])
        try group[1].core.propose([1])
        group.settle()
        #expect(group[1].applied.isEmpty)
        #expect(group[1].core.acknowledged(in: .alone("a")) == group[1].core.lastIndex)
        group.cut([3, 6])
        group.pass(ticks: 3)
        #expect(group[1].applied == [[1]])
    }

    @Test(arguments: ["ab", "aaabbb"])
    func `without a grant, a region neither reads nor keeps or elects a leader`(layout: String) {
        var group = started(layout)
        group.cut(Membership(layout: layout).regions[1].voters.map(\.rawValue))
        group[1].core.readIndex(context: [1])
        group.pass(ticks: 100)
        #expect(group[1].reads.isEmpty)
        #expect(group.leader == nil)
        #expect(group[1].core.hasSupport(in: .alone("a")))
        #expect(!group[1].core.hasSupport(in: .both))
    }

    // MARK: Standing

    @Test func `a replica stands only in a later term of its own history, as a voter, and for its own region`() {
        var group = started("abl")
        let term = group[1].core.term
        let attempts: [(replica: UInt64, candidacy: Candidacy)] = [
            (2, Candidacy(.alone("b"), term: term)), (2, Candidacy(.alone("a"), term: term.next)),
            (2, Candidacy(.alone("b"), term: Term(Term.historyGap))), (3, Candidacy(.both, term: term.next)),
            (3, Candidacy(.alone("a"), term: term.next)),
        ]
        for (replica, candidacy) in attempts {
            let hasStood = group[replica].core.stand(for: candidacy)
            #expect(!hasStood, "\(replica) for \(candidacy)")
            #expect(group[replica].core.term == term && group[replica].core.role == .follower)
        }
    }

    @Test func `a replica of an ordinary group never stands alone`() {
        var group = started("vvv")
        let hasStood = group[2].core.stand(for: Candidacy(.alone("v"), term: Term(9)))
        #expect(!hasStood)
    }

    @Test func `the other region's votes elect nobody alone`() {
        var group = started("aaabbb")
        group.cut([2, 3])
        stand(1, for: .alone("a"), in: &group)
        #expect(group.leader == nil)
    }

    @Test func `a grant elects no replica that lacks a committed write`() throws {
        var group = started("aaabbb")
        group.cut([6])
        try group[1].core.propose([1])
        group.settle()
        group.cut([1, 2, 3, 4])
        stand(6, for: .alone("b"), in: &group)
        #expect(group[6].core.role != .leader)
        stand(5, for: .alone("b"), in: &group)
        group.pass(ticks: 3)
        #expect(group[6].applied == [[1], Self.opening])
    }

    // MARK: Alone

    @Test(arguments: ["ab", "aaabbb"])
    func `a term alone begins with its opening, and commits, reads and lasts without the other region`(layout: String)
        throws
    {
        var group = alone(layout)
        let opened = group[1].core.entries(after: group[1].core.lastIndex.previous)
        #expect(opened?.map(\.payload) == [Self.opening])
        try group[1].core.propose([1])
        group.pass(ticks: 50)
        group[1].core.readIndex(context: [2])
        group.settle()
        #expect(group[1].core.role == .leader && group[1].core.mode == .alone("a"))
        #expect(group[1].applied == [Self.opening, [1]])
        #expect(group[1].reads.map(\.index) == [group[1].core.lastIndex])
        #expect(!group[1].core.isSettled)
    }

    @Test func `a leader that is alone commits and reads only with the majority of its own region`() throws {
        var group = alone("aaabbb")
        group.cut([2, 3])
        try group[1].core.propose([1])
        group[1].core.readIndex(context: [2])
        group.pass(ticks: 30)
        #expect(group[1].applied == [Self.opening])
        #expect(group[1].reads.isEmpty)
        #expect(group[1].core.mode == .both)
    }

    @Test func `a grant ends with a lost election`() {
        var group = started("aaabbb")
        group.cut([1, 4, 5, 6])
        stand(1, for: .alone("a"), in: &group)
        group.pass(ticks: 30)
        group.cut([4, 5, 6])
        group.pass(ticks: 100)
        #expect(group.leader == nil)
        #expect(group[1].core.mode == .both)
    }

    @Test func `a grant ends with the leadership, and its opening begins no later term`() throws {
        var group = alone("aaabbb")
        group.cut([2, 3, 4, 5, 6])
        group.pass(ticks: 30)
        group.cut([4, 5, 6])
        group.pass(ticks: 100)
        #expect(group.leader == nil)
        group.cut([])
        group.pass(ticks: 100)
        let leader = try #require(group.leader)
        #expect(group[leader].core.mode == .both)
        #expect(group[4].applied == [Self.opening])
    }

    @Test func `the leader of both regions commits and reads nothing once the other region is alone`() throws {
        var group = started("aaabbb")
        group.passes = { ($0.from.rawValue <= 3) == ($0.to.rawValue <= 3) }
        stand(4, for: .alone("b"), in: &group)
        try group[4].core.propose([1])
        try group[1].core.propose([2])
        group[1].core.readIndex(context: [3])
        group.settle()
        group.passes = { _ in true }
        group.pass(ticks: 5)
        #expect(group[1].reads.isEmpty)
        #expect(group[1].applied == [Self.opening, [1]])
    }

    // MARK: Handing over and going back

    @Test func `a successor in the region that is alone waits for a grant of its own`() {
        var group = alone("aaabbb")
        let term = group[1].core.term
        group[1].core.transferLeadership(to: ReplicaID(2))
        group.settle()
        let orders = [group[2].core.takeOrderToGoAlone(), group[2].core.takeOrderToGoAlone()]
        #expect(orders == [true, false])
        #expect(group.leader == 1 && group[2].core.term == term)
        stand(2, for: .alone("a"), in: &group)
        #expect(group.leader == 2 && group[2].core.mode == .alone("a"))
    }

    @Test func `an order to take over does not outlive its term`() {
        var group = alone("aaabbb")
        group[1].core.transferLeadership(to: ReplicaID(2))
        group.settle()
        stand(3, for: .alone("a"), in: &group)
        let isOrdered = group[2].core.takeOrderToGoAlone()
        #expect(!isOrdered)
    }

    @Test func `a successor in the other region is elected by both`() {
        var group = alone("aaabbb")
        group.cut([])
        group.pass(ticks: 3)
        group[1].core.transferLeadership(to: ReplicaID(4))
        group.settle()
        #expect(group.leader == 4 && group[4].core.mode == .both)
    }

    @Test(arguments: ["ab", "aaabbb"])
    func `the first commit of both regions gives the other one every write`(layout: String) throws {
        var group = alone(layout)
        try group[1].core.propose([1])
        group.settle()
        group.cut([])
        stand(1, for: .both, in: &group)
        group.pass(ticks: 3)
        #expect(group[1].core.mode == .both && group[1].core.hasCommittedInTerm && group[1].core.isSettled)
        for node in group.nodes { #expect(node.applied == [Self.opening, [1]]) }
    }

    @Test func `a region that is alone replaces the lost one`() throws {
        var group = alone("ab")
        group.add(ReplicaID(3), membership: nil)
        let wanted = Membership(layout: "a-c")
        try group[1].core.propose(
            MembershipChange(
                changes: [.init(.addVoter, ReplicaID(3)), .init(.removeReplica, ReplicaID(2))], regions: wanted.regions)
        )
        group.pass(ticks: 5)
        #expect(group[1].core.membership == wanted)
        #expect(group[3].core.membership == wanted)
    }
}
