import Cluster
import Peering
import Raft
import Storage
import Synchronization
import Wire

/// Collects what a shard sends, until the cluster delivers it.
final class RecordingOutbox: ShardOutbox {
    var sent: [(to: ReplicaID, frames: [PeerFrame])] = []
    func send(_ frames: [PeerFrame], to replica: ReplicaID) { sent.append((replica, frames)) }
    func answer(_ completions: [@Sendable () -> Void]) { for completion in completions { completion() } }
}

/// Stores `key=value` and gives back what stood there before. A write to `poison` halts the group.
final class NotesMachine: ReplicatedStateMachine {
    /// Until it is applied, this write names a later witness.
    static let newWitness = "witness=new"

    var compactionLimit: LogIndex?
    var release: BackgroundWork?
    var hasOwnWrites = false
    /// How many rows the loader of the last snapshot had read.
    private(set) var rowsFromLoader: Int?

    func apply(_ payload: [UInt8], at position: LogPosition, to tables: inout TableTransaction) -> ApplyResult {
        guard let split = payload.firstIndex(of: UInt8(ascii: "=")) else { return .halt("an entry is no command") }
        let key = Array(payload[..<split])
        let before = tables.value(for: key) ?? []
        tables.put(Array(payload[(split + 1)...]), for: key)
        return key == Array("poison".utf8) ? .halt("an entry is poisoned") : .outcome(before)
    }

    func admits(_ change: MembershipProposal, in tables: inout TableTransaction) -> Bool? { true }
    func didCommit(_ changes: TableChanges, at position: LogPosition) {}
    func takeRelease() -> BackgroundWork? { release.take() }
    func didLoad(_ table: any TableReader, at position: LogPosition) {}
    func wouldLoseWrites(to table: any TableReader) -> Bool { hasOwnWrites }
    func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage? {
        let isNew = commands.contains { $0.payload == Array(Self.newWitness.utf8) }
        return WitnessLineage(origin: 1, recovery: isNew ? 1 : 0)
    }
    func makeLoader() -> (any TableLoader)? { NotesLoader() }
    func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader) {
        rowsFromLoader = (loader as? NotesLoader)?.rowCount.value
    }
}

/// Counts the rows of a table.
final class NotesLoader: TableLoader {
    let rowCount = Answer<Int>()

    func read(_ table: any TableReader, at position: LogPosition) {
        if let rows = try? table.rows(withPrefix: [], after: nil, limit: .max) { rowCount.set(rows.count) }
    }

    func release() {}
}

/// Hands frames on, and answers no call.
final class TestNetwork: PeerNetwork {
    func reconsiderPeers() {}

    private let deliver: @Sendable ([PeerFrame], ReplicaID) -> Void
    private let calls = Mutex<[ReplicaID]>([])
    /// Who was called, in order.
    var called: [ReplicaID] { calls.withLock { $0 } }

    init(deliver: @escaping @Sendable ([PeerFrame], ReplicaID) -> Void = { _, _ in }) { self.deliver = deliver }

    func send(_ frames: [PeerFrame], to peer: ReplicaID) { deliver(frames, peer) }
    func isConnected(to peer: ReplicaID) -> Bool { true }
    func isDialed(by peer: ReplicaID) -> Bool { true }
    func call(_ service: PeerService, on peer: ReplicaID, body: [UInt8], timeout: Duration) async throws(PeeringError)
        -> [UInt8]
    {
        calls.withLock { $0.append(peer) }
        throw .notConnected
    }
    func serve(_ service: PeerService, _ handler: @escaping @Sendable (PeerIdentity, [UInt8]) async throws -> [UInt8]) {
    }
}

/// What a completion said, once it has.
final class Answer<Value: Sendable>: Sendable {
    private let state = Mutex<Value?>(nil)
    var value: Value? { state.withLock { $0 } }
    func set(_ value: Value) { state.withLock { $0 = value } }
}

/// Several shards in one thread and virtual time: every frame and every cut is the test's own doing.
final class ShardCluster {
    final class Node {
        let replica: ReplicaID
        let store = InMemoryStore()
        let outbox = RecordingOutbox()
        let core: ShardCore<RecordingOutbox>
        var isUp = true
        /// How long each of its synced writes takes, as far as its shard is told; nil: it is told nothing.
        var syncTime: UInt64?
        var lastSync: UInt64?

        init(_ number: UInt64, adjust: (inout ShardConfiguration) -> Void) throws {
            let identity = StoreIdentity(
                cluster: [1], node: UInt16(number), incarnation: 1, store: Array(repeating: UInt8(number), count: 16))
            var configuration = ShardConfiguration(
                replica: identity.replica, seed: identity.replica.rawValue, session: number)
            adjust(&configuration)
            replica = identity.replica
            try store.initialize(identity)
            core = ShardCore(configuration: configuration, store: store, outbox: outbox) { error in
                preconditionFailure("the store failed: \(error)")
            }
        }
    }

    static let group = GroupID(7)
    let nodes: [Node]
    private(set) var now: UInt64 = 1_000_000_000
    /// Pairs of replicas that do not hear each other, each sorted.
    var cut: Set<[ReplicaID]> = []
    private(set) var notices: [ShardNotice] = []
    /// Snapshots that leaders want sent. Nobody carries them.
    private(set) var snapshots: [SnapshotDispatch] = []
    /// What shards have handed out. Nobody runs it.
    private(set) var background: [BackgroundWork] = []
    /// When each replica was asked to take leadership, in virtual milliseconds.
    private(set) var asked: [ReplicaID: [UInt64]] = [:]
    /// Nanoseconds that each frame takes; only `sleep` lets them pass.
    var latency: UInt64 = 0
    private var underWay: [(at: UInt64, to: Node, frames: [PeerFrame])] = []
    /// Every frame that was sent.
    var frames: [PeerFrame] = []
    /// Frames, by receiver, that stay under way in `late`.
    var holds: (ReplicaID, PeerFrame) -> Bool = { _, _ in false }
    private(set) var late: [(to: ReplicaID, frame: PeerFrame)] = []

