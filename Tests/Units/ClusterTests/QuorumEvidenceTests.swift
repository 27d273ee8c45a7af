import Cluster
import Raft
import Testing
import Verification
import Wire

@Suite("What a node's probe of its quorums reads")
struct QuorumEvidenceTests {
    enum Cut: CaseIterable { case both, inbound, outbound }

    /// Three voters whose group has had five seconds to elect, and to come to rest if it does.
    private struct Voters {
        let cluster: ShardCluster
        let published: [PublishedGroupStatus]

        init(quiesces: Bool) throws {
            let cluster = try ShardCluster(voters: 0) { $0.quiesces = quiesces }
            let members = Membership(voters: cluster.nodes.map(\.replica))
            published = try cluster.nodes.map { try QuorumEvidenceTests.create(members, on: $0, in: cluster) }
            for node in cluster.nodes {
                cluster.turn(node, cluster.nodes.filter { $0 !== node }.map { .peerUp($0.replica) })
            }
            cluster.sleep(milliseconds: 5_000)
            self.cluster = cluster
        }

        func counts(_ node: ShardCluster.Node) -> Bool {
            let freshAt = published[Int(node.replica.node) - 1].freshAt
            return freshAt != 0 && .nanoseconds(cluster.now - freshAt) <= QuorumStanding.patience(election: .seconds(1))
        }

        func isolate(_ node: ShardCluster.Node, _ cut: Cut) {
            let replica = node.replica
            cluster.holds = { receiver, frame in
                cut != .outbound && receiver == replica || cut != .inbound && frame.sender == replica
            }
        }
    }

    private static func create(_ members: Membership, on node: ShardCluster.Node, in cluster: ShardCluster) throws
        -> PublishedGroupStatus
    {
        let made = Answer<Result<PublishedGroupStatus, ClusterError>>()
        let specification = GroupSpecification(group: ShardCluster.group, membership: members)
        cluster.turn(node, [.createGroup(specification, NotesMachine()) { made.set($0) }])
        return try #require(made.value).get()
    }

    @Test(arguments: Cut.allCases, [true, false])
    func `a leader or follower that is cut off stops counting within seconds`(cut: Cut, quiesces: Bool) throws {
        for leads in [true, false] {
            let voters = try Voters(quiesces: quiesces)
            let cluster = voters.cluster
            let leader = try #require(cluster.leader)
            let victim = cluster.nodes.filter { ($0 === leader) == leads }[0]
            voters.isolate(victim, cut)
            cluster.sleep(milliseconds: 6_100)
            #expect(!voters.counts(victim))
            cluster.sleep(milliseconds: 10_000)
            let counting = cluster.nodes.filter(voters.counts).map(\.replica)
            let others = cluster.nodes.map(\.replica).filter { $0 != victim.replica }
            #expect(counting == others)

            cluster.holds = { _, _ in false }
            cluster.sleep(milliseconds: 5_000)
            #expect(voters.counts(victim))
        }
    }

    @Test(arguments: [true, false])
    func `the others count throughout a transfer and an election`(quiesces: Bool) throws {
        let voters = try Voters(quiesces: quiesces)
        let cluster = voters.cluster
        let leader = try #require(cluster.leader)
        let successor = cluster.nodes.filter { $0 !== leader }[0]
        var watched = cluster.nodes
        let hasGap = { !watched.allSatisfy(voters.counts) }

        cluster.transferLeadership(from: leader, to: successor)
        cluster.sleep(milliseconds: 10_000, until: hasGap)
        #expect(!hasGap())

        let next = try #require(cluster.leader)
        watched = cluster.nodes.filter { $0 !== next }
        voters.isolate(next, .both)
        cluster.sleep(milliseconds: 10_000, until: hasGap)
        #expect(!hasGap())
    }

    @Test func `a replica tells whether it votes, or its former disk does`() throws {
        let cluster = try ShardCluster(voters: 0)
        let replicas = cluster.nodes.map(\.replica)
        let members = Membership(
            voters: [replicas[0], ReplicaID(node: 2, incarnation: 9)].sorted(), learners: [replicas[2]])
        let votes = try cluster.nodes.map { try Self.create(members, on: $0, in: cluster).vote }
        #expect(votes == [.own, .ofFormerDisk, .absent])
    }
}

extension PeerFrame {
    fileprivate var sender: ReplicaID {
        switch self {
        case .message(_, let message): message.from
        case .beats(_, let from, _): from
        case .nodeHeartbeat(let heartbeat): heartbeat.from
        }
    }
}
