import Cluster
import Raft
import Testing

/// Nodes 1 to 3 are in region a, 4 to 6 in b, and 7 to 9 in c. Node 1 leads.
@Suite("The next change of members, for two regions")
struct RegionPlanTests {
    private static let places: [UInt16: String] = [
        1: "a", 2: "a", 3: "a", 4: "b", 5: "b", 6: "b", 7: "c", 8: "c", 9: "c",
    ]
    private static let six: [UInt16] = [1, 2, 3, 4, 5, 6]

    private func ids(_ nodes: [UInt16]) -> [ReplicaID] { nodes.map { ReplicaID(node: $0) } }

    private func regions(of nodes: [UInt16]) -> [RegionVoters] {
        let all: [RegionVoters] = ["a", "b", "c"].map { name in
            RegionVoters(name, voters: ids(nodes.filter { Self.places[$0] == name }))
        }
        return all.filter { !$0.voters.isEmpty }
    }

    private func ordinary(_ voters: [UInt16], learners: [UInt16] = []) -> Membership {
        Membership(voters: ids(voters), learners: ids(learners))
    }

    private func divided(_ voters: [UInt16], learners: [UInt16] = []) -> Membership {
        var members = ordinary(voters, learners: learners)
        members.regions = regions(of: voters)
        return members
    }

    /// The wanted voters are to be in two regions if their number is even.
    private func next(
        from members: Membership, to wanted: [UInt16], behind: [UInt16] = [], keyless: [UInt16] = [],
        in mode: QuorumMode = .both
    ) -> MembershipPlan.Step {
        var plan = MembershipPlan(voters: ids(wanted), waiting: ids(keyless), domains: Self.places)
        if wanted.count.isMultiple(of: 2) { plan.regions = Self.places }
        let caughtUp = members.replicas.filter { !behind.contains($0.node) }
        return plan.next(from: members, leader: ReplicaID(node: 1), caughtUp: caughtUp, in: mode)
    }

    /// `result` has the voters whose regions the change names.
    private func swap(in added: [UInt16], out removed: [UInt16], result: [UInt16]?) -> MembershipPlan.Step {
        let additions: [MembershipChange.Change] = ids(added).map { .init(.addVoter, $0) }
        let removals: [MembershipChange.Change] = ids(removed).map { .init(.removeReplica, $0) }
        return .change(additions + removals, regions: result.map { regions(of: $0) })
    }

    @Test func `learners come and go without a change of the regions`() {
        let learner = MembershipPlan.Step.change([.init(.addLearner, ReplicaID(node: 5))])
        #expect(next(from: divided([1, 4]), to: [1, 4]) == .done)
        #expect(next(from: divided([1, 4]), to: [1, 5]) == learner)
        #expect(next(from: divided([1, 4], learners: [7]), to: [1, 4]) == swap(in: [], out: [7], result: nil))
    }

    @Test func `an ordinary group gets its regions in the step that takes its third one away`() {
        let growing = ordinary([1, 4, 7], learners: [2, 3, 5, 6])
        #expect(next(from: ordinary([1, 4, 7]), to: [1, 4]) == swap(in: [], out: [7], result: [1, 4]))
        #expect(next(from: growing, to: Self.six) == swap(in: [2, 3, 5, 6], out: [7], result: Self.six))
        #expect(next(from: growing, to: Self.six, behind: [6]) == .wait)
    }

    @Test func `a conversion waits until each region has a majority with the log and the epoch keys`() {
        #expect(next(from: ordinary([1, 2, 4]), to: [1, 4], behind: [4]) == .wait)
        #expect(next(from: ordinary([1, 2, 4]), to: [1, 4], keyless: [4]) == .wait)
        #expect(next(from: divided(Self.six), to: [1, 4], keyless: [4]) == .wait)
    }

    @Test func `voters that are right already only get their regions`() {
        let update = MembershipPlan.Step.change(
            [.init(.updateReplica, ReplicaID(node: 1))], regions: regions(of: [1, 4]))
        #expect(next(from: ordinary([1, 4]), to: [1, 4]) == update)
    }

    @Test func `a group gives its regions up only for voters that survive the loss of one`() {
        let small = divided([1, 4], learners: [7])
        let large = divided(Self.six, learners: [7])
        #expect(next(from: small, to: [1, 4, 7]) == swap(in: [7], out: [], result: []))
        #expect(next(from: large, to: [1, 4, 7]) == swap(in: [7], out: [2, 3, 5, 6], result: []))
        #expect(next(from: small, to: [1, 4, 7], behind: [7]) == .wait)
        #expect(next(from: divided([1, 4], learners: [5, 7]), to: [1, 5, 7], behind: [7]) == .wait)
    }

    @Test(arguments: [QuorumMode.both, .alone("a")])
    func `a region is replaced all at once, so that there are never three`(mode: QuorumMode) {
        let members = divided(Self.six, learners: [7, 8, 9])
        let wanted: [UInt16] = [1, 2, 3, 7, 8, 9]
        let replacement = swap(in: [7, 8, 9], out: [4, 5, 6], result: wanted)
        #expect(next(from: members, to: wanted, behind: [4, 5, 6], in: mode) == replacement)
        #expect(next(from: members, to: wanted, behind: [4, 5, 6, 9], in: mode) == .wait)
    }

    @Test func `only a region that is alone changes its voters while the other one is down`() {
        let members = divided([1, 4], learners: [2, 3, 5, 6])
        let growth = swap(in: [2, 3], out: [], result: [1, 2, 3, 4])
        #expect(next(from: members, to: Self.six, behind: [4, 5, 6]) == .wait)
        #expect(next(from: members, to: Self.six, behind: [4, 5, 6], in: .alone("a")) == growth)
    }

    @Test func `a leader that is alone hands over only within its region`() {
        let moving = divided([1, 4], learners: [2])
        #expect(next(from: moving, to: [2, 4]) == .handOver(ids([4])))
        #expect(next(from: moving, to: [2, 4], in: .alone("a")) == swap(in: [2], out: [], result: [1, 2, 4]))
        #expect(next(from: divided([1, 2, 4]), to: [2, 4], in: .alone("a")) == .handOver(ids([2])))
    }

    @Test func `a leader without a successor leaves with its region, if the others can go on`() {
        let members = divided([1, 4], learners: [7])
        #expect(next(from: members, to: [4, 7], in: .alone("a")) == swap(in: [7], out: [1], result: [4, 7]))
        #expect(next(from: members, to: [4, 7], behind: [4], in: .alone("a")) == .wait)
    }

    @Test func `the founder of a recovery stays the sole voter until the other region has one`() {
        let members = ordinary([1], learners: [2, 3, 4, 5, 6])
        #expect(next(from: members, to: Self.six, behind: [4, 5, 6]) == .wait)
        #expect(next(from: members, to: Self.six, behind: [3, 5, 6]) == swap(in: [2, 4], out: [], result: [1, 2, 4]))
    }
}
