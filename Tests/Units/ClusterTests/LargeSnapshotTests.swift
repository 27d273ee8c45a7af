import Cluster
import Raft
import Storage
import Testing

@Suite("Snapshots that are read in the background")
struct LargeSnapshotTests {
    private typealias Reply = Answer<Result<UInt64, ClusterError>>

    private let cluster: ShardCluster
    /// Needs a snapshot of 60 rows, which counts as large.
    private let learner: ShardCluster.Node
    private let machine = NotesMachine()
    private let dispatch: SnapshotDispatch
    private let group = ShardCluster.group

    init() throws {
        let cluster = try ShardCluster(4) {
            $0.logTrail = 10
            $0.compactionStep = 10
            $0.inlineSnapshotBytes = 100
            $0.stagedSnapshotLifetime = 5_000_000_000
        }
        let leader = try #require(cluster.elect())
        for number in 0..<60 { try cluster.write("k\(number)=v", at: leader) }
        let learner = cluster.nodes[3]
        let specification = GroupSpecification(group: ShardCluster.group, membership: Membership())
        cluster.turn(learner, [.createGroup(specification, machine) { _ in }])
        let change = MembershipChange(changes: [.init(.addLearner, learner.replica)])
        let deadline = cluster.deadline(in: 5)
        cluster.turn(leader, [.changeMembership(ShardCluster.group, change, deadline: deadline) { _ in }])
        cluster.run(milliseconds: 2_000) { !cluster.snapshots.isEmpty }
        self.cluster = cluster
        self.learner = learner
        dispatch = try #require(cluster.snapshots.first)
    }

    private func offer(_ offer: SnapshotOffer) -> Reply {
        let reply = Reply()
        cluster.turn(learner, [.snapshotOffer(offer) { reply.set($0) }])
        return reply
    }

    /// Sends the only chunk, and returns its answer.
    private func transfer() throws -> Reply {
        _ = offer(dispatch.offer)
        let reply = Reply()
        let chunk = try dispatch.source.chunk(0)
        cluster.turn(learner, [.snapshotChunk(dispatch.offer, chunk) { reply.set($0) }])
        return reply
    }

    /// Runs the read that the shard has handed out, and tells the shard.
    private func finishRead() throws {
        var reads: [SnapshotRead] = []
        for case .read(let read) in cluster.background { reads.append(read) }
        let read = try #require(reads.last)
        BackgroundWork.read(read).run()
        cluster.turn(learner, [.snapshotRead(read)])
    }

    private func rowCount() throws -> Int {
        try learner.store.table(of: group).rows(withPrefix: [], after: nil, limit: .max).count
    }

    private func newerOffer(inLaterTerm: Bool) -> SnapshotOffer {
        var newer = dispatch.offer
        newer.descriptor.identifier = Array(repeating: 9, count: 16)
        newer.descriptor.metadata.position.index = newer.descriptor.metadata.position.index.advanced(by: 1)
        if inLaterTerm { newer.term = Term(newer.term.rawValue + 1) }
        return newer
    }

    private func isRefusal(_ reply: Reply) -> Bool { if case .failure? = reply.value { true } else { false } }

    @Test("A replica with writes that the snapshot lacks stops, and installs nothing")
    func diverged() throws {
        machine.hasOwnWrites = true
        let reply = try transfer()
        #expect(throws: ClusterError.self) { try reply.value?.get() }
        #expect(try learner.core.status(of: group)?.hasDiverged == true && rowCount() == 0)
        #expect(try learner.store.staged(for: group) == nil)
    }

    @Test func `the shard serves its other groups while the rows are read, and installs them afterwards`() throws {
        let reply = try transfer()
        let other = GroupID(8)
        cluster.create(Membership(voters: [learner.replica]), on: learner, as: other)
        let written = Answer<Result<AppliedProposal, ClusterError>>()
        let deadline = cluster.deadline(in: 5)
        cluster.turn(learner, [.propose(other, Array("a=b".utf8), deadline: deadline) { written.set($0) }])
        // Longer than a broken transfer is kept.
        cluster.run(milliseconds: 8_000)
        _ = try #require(written.value).get()
        #expect(reply.value == nil)
        #expect(try rowCount() == 0)

        try finishRead()
        #expect(reply.value == .success(1))
        #expect(try rowCount() == 60)
        #expect(machine.rowsFromLoader == 60)
        #expect(try learner.store.staged(for: group) == nil)
    }

    @Test func `an impatient sender does not replace the snapshot that is being read`() throws {
        _ = try transfer()
        #expect(isRefusal(offer(newerOffer(inLaterTerm: false))))
        try finishRead()
        #expect(try rowCount() == 60)
    }

    @Test func `a later leader replaces it, and the late read installs nothing`() throws {
        let first = try transfer()
        let second = offer(newerOffer(inLaterTerm: true))
        #expect(isRefusal(first))
        #expect(second.value == .success(0))
        try finishRead()
        #expect(try rowCount() == 0)
        #expect(machine.rowsFromLoader == nil)
    }

    @Test func `a group that is removed meanwhile answers the sender and installs nothing`() throws {
        let reply = try transfer()
        cluster.turn(learner, [.removeGroup(group) { _ in }])
        #expect(isRefusal(reply))
        cluster.create(Membership(), on: learner)
        try finishRead()
        #expect(try rowCount() == 0)
    }

    @Test func `what a later commit drops is freed in the background too`() throws {
        _ = try transfer()
        try finishRead()
        let isFreed = Answer<Bool>()
        machine.release = .release { isFreed.set(true) }
        try cluster.write("later=v", at: try #require(cluster.elect()))
        cluster.run(milliseconds: 2_000) { machine.release == nil }
        #expect(isFreed.value == nil)
        cluster.background.last?.run()
        #expect(isFreed.value == true)
    }

    @Test func `a broken transfer is kept for a while, and then removed`() throws {
        _ = offer(dispatch.offer)
        cluster.run(milliseconds: 4_000)
        #expect(try learner.store.staged(for: group) != nil)
        cluster.run(milliseconds: 3_000)
        #expect(try learner.store.staged(for: group) == nil)
    }

    @Test func `a transfer that an earlier process has left is removed too`() throws {
        _ = try transfer()
        let restarted = ShardCore(
            configuration: learner.core.configuration, store: learner.store, outbox: RecordingOutbox()
        ) { error in Issue.record("the store failed: \(error)") }
        _ = try restarted.load { _ throws(ClusterError) -> (any ReplicatedStateMachine, [ReplicaID]) in
            (NotesMachine(), [])
        }
        _ = restarted.turn([], now: cluster.now)
        #expect(try learner.store.staged(for: group) != nil)
        _ = restarted.turn([], now: cluster.deadline(in: 6))
        #expect(try learner.store.staged(for: group) == nil)
    }
}
