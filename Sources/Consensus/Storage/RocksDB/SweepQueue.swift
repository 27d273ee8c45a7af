import Raft
import Synchronization

/// Deleted rows whose bytes may still be in the files.
struct Leftover: Sendable {
    /// The keys of one family from `start` up to, not including, `end`.
    struct KeyRange: Sendable {
        var column: Column
        var start: [UInt8]
        var end: [UInt8]
    }

    /// Fewer bytes of a transfer are left to ordinary merges. A rewrite also copies the rows that share their files.
    static let leastBytes: UInt64 = 1 << 20

    var ranges: [KeyRange]
    /// Whether they are of a removed group, of which not one byte may stay.
    var isRemoval = false

    static func removed(_ group: GroupID) -> Leftover {
        let ranges = Column.ofGroups.map { KeyRange(column: $0, prefix: RocksKeys.group(group)) }
        return Leftover(ranges: ranges, isRemoval: true)
    }

    /// The chunks of a transfer that has ended, and the generation of rows that is not in force after it.
    static func transfer(of group: GroupID, generation: UInt32) -> Leftover {
        Leftover(ranges: [
            KeyRange(column: .state, prefix: RocksKeys.rows(group, generation)),
            KeyRange(column: .staged, prefix: RocksKeys.group(group)),
        ])
    }
}

extension Leftover {
    /// What the transfers of earlier processes have left of a group that has none under way; nil for next to nothing.
    init?(foundIn database: RocksDatabase, of group: RocksGroup) {
        let first = RocksKeys.group(group.id)
        let candidates = [
            KeyRange(column: .state, start: first, end: group.rowPrefix),
            KeyRange(column: .state, start: RocksKeys.end(ofPrefix: group.rowPrefix), end: RocksKeys.end(of: group.id)),
            KeyRange(column: .staged, prefix: first),
        ]
        let large = candidates.filter { database.tableBytes(in: $0) >= Leftover.leastBytes }
        guard !large.isEmpty else { return nil }
        self.init(ranges: large)
    }
}

extension Leftover.KeyRange {
    init(column: Column, prefix: [UInt8]) {
        self.init(column: column, start: prefix, end: RocksKeys.end(ofPrefix: prefix))
    }
}

/// What waits for a sweep, in the order of its deletion. Every handle adds to it. One sweep at a time takes from it.
final class SweepQueue: Sendable {
    private struct State {
        var leftovers: [Leftover] = []
        /// The deletions of so many of the first ones have reached the tables, where a rewrite finds them.
        var flushed = 0
        var isClosed = false
    }

    /// Held for the whole of a sweep.
    let running = StoreMutex()
    private let state = Mutex(State())

    /// Nil when nothing waits, or the store is closed.
    var waiting: (leftovers: [Leftover], isFlushed: Bool)? {
        state.withLock { state -> (leftovers: [Leftover], isFlushed: Bool)? in
            guard !state.isClosed, !state.leftovers.isEmpty else { return nil }
            return (state.leftovers, state.flushed == state.leftovers.count)
        }
    }

    var hasRemovedGroups: Bool { state.withLock { $0.leftovers.contains(where: \.isRemoval) } }

    var isRunning: Bool {
        guard running.tryLock() else { return true }
        running.unlock()
        return false
    }

    /// To be called after the deletion is written.
    func add(_ leftover: Leftover, isFlushed: Bool = false) {
        state.withLock { state in
            if isFlushed, state.flushed == state.leftovers.count { state.flushed += 1 }
            state.leftovers.append(leftover)
        }
    }

    func didFlush(first count: Int) { state.withLock { $0.flushed = count } }

    /// Takes the first one off. False if the store was closed meanwhile, which may have cut the rewrite short.
    func didRewriteFirst() -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            state.leftovers.removeFirst()
            state.flushed -= 1
            return true
        }
    }

    /// Ends a sweep that runs, and waits until it has let go of the database.
    func close(_ database: RocksDatabase) {
        state.withLock { $0.isClosed = true }
        if !running.tryLock() {
            database.cancelRewrites()
            running.lock()
        }
        running.unlock()
    }
}
