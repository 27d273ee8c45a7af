import Raft
import Simulation
import Testing

@Suite("Membership")
struct MembershipTests {
    static let changes: [MembershipChange] = [
        .leaveJoint,
        MembershipChange(single: .init(.addLearner, ReplicaID(node: 1)), context: [1, 2]),
        MembershipChange(
            transition: .jointExplicit,
            changes: [
                .init(.addVoter, ReplicaID(2)), .init(.removeReplica, ReplicaID(3)), .init(.updateReplica, .none),
            ],
            context: [0]),
        MembershipChange(transition: .jointImplicit),
        MembershipChange(changes: [.init(.addVoter, ReplicaID(3))], regions: []),
        MembershipChange(
            changes: [.init(.addVoter, ReplicaID(3))], regions: Membership(layout: "aba").regions, context: [4]),
    ]

    @Test("A change survives its encoding", arguments: changes)
    func encodingRoundTrip(change: MembershipChange) throws {
        #expect(try MembershipChange(decoding: change.encoded()) == change)
    }

    @Test("The encoding is stable")
    func encodingIsStable() {
        let change = MembershipChange(
            transition: .jointExplicit, changes: [.init(.addLearner, ReplicaID(0x0102))], context: [9])
        #expect(change.encoded() == [1, 2, 2, 0, 1, 3, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 1, 9])
        #expect(MembershipChange.leaveJoint.encoded().isEmpty)
    }

    @Test("Every cut and every wrong value of an encoded change is refused", arguments: changes.dropFirst())
    func decodingRefuses(change: MembershipChange) {
        let bytes = change.encoded()
        for count in 1..<bytes.count {
            #expect(throws: MembershipDecodingError.self) { try MembershipChange(decoding: Array(bytes[..<count])) }
        }
        for place in 0..<3 {
            var wrong = bytes
            wrong[place] = 77
            #expect(throws: MembershipDecodingError.self) { try MembershipChange(decoding: wrong) }
        }
        #expect(throws: MembershipDecodingError.trailingBytes) { try MembershipChange(decoding: bytes + [0]) }
    }

