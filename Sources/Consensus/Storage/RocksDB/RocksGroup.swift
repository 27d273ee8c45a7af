import Raft

/// One group of a `RocksDBStore`: what of it is in memory, and its log as consensus reads it.
///
/// The store changes it right after the write that makes the change true on disk.
final class RocksGroup: LogReader {
    let id: GroupID
    let label: [UInt8]
    var hardState: HardState
    /// Whether the next batch must take the hard state along.
    var isHardStateUnwritten = false
    var membership: Membership
    /// The log begins after it.
    var truncated: LogPosition
    var applied: LogPosition
    /// Tells the rows in force from those of an image that is on its way in or out.
    var generation: UInt32 {
        didSet { (rowPrefix, cachedTable) = (RocksKeys.rows(id, generation), nil) }
    }
    /// What the keys of the rows in force begin with.
    private(set) var rowPrefix: [UInt8]
    /// Their number in the handle's `RowDigestCache`, once they have one.
    var cachedTable: UInt64?
    var digest: RowDigest
    /// Number of the batch that last took back entries or replaced the log by a snapshot.
    var rewritten: UInt64
    /// Whether the next batch is such a one.
    var isRewritten = false
    /// Whether the handle has it on the list for the next batch.
    var isChanged = false
    var shares = GroupShares()
    var last: LogIndex
    /// Hash of the entry at `last`, or what stands for it.
    var head: [UInt8]
    /// Whether the next batch must take the end of the log along.
    var hasNewEnd = false
    var staging: RocksSnapshotStaging?
    var isRemoved = false
    /// Of the handle that the group is used through.
    var open: OpenDatabase

    private let cacheBytes: Int
    private let terminate: (String) -> Void
    /// Where each term of the kept log begins, ascending.
    private var runs: [(first: UInt64, term: Term)] = []
    /// The newest entries, contiguous up to `last`.
    private var cache: [LogEntry] = []
    private var cached = 0

    init(
        _ id: GroupID, label: [UInt8], hardState: HardState, membership: Membership, truncated: LogPosition,
        head: [UInt8], open: OpenDatabase, cacheBytes: Int, terminate: @escaping (String) -> Void
    ) {
        self.id = id
        self.label = label
        self.hardState = hardState
        self.membership = membership
        self.truncated = truncated
        self.head = head
        self.open = open
        self.cacheBytes = cacheBytes
        self.terminate = terminate
        applied = truncated
        generation = 1
        rowPrefix = RocksKeys.rows(id, 1)
        digest = RowDigest()
        rewritten = 0
        last = truncated.index
    }

    var stored: StoredGroup {
        StoredGroup(
            group: id, hardState: hardState, membership: membership, truncated: truncated, applied: applied,
            label: label)
    }

    // MARK: - LogReader

    var firstIndex: LogIndex { LogIndex(truncated.index.rawValue + 1) }
    var lastIndex: LogIndex { last }

    func initialState() -> (hardState: HardState, membership: Membership) { (hardState, membership) }

    func term(at index: LogIndex) throws(LogReadError) -> Term {
        if index == truncated.index { return truncated.term }
        guard index > truncated.index else { throw .compacted }
        guard index <= last else { throw .unavailable }
        let place = partition(count: runs.count) { runs[$0].first <= index.rawValue }
        guard place > 0 else { throw .unavailable }
        return runs[place - 1].term
    }

    func entries(from lower: LogIndex, to upper: LogIndex, maxBytes: UInt64) throws(LogReadError) -> [LogEntry] {
        guard lower > truncated.index else { throw .compacted }
        guard upper.rawValue <= last.rawValue + 1 else { throw .unavailable }
        guard lower < upper else { return [] }
        if let first = cache.first?.index, lower >= first {
            let start = Int(lower.rawValue - first.rawValue)
            return limitedPrefix(of: cache[start..<start + Int(upper.rawValue - lower.rawValue)], maxBytes: maxBytes)
        }
        return try stored(from: lower, to: upper, maxBytes: maxBytes)
    }

    func snapshot() throws(LogReadError) -> Snapshot {
        Snapshot(metadata: SnapshotMetadata(position: applied, membership: membership))
    }

