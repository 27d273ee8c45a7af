import Cluster
import Raft
import Storage
import Testing
import Wire

@Suite("Groups without work")
struct QuiescenceTests {
    /// Nodes that know each other as connected, and whose group has come to rest.
    private struct Resting {
        let cluster: ShardCluster
        let leader: ShardCluster.Node
        let followers: [ShardCluster.Node]
        /// Of the nodes, in their order.
        let published: [PublishedGroupStatus]

        init(_ count: UInt64 = 3, settling: UInt64 = 5_000, adjust: (inout ShardConfiguration) -> Void = { _ in })
            throws
        {
            let cluster = try ShardCluster(count, voters: 0, adjust: adjust)
            let members = Membership(voters: cluster.nodes.map(\.replica))
            published = try cluster.nodes.map { node in
                let made = Answer<Result<PublishedGroupStatus, ClusterError>>()
                let specification = GroupSpecification(group: ShardCluster.group, membership: members)
                cluster.turn(node, [.createGroup(specification, NotesMachine()) { made.set($0) }])
                cluster.turn(node, cluster.nodes.filter { $0 !== node }.map { .peerUp($0.replica) })
                return try #require(made.value).get()
            }
            cluster.sleep(milliseconds: settling)
            let leader = try #require(cluster.leader)
            (self.cluster, self.leader, followers) = (cluster, leader, cluster.nodes.filter { $0 !== leader })
            cluster.frames = []
        }

        var isQuiet: Bool {
            cluster.frames.allSatisfy { if case .nodeHeartbeat = $0 { true } else { false } }
        }

        func freshAt(_ node: ShardCluster.Node) -> UInt64 { published[Int(node.replica.node) - 1].freshAt }

        func isolate(_ node: ShardCluster.Node) {
            for other in cluster.nodes where other !== node {
                cluster.cut.insert([node.replica, other.replica].sorted())
            }
        }
    }

    @Test("Two hundred groups cost a node four turns a second, and one frame for each peer in each")
    func rests() throws {
        let resting = try Resting()
        let cluster = resting.cluster
        for id in 100..<300 as Range<UInt64> {
            let members = Membership(voters: cluster.nodes.map(\.replica))
            for node in cluster.nodes { cluster.create(members, on: node, as: GroupID(id)) }
        }
        cluster.sleep(milliseconds: 4_000)
        let elections = cluster.notices.count
        cluster.frames = []
        #expect(cluster.sleep(milliseconds: 5_000) == 3 * 4 * 5)
        #expect(resting.isQuiet && cluster.frames.count == 3 * 4 * 5 * 2)
        #expect(cluster.notices.count == elections)
        #expect(cluster.nodes.allSatisfy { cluster.now - resting.freshAt($0) <= 500_000_000 })
    }

    @Test("A write or a read at any replica needs no time to wake the group, which then rests again")
    func wakes() throws {
        let resting = try Resting()
        let cluster = resting.cluster
        for node in cluster.nodes {
            let answer = Answer<Result<AppliedProposal, ClusterError>>()
            let deadline = cluster.deadline(in: 1)
            cluster.turn(node, [.propose(ShardCluster.group, Array("a=1".utf8), deadline: deadline) { answer.set($0) }])
            cluster.settle()
            let written = try #require(answer.value).get().position.index
            cluster.sleep(milliseconds: 2_000)
            #expect(try cluster.read(at: node).value?.get() == written)
            cluster.sleep(milliseconds: 2_000)
            cluster.frames = []
            cluster.sleep(milliseconds: 2_000)
            #expect(resting.isQuiet && cluster.leader === resting.leader)
        }
    }

    @Test(
        "A group comes to rest whatever the way between its nodes takes, and whenever each sends its heartbeats",
        arguments: [0, 1, 30, 75, 160] as [UInt64], [0, 40, 110] as [UInt64])
    func restsOutOfStep(latency: UInt64, shift: UInt64) throws {
        let resting = try Resting()
        let cluster = resting.cluster
        for (place, node) in cluster.nodes.enumerated() where place > 0 {
            node.isUp = false
            cluster.sleep(milliseconds: 1_000) { node.core.nextTurn <= cluster.now }
            cluster.sleep(milliseconds: shift * UInt64(place))
            node.isUp = true
        }
        cluster.latency = latency * 1_000_000
        for round in 0..<5 as Range<UInt64> {
            let deadline = cluster.deadline(in: 2)
            cluster.turn(resting.leader, [.propose(ShardCluster.group, Array("a=1".utf8), deadline: deadline) { _ in }])
            cluster.settle()
            cluster.sleep(milliseconds: 4_000 + 53 * round)
            cluster.frames = []
            cluster.sleep(milliseconds: 2_000)
            #expect(resting.isQuiet && cluster.leader === resting.leader)
        }
    }

