import CRocksDB

/// A forward walk over a range of one column family.
struct RocksIterator: ~Copyable {
    private let handle: OpaquePointer
    private let reads: OpaquePointer
    /// RocksDB keeps a pointer to it. Without it a walk would end only behind all the deleted rows that follow.
    private let bound: UnsafeMutableRawBufferPointer
    private let database: RocksDatabase

    /// Stands on the first key from `start` on, and ends before `end`. A long walk does not fill the block cache, lest
    /// it push out what is read often.
    init(
        _ database: RocksDatabase, _ column: Column, from start: [UInt8], to end: [UInt8], fillsCache: Bool = true,
        snapshot: OpaquePointer? = nil
    ) {
        let reads: OpaquePointer = rocksdb_readoptions_create()
        let bound = UnsafeMutableRawBufferPointer.allocate(byteCount: end.count, alignment: 1)
        rocksdb_readoptions_set_verify_checksums(reads, 1)
        rocksdb_readoptions_set_fill_cache(reads, fillsCache ? 1 : 0)
        if let snapshot { rocksdb_readoptions_set_snapshot(reads, snapshot) }
        bound.copyBytes(from: end)
        rocksdb_readoptions_set_iterate_upper_bound(reads, UnsafeRawBufferPointer(bound).characters, bound.count)
        self.database = database
        self.reads = reads
        self.bound = bound
        handle = rocksdb_create_iterator_cf(database.handle, reads, database.family(column))
        seek(start)
    }

    deinit {
        rocksdb_iter_destroy(handle)
        rocksdb_readoptions_destroy(reads)
        bound.deallocate()
    }

    var isValid: Bool { rocksdb_iter_valid(handle) != 0 }

    func seek(_ key: [UInt8]) {
        key.withUnsafeBytes { rocksdb_iter_seek(handle, $0.characters, $0.count) }
    }

    func next() { rocksdb_iter_next(handle) }

    /// Valid until the next move.
    var key: UnsafeRawBufferPointer {
        var count = 0
        let bytes = rocksdb_iter_key(handle, &count)
        return UnsafeRawBufferPointer(start: bytes, count: count)
    }

    /// The key without a prefix that all keys of the walk have.
    func key(after prefix: Int) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: key[prefix...]) }

    /// Valid until the next move.
    var value: UnsafeRawBufferPointer {
        var count = 0
        let bytes = rocksdb_iter_value(handle, &count)
        return UnsafeRawBufferPointer(start: bytes, count: count)
    }

    /// An iterator that met damage just ends: ask this after every walk.
    func check() throws(StorageError) {
        var error: UnsafeMutablePointer<CChar>?
        rocksdb_iter_get_error(handle, &error)
        if let text = takeRocksError(&error) { throw RocksFailure.reading(text) }
    }
}

/// The tables as they were at one moment. It keeps the database open, and deleted rows in its files.
// SAFETY: immutable, and RocksDB's snapshots may be read from any thread while another writes.
final class RocksSnapshot: @unchecked Sendable {
    private let database: RocksDatabase
    private let handle: OpaquePointer

    init(_ database: RocksDatabase) {
        self.database = database
        handle = rocksdb_create_snapshot(database.handle)
    }

    deinit { rocksdb_release_snapshot(database.handle, handle) }

    /// The rows with the prefix, from `key` behind it on.
    func rows(prefix: [UInt8], from key: [UInt8] = []) -> RocksIterator {
        RocksIterator(
            database, .state, from: prefix + key, to: RocksKeys.end(ofPrefix: prefix), fillsCache: false,
            snapshot: handle)
    }
}
