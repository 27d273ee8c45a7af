import CRocksDB
import Glibc

/// The column families of a node's store. The order is that of the handles; names are on disk.
enum Column: Int, CaseIterable {
    /// RocksDB insists on it; nothing is kept there.
    case unused
    case log, raft, state, meta, staged

    var name: String {
        switch self {
        case .unused: "default"
        case .log: "log"
        case .raft: "raft"
        case .state: "state"
        case .meta: "meta"
        case .staged: "staged"
        }
    }

    /// Where the rows of a group are.
    static var ofGroups: [Column] { [.log, .raft, .state, .staged] }

    /// The memtable remembers where it last inserted a key with a prefix of so many bytes, and begins its next search
    /// there: at the end of a log, at a small row that is written again and again, among a table's rows of one kind.
    ///
    /// RocksDB 7.8 would use the same hint for a range tombstone, in another skip list, and corrupt both. So a deleted
    /// range must begin with a shorter key, which has no hint.
    var hintedPrefix: Int? {
        switch self {
        case .log, .raft: 9
        case .state: 13
        case .meta: 5
        case .unused, .staged: nil
        }
    }
}

/// An open RocksDB with the families of a node's store. Closes when the last holder lets go.
// SAFETY: all stored pointers are immutable after init and RocksDB's reads, writes and snapshots may be called from any
// thread.
final class RocksDatabase: @unchecked Sendable {
    let handle: OpaquePointer
    private let families: [OpaquePointer]
    private let reads: OpaquePointer
    private let uncachedReads: OpaquePointer
    private let synced: OpaquePointer
    private let unsynced: OpaquePointer
    private let options: OpaquePointer
    private let lock: StoreLock

    /// Throws `cannotOpen` for a directory in use or unreadable, `damaged` when RocksDB finds corruption.
    init(path: String, settings further: String, compacts: Bool) throws(StorageError) {
        lock = try StoreLock(folder: path.parentDirectory, of: path)
        options = try RocksTuning.makeOptions(further, compacts: compacts)
        var settings: [OpaquePointer?] = []
        defer { for family in settings { rocksdb_options_destroy(family) } }
        do {
            for column in Column.allCases {
                settings.append(try RocksTuning.makeOptions(of: column, from: options, further: further))
            }
        } catch {
            rocksdb_options_destroy(options)
            throw error
        }
        let names = Column.allCases.map { strdup($0.name) }
        defer { for name in names { free(name) } }
        let constants = names.map { UnsafePointer<CChar>($0) }
        var handles = [OpaquePointer?](repeating: nil, count: names.count)
        var error: UnsafeMutablePointer<CChar>?
        let opened = rocksdb_open_column_families(
            options, path, Int32(names.count), constants, settings, &handles, &error)
        guard let opened else {
            rocksdb_options_destroy(options)
            let text = takeRocksError(&error) ?? "no reason given"
            if RocksFailure.isCorruption(text) { throw .damaged(text) }
            throw .cannotOpen(path: path, reason: StoreLock.isHeldElsewhere(path) ? StoreLock.isTaken : text)
        }
        handle = opened
        families = handles.compactMap { $0 }
        reads = rocksdb_readoptions_create()
        rocksdb_readoptions_set_verify_checksums(reads, 1)
        uncachedReads = rocksdb_readoptions_create()
        rocksdb_readoptions_set_verify_checksums(uncachedReads, 1)
        rocksdb_readoptions_set_fill_cache(uncachedReads, 0)
        synced = rocksdb_writeoptions_create()
        rocksdb_writeoptions_set_sync(synced, 1)
        unsynced = rocksdb_writeoptions_create()
    }

    deinit {
        for family in families { rocksdb_column_family_handle_destroy(family) }
        rocksdb_close(handle)
        rocksdb_readoptions_destroy(reads)
        rocksdb_readoptions_destroy(uncachedReads)
        rocksdb_writeoptions_destroy(synced)
        rocksdb_writeoptions_destroy(unsynced)
        rocksdb_options_destroy(options)
    }

    func family(_ column: Column) -> OpaquePointer { families[column.rawValue] }

    func value(_ column: Column, _ key: [UInt8], fillsCache: Bool = true) throws(StorageError) -> [UInt8]? {
        let reads = fillsCache ? reads : uncachedReads
        var error: UnsafeMutablePointer<CChar>?
        let slice = key.withUnsafeBytes {
            rocksdb_get_pinned_cf(handle, reads, family(column), $0.characters, $0.count, &error)
        }
        if let text = takeRocksError(&error) { throw RocksFailure.reading(text) }
        guard let slice else { return nil }
        defer { rocksdb_pinnableslice_destroy(slice) }
        var count = 0
        guard let bytes = rocksdb_pinnableslice_value(slice, &count) else { return [] }
        return [UInt8](UnsafeRawBufferPointer(start: bytes, count: count))
    }

