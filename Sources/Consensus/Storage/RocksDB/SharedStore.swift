import Raft
import Synchronization

/// What all handles of a store have in common. A handle fills its batch alone, and meets the others here to write it.
///
/// `writing`, `marking` and `merging` are held across calls to the disk, and never two of them. `state` is taken last
/// and only for moments.
// SAFETY: every mutable property names the mutex that guards it.
final class SharedStore: @unchecked Sendable {
    /// A group as of its last batch, for the threads that may not look at the group itself.
    private struct Published {
        var stored: StoredGroup
        var last: LogIndex
        var head: [UInt8]

        init(_ group: RocksGroup) { (stored, last, head) = (group.stored, group.last, group.head) }
    }

    /// An idle store looks at its disk once in so many calls of `updateCompaction`.
    private static let idleCalls = 16

    let path: String
    let options: RocksDBStoreOptions
    let hasFailed = Atomic(false)
    let sweeps = SweepQueue()
    private let markFile: DurableMarkFile

    /// Orders the batches: each has the digest of all before it, and a synced one the next number.
    let writing = StoreMutex()
    /// Under `writing`.
    var digest: StoreDigest
    /// Under `writing`: what the row of the digest says.
    var writtenDigest: RowDigest?
    /// Under `writing`.
    private var note: DurableMarkFile.Note?

    private let marking = StoreMutex()
    /// Under `marking`.
    private var markSequence: UInt64 = 0

    private let merging = StoreMutex()
    /// Under `merging`. By family, so that a small one goes on giving room back where there is none to merge a large
    /// one.
    private var compaction: [Column: CompactionRule]
    /// Under `merging`: `batches` at the last look at the disk, and the calls since.
    private var lastLook: (batches: UInt64?, calls: Int) = (nil, 0)

    /// Guards all that follows.
    private let state = StoreMutex()
    private var knownIdentity: StoreIdentity?
    /// Number of the last synced batch, which changes under `writing` too, and the one the mark tells of.
    private(set) var synced: UInt64
    private var marked: UInt64 = 0
    /// Counts the batches of this process, synced or not.
    private var batches: UInt64 = 0
    /// By id.
    private var published: [Published]
    /// Found at start, and not used through any handle yet.
    private var unclaimed: [GroupID: RocksGroup]
    private var removed: Set<GroupID>

    init(
        path: String, options: RocksDBStoreOptions, found: RocksRecovery, markFile: DurableMarkFile,
        content: DurableMarkFile.Content, rule: CompactionRule
    ) {
        self.path = path
        self.options = options
        self.markFile = markFile
        digest = found.digest
        writtenDigest = found.isNew ? nil : found.digest.total
        if case .mark(let mark, _) = content { markSequence = mark.sequence }
        compaction = Dictionary(uniqueKeysWithValues: Column.allCases.map { ($0, rule) })
        knownIdentity = found.identity
        note = found.identity.map { markFile.openNote(store: $0.store) }
        synced = found.synced
        published = found.groups.values.sorted { $0.id < $1.id }.map(Published.init)
        unclaimed = found.groups
        removed = found.removed
        // Nobody wrote down which of them were rewritten. To look for rows that are not there costs next to nothing.
        for group in found.removed.sorted() { sweeps.add(.removed(group), isFlushed: true) }
    }

    // MARK: - Groups

    var identity: StoreIdentity? { state.locked { knownIdentity } }
    var groups: [StoredGroup] { state.locked { published.map(\.stored) } }

    func has(_ group: GroupID) -> Bool { state.locked { search(group).isFound } }
    func isRemoved(_ group: GroupID) -> Bool { state.locked { removed.contains(group) } }
    func forgetRemoval(of group: GroupID) { state.locked { _ = removed.remove(group) } }

    /// Gives a group that was found at start to the handle that first asks for it.
    func claim(_ group: GroupID) throws(StorageError) -> RocksGroup {
        state.lock()
        defer { state.unlock() }
        if let found = unclaimed.removeValue(forKey: group) { return found }
        if search(group).isFound { throw .failed("group \(group.rawValue) is used through another handle") }
        throw removed.contains(group) ? .groupRemoved(group) : .noSuchGroup(group)
    }

