import Bytes
package import KeyModel

/// A placement's rows as the items of a backup, cut into chunks that mostly stay the same from backup to backup.
package enum BackupChunks {
    /// A chunk ends once it has this many bytes.
    private static let chunkBytes = 256 << 10
    /// Bytes of wraps in one item, far below the limit of a log entry.
    private static let itemBytes = 16 << 10

    /// The plaintexts of the chunks of one run.
    package static func encode(_ run: [BackupItem]) -> [[UInt8]] {
        var chunks: [[UInt8]] = [[]]
        for item in run {
            if chunks[chunks.count - 1].count >= chunkBytes { chunks.append([]) }
            let bytes = item.bytes
            chunks[chunks.count - 1] += [UInt8](bigEndian: UInt32(bytes.count)) + bytes
        }
        return chunks
    }

    /// The items of a chunk, each with its size.
    package static func decode(_ chunk: [UInt8]) throws(CodecError) -> [(item: BackupItem, size: Int)] {
        var reader = ByteReader(chunk)
        var items: [(item: BackupItem, size: Int)] = []
        while !reader.isAtEnd {
            let bytes = try required(reader.integer(UInt32.self).flatMap { reader.take(Int($0)) }, "an item's length")
            items.append((try BackupItem(bytes: bytes), bytes.count))
        }
        return items
    }

    static func items(of key: Key) -> [BackupItem] {
        cut(key.versions) { $0.estimatedSize }.map { versions in
            var part = key
            part.versions = versions
            return .key(part)
        }
    }

    static func items(of tenant: Tenant) -> [BackupItem] {
        cut(tenant.keys) { $0.wrapped.bytes.count + 100 }.map { keys in
            var part = tenant
            part.keys = keys
            return .tenant(part)
        }
    }

    static func items(of usage: KeyUsage) -> [BackupItem] {
        cut(usage.callers) { $0.principal.utf8.count + 100 }.enumerated().map { place, callers in
            .usage(KeyUsage(key: usage.key, callers: callers, totals: place == 0 ? usage.totals : []))
        }
    }

    /// At least one part, though it be empty.
    private static func cut<Element>(_ elements: [Element], size: (Element) -> Int) -> [[Element]] {
        var parts: [[Element]] = [[]]
        var bytes = 0
        for element in elements {
            if bytes >= itemBytes {
                parts.append([])
                bytes = 0
            }
            parts[parts.count - 1].append(element)
            bytes += size(element)
        }
        return parts
    }
}
