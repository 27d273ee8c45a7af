package import Storage
import Synchronization

/// Reads parts from a snapshot of the store, on any thread. A backup takes minutes, and must still find the bodies of
/// resources that were deleted meanwhile.
package final class SnapshotBodySource: StoredBodySource, Sendable {
    /// The two lengths that precede each row in a snapshot's stream.
    private static let rowHeaderBytes = 8

    private let snapshot: any SnapshotSource
    /// Where the value of each part lies in the stream.
    private let places: [[UInt8]: Range<Int>]
    /// Of all chunks but the last.
    private let chunkBytes: Int
    /// A backup reads parts in the order of their rows, so the latest chunk mostly has the next one.
    private let latest = Mutex<SnapshotChunk?>(nil)

    /// Reads the whole snapshot once, which takes seconds for a large group.
    package init(_ snapshot: any SnapshotSource) throws(StorageError) {
        var places: [[UInt8]: Range<Int>] = [:]
        var parser = SnapshotRowParser()
        var chunk = try snapshot.chunk(0)
        chunkBytes = max(1, chunk.bytes.count)
        var end = 0
        while true {
            for row in try parser.feed(chunk.bytes) {
                end += Self.rowHeaderBytes + row.key.count + row.value.count
                if row.key.first == RowKey.Kind.resourcePart.rawValue { places[row.key] = end - row.value.count..<end }
            }
            if chunk.isLast { break }
            chunk = try snapshot.chunk(chunk.sequence + 1)
        }
        self.snapshot = snapshot
        self.places = places
    }

    package func part(at rowKey: [UInt8]) throws(CodecError) -> [UInt8]? {
        guard let place = places[rowKey] else { return nil }
        var bytes: [UInt8] = []
        while bytes.count < place.count {
            let (sequence, offset) = (place.lowerBound + bytes.count).quotientAndRemainder(dividingBy: chunkBytes)
            let rest = try chunk(UInt64(sequence)).bytes.dropFirst(offset).prefix(place.count - bytes.count)
            guard !rest.isEmpty else { throw CodecError("the snapshot ends within a part") }
            bytes += rest
        }
        return bytes
    }

    /// The lock also keeps two threads from using the snapshot at once.
    private func chunk(_ sequence: UInt64) throws(CodecError) -> SnapshotChunk {
        let chunk = latest.withLock { latest in
            if latest?.sequence != sequence { latest = try? snapshot.chunk(sequence) }
            return latest
        }
        guard let chunk else { throw CodecError("the snapshot cannot be read") }
        return chunk
    }
}
