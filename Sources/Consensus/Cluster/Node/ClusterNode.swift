package import Peering
package import Raft
package import Storage
import Synchronization
import Wire

/// A node's part in every group it holds: proposals, reads, membership and snapshots.
///
/// The thread-safe face of its shards. Nothing here knows what the groups replicate.
package final class ClusterNode: Sendable {
    package let identity: StoreIdentity
    package let network: any PeerNetwork
    /// This node in every group it belongs to.
    package var replica: ReplicaID { identity.replica }
    let shards: ShardSet
    let watchers = Watchers()
    private let published = Mutex<[GroupID: PublishedGroupStatus]>([:])
    package let peerDisks: PeerDiskRegistry
    package let diskAcceptance: DiskAcceptance
    private let observer: @Sendable (ShardNotice) -> Void
    private let snapshots: SnapshotSender
    /// Nil where the disk under the store is not known.
    package let space: SpaceMonitor?
    let gate = GroupGate()
    /// Every call asks for this flag, and only then for the reason.
    let isFenced = Atomic<Bool>(false)
    let fenceReason = Mutex<String?>(nil)

    /// Takes over an initialised store. `machineFor` makes the state machine of each group found on disk and says who
    /// should lead it; `volume` is the disk that must not run full; `observer` hears what an operator wants to read;
    /// `fatal` must end the process.
    package init(
        configuration: ShardConfiguration, store: sending any NodeStore, volume: StoreVolume? = nil,
        network: any PeerNetwork,
        machineFor: (StoredGroup) throws(ClusterError) -> (any ReplicatedStateMachine, [ReplicaID]),
        observer: @escaping @Sendable (ShardNotice) -> Void, fatal: @escaping @Sendable (StorageError) -> Void
    ) throws(ClusterError) {
        guard let identity = store.identity else { throw .refused("the store has no identity yet") }
        self.identity = identity
        self.network = network
        self.observer = observer
        do {
            peerDisks = PeerDiskRegistry(facts: try store.facts(withPrefix: PeerDiskRegistry.prefix))
            let fence = try FenceFacts.reason(of: identity.replica, in: store)
            fenceReason.withLock { $0 = fence }
            isFenced.store(fence != nil, ordering: .releasing)
        } catch {
            throw .storage("\(error)")
        }
        diskAcceptance = DiskAcceptance(own: identity.replica)
        let late = LateShards()
        let sender = SnapshotSender(network: network, gate: gate) { event in
            if case .snapshotSent(let group, let replica, let succeeded) = event {
                late.shards?[group].post(.snapshotSent(group, to: replica, succeeded: succeeded))
            }
        }
        snapshots = sender
        let stores = [store] + (1..<max(1, configuration.threads)).compactMap { _ in store.makeHandle() }
        var all: [ShardSet.Shard] = []
        for (place, store) in stores.enumerated() {
            // SAFETY: used here until the shard has it, and by the shard's thread alone once that starts.
            nonisolated(unsafe) let core = ShardCore(
                configuration: configuration, store: store, outbox: NetworkOutbox(network: network, gate: gate),
                fatal: fatal)
            let loaded = try core.load(
                where: { ShardSet.place(of: $0, among: stores.count) == place }, machineFor: machineFor)
            published.withLock { published in for status in loaded { published[status.group] = status } }
            all.append(
                GroupShard(core: core) { [watchers] effects in
                    for completion in effects.completions { completion() }
                    for notice in effects.notices { observer(notice) }
                    for dispatch in effects.snapshots { sender.send(dispatch) }
                    for work in effects.background { late.start(work) }
                    for group in effects.changed { watchers.tell(group) }
                })
        }
        let shards = ShardSet(all: all)
        self.shards = shards
        late.attach(shards)
        space = volume.map { [watchers] volume in
            SpaceMonitor(volume) { level in
                shards.broadcast { .space(level) }
                watchers.tell(nil)
            }
        }
        serveSnapshots()
    }

    /// Starts the shards' threads. Call once, before the network starts.
    package func start() {
        // First of all, so that a node that starts on a full disk takes nothing.
        space?.begin()
        for shard in shards.all { shard.start() }
    }

    /// Ends the shards' threads and closes the store. Waiting callers are answered first. Blocks.
    package func stop() {
        space?.stop()
        shards.stop()
    }

    /// The group's status as of its last turn; nil when this node does not hold it.
    package func publishedStatus(of group: GroupID) -> PublishedGroupStatus? { published.withLock { $0[group] } }
    package var publishedStatuses: [PublishedGroupStatus] {
        published.withLock { $0.values.sorted { $0.group < $1.group } }
    }

    /// Tells `body` of a group that came, went or stopped here, or has another leader, term or applied index; with nil,
    /// that a peer came or went or the level of free space changed. It is called on any thread and must return at once.
    package func watch(_ body: @escaping @Sendable (GroupID?) -> Void) { watchers.add(body) }

    /// Lets a guard decide which peers get a group's bytes and which groups this node takes in. Set before `start`.
    package func guardGroups(by rule: any GroupGuard) { gate.setRule(rule) }

    /// What the guard has held back since the start.
    package var withheldFrames: WithheldFrames { gate.withheld }

    // MARK: Groups

    package func createGroup(_ specification: GroupSpecification, machine: sending any ReplicatedStateMachine)
        async
        throws(ClusterError) -> PublishedGroupStatus
    {
        let handover = Handover(machine)
        let status = try await shards[specification.group].ask { .createGroup(specification, handover.machine, $0) }
        published.withLock { $0[specification.group] = status }
        watchers.tell(specification.group)
        return status
    }

    package func removeGroup(_ group: GroupID) async throws(ClusterError) {
        let error: ClusterError? = await withCheckedContinuation { continuation in
            shards[group].post(.removeGroup(group) { continuation.resume(returning: $0) })
        }
        published.withLock { $0[group] = nil }
        watchers.tell(group)
        if let error { throw error }
    }

    /// Says which replicas should lead a group, best first.
    package func preferLeaders(_ replicas: [ReplicaID], of group: GroupID) {
        shards[group].post(.preferLeaders(group, replicas))
    }

    // MARK: Writes

    /// Proposes a command and waits until it is applied here. A failure after it was proposed is `outcomeUnknown`.
    package func propose(_ payload: [UInt8], to group: GroupID, timeout: Duration) async throws(ClusterError)
        -> AppliedProposal
    {
        try await shards[group].ask { .propose(group, payload, deadline: timeout.fromNow, $0) }
    }

    /// As `propose`, for callers that have no task. The completion comes on the shard's thread and must return at once.
    package func propose(
        _ payload: [UInt8], to group: GroupID, timeout: Duration, completion: @escaping ProposalCompletion
    ) {
        shards[group].post(.propose(group, payload, deadline: timeout.fromNow, completion))
    }

    /// Proposes commands in one turn, so that they share appends and syncs, and waits for the outcome of each.
    package func propose(
        _ payloads: [[UInt8]], to group: GroupID, timeout: Duration
    ) async -> [Result<AppliedProposal, ClusterError>] {
        guard !payloads.isEmpty else { return [] }
        return await withCheckedContinuation { continuation in
            let (outcomes, deadline) = (Outcomes(count: payloads.count, continuation), timeout.fromNow)
            shards[group].post(
                payloads.enumerated().map { place, payload in
                    .propose(group, payload, deadline: deadline) { outcomes.set($0, at: place) }
                })
        }
    }

    /// Changes the members of a group. Returns whether the state machine admitted it.
    package func changeMembership(_ change: MembershipChange, of group: GroupID, timeout: Duration)
        async
        throws(ClusterError) -> Bool
    {
        let applied = try await shards[group].ask { .changeMembership(group, change, deadline: timeout.fromNow, $0) }
        return applied.outcome as? Bool ?? false
    }

    /// Hands the group's leadership to `target`, or to the best successor when it is nil. Only a leader can.
    package func transferLeadership(of group: GroupID, to target: ReplicaID?) async throws(ClusterError) {
        let error: ClusterError? = await withCheckedContinuation { continuation in
            shards[group].post(.transferLeadership(group, to: target) { continuation.resume(returning: $0) })
        }
        if let error { throw error }
    }

    /// Has the replica stand for its region alone, with the witness's grant. Returns whether it does.
    package func goAlone(in group: GroupID, by grant: AloneGrant) async -> Bool {
        await withCheckedContinuation { continuation in
            shards[group].post(.goAlone(group, grant) { continuation.resume(returning: $0) })
        }
    }

    /// Has the leader of both regions stand again in a higher term. Returns whether it does.
    package func standAgain(in group: GroupID, term: Term) async -> Bool {
        await withCheckedContinuation { continuation in
            shards[group].post(.standAgain(group, term) { continuation.resume(returning: $0) })
        }
    }

    /// Has every replica compare the digest of its rows with this leader's. Returns the digest they agree on.
    package func verifyDigests(of group: GroupID, timeout: Duration) async throws(ClusterError) -> [UInt8] {
        let applied = try await shards[group].ask { .verifyDigests(group, deadline: timeout.fromNow, $0) }
        guard let digest = applied.outcome as? [UInt8] else { throw .refused("no digest was compared") }
        return digest
    }

    /// Goes on with a group whose majority is gone for good: commits this replica's whole log, and makes it the only
    /// member. Returns the place where the new history begins.
    package func forceSoleMember(of group: GroupID, _ start: HistoryStart) async throws(ClusterError) -> LogPosition {
        try await shards[group].ask { .forceSoleMember(group, start, $0) }
    }

    // MARK: Reads

    /// Waits until everything that was acknowledged anywhere before the call is applied here (ReadIndex, Ongaro's
    /// thesis 6.4).
    package func barrier(_ group: GroupID, timeout: Duration) async throws(ClusterError) -> LogIndex {
        try await shards[group].ask { .read(group, deadline: timeout.fromNow, $0) }
    }

    /// Waits until `index` is applied here: how a read honours a consistency token.
    package func waitApplied(_ index: LogIndex, of group: GroupID, timeout: Duration) async throws(ClusterError) {
        if let status = publishedStatus(of: group), status.applied >= index { return }
        _ = try await shards[group].ask { .waitApplied(group, index, deadline: timeout.fromNow, $0) }
    }

    /// How long ago the group's state here was confirmed by a quorum; nil if never, or if the replica must not serve.
    package func freshness(of group: GroupID) -> Duration? {
        guard let status = publishedStatus(of: group), !status.isStopped else { return nil }
        // The clock is read last, or a confirmation in between would lie in the future.
        let freshAt = status.freshAt
        return freshAt == 0 ? nil : .nanoseconds(Int64(clamping: monotonicNanoseconds() &- freshAt))
    }

    /// Every group's condition in full.
    package func statuses() async -> [GroupStatus] {
        var statuses: [GroupStatus] = []
        for each in shards.all {
            statuses += await withCheckedContinuation { continuation in
                each.post(.status { continuation.resume(returning: $0) })
            }
        }
        return statuses.sorted { $0.group < $1.group }
    }

    /// Runs `body` with the store on the thread of the group's shard. It must not use another group.
    package func inspect<Value: Sendable>(_ group: GroupID, _ body: @escaping @Sendable (any NodeStore) -> Value) async
        -> Value
    {
        await withCheckedContinuation { continuation in
            shards[group].post(.inspect { continuation.resume(returning: body($0)) })
        }
    }

    /// Hands every leadership to another node, takes none from now on, and waits until none is left or `timeout` has
    /// passed.
    package func drain(timeout: Duration) async {
        shards.broadcast { .drain }
        let deadline = ContinuousClock.now + timeout
        while ContinuousClock.now < deadline, publishedStatuses.contains(where: { $0.isLeader && !$0.isStopped }) {
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    /// May lead again after `drain`.
    package func endDrain() { shards.broadcast { .endDrain } }

    // MARK: Snapshots coming in

    private func serveSnapshots() {
        let shards = shards
        let gate = gate
        network.serve(.snapshotOffer) { peer, bytes in
            let offer = try SnapshotOffer(decoding: bytes)
            guard offer.from == peer.replica else { throw ClusterError.refused("the offer names another sender") }
            guard gate.mayReceive(offer.group, from: peer) else { throw SnapshotSender.outside(offer.group) }
            return SnapshotWire.encode(next: try await shards[offer.group].ask { .snapshotOffer(offer, $0) })
        }
        network.serve(.snapshotChunk) { peer, bytes in
            let (offer, chunk) = try SnapshotWire.decodeChunk(bytes)
            guard offer.from == peer.replica else { throw ClusterError.refused("the chunk names another sender") }
            guard gate.mayReceive(offer.group, from: peer) else { throw SnapshotSender.outside(offer.group) }
            return SnapshotWire.encode(next: try await shards[offer.group].ask { .snapshotChunk(offer, chunk, $0) })
        }
    }
}

/// The way from the shard to the network.
struct NetworkOutbox: ShardOutbox, Sendable {
    let network: any PeerNetwork
    let gate: GroupGate

    func send(_ frames: [PeerFrame], to replica: ReplicaID) {
        let permitted = gate.outgoing(frames, to: replica)
        if !permitted.isEmpty { network.send(permitted, to: replica) }
    }

    func answer(_ completions: [@Sendable () -> Void]) { for completion in completions { completion() } }
}

/// Carries a state machine to the shard's thread, which alone uses it from then on.
private final class Handover: Sendable {
    // SAFETY: the caller gave the machine up (`sending`), and only the shard's thread reads it afterwards.
    nonisolated(unsafe) let machine: any ReplicatedStateMachine
    init(_ machine: sending any ReplicatedStateMachine) { self.machine = machine }
}

/// Lets the snapshot sender and background work report to shards that are made later.
private final class LateShards: Sendable {
    private let state = Mutex<ShardSet?>(nil)
    var shards: ShardSet? { state.withLock { $0 } }
    func attach(_ shards: ShardSet) { state.withLock { $0 = shards } }

    /// Such work is rare and blocks for seconds, so each piece has a thread of its own.
    func start(_ work: BackgroundWork) {
        startThread(named: "background") {
            work.run()
            if case .read(let read) = work { self.shards?[read.group].post(.snapshotRead(read)) }
        }
    }
}

/// Collects the outcomes of proposals, and hands them over with the last one.
private final class Outcomes: Sendable {
    typealias Outcome = Result<AppliedProposal, ClusterError>

    private let state: Mutex<(all: [Outcome], open: Int)>
    private let continuation: CheckedContinuation<[Outcome], Never>

    init(count: Int, _ continuation: CheckedContinuation<[Outcome], Never>) {
        state = Mutex((Array(repeating: .failure(.outcomeUnknown), count: count), count))
        self.continuation = continuation
    }

    func set(_ outcome: Outcome, at place: Int) {
        let all = state.withLock { state in
            state.all[place] = outcome
            state.open -= 1
            return state.open == 0 ? state.all : nil
        }
        if let all { continuation.resume(returning: all) }
    }
}

/// Who wants to hear of changes.
final class Watchers: Sendable {
    private let bodies = Mutex<[@Sendable (GroupID?) -> Void]>([])
    func add(_ body: @escaping @Sendable (GroupID?) -> Void) { bodies.withLock { $0.append(body) } }
    func tell(_ group: GroupID?) { for body in bodies.withLock({ $0 }) { body(group) } }
}

extension Duration {
    /// The monotonic nanoseconds when so much time has passed.
    fileprivate var fromNow: UInt64 { monotonicNanoseconds() + nanoseconds }

    /// Whole nanoseconds, never negative, at most 584 years.
    var nanoseconds: UInt64 {
        let (seconds, attoseconds) = components
        guard seconds >= 0 else { return 0 }
        let (scaled, overflow) = UInt64(seconds).multipliedReportingOverflow(by: 1_000_000_000)
        return overflow ? UInt64.max / 2 : scaled + UInt64(max(0, attoseconds) / 1_000_000_000)
    }
}