    /// Nodes 1 to `count`, the first `voters` of which have the group.
    init(_ count: UInt64 = 3, voters: Int = 3, adjust: (inout ShardConfiguration) -> Void = { _ in }) throws {
        nodes = try (1...count).map { try Node($0, adjust: adjust) }
        let membership = Membership(voters: nodes.prefix(voters).map(\.replica))
        for node in nodes.prefix(voters) { create(membership, on: node) }
    }

    func create(_ membership: Membership, on node: Node, as group: GroupID = ShardCluster.group) {
        let specification = GroupSpecification(group: group, membership: membership)
        turn(node, [.createGroup(specification, NotesMachine()) { _ in }])
    }

    // MARK: Time

    func turn(_ node: Node, _ events: [ShardEvent] = []) {
        guard node.isUp else { return }
        let effects = node.core.turn(events, now: now, lastSync: node.lastSync)
        node.lastSync = effects.syncs > 0 ? node.syncTime : nil
        for completion in effects.completions { completion() }
        notices += effects.notices
        snapshots += effects.snapshots
        background += effects.background
    }

    /// Delivers everything that is under way, again and again until nothing is.
    func settle() {
        for _ in 0..<200 {
            var deliveries: [(from: ReplicaID, to: ReplicaID, frames: [PeerFrame])] = []
            for node in nodes {
                for (receiver, frames) in node.outbox.sent {
                    if frames.contains(where: { $0.kind == .timeoutNow }), asked[receiver]?.last != now / 1_000_000 {
                        asked[receiver, default: []].append(now / 1_000_000)
                    }
                    self.frames += frames
                    late += frames.filter { holds(receiver, $0) }.map { (receiver, $0) }
                    deliveries.append((node.replica, receiver, frames.filter { !holds(receiver, $0) }))
                }
                node.outbox.sent = []
            }
            if deliveries.isEmpty { return }
            for delivery in deliveries where !cut.contains([delivery.from, delivery.to].sorted()) {
                guard let node = nodes.first(where: { $0.replica == delivery.to }) else { continue }
                if latency > 0 {
                    underWay.append((now + latency, node, delivery.frames))
                } else {
                    turn(node, [.frames(delivery.frames)])
                }
            }
        }
    }

    /// Lets virtual time pass in ticks of 10 ms.
    func run(milliseconds: Int, until condition: () -> Bool = { false }) {
        for _ in 0..<max(1, milliseconds / 10) {
            now += 10_000_000
            for node in nodes { turn(node) }
            settle()
            if condition() { return }
        }
    }

    /// Lets virtual time pass, and gives each shard only the turns that it asks for. Returns how many that were.
    @discardableResult
    func sleep(milliseconds: UInt64, until condition: () -> Bool = { false }) -> Int {
        let end = now + milliseconds * 1_000_000
        var turns = 0
        while now < end, !condition() {
            now = max(now + 1, (nodes.filter(\.isUp).map(\.core.nextTurn) + underWay.map(\.at)).reduce(end, min))
            while let first = underWay.first, first.at <= now {
                underWay.removeFirst()
                turn(first.to, [.frames(first.frames)])
            }
            for node in nodes where node.isUp && node.core.nextTurn <= now {
                turn(node)
                turns += 1
            }
            settle()
        }
        return turns
    }

    // MARK: Leaders

    var leader: Node? { leader(of: Self.group) }

    func leader(of group: GroupID) -> Node? {
        nodes.first { $0.isUp && $0.core.status(of: group).map { $0.isLeader && $0.stopped == nil } ?? false }
    }

    func elect() -> Node? {
        run(milliseconds: 10_000) { leader != nil }
        return leader
    }

    /// Asks a leader to hand over. What it says to that at once, or nil.
    @discardableResult
    func transferLeadership(of group: GroupID = ShardCluster.group, from leader: Node, to node: Node) -> ClusterError??
    {
        let answer = Answer<ClusterError?>()
        turn(leader, [.transferLeadership(group, to: node.replica) { answer.set($0) }])
        settle()
        return answer.value
    }

    // MARK: Requests

    func deadline(in seconds: UInt64) -> UInt64 { now + seconds * 1_000_000_000 }

    /// Writes, and lets time pass until there is an answer.
    @discardableResult
    func write(_ text: String, at node: Node) throws -> AppliedProposal? {
        let answer = Answer<Result<AppliedProposal, ClusterError>>()
        turn(node, [.propose(Self.group, Array(text.utf8), deadline: deadline(in: 3)) { answer.set($0) }])
        settle()
        run(milliseconds: 3_200) { answer.value != nil }
        return try answer.value?.get()
    }

    /// Asks for an index to read from, and lets no time pass.
    func read(at node: Node) -> Answer<Result<LogIndex, ClusterError>> {
        let answer = Answer<Result<LogIndex, ClusterError>>()
        turn(node, [.read(Self.group, deadline: deadline(in: 60)) { answer.set($0) }])
        settle()
        return answer
    }
}

extension PeerFrame {
    /// Of a message of consensus; nil for heartbeats.
    var kind: MessageKind? {
        if case .message(_, let message) = self { message.kind } else { nil }
    }
}
