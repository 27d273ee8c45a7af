import Cluster
import Raft
import Storage
import Testing

@Suite("A fenced node")
struct ShardFenceTests {
    private func force(_ node: ShardCluster.Node, _ start: HistoryStart, in cluster: ShardCluster) throws {
        let answer = Answer<Result<LogPosition, ClusterError>>()
        cluster.turn(node, [.forceSoleMember(ShardCluster.group, start) { answer.set($0) }])
        _ = try #require(answer.value).get()
    }

    @Test("It acknowledges nothing, helps no quorum, and stops a group that it opens later")
    func stops() throws {
        let cluster = try ShardCluster()
        let leader = try #require(cluster.elect())
        try cluster.write("a=1", at: leader)
        let others = cluster.nodes.filter { $0 !== leader }
        for node in others { cluster.turn(node, [.fence("given up")]) }

        #expect(throws: ClusterError.fenced("given up")) { try cluster.write("a=2", at: others[0]) }
        #expect(throws: ClusterError.self) { try cluster.write("a=3", at: leader) }
        #expect(try FenceFacts.reason(of: others[0].replica, in: others[0].store) == "given up")
        cluster.create(Membership(voters: [others[0].replica]), on: others[0], as: GroupID(8))
        #expect(others[0].core.statuses().map(\.isFenced) == [true, true])
    }

    @Test("A recovery continues its log, with a first command")
    func recovery() throws {
        let cluster = try ShardCluster()
        let leader = try #require(cluster.elect())
        try cluster.write("a=1", at: leader)
        for node in cluster.nodes { cluster.turn(node, [.fence("given up")]) }

        try force(leader, HistoryStart(after: .zero, command: Array("b=2".utf8)), in: cluster)

        #expect(try cluster.write("a=x", at: leader)?.outcome as? [UInt8] == Array("1".utf8))
        #expect(try cluster.write("b=x", at: leader)?.outcome as? [UInt8] == Array("2".utf8))
    }

    @Test("A diverged replica stays stopped after a restart, until a fence keeps it for a recovery")
    func divergence() throws {
        let (cluster, group) = (try ShardCluster(), ShardCluster.group)
        let node = try #require(cluster.elect())
        try cluster.write("a=1", at: node)
        let afterRestart = { () throws -> GroupStatus? in
            let configuration = ShardConfiguration(replica: node.replica, seed: 1, session: 9)
            let core = ShardCore(configuration: configuration, store: node.store, outbox: RecordingOutbox()) { _ in }
            _ = try core.load(machineFor: { _ in (NotesMachine(), []) })
            return core.status(of: group)
        }

        cluster.turn(node, [.diverge(group, Term(9))])
        #expect(throws: ClusterError.self) { try cluster.write("a=2", at: node) }
        #expect(throws: ClusterError.self) { try force(node, HistoryStart(after: .zero), in: cluster) }
        #expect(try afterRestart()?.hasDiverged == true)

        cluster.turn(node, [.setAside(group)])
        for status in [node.core.status(of: group), try afterRestart()] {
            #expect(status?.isFenced == true && status?.hasDiverged == false)
        }

        try force(node, HistoryStart(after: .zero), in: cluster)
        #expect(try cluster.write("a=x", at: node)?.outcome as? [UInt8] == Array("1".utf8))
        #expect(try afterRestart()?.stopped == nil)
    }

    @Test("No history begins from a log that is longer than the caller saw")
    func changedLog() throws {
        let cluster = try ShardCluster()
        let leader = try #require(cluster.elect())
        cluster.turn(leader, [.fence("given up")])
        #expect(throws: ClusterError.self) {
            try force(leader, HistoryStart(after: .zero, lastIndex: .zero), in: cluster)
        }
        #expect(leader.core.statuses().map(\.isFenced) == [true])
    }
}
