import Bytes
import Crypto
import Raft

/// A snapshot on its way in. Its chunks are kept in the `staged` family, so that a transfer outlives a restart. Their
/// rows go into the `state` family as they come, under a generation that no reader looks at until an `append` makes it
/// the group's. So no call works on more than a few chunks, however large the image is.
final class RocksSnapshotStaging: SnapshotStaging {
    /// A verified image: its rows are on disk under `generation`.
    struct Ready {
        var generation: UInt32
        var digest: RowDigest
    }

    let descriptor: SnapshotDescriptor
    /// The first chunk whose rows are not written.
    private(set) var next: UInt64 = 0
    private(set) var ready: Ready?
    weak var store: RocksDBStore?
    private let group: RocksGroup
    /// How many chunks are on disk: more than `next` after a restart, which loses the state of parser and checksum.
    private var stored: UInt64 = 0
    private var parser = SnapshotRowParser()
    private var checksum = SHA256()
    /// So many chunks of an earlier run are taken up in one call. The sender is asked for the one behind them.
    private static let chunksAtOnce: UInt64 = 4

    init(_ group: RocksGroup, _ descriptor: SnapshotDescriptor, store: RocksDBStore? = nil) {
        self.group = group
        self.descriptor = descriptor
        self.store = store
    }

    private var generation: UInt32 { group.generation &+ 1 }

    /// Finds what an earlier run left.
    func resume(_ database: RocksDatabase) throws(StorageError) {
        let rows = database.rows(.staged, prefix: RocksKeys.stagedChunks(group.id), fillsCache: false)
        while rows.isValid, [UInt8](rows.key) == RocksKeys.stagedChunk(group.id, stored) {
            stored += 1
            rows.next()
        }
        try rows.check()
        guard let bytes = try database.value(.staged, RocksKeys.stagedReady(group.id)) else { return }
        var reader = ByteReader(bytes)
        guard let generation = reader.integer(UInt32.self), let digest = reader.take(32).flatMap({ RowDigest($0) }),
            reader.isAtEnd
        else { throw .damaged("the staged snapshot of group \(group.id.rawValue) is unreadable") }
        ready = Ready(generation: generation, digest: digest)
        next = stored
    }

    /// Goes on with the chunks of an earlier run, up to `limit` at most.
    func catchUp(below limit: UInt64 = .max) throws(StorageError) {
        let store = try owner()
        let end = min(stored, limit, next + Self.chunksAtOnce)
        while next < end {
            guard let bytes = try store.database().value(.staged, RocksKeys.stagedChunk(group.id, next)) else {
                throw .damaged("the staged snapshot of group \(group.id.rawValue) lacks a chunk")
            }
            try expand(bytes, store)
        }
    }

    func accept(_ chunk: SnapshotChunk) throws(StorageError) {
        let store = try owner()
        guard try SnapshotStream.expects(chunk, next: next, of: descriptor) else { return }
        try store.checkReserve()
        try expand(chunk.bytes, store)
        // Never past the last chunk: it is by that one that the sender ends the transfer.
        try catchUp(below: descriptor.lastChunk)
    }

    func verify() throws(StorageError) {
        guard ready == nil else { return }
        let store = try owner()
        guard stored == SnapshotStream.chunkCount(totalBytes: descriptor.totalBytes) else {
            throw .snapshotRejected("chunk \(stored) is missing")
        }
        while next < stored { try catchUp() }
        do throws(StorageError) {
            guard Array(checksum.finalize()) == descriptor.checksum else {
                throw .snapshotRejected("the whole fails its checksum")
            }
            try parser.finish(announced: descriptor.totalRows)
        } catch {
            try beginAnew(store)
            throw error
        }
        let row = [UInt8](bigEndian: generation) + parser.digest.bytes
        store.set(.staged, RocksKeys.stagedReady(group.id), of: group, to: row, try store.database())
        try store.commit(sync: false)
        ready = Ready(generation: generation, digest: parser.digest)
    }

    func table() throws(StorageError) -> any TableReader & Sendable {
        guard let ready else { throw .snapshotRejected("it is not verified") }
        return RocksConcurrentReader(try owner().database(), rowPrefix: RocksKeys.rows(group.id, ready.generation))
    }

    /// Writes the rows of chunk `next`, and the chunk itself unless it is there.
    private func expand(_ bytes: [UInt8], _ store: RocksDBStore) throws(StorageError) {
        let database = try store.database()
        var key = RocksKeys.rows(group.id, generation)
        if next == 0 { try sweep(.state, key, store) }
        let (prefix, family) = (key.count, database.family(.state))
        do {
            try parser.feed(bytes) { name, value in
                key.removeLast(key.count - prefix)
                key.append(contentsOf: name)
                key.withUnsafeBytes { store.batch.put(family, $0, value) }
            }
        } catch {
            store.batch.clear()
            try beginAnew(store)
            throw error
        }
        bytes.withUnsafeBytes { checksum.update(bufferPointer: $0) }
        if next == stored { store.batch.put(database.family(.staged), RocksKeys.stagedChunk(group.id, next), bytes) }
        try store.commit(sync: false)
        next += 1
        stored = max(stored, next)
    }

    /// Nothing of what came can be trusted.
    private func beginAnew(_ store: RocksDBStore) throws(StorageError) {
        (next, stored, parser, checksum) = (0, 0, SnapshotRowParser(), SHA256())
        try sweep(.staged, RocksKeys.stagedChunks(group.id), store)
        try sweep(.state, RocksKeys.rows(group.id, generation), store)
    }

    /// Removes every trace of the transfer.
    func discard(_ store: RocksDBStore) throws(StorageError) {
        let database = try store.database()
        for key in RocksKeys.stagedRows(group.id) { store.set(.staged, key, of: group, to: nil, database) }
        try store.commit(sync: false)
        try beginAnew(store)
        store.shared.sweeps.add(.transfer(of: group.id, generation: generation))
    }

    private func sweep(_ column: Column, _ prefix: [UInt8], _ store: RocksDBStore) throws(StorageError) {
        if let reason = try RocksSweep.delete(column, prefix: prefix, in: try store.database()) {
            throw store.fail("a write failed: \(reason)")
        }
    }

    private func owner() throws(StorageError) -> RocksDBStore {
        guard let store, group.staging === self else { throw .snapshotRejected("the transfer was given up") }
        return store
    }
}
