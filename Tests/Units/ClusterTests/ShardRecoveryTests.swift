import Cluster
import Raft
import Storage
import Testing

@Suite("Going on without a majority")
struct ShardRecoveryTests {
    private func force(_ node: ShardCluster.Node, in cluster: ShardCluster) throws -> LogPosition? {
        let answer = Answer<Result<LogPosition, ClusterError>>()
        cluster.turn(node, [.forceSoleMember(ShardCluster.group, HistoryStart(after: .zero)) { answer.set($0) }])
        return try answer.value?.get()
    }

    @Test("A survivor keeps its whole log, leads alone, and brings another survivor in by a snapshot only")
    func survivor() throws {
        let cluster = try ShardCluster(5, voters: 5)
        let leader = try #require(cluster.elect())
        let other = try #require(cluster.nodes.first { $0 !== leader })
        try cluster.write("a=1", at: leader)
        #expect(throws: ClusterError.self) { try force(other, in: cluster) }
        for node in cluster.nodes where node !== leader && node !== other { node.isUp = false }
        #expect(throws: ClusterError.outcomeUnknown) { try cluster.write("b=2", at: leader) }
        cluster.run(milliseconds: 3_000)

        let position = try #require(try force(other, in: cluster))
        #expect(try cluster.write("b=3", at: other)?.outcome as? [UInt8] == Array("2".utf8))
        #expect(try other.store.groups().map(\.membership) == [Membership(voters: [other.replica])])

        let change = MembershipChange(changes: [.init(.addLearner, leader.replica)])
        cluster.turn(other, [.changeMembership(ShardCluster.group, change, deadline: cluster.deadline(in: 3)) { _ in }])
        cluster.run(milliseconds: 2_000) { !cluster.snapshots.isEmpty }
        #expect(cluster.snapshots.map(\.to) == [leader.replica])
        #expect(try leader.store.log(of: ShardCluster.group).lastIndex < position.index)
    }

    @Test("A removed member goes on although it remembers its leader")
    func removedMember() throws {
        let cluster = try ShardCluster()
        let leader = try #require(cluster.elect())
        let removed = try #require(cluster.nodes.first { $0 !== leader })
        try cluster.write("a=1", at: leader)
        let change = MembershipChange(changes: [
            .init(.removeReplica, removed.replica), .init(.addVoter, leader.replica),
        ])
        cluster.turn(
            leader, [.changeMembership(ShardCluster.group, change, deadline: cluster.deadline(in: 3)) { _ in }])
        cluster.run(milliseconds: 500)
        for node in cluster.nodes where node !== removed { node.isUp = false }
        cluster.run(milliseconds: 3_000)
        let status = try #require(removed.core.status(of: ShardCluster.group))
        try #require(status.leader == leader.replica && !status.membership.contains(removed.replica))

        #expect(try force(removed, in: cluster) != nil)
        #expect(try cluster.write("a=2", at: removed)?.outcome as? [UInt8] == Array("1".utf8))
    }

    @Test("An empty replica that has heard of another founder begins no second history")
    func secondFounder() throws {
        let cluster = try ShardCluster(2, voters: 0)
        for node in cluster.nodes { cluster.create(Membership(), on: node) }
        let founder = cluster.nodes[0]
        let empty = cluster.nodes[1]
        _ = try force(founder, in: cluster)
        let change = MembershipChange(changes: [.init(.addLearner, empty.replica)])
        cluster.turn(
            founder, [.changeMembership(ShardCluster.group, change, deadline: cluster.deadline(in: 3)) { _ in }])
        cluster.run(milliseconds: 500)
        try #require(empty.core.status(of: ShardCluster.group)?.leader == founder.replica)

        #expect(throws: ClusterError.self) { try force(empty, in: cluster) }
    }

    @Test("A log is compacted only as far as its state machine allows")
    func compactionLimit() throws {
        let cluster = try ShardCluster(1, voters: 0) { ($0.logTrail, $0.compactionStep) = (2, 2) }
        let (node, machine) = (cluster.nodes[0], NotesMachine())
        let specification = GroupSpecification(
            group: ShardCluster.group, membership: Membership(voters: [node.replica]))
        machine.compactionLimit = LogIndex(1)
        cluster.turn(node, [.createGroup(specification, machine) { _ in }])
        _ = cluster.elect()
        for number in 0..<20 { try cluster.write("a=\(number)", at: node) }
        let log = try node.store.log(of: ShardCluster.group)
        #expect(log.firstIndex == LogIndex(2))
        machine.compactionLimit = log.lastIndex
        try cluster.write("a=last", at: node)
        #expect(log.firstIndex > LogIndex(15))
    }
}