    @Test("Under a long election timeout a follower that reaches only its leader stays fresh by rounds")
    func freshThroughLeader() throws {
        let resting = try Resting(5, settling: 70_000) { $0.electionTicks = 3_000 }
        let (cluster, follower) = (resting.cluster, resting.followers[0])
        for other in resting.followers.dropFirst() { cluster.cut.insert([follower.replica, other.replica].sorted()) }
        cluster.sleep(milliseconds: 5_000)
        #expect(cluster.now - resting.freshAt(follower) <= 1_000_000_000)
    }

    @Test("A leader that falls silent is replaced within two election timeouts", arguments: [0, 60, 130, 240])
    func failsOver(after pause: UInt64) throws {
        let resting = try Resting()
        let cluster = resting.cluster
        cluster.sleep(milliseconds: pause)
        resting.isolate(resting.leader)
        let cutAt = cluster.now
        let hasSuccessor = { resting.followers.contains { $0.core.status(of: ShardCluster.group)?.isLeader == true } }
        cluster.sleep(milliseconds: 700, until: hasSuccessor)
        #expect(!hasSuccessor())
        cluster.sleep(milliseconds: 1_300, until: hasSuccessor)
        #expect(hasSuccessor())
        cluster.sleep(milliseconds: 2_000 - (cluster.now - cutAt) / 1_000_000)
        #expect(resting.leader.core.status(of: ShardCluster.group)?.isLeader == false)
        #expect(resting.freshAt(resting.leader) <= cutAt)
    }

    @Test("A leader and a follower that agree, but are no quorum, do not call their state fresh")
    func minority() throws {
        let resting = try Resting(5)
        let (cluster, pair) = (resting.cluster, [resting.leader, resting.followers[0]])
        for node in pair {
            for other in resting.followers.dropFirst() { cluster.cut.insert([node.replica, other.replica].sorted()) }
        }
        let cutAt = cluster.now
        cluster.sleep(milliseconds: 5_000)
        #expect(pair.allSatisfy { resting.freshAt($0) <= cutAt })
    }

    @Test("Node heartbeats that arrive late make no state fresher than the time that they echo")
    func lateHeartbeats() throws {
        let resting = try Resting()
        let (cluster, follower) = (resting.cluster, resting.followers[0])
        cluster.holds = { receiver, _ in receiver == follower.replica }
        cluster.sleep(milliseconds: 300)
        resting.isolate(follower)
        let writtenAt = cluster.now
        try cluster.write("a=1", at: resting.leader)
        for (_, frame) in cluster.late {
            guard case .nodeHeartbeat(let heartbeat) = frame, heartbeat.stamp.time <= writtenAt else { continue }
            cluster.turn(follower, [.frames([frame])])
            cluster.sleep(milliseconds: 260)
        }
        #expect(resting.freshAt(follower) <= writtenAt)
    }

    @Test("The others rest without a node that is gone, and it catches up when it connects")
    func absentMember() throws {
        let resting = try Resting()
        let (cluster, absent) = (resting.cluster, resting.followers[0])
        absent.isUp = false
        cluster.turn(resting.leader, [.peerDown(absent.replica, died: true)])
        let written = try #require(try cluster.write("a=1", at: resting.leader)).position.index
        cluster.sleep(milliseconds: 3_000)
        cluster.frames = []
        cluster.sleep(milliseconds: 2_000)
        #expect(resting.isQuiet)
        absent.isUp = true
        cluster.turn(resting.leader, [.peerUp(absent.replica)])
        cluster.sleep(milliseconds: 50)
        #expect(absent.core.status(of: ShardCluster.group)?.applied == written)
    }

    @Test("With a member that knows no node heartbeats the leader stays, and all states are fresh", arguments: 1...3)
    func olderMember(_ number: Int) throws {
        let resting = try Resting { $0.quiesces = $0.replica.node != number }
        let cluster = resting.cluster
        let elections = cluster.notices.count
        cluster.sleep(milliseconds: 10_000)
        #expect(!resting.isQuiet && cluster.notices.count == elections)
        #expect(cluster.nodes.allSatisfy { cluster.now - resting.freshAt($0) <= 750_000_000 })
    }

    @Test("The writes of a turn share an append, and the commit index goes with the next one or after a moment")
    func batches() throws {
        let resting = try Resting { $0.commitDelay = 3_000_000 }
        let cluster = resting.cluster
        try cluster.write("a=1", at: resting.leader)
        cluster.sleep(milliseconds: 20)
        cluster.frames = []
        for _ in 0..<2 {
            let deadline = cluster.deadline(in: 1)
            let payloads = (0..<50).map { Array("k\($0)=1".utf8) }
            cluster.turn(resting.leader, payloads.map { .propose(ShardCluster.group, $0, deadline: deadline) { _ in } })
            cluster.settle()
        }
        #expect(cluster.frames.count { $0.kind == .append } == 2 * 2)
        let applied = { cluster.nodes.map { $0.core.status(of: ShardCluster.group)?.applied } }
        #expect(Set(applied()).count == 2)
        cluster.sleep(milliseconds: 3)
        #expect(Set(applied()).count == 1)
    }
}
