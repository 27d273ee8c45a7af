import Raft
import Storage

extension ShardCore {
    /// Terms that a recovery leaves out, so that its entries pass for none that the lost majority wrote.
    private static var termGap: UInt64 { 1000 }

    /// Commits this replica's whole log and makes it the only member. Consensus is broken by that: the caller must
    /// know that no majority of the former members ever runs again.
    func forceSoleMember(of id: GroupID, after term: Term) throws(ClusterError) -> LogPosition {
        guard let group = group(id) else { throw .noSuchGroup(id) }
        proposeQueued(of: group)
        wake(group)
        pump()
        if let stopped = group.stopped { throw stopped }
        guard store.areRowsChecked else { throw .refused("the rows here are still being checked: try again") }
        // A learner remembers its leader however long that is silent.
        guard group.core.leader == .none || group.core.membership.learners.contains(configuration.replica) else {
            throw .refused("group \(id.rawValue) has a leader")
        }
        do {
            let log = try store.log(of: id)
            // No other log has this entry. Once it is compacted every other replica needs a snapshot, which tells it
            // the members; by entries alone it would keep the old ones.
            let entry = LogEntry(
                term: Term(max(term, group.core.term).rawValue + Self.termGap),
                index: LogIndex(log.lastIndex.rawValue + 1))
            try store.append([
                GroupAppend(group: id, hardState: HardState(term: entry.term, commit: entry.index), entries: [entry])
            ])
            group.core = makeCore(of: id, applied: group.applied.index, log: log)
            pump()
            guard group.applied == entry.position else { throw group.stopped ?? .refused("the log was not applied") }
            try store.compact(id, through: entry.index)
            let members = Membership(voters: [configuration.replica])
            try store.apply([
                GroupApply(group: id, changes: TableChanges(), applied: group.applied, membership: members)
            ])
            (group.truncated, group.former) = (entry.index, nil)
            group.core = makeCore(of: id, applied: entry.index, log: log)
            group.core.campaign()
            return entry.position
        } catch {
            throw error as? ClusterError ?? .storage("\(error)")
        }
    }
}
