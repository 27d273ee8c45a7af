import Bytes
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

    func setAside(_ id: GroupID) {
        guard let group = group(id), mustSucceed({ try FenceFacts.setAside(id, in: store) }) != nil else { return }
        stop(group, because: .fenced(FenceFacts.keptReason))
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
            try store.setFact(Self.encoded(entry.position), for: Self.startKey(id))
            try append(first: entry, to: log, of: group)
            try completeStart(of: group, at: entry.position)
            return entry.position
        } catch {
            throw error as? ClusterError ?? .storage("\(error)")
        }
    }

    /// A write that fails may be in the log all the same. Consensus does not know of it, and so must not go on.
    private func append(first entry: LogEntry, to log: any LogReader, of group: ShardGroup) throws {
        let state = HardState(term: entry.term, commit: entry.index)
        do {
            try store.append([GroupAppend(group: group.id, hardState: state, entries: [entry])])
        } catch {
            if log.lastIndex == entry.index {
                stop(group, because: .halted("a write of its recovery has failed: restart the node"))
            }
            throw error
        }
    }

    /// Completes the new histories whose first entry was written just before a crash. Without that the replica would
    /// keep its former members, or have a log and no members at all, which no command could mend.
    func resumeInterruptedStarts() {
        for id in exchange(&interruptedStarts, with: []) {
            guard let group = group(id), group.stopped == nil else { continue }
            _ = mustSucceed {
                let log = try store.log(of: id)
                let last = LogPosition(term: try log.term(at: log.lastIndex), index: log.lastIndex)
                guard try store.fact(for: Self.startKey(id)) == Self.encoded(last) else {
                    return try store.setFact(nil, for: Self.startKey(id))
                }
                do {
                    try completeStart(of: group, at: last)
                } catch is ClusterError {
                    // The group has halted on an entry and says why. The next start tries again.
                }
            }
        }
    }

    /// The fact that names the first entry of a new history, until the replica is the only member.
    static func startKey(_ group: GroupID) -> [UInt8] { Array("starting/".utf8) + [UInt8](bigEndian: group.rawValue) }

    private static func encoded(_ position: LogPosition) -> [UInt8] {
        [UInt8](bigEndian: position.term.rawValue) + [UInt8](bigEndian: position.index.rawValue)
    }

    /// Applies the log, which ends at `first`, and goes on alone. Every step may be repeated.
    private func completeStart(of group: ShardGroup, at first: LogPosition) throws {
        let id = group.id
        let log = try store.log(of: id)
        let wasFenced = group.isFenced
        group.stopped = nil
        group.core = makeCore(of: id, applied: group.applied.index, log: log)
        wake(group)
        pump()
        guard group.applied == first else { throw group.stopped ?? .refused("the log was not applied") }
        if log.firstIndex <= first.index { try store.compact(id, through: first.index) }
        let members = Membership(voters: [configuration.replica])
        try store.apply([GroupApply(group: id, changes: TableChanges(), applied: group.applied, membership: members)])
        if wasFenced {
            try forgetDivergence(of: id)
            try store.setFact(nil, for: FenceFacts.key(id))
            group.published.publish(isStopped: false, isFenced: false)
        }
        try store.setFact(nil, for: Self.startKey(id))
        group.truncated = first.index
        group.former = nil
        group.core = makeCore(of: id, applied: first.index, log: log)
        group.core.campaign()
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
            // A learner or a removed member remembers its leader however long that is silent. An empty replica knows
            // no members, and its leader is the founder of another restore.
            let voters = group.core.membership.allVoters
            guard group.core.leader == .none || !voters.isEmpty && !voters.contains(configuration.replica) else {
                throw .refused(
                    "group \(group.id.rawValue) has a leader by now, perhaps through another operator's recovery or "
                        + "restore: run `claviger doctor` to see what remains to be done")
            }
        }
        guard start.lastIndex.map({ $0 == (try? store.log(of: group.id))?.lastIndex }) ?? true else {
            throw .refused("the log of group \(group.id.rawValue) has changed meanwhile: repeat the command")
        }
    }
}
