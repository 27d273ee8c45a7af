import Peering
package import Raft
package import Storage
package import Wire

/// Everything that can happen to a shard. Completions are called on the shard's thread, after what they tell of is
/// done; they must not call back.
package enum ShardEvent {
    case frames([PeerFrame])
    /// A frame that waited for the next turn, since it wakes no shard.
    case nodeHeartbeat(NodeHeartbeat, receivedAt: UInt64)
    case peerUp(ReplicaID)
    /// `died` when the connection was reset: the peer's process is gone.
    case peerDown(ReplicaID, died: Bool)
    case fact(key: [UInt8], value: [UInt8])
    /// How much may still be written from now on.
    case space(SpaceLevel)
    case createGroup(
        GroupSpecification, any ReplicatedStateMachine, @Sendable (Result<PublishedGroupStatus, ClusterError>) -> Void)
    case removeGroup(GroupID, @Sendable (ClusterError?) -> Void)
    case preferLeaders(GroupID, [ReplicaID])
    case propose(GroupID, [UInt8], deadline: UInt64, ProposalCompletion)
    case changeMembership(GroupID, MembershipChange, deadline: UInt64, ProposalCompletion)
    case read(GroupID, deadline: UInt64, ReadCompletion)
    case waitApplied(GroupID, LogIndex, deadline: UInt64, ReadCompletion)
    case transferLeadership(GroupID, to: ReplicaID?, @Sendable (ClusterError?) -> Void)
    /// The completions of these two are told whether the replica has stood for election.
    case goAlone(GroupID, AloneGrant, @Sendable (Bool) -> Void)
    case standAgain(GroupID, Term, @Sendable (Bool) -> Void)
    case forceSoleMember(GroupID, HistoryStart, @Sendable (Result<LogPosition, ClusterError>) -> Void)
    /// Stops every group for this reason, also after a restart.
    case fence(String)
    /// Stops one replica and keeps it, also after a restart.
    case setAside(GroupID)
    /// The leader of this term has applied other entries than the replica here.
    case diverge(GroupID, Term)
    case verifyDigests(GroupID, deadline: UInt64, ProposalCompletion)
    case snapshotSent(GroupID, to: ReplicaID, succeeded: Bool)
    case snapshotOffer(SnapshotOffer, @Sendable (Result<UInt64, ClusterError>) -> Void)
    case snapshotChunk(SnapshotOffer, SnapshotChunk, @Sendable (Result<UInt64, ClusterError>) -> Void)
    /// The background work `read` is done.
    case snapshotRead(SnapshotRead)
    /// Hands every leadership away, also one that comes later, and takes none from a dead leader.
    case drain
    case endDrain
    case status(@Sendable ([GroupStatus]) -> Void)
    /// Runs on the shard's thread between turns with the store; for tools and tests.
    case inspect(@Sendable (any NodeStore) -> Void)
}

/// What a turn leaves to be done outside: nothing in it may be skipped, order does not matter.
package struct ShardEffects {
    package var completions: [@Sendable () -> Void] = []
    /// Snapshots that consensus wants sent.
    package var snapshots: [SnapshotDispatch] = []
    /// What must not hold up the shard's thread.
    package var background: [BackgroundWork] = []
    /// Lines for the log: changes of leader, halted groups.
    package var notices: [ShardNotice] = []
    /// Groups with another leader, term or applied index than before the turn, and those that stopped.
    package var changed: [GroupID] = []
    /// Synced writes of entries that the turn waited for.
    package var syncs: UInt64 = 0
    package var isIdle: Bool {
        completions.isEmpty && snapshots.isEmpty && background.isEmpty && notices.isEmpty && changed.isEmpty
    }
}

/// Something an operator wants to read.
package enum ShardNotice: Hashable, Sendable {
    case leaderChanged(GroupID, Term, ReplicaID)
    case halted(GroupID, String)
    case quarantined(GroupID, String)
    case snapshotInstalled(GroupID, LogPosition)
    case leaderDied(GroupID, ReplicaID)
    /// This node led, its synced writes take that long (nanoseconds), and another voter's do not.
    case steppedAside(GroupID, for: ReplicaID, sync: UInt64)
}

/// A snapshot on its way to a replica that needs it.
package struct SnapshotDispatch: Sendable {
    package var group: GroupID
    package var from: ReplicaID
    package var to: ReplicaID
    package var term: Term
    package var source: any SnapshotSource

    package init(group: GroupID, from: ReplicaID, to: ReplicaID, term: Term, source: any SnapshotSource) {
        self.group = group
        self.from = from
        self.to = to
        self.term = term
        self.source = source
    }

    /// The first one to ask waits until the source has read all its rows, so the shard never does.
    package var offer: SnapshotOffer {
        SnapshotOffer(group: group, from: from, to: to, term: term, descriptor: source.descriptor)
    }
}

/// Where a turn's frames and answers go. The first batch of a turn leaves before the disk is synced, the second after.
package protocol ShardOutbox {
    func send(_ frames: [PeerFrame], to replica: ReplicaID)
    /// Answers that are due while the turn has slower things to do. What is due at its end is in the turn's effects.
    func answer(_ completions: [@Sendable () -> Void])
}
