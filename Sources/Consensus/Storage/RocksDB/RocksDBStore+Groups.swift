import Bytes
package import Raft

extension RocksDBStore {
    package func groups() throws(StorageError) -> [StoredGroup] {
        _ = try database()
        return shared.groups
    }

    package func createGroup(
        _ group: GroupID, membership: Membership, at position: LogPosition, label: [UInt8]
    ) throws(StorageError) {
        guard !shared.has(group) else { throw .groupExists(group) }
        guard !shared.isRemoved(group) else { throw .groupRemoved(group) }
        let database = try database()
        try checkReserve()
        let head = LogRecord.hash(ofSnapshotAt: position, group: group)
        let made = RocksGroup(
            group, label: label, hardState: HardState(term: position.term, commit: position.index),
            membership: membership, truncated: position, head: head, open: open,
            cacheBytes: options.logCacheBytes, terminate: options.terminate)
        (made.isRewritten, made.hasNewEnd) = (true, true)
        put(.hardState, of: made, made.hardState.encoded, database)
        put(.label, of: made, label, database)
        putMembership(of: made, database)
        putTruncated(of: made, database)
        putApplied(of: made, database)
        try commit(sync: true)
        live[group] = made
        try refreshMarkIfDue()
    }

    package func removeGroup(_ group: GroupID) throws(StorageError) {
        let found = try find(group)
        let database = try database()
        let (start, end) = (RocksKeys.group(group), RocksKeys.end(of: group))
        for column in Column.ofGroups { batch.deleteRange(database.family(column), from: start, to: end) }
        setMeta(RocksKeys.tombstone(group), to: [], database)
        found.isRemoved = true
        touch(found)
        try commit(sync: true)
        found.staging = nil
        live[group] = nil
        try refreshMarkIfDue()
    }

    package var isSwept: Bool { !shared.sweeps.hasRemovedGroups }

    package func removeTombstone(of group: GroupID) throws(StorageError) {
        guard shared.isRemoved(group) else { return }
        // A mark that still names the former log would take its absence for a loss.
        try refreshMark()
        setMeta(RocksKeys.tombstone(group), to: nil, try database())
        try commit(sync: true)
        shared.forgetRemoval(of: group)
        try refreshMark()
    }

    package func log(of group: GroupID) throws(StorageError) -> any LogReader { try find(group) }

    package func table(of group: GroupID) throws(StorageError) -> any TableReader {
        _ = try database()
        return RocksTable(try find(group))
    }

    package func digest(of group: GroupID) throws(StorageError) -> [UInt8] { try find(group).digest.bytes }

    /// The digest as a full scan of the rows gives it; differs from `digest(of:)` only when the disk or this code is at
    /// fault.
    package func recomputeDigest(of group: GroupID) throws(StorageError) -> [UInt8] {
        let prefix = try find(group).rowPrefix
        return try RocksSweep.digest(ofRows: prefix, in: RocksSnapshot(try database()), while: { _ in true })?.bytes
            ?? []
    }

    func find(_ group: GroupID) throws(StorageError) -> RocksGroup {
        if let found = live[group] { return found }
        let found = try shared.claim(group)
        found.open = open
        found.staging?.store = self
        live[group] = found
        return found
    }

    // MARK: - Rows of the raft family

    func put(_ tag: RocksKeys.Tag, of group: RocksGroup, _ value: [UInt8], _ database: RocksDatabase) {
        set(.raft, RocksKeys.raft(group.id, tag), of: group, to: value, database)
    }

    func putMembership(of group: RocksGroup, _ database: RocksDatabase) {
        put(.membership, of: group, group.membership.encoded, database)
    }

    /// The truncation point with the hash of the entry there.
    func putTruncated(of group: RocksGroup, head: [UInt8]? = nil, _ database: RocksDatabase) {
        put(.truncated, of: group, group.truncated.encoded + (head ?? group.head), database)
    }

    func putApplied(of group: RocksGroup, _ database: RocksDatabase) {
        var row = group.applied.encoded
        row.reserveCapacity(52)
        row.append(bigEndian: group.generation)
        group.digest.append(to: &row)
        put(.applied, of: group, row, database)
    }
}
