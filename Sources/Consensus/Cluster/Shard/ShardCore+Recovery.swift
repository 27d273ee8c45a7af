package import Raft
import Storage

/// How the history of a group goes on from one replica.
package struct HistoryStart: Sendable {
    /// The new history begins beyond this term.
    package var term: Term
    /// Where the replica's log must end, as the caller has seen it; nil for anywhere.
    package var lastIndex: LogIndex?
    /// The command of the first entry, which is applied before anything is served; empty for none.
    package var command: [UInt8]

    package init(after term: Term, lastIndex: LogIndex? = nil, command: [UInt8] = []) {
        self.term = term
        self.lastIndex = lastIndex
        self.command = command
    }
}

extension ShardGroup {
    var isFenced: Bool { if case .fenced = stopped { true } else { false } }
}

extension ShardCore {
    /// Terms that a recovery leaves out, so that its entries pass for none that the lost majority wrote.
    private static var termGap: UInt64 { 1000 }

    /// The fact comes first, so that no restart brings a group back.
    func fence(because reason: String) {
        let key = FenceFacts.key(configuration.replica)
        guard mustSucceed({ try store.setFact(Array(reason.utf8), for: key) }) != nil else { return }
        for group in groups { stop(group, because: .fenced(reason)) }
    }

    /// Commits this replica's whole log and makes it the only member. Consensus is broken by that: the caller must
    /// know that no majority of the former members ever runs again.
    func forceSoleMember(of id: GroupID, _ start: HistoryStart) throws(ClusterError) -> LogPosition {
        guard let group = group(id) else { throw .noSuchGroup(id) }
        try checkContinuable(group, start)
        do {
            let log = try store.log(of: id)
            // No other log has this entry. Once it is compacted every other replica needs a snapshot, which tells it
            // the members; by entries alone it would keep the old ones.
            var entry = LogEntry(
                term: Term(max(start.term, group.core.term).rawValue + Self.termGap),
                index: LogIndex(log.lastIndex.rawValue + 1))
            // No proposal has session zero, so nobody takes the outcome for their own.
            let envelope = ProposalEnvelope(kind: .command, replica: configuration.replica, session: 0, sequence: 0)
            if !start.command.isEmpty { entry.payload = envelope.encoded(body: start.command) }
            try store.append([
                GroupAppend(group: id, hardState: HardState(term: entry.term, commit: entry.index), entries: [entry])
            ])
            let wasFenced = group.isFenced
            group.stopped = nil
            group.core = makeCore(of: id, applied: group.applied.index, log: log)
            wake(group)
            pump()
            guard group.applied == entry.position else { throw group.stopped ?? .refused("the log was not applied") }
            try store.compact(id, through: entry.index)
            let members = Membership(voters: [configuration.replica])
            try store.apply([
                GroupApply(group: id, changes: TableChanges(), applied: group.applied, membership: members)
            ])
            if wasFenced {
                try store.setFact(nil, for: FenceFacts.key(id))
                group.published.publish(isStopped: false, isFenced: false)
            }
            (group.truncated, group.former) = (entry.index, nil)
            group.core = makeCore(of: id, applied: entry.index, log: log)
            group.core.campaign()
            return entry.position
        } catch {
            throw error as? ClusterError ?? .storage("\(error)")
        }
    }

    private func checkContinuable(_ group: ShardGroup, _ start: HistoryStart) throws(ClusterError) {
        guard store.areRowsChecked else { throw .refused("the rows here are still being checked: try again") }
        guard start.command.count <= configuration.maxEntryBytes else {
            throw .tooLarge(bytes: start.command.count, limit: configuration.maxEntryBytes)
        }
        if !group.isFenced {
            proposeQueued(of: group)
            wake(group)
            pump()
            if let stopped = group.stopped { throw stopped }
            // A learner remembers its leader however long that is silent.
            guard group.core.leader == .none || group.core.membership.learners.contains(configuration.replica) else {
                throw .refused("group \(group.id.rawValue) has a leader")
            }
        }
        guard start.lastIndex.map({ $0 == (try? store.log(of: group.id))?.lastIndex }) ?? true else {
            throw .refused("the log of group \(group.id.rawValue) has changed meanwhile: repeat the command")
        }
    }
}
