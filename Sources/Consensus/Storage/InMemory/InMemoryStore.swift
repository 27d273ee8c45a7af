package import Raft

/// A node's store in memory, in place of `RocksDBStore`, for simulation and tests. Keeps the same promises, and can
/// crash.
package final class InMemoryStore: NodeStore {
    /// Guards the store and what it reads of all groups. A group's log and table are read by its own thread alone.
    private let mutex = StoreMutex()
    private var knownIdentity: StoreIdentity?
    private var factRows = SortedRows()
    private var live: [GroupID: InMemoryGroup] = [:]
    private var removed: Set<GroupID> = []
    /// What undoes each `apply` since the last synced write, newest last.
    private var unsynced: [UndoApply] = []
    /// How often the mark was renewed. There is nothing outside of memory to write it to.
    package var marksRenewed: Int { mutex.locked { marks } }
    private var marks = 0

    private struct UndoApply {
        var group: InMemoryGroup
        var rows: [(key: [UInt8], value: [UInt8]?)]
        var applied: LogPosition
        var membership: Membership
        var hardState: HardState
    }

    package init() {}

    package var identity: StoreIdentity? { mutex.locked { knownIdentity } }

    /// The store itself: it has nothing that belongs to one thread, and nothing to close.
    package func makeHandle() -> (any NodeStore)? { self }

    /// What a crash of the machine does: with `losingUnsynced`, every `apply` and staged chunk since the last synced
    /// write is gone. The store is then as one that was just opened; log and table objects taken before show the state
    /// left.
    package func crash(losingUnsynced: Bool) { crash(keepingUnsynced: losingUnsynced ? 0 : .max) }

    /// A crash that keeps the oldest `kept` of the writes since the last synced one, as a torn log does: what survives
    /// is a prefix. Staged chunks survive only if all writes do.
    package func crash(keepingUnsynced kept: Int) {
        mutex.lock()
        defer { mutex.unlock() }
        if kept < unsynced.count || kept == 0 {
            for undo in unsynced.dropFirst(kept).reversed() {
                for row in undo.rows.reversed() { undo.group.table.set(row.value, for: row.key) }
                undo.group.applied = undo.applied
                undo.group.membership = undo.membership
                undo.group.hardState = undo.hardState
            }
            for group in live.values { group.staging?.loseUnsynced() }
        }
        unsynced = []
    }

    /// How many writes the next crash can lose.
    package var unsyncedWrites: Int { mutex.locked { unsynced.count } }

    /// The store as it is now, without what is staged: later writes reach one of the two only.
    package func copy() -> InMemoryStore {
        mutex.lock()
        defer { mutex.unlock() }
        let copy = InMemoryStore()
        copy.knownIdentity = knownIdentity
        copy.factRows = factRows
        copy.live = live.mapValues { $0.copy() }
        copy.removed = removed
        return copy
    }

    package func initialize(_ identity: StoreIdentity) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        guard knownIdentity == nil else { throw .wrongIdentity("it has an identity already") }
        try identity.check()
        knownIdentity = identity
        noteSync()
    }

    package func setFact(_ value: [UInt8]?, for key: [UInt8]) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        factRows.set(value, for: key)
        noteSync()
    }

    package func fact(for key: [UInt8]) throws(StorageError) -> [UInt8]? { mutex.locked { factRows.value(for: key) } }

    package func facts(withPrefix prefix: [UInt8]) throws(StorageError) -> [(key: [UInt8], value: [UInt8])] {
        mutex.lock()
        defer { mutex.unlock() }
        return factRows.rows(withPrefix: prefix, after: nil, limit: .max).map { ($0.key, $0.value) }
    }

    package func groups() throws(StorageError) -> [StoredGroup] {
        mutex.lock()
        defer { mutex.unlock() }
        return live.values.map(\.stored).sorted { $0.group < $1.group }
    }

    package func createGroup(
        _ group: GroupID, membership: Membership, at position: LogPosition, label: [UInt8]
    ) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        guard !removed.contains(group) else { throw .groupRemoved(group) }
        guard live[group] == nil else { throw .groupExists(group) }
        live[group] = InMemoryGroup(group, membership: membership, at: position, label: label)
        noteSync()
    }

    package func removeGroup(_ group: GroupID) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        try find(group).isRemoved = true
        live[group] = nil
        removed.insert(group)
        noteSync()
    }

    package var isSwept: Bool { true }

    package func removeTombstone(of group: GroupID) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        if removed.remove(group) != nil { noteSync() }
    }

    package func log(of group: GroupID) throws(StorageError) -> any LogReader { try lookUp(group) }
    package func table(of group: GroupID) throws(StorageError) -> any TableReader { InMemoryTable(try lookUp(group)) }
    package func digest(of group: GroupID) throws(StorageError) -> [UInt8] { try lookUp(group).table.digest.bytes }

    package func append(_ appends: [GroupAppend]) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        try AppendCheck.check(appends) { group throws(StorageError) in
            let group = try find(group)
            return AppendCheck.State(
                first: group.firstIndex, last: group.lastIndex, applied: group.applied.index,
                ready: group.staging?.image == nil ? nil : group.staging?.descriptor.metadata)
        }
        if try takeCommits(appends) { return }
        for append in appends {
            let group = try find(append.group)
            if let snapshot = append.snapshot, let image = group.staging?.image { install(snapshot, image, in: group) }
            group.replace(with: append.entries)
            if let state = append.hardState { group.hardState = state }
        }
        noteSync()
    }

    /// Takes over commit indexes, without a sync, where nothing else changed.
    private func takeCommits(_ appends: [GroupAppend]) throws(StorageError) -> Bool {
        for append in appends {
            guard append.movesOnlyCommit(beyond: try find(append.group).hardState) else { return false }
        }
        for append in appends {
            let group = try find(append.group)
            unsynced.append(Self.undo(group))
            if let state = append.hardState { group.hardState = state }
        }
        return true
    }

    private static func undo(_ group: InMemoryGroup) -> UndoApply {
        UndoApply(
            group: group, rows: [], applied: group.applied, membership: group.membership, hardState: group.hardState)
    }

    private func install(_ snapshot: SnapshotMetadata, _ image: SortedRows, in group: InMemoryGroup) {
        group.table = image
        group.log = []
        group.truncated = snapshot.position
        group.applied = snapshot.position
        group.membership = snapshot.membership
        group.hardState.commit = max(group.hardState.commit, snapshot.position.index)
        group.staging = nil
    }

    package func apply(_ applies: [GroupApply]) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        for apply in applies {
            try AppendCheck.check(
                apply, last: try find(apply.group).lastIndex, applied: try find(apply.group).applied.index)
        }
        for apply in applies {
            let group = try find(apply.group)
            var undo = Self.undo(group)
            for write in apply.changes.writes {
                undo.rows.append((write.key, group.table.set(write.value, for: write.key)))
            }
            group.applied = apply.applied
            if let membership = apply.membership { group.membership = membership }
            unsynced.append(undo)
        }
        if applies.contains(where: { $0.membership != nil }) { noteSync() }
    }

    package func compact(_ group: GroupID, through index: LogIndex) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        let group = try find(group)
        let index = min(index, group.applied.index)
        guard index > group.truncated.index else { return }
        do {
            try group.dropLog(through: index)
        } catch {
            throw .damaged("the log ends before its applied position")
        }
        noteSync()
    }

    package func snapshot(of group: GroupID) throws(StorageError) -> any SnapshotSource {
        mutex.lock()
        defer { mutex.unlock() }
        return InMemorySnapshotSource(try find(group))
    }

    package func stage(_ descriptor: SnapshotDescriptor, for group: GroupID) throws(StorageError) -> any SnapshotStaging
    {
        mutex.lock()
        defer { mutex.unlock() }
        let group = try find(group)
        try SnapshotStream.check(descriptor)
        if let staging = group.staging, staging.descriptor == descriptor { return staging }
        group.staging?.giveUp()
        let staging = InMemoryStaging(descriptor, mutex)
        group.staging = staging
        return staging
    }

    package func staged(for group: GroupID) throws(StorageError) -> SnapshotDescriptor? {
        mutex.lock()
        defer { mutex.unlock() }
        return try find(group).staging?.descriptor
    }

    package func discardStaged(_ group: GroupID) throws(StorageError) {
        mutex.lock()
        defer { mutex.unlock() }
        let group = try find(group)
        group.staging?.giveUp()
        group.staging = nil
    }

    package func refreshMark() { mutex.locked { marks += 1 } }

    package func close() {}

    private func lookUp(_ group: GroupID) throws(StorageError) -> InMemoryGroup {
        mutex.lock()
        defer { mutex.unlock() }
        return try find(group)
    }

    private func find(_ group: GroupID) throws(StorageError) -> InMemoryGroup {
        if let found = live[group] { return found }
        throw removed.contains(group) ? .groupRemoved(group) : .noSuchGroup(group)
    }

    private func noteSync() {
        unsynced = []
        for group in live.values { group.staging?.noteSync() }
    }
}
