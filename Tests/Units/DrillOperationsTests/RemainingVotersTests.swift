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

    @Test("One of two regions suffices only with its own majority, and if the witness lets it go on") func regions() {
        let voters = (1...6).map { (number: Int) in ReplicaID(node: number) }
        var members = Membership(voters: voters)
        members.regions = [
            RegionVoters("a", voters: Array(voters.prefix(3))), RegionVoters("b", voters: Array(voters.suffix(3))),
        ]
        func shortfall(confirmed: [Int], eitherMayGoOn: Bool) -> [Int]? {
            let replicas = Set(confirmed.map { ReplicaID(node: $0) })
            let found = RemainingVoters(lackingIn: members, confirmed: replicas, eitherRegionMayGoOn: eitherMayGoOn)
            return found.map { [$0.remaining, $0.voters] }
        }
        #expect(shortfall(confirmed: [5, 6], eitherMayGoOn: true) == nil)
        #expect(shortfall(confirmed: [1, 6], eitherMayGoOn: true) == [1, 3])
        #expect(shortfall(confirmed: [1, 2, 3, 4], eitherMayGoOn: false) == [1, 3])
        #expect(shortfall(confirmed: [1, 2, 4, 5], eitherMayGoOn: false) == nil)
    }

    @Test("Both halves of a joint configuration need a majority") func joint() {
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [2, 3, 4]) == nil)
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [3, 4, 5]) == [1, 3])
        #expect(lack([3, 4, 5], outgoing: [1, 2, 3], confirmed: [1, 2, 3]) == [1, 3])
    }
}
