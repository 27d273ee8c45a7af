import DrillOperations
import Raft
import Testing

@Suite struct RemainingVotersTests {
    private func lack(_ voters: [UInt16], outgoing: [UInt16] = [], confirmed: [UInt16]) -> [Int]? {
        let replicas = { (numbers: [UInt16]) in numbers.map { ReplicaID(node: $0) } }
        let membership = Membership(
            voters: replicas(voters), learners: replicas([9]), votersOutgoing: replicas(outgoing))
        return RemainingVoters(lackingIn: membership, confirmed: Set(replicas(confirmed)))
            .map { [$0.remaining, $0.voters] }
    }

    @Test("More than half of the voters must remain, and learners do not count") func majority() {
        #expect(lack([1, 2, 3], confirmed: [2, 3]) == nil)
        #expect(lack([1, 2, 3], confirmed: [3, 9]) == [1, 3])
        #expect(lack([1, 2, 3, 4], confirmed: [3, 4]) == [2, 4])
    }

    @Test("Both halves of a joint configuration need a majority") func joint() {
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [2, 3, 4]) == nil)
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [3, 4, 5]) == [1, 3])
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [1, 2, 3]) == [1, 3])
    }
}
