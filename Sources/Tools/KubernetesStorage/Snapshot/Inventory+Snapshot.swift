import Bytes
import Crypto
import EtcdAPI
import FoundationEssentials
import SwiftProtobuf

extension Inventory {
    /// What people often have in place of a snapshot, by the bytes at an offset.
    private static let packings: [(name: String, offset: Int, magic: [UInt8])] = [
        ("gzip", 0, [0x1F, 0x8B]), ("zip", 0, [0x50, 0x4B, 3, 4]), ("zstd", 0, [0x28, 0xB5, 0x2F, 0xFD]),
        ("xz", 0, [0xFD, 0x37, 0x7A, 0x58, 0x5A]), ("bzip2", 0, Array("BZh".utf8)), ("tar", 257, Array("ustar".utf8)),
    ]
    /// A revision is stored as `main:u64 "_" sub:u64`. A deletion has a further "t".
    private static let revisionSize = 17

    /// Counts the objects of a file that `etcdctl snapshot save` has written, or of a stopped member's `db`.
    package mutating func add(snapshotAt path: String) throws(InspectionFailure) -> InspectedSource {
        do {
            return try add(snapshot: SnapshotFile(path: path), name: path)
        } catch {
            throw InspectionFailure("\(path): \(error)")
        }
    }

    /// Counts the latest revision of each key, which is what an API server reads after a restore.
    package mutating func add(
        snapshot bytes: any RandomAccessBytes, name: String
    ) throws(InspectionFailure) -> InspectedSource {
        guard let database = try BoltDatabase(bytes) else { throw try Self.wrongFile(bytes) }
        let hasChecksum = try Self.verifyChecksum(of: bytes, pageSize: database.meta.pageSize)
        let earlierCount = objectCount
        let revision = try addRevisions(of: database)
        guard try BoltDatabase(bytes)?.meta == database.meta else {
            throw InspectionFailure("it changed while it was read; use --etcd, or take a snapshot")
        }
        guard objectCount > earlierCount else { throw nothingFound(in: "it") }
        return InspectedSource(
            name: name, revision: revision, objects: objectCount - earlierCount, lacksChecksum: !hasChecksum)
    }

    /// Returns the latest revision.
    private mutating func addRevisions(of database: BoltDatabase) throws(InspectionFailure) -> Int64 {
        var latest: Int64?
        var seen: Set<[UInt8]> = []
        let isOfEtcd = try database.walkBackwards(bucket: "key") { entry throws(InspectionFailure) in
            let isDeletion = entry.key.count == Self.revisionSize + 1 && entry.key.last == UInt8(ascii: "t")
            guard isDeletion || entry.key.count == Self.revisionSize, !entry.isBucket,
                let pair = try? Etcdserverpb_KeyValue(serializedBytes: entry.value), !pair.key.isEmpty
            else { throw BoltDatabase.damaged("a revision cannot be decoded") }
            latest = latest ?? entry.key.bigEndian(at: 0, as: Int64.self)
            guard prefix.contains(pair.key) else { return }
            // `Data` hashes only its first 80 bytes, which many keys share.
            let isLatest = seen.insert(Array(pair.key)).inserted
            if isDeletion { return }
            if isLatest {
                try add(key: pair.key, value: pair.value)
            } else {
                addEarlier(key: pair.key, value: pair.value)
            }
        }
        guard isOfEtcd else { throw InspectionFailure("it is a bbolt database, but not that of etcd") }
        return latest ?? 0
    }

    /// Returns whether the pages are followed by a checksum. etcd appends one to a snapshot, but not to its own file.
    private static func verifyChecksum(
        of bytes: any RandomAccessBytes, pageSize: Int
    ) throws(InspectionFailure) -> Bool {
        let rest = bytes.size % pageSize
        if rest == 0 { return false }
        guard rest == SHA256.byteCount else { throw BoltDatabase.damaged("it ends with neither a page nor a checksum") }
        let end = bytes.size - rest
        let chunkSize = 1 << 20
        var hash = SHA256()
        for offset in stride(from: 0, to: end, by: chunkSize) {
            hash.update(data: try bytes.read(at: offset, count: min(chunkSize, end - offset)))
        }
        guard try bytes.read(at: end, count: rest).elementsEqual(hash.finalize()) else {
            throw BoltDatabase.damaged("its SHA-256 checksum is wrong")
        }
        return true
    }

    private static func wrongFile(_ bytes: any RandomAccessBytes) throws(InspectionFailure) -> InspectionFailure {
        let start = try bytes.read(at: 0, count: min(bytes.size, 512))
        if let packing = packings.first(where: { start.dropFirst($0.offset).starts(with: $0.magic) }) {
            return InspectionFailure("it is packed with \(packing.name); unpack it first")
        }
        let problem = start.isEmpty ? "it is empty" : "it is not a snapshot of etcd"
        return InspectionFailure("\(problem); name a file that 'etcdctl snapshot save' has written")
    }
}
