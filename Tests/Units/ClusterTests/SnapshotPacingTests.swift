import Cluster
import Peering
import Raft
import Storage
import Synchronization
import Testing
import Wire

/// A peer that takes longer for each chunk than the sender's rate allows for it.
private final class SlowReceiver: PeerNetwork {
    let busyPeriods = Mutex<[Range<ContinuousClock.Instant>]>([])

    func call(_ service: PeerService, on peer: ReplicaID, body: [UInt8], timeout: Duration) async -> [UInt8] {
        guard service == .snapshotChunk else { return SnapshotWire.encode(next: 0) }
        let arrival = ContinuousClock.now
        try? await Task.sleep(for: .milliseconds(30))
        return busyPeriods.withLock { periods in
            periods.append(arrival..<ContinuousClock.now)
            return SnapshotWire.encode(next: UInt64(periods.count))
        }
    }

    func send(_ frames: [PeerFrame], to peer: ReplicaID) {}
    func isConnected(to peer: ReplicaID) -> Bool { true }
    func isDialed(by peer: ReplicaID) -> Bool { true }
    func reconsiderPeers() {}
    func serve(_ service: PeerService, _ handler: @escaping @Sendable (PeerIdentity, [UInt8]) async throws -> [UInt8]) {
    }
}

private final class Anywhere: GroupGuard {
    func maySend(_ group: GroupID, toRegion region: String) -> Bool { true }
    func mayReceive(_ group: GroupID, fromRegion region: String) -> Bool { true }
}

@Suite("A snapshot leaves its receiver time for other groups")
struct SnapshotPacingTests {
    private let group = GroupID(5)
    private let leader = ReplicaID(node: 1)
    private let follower = ReplicaID(node: 2)

    /// The second chunk has only a few bytes, so the time to read it cannot pass for a pause.
    private func snapshotOfTwoChunks() throws -> SnapshotDispatch {
        let store = InMemoryStore()
        try store.createGroup(group, membership: Membership(voters: [leader]), at: .zero, label: [])
        let entry = LogEntry(term: Term(1), index: LogIndex(1), payload: [])
        try store.append([GroupAppend(group: group, hardState: nil, entries: [entry])])
        var transaction = TableTransaction(try store.table(of: group))
        transaction.put([UInt8](repeating: 7, count: 512 * 1024), for: [1])
        let applied = LogPosition(term: entry.term, index: entry.index)
        try store.apply([GroupApply(group: group, changes: transaction.changes, applied: applied, membership: nil)])
        let source = try store.snapshot(of: group)
        return SnapshotDispatch(group: group, from: leader, to: follower, term: Term(1), source: source)
    }

    @Test("The sender pauses after a chunk, however late the answer was")
    func pauseFollowsTheAnswer() async throws {
        let receiver = SlowReceiver()
        let gate = GroupGate()
        gate.setRule(Anywhere())
        gate.connected(PeerIdentity(name: "n2", region: "eu", replica: follower))
        let (ends, end) = AsyncStream.makeStream(of: Bool.self)
        let sender = SnapshotSender(network: receiver, gate: gate) { event in
            if case .snapshotSent(_, _, let succeeded) = event { end.yield(succeeded) }
        }
        sender.send(try snapshotOfTwoChunks())
        var results = ends.makeAsyncIterator()
        #expect(await results.next() == true)

        let periods = receiver.busyPeriods.withLock { $0 }
        try #require(periods.count == 2)
        // This is a lower bound, which a slow machine cannot miss.
        #expect(periods[1].lowerBound - periods[0].upperBound >= .milliseconds(15))
    }
}
