package import Raft
import Storage

extension ShardCore {
    func makeCore(of group: GroupID, applied: LogIndex, log: any LogReader) -> RaftCore {
        var raft = RaftConfiguration(replica: configuration.replica)
        raft.electionTicks = configuration.electionTicks
        raft.heartbeatTicks = configuration.heartbeatTicks
        raft.maxSizePerMessage = configuration.maxAppendBytes
        raft.maxCommittedSizePerReady = configuration.maxApplyBytes
        raft.maxUncommittedSize = 16 << 20
        raft.maxInflightMessages = configuration.maxInflightAppends
        raft.maxInflightBytes = 4 << 20
        raft.applied = applied
        raft.asyncStorageWrites = true
        raft.preVote = true
        raft.checkQuorum = true
        raft.stepDownOnRemoval = true
        raft.seed = configuration.seed ^ (group.rawValue &* 0x9E37_79B9_7F4A_7C15)
        return RaftCore(configuration: raft, log: log)
    }

    func open(_ stored: StoredGroup, machine: any ReplicatedStateMachine, preference: [ReplicaID]) throws(StorageError)
    {
        let former = try resumeFormerReplica(of: stored)
        let log = try store.log(of: stored.group)
        let group = ShardGroup(
            id: stored.group, core: makeCore(of: stored.group, applied: stored.applied.index, log: log),
            machine: machine, applied: stored.applied,
            truncated: stored.truncated.index, preference: preference, touched: touched)
        group.former = former
        if let staged = try store.staged(for: stored.group) {
            group.incoming = IncomingSnapshot(index: staged.metadata.position.index, stage: .abandoned, activeAt: nil)
        }
        machine.didLoad(try store.table(of: stored.group), at: stored.applied)
        group.published.publish(applied: stored.applied.index)
        group.publish()
        let place = groups.firstIndex { $0.id > stored.group } ?? groups.count
        groups.insert(group, at: place)
        group.touch()
        try resumeDivergence(of: group)
        if let reason = try FenceFacts.reason(of: stored.group, as: configuration.replica, in: store) {
            stop(group, because: .fenced(reason))
        }
    }

    /// Gives an empty replica the term and vote of the one that this node removed.
    private func resumeFormerReplica(of stored: StoredGroup) throws(StorageError) -> FormerReplica? {
        guard stored.applied == .zero, let fact = try store.fact(for: FormerReplica.key(stored.group)) else {
            return nil
        }
        guard let former = FormerReplica(encoded: fact) else {
            throw .damaged("the former replica of group \(stored.group.rawValue) is unreadable")
        }
        if stored.hardState.term < former.hardState.term {
            try store.append([GroupAppend(group: stored.group, hardState: former.hardState)])
        }
        return former
    }

    func createGroup(_ specification: GroupSpecification, machine: any ReplicatedStateMachine) throws(ClusterError)
        -> PublishedGroupStatus
    {
        if group(specification.group) != nil { throw .groupExists(specification.group) }
        do {
            // A crash may have left the mark of a fenced replica that was removed.
            if try store.fact(for: FenceFacts.key(specification.group)) != nil {
                try store.setFact(nil, for: FenceFacts.key(specification.group))
            }
            try forgetDivergence(of: specification.group)
            // A founder's replica would vote at once, so only an empty one may follow one that was removed.
            if specification.start == .zero { try store.removeTombstone(of: specification.group) }
            try store.createGroup(
                specification.group, membership: specification.membership, at: specification.start,
                label: specification.label)
            guard let stored = try store.groups().first(where: { $0.group == specification.group }) else {
                throw ClusterError.noSuchGroup(specification.group)
            }
            try open(stored, machine: machine, preference: specification.leaderPreference)
        } catch let error as ClusterError {
            throw error
        } catch StorageError.groupExists(let id) {
            throw .groupExists(id)
        } catch {
            throw .storage("\(error)")
        }
        guard let created = group(specification.group) else { throw .noSuchGroup(specification.group) }
        return created.published
    }

    func removeGroup(_ id: GroupID) -> ClusterError? {
        guard let group = group(id) else { return .noSuchGroup(id) }
        stop(group, because: .noSuchGroup(id))
        groups.removeAll { $0.id == id }
        touched.remove(group)
        effects.background.append(.releasing(group.machine))
        do {
            // The votes of a former incarnation do not bind this one.
            let isOwn = !group.isFenced || group.core.membership.contains(configuration.replica)
            try store.setFact(isOwn ? FormerReplica(group).encoded : nil, for: FormerReplica.key(id))
            try store.removeGroup(id)
            try forgetDivergence(of: id)
            if group.isFenced { try store.setFact(nil, for: FenceFacts.key(id)) }
            handOutSweep()
            return nil
        } catch {
            return .storage("\(error)")
        }
    }

    func handOutSweep() {
        if let sweep = store.nextSweep() { effects.background.append(.sweep(sweep)) }
    }

    /// Every group's condition, for status pages.
    package func statuses() -> [GroupStatus] { groups.map(status(of:)) }

    /// One group's condition; nil if it is not here.
    package func status(of id: GroupID) -> GroupStatus? { group(id).map(status(of:)) }

    private func status(of group: ShardGroup) -> GroupStatus {
        GroupStatus(group) { self.isActive($0, in: group) }
    }
}

/// One group's condition in full. Costs a turn to ask for.
package struct GroupStatus: Hashable, Sendable {
    package var group: GroupID
    package var leader: ReplicaID
    package var term: Term
    package var commit: LogIndex
    package var applied: LogIndex
    package var lastIndex: LogIndex
    package var lastTerm: Term
    package var isLeader: Bool
    package var membership: Membership
    /// On the leader: how far each member's log is known to agree.
    package var matches: [ReplicaMatch]
    package var stopped: String?
    package var isFenced: Bool
    package var hasDiverged: Bool
    /// Of this replica's candidacy or leadership.
    package var mode: QuorumMode
    /// Whether it leads, and a quorum of its mode has an entry of its term.
    package var hasCommittedInTerm: Bool
    /// Set while the replica wants its region to go alone, and its log names a witness.
    package var aloneRequest: AloneRequest?

    init(_ group: ShardGroup, isActive: (ReplicaID) -> Bool) {
        self.group = group.id
        leader = group.core.leader
        term = group.core.term
        commit = group.core.commitIndex
        applied = group.applied.index
        lastIndex = group.core.lastIndex
        lastTerm = group.core.lastPosition.term
        isFenced = group.isFenced
        hasDiverged = group.hasDiverged
        isLeader = group.isLeader
        mode = group.core.mode
        hasCommittedInTerm = group.core.hasCommittedInTerm
        aloneRequest = group.modeTimer.wish?.request
        membership = group.core.membership
        matches = group.core.status.progress.map {
            ReplicaMatch(replica: $0.replica, match: $0.match, isActive: isActive($0.replica))
        }
        stopped = group.stopped.map { "\($0)" }
    }
}

/// How far a member's log is known to agree with the leader's.
package struct ReplicaMatch: Hashable, Sendable {
    package var replica: ReplicaID
    package var match: LogIndex
    package var isActive: Bool

    package init(replica: ReplicaID, match: LogIndex, isActive: Bool) {
        self.replica = replica
        self.match = match
        self.isActive = isActive
    }
}
