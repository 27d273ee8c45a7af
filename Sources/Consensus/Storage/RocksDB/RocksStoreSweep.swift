import Synchronization

/// Rewrites the files that hold deleted rows. It holds no lock that a write needs.
// SAFETY: the properties never change after init, loading a weak reference is atomic, and RocksDB flushes and merges on
// any thread.
final class RocksStoreSweep: StoreSweep, @unchecked Sendable {
    private weak var database: RocksDatabase?
    private let shared: SharedStore

    init(_ database: RocksDatabase, _ shared: SharedStore) {
        self.database = database
        self.shared = shared
    }

    func run() throws(StorageError) {
        shared.sweeps.running.lock()
        defer { shared.sweeps.running.unlock() }
        guard let waiting = shared.sweeps.waiting, !shared.hasFailed.load(ordering: .acquiring), let database else {
            return
        }
        if !waiting.isFlushed {
            try flush(database)
            shared.sweeps.didFlush(first: waiting.leftovers.count)
        }
        // A rewrite may write as much as it reads, and a read snapshot would keep the deleted rows in the new files.
        shared.updateCompaction(of: database, waits: true)
        guard shared.hasRoomToMerge, !database.hasSnapshots else { return }
        for leftover in waiting.leftovers {
            for range in leftover.ranges {
                let sharesFiles = !leftover.isRemoval && range.column == .state
                if sharesFiles, database.tableBytes(in: range) < Leftover.leastBytes { continue }
                database.compact(range.column, from: range.start, to: range.end)
            }
            guard shared.sweeps.didRewriteFirst() else { return }
        }
    }

    /// The log of the database keeps all rows until none of its families needs it any more, `meta` included.
    private func flush(_ database: RocksDatabase) throws(StorageError) {
        for column in Column.ofGroups + [.meta] {
            guard let failure = database.flush(column) else { continue }
            let reason = "a write to the store failed: \(failure)"
            shared.hasFailed.store(true, ordering: .releasing)
            shared.options.terminate(reason)
            throw .failed(reason)
        }
    }
}
