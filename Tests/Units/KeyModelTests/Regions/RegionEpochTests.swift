import KeyModel
import Testing

/// Nodes with odd numbers are in one region, and those with even numbers in the other.
@Suite("Epochs of a placement in two regions")
struct RegionEpochTests {
    /// Why the first epoch does not become active once these replicas have its key.
    private func obstacle(in fixture: KeyFixture, receipts: [UInt64]) -> Refusal.Reason? {
        var group = fixture
        _ = group.apply(.beginEpoch(.first, keyCheckValue: [9]))
        for replica in receipts { _ = group.apply(.recordReceipt(.first, replica: replica, digest: [7])) }
        return group.reason(against: .activateEpoch(.first))
    }

    /// The group was on the nodes 1 and 2, and has admitted a further holder.
    private func pair(assignedTo voters: [UInt64], nonVoters: [UInt64] = [], admitting holder: Holder) -> KeyFixture {
        var group = KeyFixture.inTwoRegions()
        let assignment = ReplicaAssignment(version: 2, replicas: voters, nonVoters: nonVoters)
        let bodies: [KeyCommand.Body] = [.assignReplicas(assignment, regions: []), .admitHolder(holder)]
        let reasons = bodies.compactMap { group.reason(against: $0) }
        #expect(reasons.isEmpty)
        return group
    }

    @Test func `an epoch wraps nothing before a majority in each region has its key`() {
        let two = KeyFixture.inTwoRegions()
        let six = KeyFixture.inTwoRegions(replicas: 6)
        #expect(obstacle(in: two, receipts: KeyFixture.replicas(1)) == .regionLacksReceipts)
        #expect(obstacle(in: two, receipts: KeyFixture.replicas(1, 2)) == nil)
        #expect(obstacle(in: six, receipts: KeyFixture.replicas(1, 2, 3, 5)) == .regionLacksReceipts)
        #expect(obstacle(in: six, receipts: KeyFixture.replicas(1, 2, 3, 4)) == nil)
    }

    @Test func `the receipt of a non-voter does not stand for its region`() {
        let group = pair(
            assignedTo: KeyFixture.replicas(1, 2), nonVoters: KeyFixture.replicas(4),
            admitting: KeyFixture.holder(inTwoRegions: 4))
        #expect(obstacle(in: group, receipts: KeyFixture.replicas(1, 4)) == .regionLacksReceipts)
        #expect(obstacle(in: group, receipts: KeyFixture.replicas(1, 2)) == nil)
    }

    @Test func `a successor's receipt does not count while the voter that it replaces may still go on alone`() {
        var group = pair(assignedTo: KeyFixture.replicas(1, 4), admitting: KeyFixture.holder(inTwoRegions: 4))
        group.goBack()
        #expect(obstacle(in: group, receipts: KeyFixture.replicas(1, 4)) == .replicasStillMoving)
        _ = group.apply(.removeHolder(replica: KeyFixture.replica(2)))
        #expect(obstacle(in: group, receipts: KeyFixture.replicas(1, 4)) == nil)
    }

    /// If a recovery has lost the key of the current epoch, nobody gets a vote before another one is active. The fenced
    /// holder leaves the rows only after that.
    @Test func `a fenced holder does not hold up an epoch whose key all assigned voters have`() {
        let heir = KeyFixture.holder(inTwoRegions: 2, incarnation: 2)
        let assigned = [KeyFixture.replica(1), heir.replica]
        var group = pair(assignedTo: assigned, admitting: heir)
        group.goBack()
        let origin = Restoration.Origin(
            backup: "", group: 2, position: .init(generation: 0, term: 1, index: 1), time: 0)
        #expect(group.reason(against: .backup(.restoration(.close(origin, .init(), lost: [])))) == nil)
        #expect(obstacle(in: group, receipts: assigned) == nil)
    }
}
