import Cluster
import Raft
import Testing

@Suite("The next change of members, with node 1 as the leader")
struct MembershipPlanTests {
    private func ids(_ nodes: [UInt16]) -> [ReplicaID] { nodes.map { ReplicaID(node: $0) } }

    private func next(
        from voters: [UInt16] = [1, 2, 3], learners: [UInt16] = [], to wanted: [UInt16], behind: [UInt16] = [],
        keyless: [UInt16] = []
    ) -> MembershipPlan.Step {
        MembershipPlan(voters: ids(wanted), waiting: ids(keyless)).next(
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

    @Test("A leader never removes itself")
    func handsOver() {
        #expect(next(learners: [4], to: [2, 3, 4], behind: [2]) == .handOver(ids([3])))
        #expect(next(learners: [4, 5, 6], to: [4, 5, 6]) == swap(in: [4, 5, 6], out: [2, 3]))
    }

    @Test("A group does not shrink to voters without a working majority")
    func keepsMajority() {
        #expect(next(from: [1, 2, 3, 4, 5], to: [1, 2, 3], behind: [2], keyless: [3]) == .wait)
        #expect(next(from: [1, 2, 3, 4, 5], to: [1, 2, 3], behind: [2]) == swap(in: [], out: [4, 5]))
    }
}
