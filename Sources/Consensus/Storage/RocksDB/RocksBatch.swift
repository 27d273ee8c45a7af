import CRocksDB
import Raft

/// A write batch that is filled, written, cleared and filled again.
struct RocksBatch: ~Copyable {
    let handle: OpaquePointer

    init() {
        handle = rocksdb_writebatch_create()
    }

    deinit { rocksdb_writebatch_destroy(handle) }

    var isEmpty: Bool { rocksdb_writebatch_count(handle) == 0 }

    func clear() { rocksdb_writebatch_clear(handle) }

    func put(_ family: OpaquePointer, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
        rocksdb_writebatch_put_cf(handle, family, key.characters, key.count, value.characters, value.count)
    }

    func put(_ family: OpaquePointer, _ key: [UInt8], _ value: [UInt8]) {
        key.withUnsafeBytes { key in value.withUnsafeBytes { value in put(family, key, value) } }
    }

    func delete(_ family: OpaquePointer, _ key: UnsafeRawBufferPointer) {
        rocksdb_writebatch_delete_cf(handle, family, key.characters, key.count)
    }

    func delete(_ family: OpaquePointer, _ key: [UInt8]) { key.withUnsafeBytes { delete(family, $0) } }

    /// Deletes the entries of a log from `first` up to, not including, `end`.
    func deleteEntries(_ family: OpaquePointer, of group: GroupID, from first: UInt64, to end: UInt64) {
        for index in stride(from: first, to: end, by: 1) {
            withUnsafeBytes(of: (group.rawValue.bigEndian, index.bigEndian)) { delete(family, $0) }
        }
    }

    /// Deletes the keys from `start` up to, not including, `end`. Only for whole groups, logs and tables: range
    /// tombstones slow reads down. `start` must be shorter than `Column.hintedPrefix`.
    func deleteRange(_ family: OpaquePointer, from start: [UInt8], to end: [UInt8]) {
        start.withUnsafeBytes { start in
            end.withUnsafeBytes { end in
                rocksdb_writebatch_delete_range_cf(
                    handle, family, start.characters, start.count, end.characters, end.count)
            }
        }
    }
}