    /// The reason when the write failed. After a failure the outcome on disk is unknown.
    func write(_ batch: borrowing RocksBatch, sync: Bool) -> String? {
        var error: UnsafeMutablePointer<CChar>?
        rocksdb_write(handle, sync ? synced : unsynced, batch.handle, &error)
        return takeRocksError(&error)
    }

    /// The rows whose keys begin with the prefix.
    func rows(_ column: Column, prefix: [UInt8] = [], fillsCache: Bool = true) -> RocksIterator {
        RocksIterator(self, column, from: prefix, to: RocksKeys.end(ofPrefix: prefix), fillsCache: fillsCache)
    }

    /// The reason when it failed.
    func flush(_ column: Column) -> String? {
        let settings = rocksdb_flushoptions_create()
        defer { rocksdb_flushoptions_destroy(settings) }
        rocksdb_flushoptions_set_wait(settings, 1)
        var error: UnsafeMutablePointer<CChar>?
        rocksdb_flush_cf(handle, settings, family(column), &error)
        return takeRocksError(&error)
    }

    /// Rewrites the files that hold keys from `start` up to `end`, so that deleted rows leave them.
    func compact(_ column: Column, from start: [UInt8], to end: [UInt8]) {
        let options = rocksdb_compactoptions_create()
        defer { rocksdb_compactoptions_destroy(options) }
        // kForce: a merge that ran under a read snapshot has taken deleted rows into the last level.
        rocksdb_compactoptions_set_bottommost_level_compaction(options, 2)
        start.withUnsafeBytes { start in
            end.withUnsafeBytes { end in
                rocksdb_compact_range_cf_opt(
                    handle, family(column), options, start.characters, start.count, end.characters, end.count)
            }
        }
    }

    /// Cuts a `compact` short that runs on another thread, and makes every later one do nothing.
    func cancelRewrites() { rocksdb_disable_manual_compaction(handle) }

    /// About how many bytes of the tables lie in the range, deleted rows included.
    func tableBytes(in range: Leftover.KeyRange) -> UInt64 {
        var bytes: UInt64 = 0
        var error: UnsafeMutablePointer<CChar>?
        range.start.withUnsafeBytes { start in
            range.end.withUnsafeBytes { end in
                let starts: [UnsafePointer<CChar>?] = [start.characters]
                let ends: [UnsafePointer<CChar>?] = [end.characters]
                rocksdb_approximate_sizes_cf(
                    handle, family(range.column), 1, starts, [start.count], ends, [end.count], &bytes, &error)
            }
        }
        // An unknown size must not keep a range from its sweep.
        return takeRocksError(&error) == nil ? bytes : .max
    }

    /// Whether a read snapshot is open. It keeps the deleted rows of every group in the files.
    var hasSnapshots: Bool {
        var count: UInt64 = 0
        return rocksdb_property_int(handle, "rocksdb.num-snapshots", &count) != 0 || count > 0
    }

    // MARK: Merging in the background

    /// Bytes of a family's tables, the most that a merge can read: it stays within one family, and there is one at a
    /// time.
    func tableBytes(_ column: Column) -> UInt64 {
        var bytes: UInt64 = 0
        let status = rocksdb_property_int_cf(handle, family(column), "rocksdb.live-sst-files-size", &bytes)
        return status == 0 ? bytes : 0
    }

    /// Lets a family's tables be merged by themselves, or not. A merge that is under way goes on; merging begins again
    /// with the family's next flush. False where that failed.
    func setCompaction(_ isAllowed: Bool, of column: Column) -> Bool {
        let (key, value) = (strdup("disable_auto_compactions"), strdup(isAllowed ? "false" : "true"))
        defer {
            free(key)
            free(value)
        }
        let keys = [UnsafePointer<CChar>(key)]
        let values = [UnsafePointer<CChar>(value)]
        var error: UnsafeMutablePointer<CChar>?
        rocksdb_set_options_cf(handle, family(column), 1, keys, values, &error)
        return takeRocksError(&error) == nil
    }
}

extension UnsafeRawBufferPointer {
    /// The same bytes as C's `const char *`.
    var characters: UnsafePointer<CChar>? { baseAddress?.assumingMemoryBound(to: CChar.self) }
}

/// Why a call to RocksDB failed. Its C interface gives no numbers: the text begins with the name of the status code, a
/// colon and a space.
enum RocksFailure {
    private static let corruption = "Corruption: "

    /// Whether RocksDB found bytes that fail its checks.
    static func isCorruption(_ text: String) -> Bool { text.utf8.starts(with: corruption.utf8) }

    static func reading(_ text: String) -> StorageError { isCorruption(text) ? .damaged(text) : .failed(text) }
}

/// The text of a RocksDB error, freed; nil when there was none.
func takeRocksError(_ error: inout UnsafeMutablePointer<CChar>?) -> String? {
    guard let text = error else { return nil }
    error = nil
    defer { rocksdb_free(text) }
    return String(String(cString: text).prefix(300))
}