    /// Takes in a batch that was written, under `writing`. Its number and its groups change in one step, so that a mark
    /// never has the one without the other.
    func didWrite(_ groups: [RocksGroup], sync: Bool) {
        if sync { note?.record(synced + 1) }
        state.lock()
        defer { state.unlock() }
        batches += 1
        if sync { synced += 1 }
        for group in groups {
            let (place, isFound) = search(group.id)
            if group.isRemoved {
                if isFound { published.remove(at: place) }
                removed.insert(group.id)
                sweeps.add(.removed(group.id))
            } else if isFound {
                published[place] = Published(group)
            } else {
                published.insert(Published(group), at: place)
            }
        }
    }

    /// Shows a commit index that no batch has taken along yet. No mark tells of it.
    func publishCommit(of group: RocksGroup) {
        state.locked {
            let (place, isFound) = search(group.id)
            if isFound { published[place].stored.hardState.commit = group.hardState.commit }
        }
    }

    private func search(_ group: GroupID) -> (place: Int, isFound: Bool) {
        let place = partition(count: published.count) { published[$0].stored.group < group }
        return (place, place < published.count && published[place].stored.group == group)
    }

    // MARK: - Mark

    /// Makes the first mark. The reason when it failed.
    func createMark(store: [UInt8]) -> String? {
        marking.locked {
            markSequence = 0
            return markFile.create(DurableMark(store: store, batch: 0, groups: []))
        }
    }

    /// After the batch with the identity.
    func didInitialize(_ identity: StoreIdentity) {
        writing.locked {
            note = markFile.openNote(store: identity.store)
            state.locked { knownIdentity = identity }
        }
    }

    /// How many synced batches the mark does not tell of; none without an identity.
    var unmarked: UInt64 { state.locked { knownIdentity == nil ? 0 : synced - marked } }

    /// Returns when the mark tells of every batch before the call. Others write on meanwhile. The reason when it
    /// failed.
    func writeMark() -> String? {
        marking.lock()
        defer { marking.unlock() }
        guard var mark = state.locked(nextMark) else { return nil }
        markSequence += 1
        mark.sequence = markSequence
        if let reason = markFile.write(mark) { return reason }
        state.locked { marked = mark.batch }
        return nil
    }

    private func nextMark() -> DurableMark? {
        guard let knownIdentity, synced > marked else { return nil }
        let groups = published.map {
            DurableMark.Group(
                group: $0.stored.group, last: $0.last, hash: $0.head, term: $0.stored.hardState.term,
                vote: $0.stored.hardState.vote)
        }
        return DurableMark(store: knownIdentity.store, batch: synced, groups: groups)
    }

    // MARK: - Merging

    /// As of the last `updateCompaction`.
    var hasRoomToMerge: Bool { merging.locked { compaction.values.allSatisfy(\.isAllowed) } }

    /// Allows or forbids merges by the room on the disk. Unless it `waits`, it leaves that to a thread that is at it
    /// already.
    func updateCompaction(of database: RocksDatabase, waits: Bool) {
        if waits { merging.lock() } else if !merging.tryLock() { return }
        defer { merging.unlock() }
        let batches = state.locked { self.batches }
        lastLook.calls += 1
        // Merges follow writes, so without writes there is little to forbid.
        let isIdle = batches == lastLook.batches && sweeps.waiting == nil && compaction.values.allSatisfy(\.isAllowed)
        if isIdle, lastLook.calls < Self.idleCalls { return }
        lastLook = (batches, 0)
        // Where the room is not known it stays as it is.
        if let space = options.space(StoreVolume(path: path)) {
            for (column, known) in compaction {
                var rule = known
                rule.update(free: space.free, largest: database.tableBytes(column))
                // Where it failed it is tried again at the next look.
                if rule != known, database.setCompaction(rule.isAllowed, of: column) { compaction[column] = rule }
            }
        }
    }

    /// Lets go of what would outlive the last handle.
    func close() {
        writing.locked { note = nil }
        state.locked { for group in unclaimed.values { group.staging = nil } }
    }
}
