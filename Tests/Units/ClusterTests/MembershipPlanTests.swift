import Cluster
import Raft
import Testing

@Suite("The next change of members, with node 1 as the leader")
struct MembershipPlanTests {
    private func ids(_ nodes: [UInt16]) -> [ReplicaID] { nodes.map { ReplicaID(node: $0) } }

    private func next(
        from voters: [UInt16] = [1, 2, 3], learners: [UInt16] = [], to wanted: [UInt16], behind: [UInt16] = [],
        keyless: [UInt16] = [], domains: [UInt16: String] = [:]
    ) -> MembershipPlan.Step {
        MembershipPlan(voters: ids(wanted), waiting: ids(keyless), domains: domains).next(
            from: Membership(voters: ids(voters), learners: ids(learners)), leader: ReplicaID(node: 1),
            caughtUp: ids((voters + learners).filter { !behind.contains($0) }))
    }

    private func swap(in added: [UInt16], out removed: [UInt16]) -> MembershipPlan.Step {
        .change(ids(added).map { .init(.addVoter, $0) } + ids(removed).map { .init(.removeReplica, $0) })
    }

    @Test("A new member learns first, and votes when it has log and keys")
    func learnsFirst() {
        #expect(next(to: [1, 2, 4]) == .change([.init(.addLearner, ReplicaID(node: 4))]))
        #expect(next(learners: [4], to: [1, 2, 4], behind: [4]) == .wait)
        #expect(next(learners: [4], to: [1, 2, 4], keyless: [4]) == .wait)
        #expect(next(learners: [4], to: [1, 2, 4], behind: [3]) == swap(in: [4], out: [3]))
        #expect(next(to: [1, 2, 3]) == .done)
    }

    @Test("A member that has none of the log has not caught up, however short the log is")
    func needsSomeOfTheLog() {
        func hasCaughtUp(match: UInt64, commit: UInt64) -> Bool {
            let member = ReplicaMatch(replica: ReplicaID(node: 2), match: LogIndex(match), isActive: true)
            return MembershipPlan.hasCaughtUp(member, with: LogIndex(commit))
        }
        #expect(!hasCaughtUp(match: 0, commit: 37))
        #expect(hasCaughtUp(match: 30, commit: 37))
        #expect(!hasCaughtUp(match: 30, commit: 100))
    }

    @Test("A leader never removes itself")
    func handsOver() {
        #expect(next(learners: [4], to: [2, 3, 4], behind: [2]) == .handOver(ids([3])))
        #expect(next(learners: [4, 5, 6], to: [4, 5, 6]) == swap(in: [4, 5, 6], out: [2, 3]))
    }

    /// Nodes 4, 5 and 6 are in the domains of 1, 2 and 3.
    private static let domains: [UInt16: String] = [1: "a", 2: "b", 3: "c", 4: "a", 5: "b", 6: "c"]

    @Test("No learner votes early if its domain would then have half of the voters")
    func waitsForSpread() {
        #expect(next(learners: [5, 6], to: [1, 5, 6], behind: [6]) == swap(in: [5], out: []))
        #expect(next(learners: [5, 6], to: [1, 5, 6], behind: [6], domains: Self.domains) == .wait)
        #expect(next(learners: [5, 6], to: [1, 5, 6], domains: Self.domains) == swap(in: [5, 6], out: [2, 3]))
        #expect(next(learners: [4, 5], to: [1, 2, 3, 4, 5], behind: [5], domains: Self.domains) == .wait)
    }

    @Test("When all voters are replaced, they stay spread while the leader hands over")
    func replacesAllWithinSpread() {
        let first = next(learners: [4, 5, 6], to: [4, 5, 6], domains: Self.domains)
        #expect(first == swap(in: [4, 5, 6], out: [2]))
        #expect(next(from: [1, 3, 4, 5, 6], to: [4, 5, 6], domains: Self.domains) == .handOver(ids([4, 5, 6])))
    }

    @Test("A group that is not spread, as after a recovery, takes every voter that it can get")
    func growsWithoutSpread() {
        #expect(
            next(from: [1], learners: [2, 3], to: [1, 2, 3], behind: [3], domains: Self.domains)
                == swap(in: [2], out: []))
    }

    @Test("A group does not shrink to voters without a working majority")
    func keepsMajority() {
        #expect(next(from: [1, 2, 3, 4, 5], to: [1, 2, 3], behind: [2], keyless: [3]) == .wait)
        #expect(next(from: [1, 2, 3, 4, 5], to: [1, 2, 3], behind: [2]) == swap(in: [], out: [4, 5]))
    }
}
