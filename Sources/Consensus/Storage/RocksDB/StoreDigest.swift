import Bytes
import Raft

/// The running digest of everything in a store that a batch could take along unnoticed when it is lost.
///
/// RocksDB can take a damaged length in an older WAL or in the MANIFEST for the end of what was written there, and go
/// on with what comes after: the newest batch is there and one before it is not. So every batch carries the digest of
/// the small rows as they are after it, and of where each log ends. Entries hang on the end of their log by their
/// hashes, rows of tables on the digest in their group's `applied` row.
///
/// The digest is a `RowDigest`: a batch costs a hash for each covered row that it changes.
struct StoreDigest {
    private(set) var total = RowDigest()
    /// What each row of the `meta` family adds to the total, so that an old value need not be read again.
    private var shares: [[UInt8]: RowDigest] = [:]

    /// Takes in the new value of a row of the `meta` family, nil when it is deleted. The number of the last synced
    /// batch is left out: it is held against the durable mark.
    mutating func setMeta(_ key: [UInt8], to value: [UInt8]?) {
        guard key != RocksKeys.batch, key != RocksKeys.digest else { return }
        let share = value.map { Self.share(.meta, key, $0) }
        if let old = shares[key] { total.remove(old) }
        if let share { total.add(share) }
        shares[key] = share
    }

    /// Takes in what `GroupShares` gave.
    mutating func add(_ change: RowDigest) { total.add(change) }

    /// Goes on from a digest that was found on disk, whatever was found beside it.
    mutating func goOn(from found: RowDigest) { total = found }

    /// Keys are unique in their family only.
    fileprivate static func share(_ column: Column, _ key: [UInt8], _ value: [UInt8]) -> RowDigest {
        var digest = RowDigest()
        withUnsafeTemporaryAllocation(byteCount: 1 + key.count, alignment: 1) { name in
            name[0] = UInt8(column.rawValue)
            key.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: name[1...]).copyMemory(from: $0) }
            value.withUnsafeBytes { digest.add(key: UnsafeRawBufferPointer(name), value: $0) }
        }
        return digest
    }
}

/// What one group adds to the store digest: its rows in the `raft` family, the two rows of a transfer, and the end of
/// its log. Chunks of snapshots have a checksum of their own. The group keeps it, so that its handle hashes alone.
struct GroupShares {
    /// By family and by the byte behind the group's id.
    private var shares: [(row: Int, digest: RowDigest)] = []

    var total: RowDigest { shares.reduce(into: RowDigest()) { $0.add($1.digest) } }

    /// Takes in a row's new value, nil when it is deleted. Returns what that adds to the store digest.
    mutating func set(_ column: Column, _ key: [UInt8], to value: [UInt8]?) -> RowDigest {
        let row = column.rawValue << 8 | Int(key.last ?? 0)
        let share = value.map { StoreDigest.share(column, key, $0) } ?? RowDigest()
        var change = share
        if let place = shares.firstIndex(where: { $0.row == row }) {
            change.remove(shares[place].digest)
            shares[place].digest = share
        } else {
            shares.append((row, share))
        }
        return change
    }

    /// As `set`, for where the log ends.
    mutating func setEnd(of group: GroupID, last: LogIndex, head: [UInt8]) -> RowDigest {
        set(.log, RocksKeys.group(group), to: [UInt8](bigEndian: last.rawValue) + head)
    }
}

extension StoreDigest {
    /// Of the rows that are there and the logs as they were read. Gives each group its shares.
    init(of database: RocksDatabase, _ groups: some Sequence<RocksGroup>) throws(StorageError) {
        let meta = database.rows(.meta)
        while meta.isValid {
            setMeta([UInt8](meta.key), to: [UInt8](meta.value))
            meta.next()
        }
        try meta.check()
        for group in groups {
            let rows = database.rows(.raft, prefix: RocksKeys.group(group.id))
            while rows.isValid {
                add(group.shares.set(.raft, [UInt8](rows.key), to: [UInt8](rows.value)))
                rows.next()
            }
            try rows.check()
            for key in RocksKeys.stagedRows(group.id) {
                add(group.shares.set(.staged, key, to: try database.value(.staged, key)))
            }
            add(group.shares.setEnd(of: group.id, last: group.last, head: group.head))
        }
    }
}
