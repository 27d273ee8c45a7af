package import Peering
package import Raft
package import Storage
import Synchronization
import Wire

/// A node's part in every group it holds: proposals, reads, membership and snapshots.
///
/// The thread-safe face of one shard. Nothing here knows what the groups replicate.
package final class ClusterNode: Sendable {
    package let identity: StoreIdentity
    package let network: any PeerNetwork
    /// This node in every group it belongs to.
    package var replica: ReplicaID { identity.replica }
    private let shard: GroupShard<NetworkOutbox>
    private let published = Mutex<[GroupID: PublishedGroupStatus]>([:])
    package let peerDisks: PeerDiskRegistry
    package let diskAcceptance: DiskAcceptance
    private let observer: @Sendable (ShardNotice) -> Void
    private let snapshots: SnapshotSender
    /// Nil where the disk under the store is not known.
    package let space: SpaceMonitor?
    let gate = GroupGate()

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
        } catch {
            throw .storage("\(error)")
        }
        diskAcceptance = DiskAcceptance(own: identity.replica)
        // SAFETY: used here until the shard has it, and by the shard's thread alone once that starts.
        nonisolated(unsafe) let core = ShardCore(
            configuration: configuration, store: store, outbox: NetworkOutbox(network: network, gate: gate),
            fatal: fatal)
        let loaded = try core.load(machineFor: machineFor)
        published.withLock { published in for status in loaded { published[status.group] = status } }
        let inbox = LateInbox()
        snapshots = SnapshotSender(network: network, gate: gate) { inbox.post($0) }
        let sender = snapshots
        shard = GroupShard(core: core) { effects in
            for completion in effects.completions { completion() }
            for notice in effects.notices { observer(notice) }
            for dispatch in effects.snapshots { sender.send(dispatch) }
        }
        inbox.attach(shard)
        space = volume.map { SpaceMonitor($0) { inbox.post(.space($0)) } }
        serveSnapshots()
    }

    /// Starts the shard's thread. Call once, before the network starts.
    package func start() {
        // First of all, so that a node that starts on a full disk takes nothing.
        space?.begin()
        shard.start()
    }

    /// Ends the shard's thread and closes the store. Waiting callers are answered first. Blocks.
    package func stop() {
        space?.stop()
        shard.stop()
    }

    /// The group's status as of its last turn; nil when this node does not hold it.
    package func publishedStatus(of group: GroupID) -> PublishedGroupStatus? { published.withLock { $0[group] } }
    package var publishedStatuses: [PublishedGroupStatus] {
        published.withLock { $0.values.sorted { $0.group < $1.group } }
    }

    func post(_ event: sending ShardEvent) { shard.post(event) }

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
        let status = try await shard.ask { .createGroup(specification, handover.machine, $0) }
        published.withLock { $0[specification.group] = status }
        return status
    }

    package func removeGroup(_ group: GroupID) async throws(ClusterError) {
        let error: ClusterError? = await withCheckedContinuation { continuation in
            shard.post(.removeGroup(group) { continuation.resume(returning: $0) })
        }
        published.withLock { $0[group] = nil }
        if let error { throw error }
    }

    /// Says which replicas should lead a group, best first.
    package func preferLeaders(_ replicas: [ReplicaID], of group: GroupID) {
        shard.post(.preferLeaders(group, replicas))
    }

    // MARK: Writes

    /// Proposes a command and waits until it is applied here. A failure after it was proposed is `outcomeUnknown`.
    package func propose(_ payload: [UInt8], to group: GroupID, timeout: Duration) async throws(ClusterError)
        -> AppliedProposal
    {
        try await shard.ask { .propose(group, payload, deadline: timeout.fromNow, $0) }
    }

    /// As `propose`, for callers that have no task. The completion comes on the shard's thread and must return at once.
    package func propose(
        _ payload: [UInt8], to group: GroupID, timeout: Duration, completion: @escaping ProposalCompletion
    ) {
        shard.post(.propose(group, payload, deadline: timeout.fromNow, completion))
    }

    /// Changes the members of a group. Returns whether the state machine admitted it.
    package func changeMembership(_ change: MembershipChange, of group: GroupID, timeout: Duration)
        async
        throws(ClusterError) -> Bool
    {
        let applied = try await shard.ask { .changeMembership(group, change, deadline: timeout.fromNow, $0) }
        return applied.outcome as? Bool ?? false
    }

    /// Hands the group's leadership to `target`, or to the best successor when it is nil. Only a leader can.
    package func transferLeadership(of group: GroupID, to target: ReplicaID?) async throws(ClusterError) {
        let error: ClusterError? = await withCheckedContinuation { continuation in
            shard.post(.transferLeadership(group, to: target) { continuation.resume(returning: $0) })
        }
        if let error { throw error }
    }

    /// Has every replica compare the digest of its rows with this leader's. Returns the digest they agree on.
    package func verifyDigests(of group: GroupID, timeout: Duration) async throws(ClusterError) -> [UInt8] {
        let applied = try await shard.ask { .verifyDigests(group, deadline: timeout.fromNow, $0) }
        guard let digest = applied.outcome as? [UInt8] else { throw .refused("no digest was compared") }
        return digest
    }

    /// Goes on with a group whose majority is gone for good: commits this replica's whole log, in a term beyond
    /// `term`, and makes it the only member. Returns the place where the new history begins.
    package func forceSoleMember(of group: GroupID, after term: Term) async throws(ClusterError) -> LogPosition {
        try await shard.ask { .forceSoleMember(group, after: term, $0) }
    }

    // MARK: Reads

    /// Waits until everything that was acknowledged anywhere before the call is applied here (ReadIndex, Ongaro's
    /// thesis 6.4).
    package func barrier(_ group: GroupID, timeout: Duration) async throws(ClusterError) -> LogIndex {
        try await shard.ask { .read(group, deadline: timeout.fromNow, $0) }
    }

    /// Waits until `index` is applied here: how a read honours a consistency token.
    package func waitApplied(_ index: LogIndex, of group: GroupID, timeout: Duration) async throws(ClusterError) {
        if let status = publishedStatus(of: group), status.applied >= index { return }
        _ = try await shard.ask { .waitApplied(group, index, deadline: timeout.fromNow, $0) }
    }

    /// How long ago the group's state here was confirmed by a quorum; nil if never, or if the replica must not serve.
    package func freshness(of group: GroupID) -> Duration? {
        guard let status = publishedStatus(of: group), !status.isStopped, status.freshAt != 0 else { return nil }
        return .nanoseconds(Int64(clamping: monotonicNanoseconds() &- status.freshAt))
    }

    /// Every group's condition in full.
    package func statuses() async -> [GroupStatus] {
        await withCheckedContinuation { continuation in
            shard.post(.status { continuation.resume(returning: $0) })
        }
    }

    /// Runs `body` with the store on the shard's thread.
    package func inspect<Value: Sendable>(_ body: @escaping @Sendable (any NodeStore) -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            shard.post(.inspect { continuation.resume(returning: body($0)) })
        }
    }

    /// Hands every leadership to another node, takes none from now on, and waits until none is left or `timeout` has
    /// passed.
    package func drain(timeout: Duration) async {
        shard.post(.drain)
        let deadline = ContinuousClock.now + timeout
        while ContinuousClock.now < deadline, publishedStatuses.contains(where: { $0.isLeader && !$0.isStopped }) {
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    /// May lead again after `drain`.
    package func endDrain() { shard.post(.endDrain) }

    // MARK: Snapshots coming in

    private func serveSnapshots() {
        let shard = shard
        let gate = gate
        network.serve(.snapshotOffer) { peer, bytes in
            let offer = try SnapshotOffer(decoding: bytes)
            guard offer.from == peer.replica else { throw ClusterError.refused("the offer names another sender") }
            guard gate.mayReceive(offer.group, from: peer) else { throw SnapshotSender.outside(offer.group) }
            return SnapshotWire.encode(next: try await shard.ask { .snapshotOffer(offer, $0) })
        }
        network.serve(.snapshotChunk) { peer, bytes in
            let (offer, chunk) = try SnapshotWire.decodeChunk(bytes)
            guard offer.from == peer.replica else { throw ClusterError.refused("the chunk names another sender") }
            guard gate.mayReceive(offer.group, from: peer) else { throw SnapshotSender.outside(offer.group) }
            return SnapshotWire.encode(next: try await shard.ask { .snapshotChunk(offer, chunk, $0) })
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

/// Lets the snapshot sender be made before the shard that it reports to.
private final class LateInbox: Sendable {
    private let shard = Mutex<GroupShard<NetworkOutbox>?>(nil)
    func attach(_ shard: GroupShard<NetworkOutbox>) { self.shard.withLock { $0 = shard } }
    func post(_ event: sending ShardEvent) { shard.withLock { $0 }?.post(event) }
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