    @Test("A joint configuration is left although leadership was being handed over")
    func autoLeaveAfterTransfer() throws {
        var group = TestGroup(voters: 3)
        group.add(ReplicaID(4), membership: nil)
        group.elect(1)
        // The word to stand for election is lost: nothing can be proposed when the change is applied.
        group.passes = { $0.kind != .timeoutNow }
        try group[1].core.propose(
            MembershipChange(changes: [.init(.addVoter, ReplicaID(4)), .init(.removeReplica, ReplicaID(2))]))
        group[1].core.transferLeadership(to: ReplicaID(3))
        group.settle()
        #expect(group[1].core.membership.isJoint)
        group.pass(ticks: 30)
        let expected = Membership(voters: [ReplicaID(1), ReplicaID(3), ReplicaID(4)])
        for id in [1, 3, 4] as [UInt64] { #expect(group[id].core.membership == expected) }
    }

    @Test("An explicit joint change stays until it is left, and needs both majorities")
    func explicitJoint() throws {
        var group = TestGroup(voters: 3)
        for id in [4, 5] as [UInt64] { group.add(ReplicaID(id), membership: nil) }
        group.elect(1)
        try group[1].core.propose(
            MembershipChange(
                transition: .jointExplicit,
                changes: [
                    .init(.addVoter, ReplicaID(4)), .init(.addVoter, ReplicaID(5)),
                    .init(.removeReplica, ReplicaID(2)), .init(.removeReplica, ReplicaID(3)),
                ]))
        group.pass(ticks: 5)
        #expect(group[1].core.membership.isJoint)
        group.cut([2, 3])
        try group[1].core.propose([1])
        group.settle()
        #expect(group[1].applied.isEmpty)
        group.cut([])
        group.pass(ticks: 3)
        #expect(group[1].applied == [[1]])
        try group[1].core.propose(.leaveJoint)
        group.pass(ticks: 3)
        #expect(group[4].core.membership == Membership(voters: [ReplicaID(1), ReplicaID(4), ReplicaID(5)]))
    }

    @Test("What waits for a replica is committed when that is removed")
    func removalCommitsWhatWaits() throws {
        var group = TestGroup(voters: 2)
        group.elect(1)
        // Replica 2 gets its removal, and nothing behind it.
        group.passes = { message in !message.entries.contains { $0.payload == [1] } }
        try group[1].core.propose(MembershipChange(changes: [.init(.removeReplica, ReplicaID(2))]))
        try group[1].core.propose([1])
        group.settle()
        #expect(group[1].core.membership == Membership(voters: [ReplicaID(1)]))
        #expect(group[1].applied == [[1]])
    }

    @Test("A late acknowledgement from before a wipe does not keep a returning replica from catching up")
    func lateAcknowledgementOfFormerLog() throws {
        var group = TestGroup(voters: 2, learners: 1)
        let learner = ReplicaID(3)
        group.elect(1)
        let late = Message(
            kind: .appendResponse, to: ReplicaID(1), from: learner, term: group[1].core.term,
            index: group[3].core.lastIndex)
        try group[1].core.propose(MembershipChange(changes: [.init(.removeReplica, learner)]))
        group.settle()
        group.wipe(3)
        group.cut([3])
        try group[1].core.propose(MembershipChange(changes: [.init(.addLearner, learner)]))
        group.settle()
        try group[1].core.step(late)
        group.cut([])
        group.pass(ticks: 5)
        try group[1].core.propose([7])
        group.pass(ticks: 5)
        #expect(group[3].applied == [[7]])
    }

    @Test("A replica that returns with its log catches up, also when it gets one entry at a time")
    func returnWithLog() throws {
        var group = TestGroup(voters: 2, learners: 1) { $0.maxSizePerMessage = 1 }
        let learner = ReplicaID(3)
        group.elect(1)
        group.cut([3])
        for payload in 1...3 as ClosedRange<UInt8> { try group[1].core.propose([payload]) }
        for kind in [.removeReplica, .addLearner] as [MembershipChange.Change.Kind] {
            try group[1].core.propose(MembershipChange(changes: [.init(kind, learner)]))
            group.settle()
        }
        group.cut([])
        group.pass(ticks: 5)
        #expect(group[3].applied == [[1], [2], [3]])
        #expect(group[3].core.commitIndex == group[1].core.lastIndex)
    }

    @Test("A removed leader with the longest log does not keep the others from an election")
    func removedLeaderTellsWhatIsCommitted() throws {
        var group = TestGroup(voters: 3)
        group.add(ReplicaID(4), membership: nil)
        group.elect(3)
        try group[3].core.propose(MembershipChange(changes: [.init(.addLearner, ReplicaID(4))]))
        group.pass(ticks: 3)
        // Replica 1 is down from here on: every vote counts.
        group[1].isCut = true
        let joint = group[3].core.lastIndex.next
        // The joint configuration is entered; the entry that leaves it is written by 2 and 4, whose answers are held.
        group.passes = { $0.kind != .appendResponse || $0.index <= joint }
        try group[3].core.propose(
            MembershipChange(changes: [.init(.addVoter, ReplicaID(4)), .init(.removeReplica, ReplicaID(3))]))
        group.settle()
        let leave = joint.next
        for id in [2, 4] as [UInt64] { #expect(group[id].core.lastIndex == leave && group[id].core.membership.isJoint) }
        // One more entry, which stays with the leader.
        group.passes = { $0.from != ReplicaID(3) }
        try group[3].core.propose([9])
        for id in [2, 4] as [UInt64] {
            try group[3].core.step(
                Message(
                    kind: .appendResponse, to: ReplicaID(3), from: ReplicaID(id), term: group[3].core.term,
                    index: leave))
        }
        group.settle()
        #expect(group[3].core.role == .follower && group[3].core.commitIndex == leave)
        for id in [2, 4] as [UInt64] { #expect(group[id].core.commitIndex < leave) }

        group.passes = { _ in true }
        group.pass(ticks: 150)
        let leader = try #require(group.leader)
        #expect([2, 4].contains(leader))
        try group[leader].core.propose([5])
        group.pass(ticks: 2)
        #expect(group[6 - leader].applied == [[5]])
    }
}
