import Testing
import Verification

@Suite struct QuorumStandingTests {
    /// A voter of the directory and of `eu`, which a quorum has just confirmed, after a change.
    private func reasons(election: Duration = .seconds(1), _ change: (inout QuorumStanding) -> Void) -> [String] {
        var standing = QuorumStanding(election: election)
        standing.groups = ["", "eu"].map { QuorumStanding.Group(placement: $0, duty: .voter, age: .zero) }
        change(&standing)
        return standing.reasons
    }

    @Test(arguments: [
        (QuorumStanding.Duty.voter, Int?(6), String?.none),
        (.voter, 7, "placement eu was last confirmed by a quorum 7 s ago"),
        (.voter, nil, "placement eu has not been confirmed by a quorum yet"),
        (.awaited, 0, "the node is to vote in placement eu, and does not yet"),
        (.exempt, 3600, nil),
        (.exempt, nil, nil),
    ])
    func `a voter counts while its confirmation is recent`(duty: QuorumStanding.Duty, seconds: Int?, reason: String?) {
        let found = reasons { $0.groups[1] = .init(placement: "eu", duty: duty, age: seconds.map { .seconds($0) }) }
        #expect(found == [reason].compactMap(\.self))
    }

    @Test func `longer elections get more time`() {
        let within = reasons(election: .seconds(5)) { $0.groups[0].age = .seconds(22) }
        let beyond = reasons(election: .seconds(5)) { $0.groups[0].age = .seconds(23) }
        #expect(within == [])
        #expect(beyond == ["the directory was last confirmed by a quorum 23 s ago"])
    }

    @Test(arguments: QuorumStanding.Obstacle.allCases)
    func `an obstacle outweighs every confirmation`(obstacle: QuorumStanding.Obstacle) {
        let found = reasons { $0.obstacles = [obstacle] }
        #expect(found == [obstacle.rawValue])
    }

    @Test func `a stopped voter and a node without groups do not count`() {
        let stopped = reasons { $0.groups[1].isStopped = true }
        let empty = reasons { $0.groups = [] }
        #expect(stopped == ["placement eu has stopped on this node"])
        #expect(empty == ["the node is in no group yet"])
    }

    @Test func `a voter in two regions counts only once its region may go on, and a non-voter waits for nothing`() {
        let voter = reasons { $0.groups[1].awaitsBothRegions = true }
        let nonVoter = reasons { standing in
            standing.groups[1].awaitsBothRegions = true
            standing.groups[1].duty = .exempt
        }
        #expect(voter == ["the directory has not recorded yet that this region has every write of placement eu"])
        #expect(nonVoter == [])
    }

    @Test func `a placement that was never founded blocks nothing, unless the node may have missed that`() {
        var unfounded = QuorumStanding.Group(placement: "new", duty: .voter, age: nil)
        unfounded.isUnfounded = true
        let connected = reasons { $0.groups.append(unfounded) }
        let cutOff = reasons { $0.groups = [.init(placement: "", duty: .exempt, age: .seconds(60)), unfounded] }
        #expect(connected == [])
        #expect(cutOff == ["placement new has not been confirmed by a quorum yet"])
    }

    @Test func `a duty follows the replica and the directory`() {
        typealias Duty = QuorumStanding.Duty
        #expect(Duty(votes: true, isAssigned: true) == .voter)
        #expect(Duty(votes: true, isAssigned: false) == .voter)
        #expect(Duty(votes: true, isAssigned: false, isReleased: true) == .exempt)
        #expect(Duty(votes: false, isAssigned: true) == .awaited)
        #expect(Duty(votes: false, isAssigned: false) == .exempt)
    }

    @Test(arguments: [UInt64?.none, 6001])
    func `no region may be stopped beside a voter that still serves but is not confirmed`(age: UInt64?) {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.age = age }
        #expect(federation.complaints() == [])
        #expect(federation.complaints(without: ["a"]) == ["failure loss a"])
        #expect(federation.complaints(without: ["c"]) == [])
    }
}