    private func stored(from lower: LogIndex, to upper: LogIndex, maxBytes: UInt64) throws(LogReadError) -> [LogEntry] {
        guard let database = open.database else { throw .unavailable }
        let rows = RocksIterator(
            database, .log, from: RocksKeys.log(id, lower.rawValue), to: RocksKeys.end(of: id), fillsCache: false)
        var found: [LogEntry] = []
        var (wanted, total) = (lower.rawValue, UInt64(0))
        while wanted < upper.rawValue {
            guard rows.isValid, let record = LogRecord.decode(key: rows.key, value: rows.value),
                record.entry.index.rawValue == wanted
            else {
                // Consensus cannot work around a hole in what it acknowledged.
                terminate("entry \(wanted) of group \(id.rawValue) cannot be read back")
                throw .unavailable
            }
            total += UInt64(record.entry.payload.count)
            if total > maxBytes, !found.isEmpty { break }
            found.append(record.entry)
            wanted += 1
            rows.next()
        }
        return found
    }

    // MARK: - Changes

    /// Notes an entry at the end of the log.
    func note(_ entry: LogEntry, hash: [UInt8]) {
        if runs.last?.term != entry.term { runs.append((entry.index.rawValue, entry.term)) }
        moveEnd(to: entry.index, hash: hash)
        cache.append(entry)
        cached += entry.payload.count
        if cached > cacheBytes, cache.count > 1 { trimCache() }
    }

    /// Forgets the entries from `index` on; `hash` is that of the entry before.
    func forget(from index: LogIndex, hash: [UInt8]) {
        while let entry = cache.last, entry.index >= index {
            cached -= entry.payload.count
            cache.removeLast()
        }
        while let run = runs.last, run.first >= index.rawValue { runs.removeLast() }
        moveEnd(to: LogIndex(index.rawValue - 1), hash: hash)
    }

    /// Forgets the entries up to and including `position`.
    func forget(through position: LogPosition) {
        let kept = cache.first.map { first in
            position.index < first.index ? 0 : min(cache.count, Int(position.index.rawValue - first.index.rawValue) + 1)
        }
        if let kept, kept > 0 {
            cached -= cache[..<kept].reduce(0) { $0 + $1.payload.count }
            cache.removeFirst(kept)
        }
        let place = partition(count: runs.count) { runs[$0].first <= position.index.rawValue + 1 }
        if place > 1 { runs.removeFirst(place - 1) }
        if position.index >= last { runs = [] }
        truncated = position
    }

    /// Starts over after a snapshot.
    func restart(at position: LogPosition, head: [UInt8]) {
        (cache, cached, runs) = ([], 0, [])
        (truncated, applied) = (position, position)
        moveEnd(to: position.index, hash: head)
    }

    private func moveEnd(to index: LogIndex, hash: [UInt8]) {
        last = index
        head = hash
        hasNewEnd = true
    }

    /// Drops the older half at once, so that the cost per entry stays constant.
    private func trimCache() {
        var dropped = 0
        while cached > cacheBytes / 2, dropped < cache.count - 1 {
            cached -= cache[dropped].payload.count
            dropped += 1
        }
        cache.removeFirst(dropped)
    }
}

/// The rows of a group as they are now.
final class RocksTable: TableReader {
    private let group: RocksGroup

    init(_ group: RocksGroup) { self.group = group }

    func value(for key: [UInt8]) throws(StorageError) -> [UInt8]? {
        guard !group.isRemoved else { throw .groupRemoved(group.id) }
        return try group.open.get().value(.state, group.rowPrefix + key)
    }

    func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) throws(StorageError) -> [TableRow] {
        guard !group.isRemoved else { throw .groupRemoved(group.id) }
        return try group.open.get().tableRows(under: group.rowPrefix, withPrefix: prefix, after: after, limit: limit)
    }
}

extension RocksDatabase {
    /// Who asks for so many rows reads a whole table, once.
    private static let scan = 512

    /// As `TableReader.rows`, of the table whose keys begin with `base`.
    func tableRows(
        under base: [UInt8], withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int
    ) throws(StorageError) -> [TableRow] {
        guard limit > 0 else { return [] }
        var start = base + prefix
        let end = RocksKeys.end(ofPrefix: start)
        // The first key behind `after` is `after` with a zero byte.
        if let after, !bytesPrecede(after, prefix) { start = base + after + [0] }
        guard bytesPrecede(start, end) else { return [] }
        // A read without a limit is of the few rows of one kind, and comes again.
        let isScan = limit >= Self.scan && limit < .max
        let rows = RocksIterator(self, .state, from: start, to: end, fillsCache: !isScan)
        var found: [TableRow] = []
        if isScan { found.reserveCapacity(min(limit, 4096)) }
        while rows.isValid {
            found.append(TableRow(key: [UInt8](rows.key(after: base.count)), value: [UInt8](rows.value)))
            if found.count == limit { break }
            rows.next()
        }
        try rows.check()
        return found
    }
}
