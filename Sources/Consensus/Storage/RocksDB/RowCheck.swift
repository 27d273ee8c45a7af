import CPlatform
import Glibc
import Raft
import Synchronization

/// Compares the rows that a store has at its start with their digests: the first `rowBytesAtOpen` before it opens, the
/// others on a thread of low priority, under a read snapshot of that moment.
///
/// Rows are served meanwhile. RocksDB's checksums guard each of those reads against damaged bytes; what only the digest
/// shows is a whole batch or file that is missing. Then the process ends, and leaves a file which makes every start
/// check all rows before it opens, so that they are refused from then on.
// SAFETY: `thread` is used by the thread that opens and closes the store; all else is immutable or atomic.
final class RowCheck: @unchecked Sendable {
    /// Rows under one generation, and what they must add up to.
    private struct Table {
        var group: GroupID
        var generation: UInt32
        var digest: RowDigest
        var name = "rows"

        /// Whether it was read to its end before `goesOn` said no to the size of a row.
        func check(in view: RocksSnapshot, while goesOn: (Int) -> Bool) throws(StorageError) -> Bool {
            let prefix = RocksKeys.rows(group, generation)
            guard let found = try RocksSweep.digest(ofRows: prefix, in: view, while: goesOn) else { return false }
            guard found == digest else {
                throw .damaged("the \(name) of group \(group.rawValue) do not match their digest")
            }
            return true
        }
    }

    private let tables: [Table]
    private let shared: SharedStore
    /// The thread takes it, and releases it when it is done: a snapshot keeps deleted rows in the files.
    private let view: Mutex<RocksSnapshot?>
    private let isStopping = Atomic(false)
    private let isPassed = Atomic(false)
    private var thread: pthread_t?

    private init(_ tables: [Table], _ view: RocksSnapshot, _ shared: SharedStore) {
        self.tables = tables
        self.view = Mutex(view)
        self.shared = shared
    }

    /// Throws for damage that it finds at once. Nil where nothing is left for later.
    static func begin(
        of groups: [RocksGroup], in database: RocksDatabase, _ shared: SharedStore
    ) throws(StorageError) -> RowCheck? {
        let isSuspect = access(suspicion(of: shared), F_OK) == 0
        var budget = isSuspect ? Int.max : shared.options.rowBytesAtOpen
        let view = RocksSnapshot(database)
        var left: [Table] = []
        for table in groups.flatMap(tables(of:)) {
            let isChecked = try table.check(in: view) { size in
                budget -= size
                return budget >= 0
            }
            if !isChecked { left.append(table) }
        }
        // Where it stays, the next start is slow once more.
        if isSuspect { unlink(suspicion(of: shared)) }
        guard !left.isEmpty else { return nil }
        let check = RowCheck(left, view, shared)
        try check.start()
        return check
    }

    private static func tables(of group: RocksGroup) -> [Table] {
        let own = Table(group: group.id, generation: group.generation, digest: group.digest)
        guard let ready = group.staging?.ready else { return [own] }
        return [own, Table(group: group.id, generation: ready.generation, digest: ready.digest, name: "staged rows")]
    }

    private static func suspicion(of shared: SharedStore) -> String { shared.path + "/check-rows" }

    var hasPassed: Bool { isPassed.load(ordering: .acquiring) }

    /// Ends the thread and waits for it.
    func stop() {
        isStopping.store(true, ordering: .relaxed)
        if let thread { pthread_join(thread, nil) }
        thread = nil
    }

    private func start() throws(StorageError) {
        var made = pthread_t()
        let check = Unmanaged.passRetained(self)
        let status = pthread_create(
            &made, nil,
            { context in
                if let context { Unmanaged<RowCheck>.fromOpaque(context).takeRetainedValue().run() }
                return nil
            }, check.toOpaque())
        guard status == 0 else {
            check.release()
            throw .cannotOpen(path: shared.path, reason: "no thread could be started to check its rows")
        }
        thread = made
    }

    private func run() {
        claviger_name_thread("row-check")
        // On Linux a nice value is the thread's. Where it is refused the check only takes more of the CPU.
        _ = nice(10)
        guard let view = view.withLock({ $0.take() }) else { return }
        do {
            for table in tables {
                guard try table.check(in: view, while: { _ in !isStopping.load(ordering: .relaxed) }) else { return }
            }
            isPassed.store(true, ordering: .releasing)
        } catch {
            let files = shared.options.files
            let failure =
                files.write([], at: 0, of: Self.suspicion(of: shared), .createSynced)
                ?? files.syncDirectory(shared.path)
            shared.options.terminate("\(error)" + (failure.map { "; the next start is not told: \($0)" } ?? ""))
            // Only now: a shard that saw it earlier would end the process before the file is there.
            shared.hasFailed.store(true, ordering: .releasing)
        }
    }
}
