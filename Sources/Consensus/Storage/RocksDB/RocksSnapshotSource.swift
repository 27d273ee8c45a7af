import Crypto
import Raft
import Synchronization

/// A group's rows under a read snapshot of the database, as a stream. Making it reads nothing, and letting go of it
/// releases the snapshot.
final class RocksSnapshotSource: SnapshotSource {
    /// Where a chunk begins: the row and the offset in its framed bytes.
    private struct Start {
        var key: [UInt8]
        var offset: Int
    }

    private struct Layout {
        var descriptor: SnapshotDescriptor
        var starts: [Start]
    }

    private let group: GroupID
    private let metadata: SnapshotMetadata
    private let view: RocksSnapshot
    private let prefix: [UInt8]
    /// What the rows must add up to, where nobody has looked yet: the receiver would take damaged ones for good.
    private let unchecked: RowDigest?
    private let known = Mutex<Result<Layout, StorageError>?>(nil)

    init(_ group: RocksGroup, _ database: RocksDatabase, isChecked: Bool) {
        self.group = group.id
        metadata = SnapshotMetadata(position: group.applied, membership: group.membership)
        view = RocksSnapshot(database)
        prefix = group.rowPrefix
        unchecked = isChecked ? nil : group.digest
    }

    var descriptor: SnapshotDescriptor {
        switch layout {
        case .success(let layout): layout.descriptor
        case .failure: SnapshotDescriptor(metadata: metadata, identifier: [], totalBytes: 0, totalRows: 0, checksum: [])
        }
    }

    func chunk(_ sequence: UInt64) throws(StorageError) -> SnapshotChunk {
        let layout = try layout.get()
        let total = layout.descriptor.totalBytes
        guard sequence < SnapshotStream.chunkCount(totalBytes: total) else {
            throw .snapshotRejected("there is no chunk \(sequence)")
        }
        let size = SnapshotStream.size(ofChunk: sequence, totalBytes: total)
        guard size > 0 else { return SnapshotStream.chunk(sequence, bytes: [], totalBytes: total) }
        let start = layout.starts[Int(sequence)]
        let rows = view.rows(prefix: prefix, from: start.key)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(size + 4096)
        if rows.isValid {
            frame(rows, into: &bytes)
            bytes.removeFirst(min(start.offset, bytes.count))
            rows.next()
        }
        while rows.isValid, bytes.count < size {
            frame(rows, into: &bytes)
            rows.next()
        }
        try rows.check()
        guard bytes.count >= size else { throw .damaged("a snapshot changed while it was read") }
        bytes.removeLast(bytes.count - size)
        return SnapshotStream.chunk(sequence, bytes: bytes, totalBytes: total)
    }

    private var layout: Result<Layout, StorageError> {
        known.withLock { known in
            let layout = known ?? Result { () throws(StorageError) in try measure() }
            known = layout
            return layout
        }
    }

    /// Reads all rows once, since their number and checksum travel before the first chunk.
    private func measure() throws(StorageError) -> Layout {
        let rows = view.rows(prefix: prefix)
        var (function, digest) = (SHA256(), RowDigest())
        var (total, count) = (UInt64(0), UInt64(0))
        var starts: [Start] = []
        var unhashed: [UInt8] = []
        while rows.isValid {
            let before = unhashed.count
            frame(rows, into: &unhashed)
            let end = total + UInt64(unhashed.count - before)
            while UInt64(starts.count * SnapshotStream.chunkSize) < end {
                let offset = UInt64(starts.count * SnapshotStream.chunkSize) - total
                starts.append(Start(key: [UInt8](rows.key(after: prefix.count)), offset: Int(offset)))
            }
            if unchecked != nil { digest.add(key: rows.key(after: prefix.count), value: rows.value) }
            if unhashed.count >= 16 << 10 {
                unhashed.withUnsafeBytes { function.update(bufferPointer: $0) }
                unhashed.removeAll(keepingCapacity: true)
            }
            total = end
            count += 1
            rows.next()
        }
        try rows.check()
        if let unchecked, unchecked != digest {
            throw .damaged("the rows of group \(group.rawValue) do not match their digest")
        }
        unhashed.withUnsafeBytes { function.update(bufferPointer: $0) }
        let descriptor = SnapshotStream.describe(
            metadata, group: group, totalBytes: total, totalRows: count, checksum: Array(function.finalize()))
        return Layout(descriptor: descriptor, starts: starts)
    }

    private func frame(_ row: borrowing RocksIterator, into bytes: inout [UInt8]) {
        let (key, value) = (row.key(after: prefix.count), row.value)
        SnapshotStream.appendHeader(keyCount: key.count, valueCount: value.count, to: &bytes)
        bytes.append(contentsOf: key)
        bytes.append(contentsOf: value)
    }
}
