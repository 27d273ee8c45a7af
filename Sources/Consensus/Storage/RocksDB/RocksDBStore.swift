import Bytes
import Glibc
import Raft
import Synchronization

/// A handle on a node's store on disk: one RocksDB, and beside it the durable mark. See docs/reference/formats.md for
/// every byte.
package final class RocksDBStore: NodeStore {
    /// Stores of another format are refused.
    package static let format: UInt32 = 2
    /// How many keys a slice of a long deletion has.
    static let slice = 1024

    let shared: SharedStore
    let options: RocksDBStoreOptions
    let open: OpenDatabase
    /// The groups that are used through this handle.
    var live: [GroupID: RocksGroup] = [:]
    let batch = RocksBatch()
    /// The groups of the batch that is being filled, and those whose hard state waits for one.
    private var changed: [RocksGroup] = []
    /// What the batch does to the store digest by rows of groups.
    private var digestChange = RowDigest()
    /// The batch's rows of the `meta` family. Any handle may write them, so their old values count only at the write.
    private var metaRows: [(key: [UInt8], value: [UInt8]?)] = []
    /// Reused for every log record.
    var record: [UInt8] = []
    var rowDigests = RowDigestCache()
    /// Nil where all rows were checked when the store was opened.
    let rowCheck: RowCheck?
    private let isOriginal: Bool
    private var syncTime = SyncTime()

    /// Opens or makes the store in the directory. Throws `cannotOpen` when another process has it, `damaged` when bytes
    /// fail their checks, `lostAcknowledged` when the store is behind its durable mark and `options.inspects` is not
    /// set.
    package init(path: String, options: RocksDBStoreOptions = RocksDBStoreOptions()) throws(StorageError) {
        if let reason = options.files.makeDirectory(path) { throw .cannotOpen(path: path, reason: reason) }
        let markFile = DurableMarkFile(directory: path, files: options.files)
        let content = try markFile.read()
        let files = path + "/db"
        if !options.inspects { try RocksRecovery.checkPresence(of: files, content) }
        // Opening writes: a new log, and rows from the old one.
        let volume = StoreVolume(path: path)
        if let space = try? volume.space(), space.free < SpaceRule.full { volume.giveUpReserve() }
        if let space = try? volume.space(), space.free < StoreVolume.leastForOpening {
            throw .cannotOpen(
                path: path, reason: "its disk has \(space.free) bytes left, which is too little to open it")
        }
        // The files as they are: how much of them belongs to one family is known only when they are open, and then
        // they are being merged already.
        var rule = CompactionRule()
        if let space = options.space(volume) { rule.update(free: space.free, largest: volume.bytes(of: files)) }
        let database = try RocksDatabase(path: files, settings: options.settings, compacts: rule.isAllowed)
        let open = OpenDatabase(database)
        let found = try RocksRecovery(open, options: options, content: content)
        let shared = SharedStore(
            path: path, options: options, found: found, markFile: markFile, content: content, rule: rule)
        do {
            rowCheck = try RowCheck.begin(of: found.groups.values.sorted { $0.id < $1.id }, in: database, shared)
        } catch {
            shared.close()
            open.database = nil
            throw error
        }
        for group in found.groups.values where group.staging == nil {
            if let leftover = Leftover(foundIn: database, of: group) { shared.sweeps.add(leftover) }
        }
        self.shared = shared
        self.options = options
        self.open = open
        isOriginal = true
        if found.isNew {
            setMeta(RocksKeys.format, to: [UInt8](bigEndian: options.newFormat), database)
            try commit(sync: true)
        }
    }

    private init(beside other: RocksDBStore, _ database: RocksDatabase) {
        shared = other.shared
        options = other.options
        open = OpenDatabase(database)
        rowCheck = other.rowCheck
        isOriginal = false
    }

    deinit { letGo() }

    package func makeHandle() -> (any NodeStore)? { open.database.map { RocksDBStore(beside: self, $0) } }

    package var identity: StoreIdentity? { shared.identity }

    private var hasFailed: Bool {
        get { shared.hasFailed.load(ordering: .acquiring) }
        set { shared.hasFailed.store(newValue, ordering: .releasing) }
    }

    // MARK: - Writing

    /// Writes the batch and empties it. A failure ends the process: after it nothing is known about the disk. Returns
    /// how long the write itself took, in nanoseconds.
    @discardableResult
    func commit(sync: Bool) throws(StorageError) -> UInt64 {
        let database = try database()
        takeAlong(database)
        shared.writing.lock()
        defer {
            shared.writing.unlock()
            batch.clear()
            for group in changed { group.isChanged = false }
            changed.removeAll(keepingCapacity: true)
        }
        guard !hasFailed else { throw .failed("the store failed before") }
        if sync { number(shared.synced + 1, database) }
        putDigest(database)
        let began = SyncTime.now()
        let reason = database.write(batch, sync: sync)
        let time = SyncTime.now() - began
        if let reason { throw fail("a write to the store at \(shared.path) failed: \(reason)") }
        shared.didWrite(changed, sync: sync)
        return time
    }

    func noteSync(_ time: UInt64) { syncTime.note(time) }

    package func takeSyncTime() -> UInt64? { syncTime.take() }

    /// Makes the next batch look at the group.
    func touch(_ group: RocksGroup) {
        guard !group.isChanged else { return }
        group.isChanged = true
        changed.append(group)
    }

    /// Puts into the batch what each takes along: hard states that have waited for it, and the ends of logs.
    private func takeAlong(_ database: RocksDatabase) {
        for group in changed {
            if group.isRemoved {
                digestChange.remove(group.shares.total)
                continue
            }
            if group.isHardStateUnwritten {
                group.isHardStateUnwritten = false
                put(.hardState, of: group, group.hardState.encoded, database)
            }
            if group.hasNewEnd {
                group.hasNewEnd = false
                digestChange.add(group.shares.setEnd(of: group.id, last: group.last, head: group.head))
            }
        }
    }

    /// Gives a synced batch its number, which is known only when it is its turn.
    private func number(_ number: UInt64, _ database: RocksDatabase) {
        let bytes = [UInt8](bigEndian: number)
        for group in changed where group.isRewritten {
            group.isRewritten = false
            group.rewritten = number
            put(.rewritten, of: group, bytes, database)
        }
        batch.put(database.family(.meta), RocksKeys.batch, bytes)
    }

    private func putDigest(_ database: RocksDatabase) {
        for row in metaRows { shared.digest.setMeta(row.key, to: row.value) }
        shared.digest.add(digestChange)
        (metaRows, digestChange) = ([], RowDigest())
        let total = shared.digest.total
        guard total != shared.writtenDigest else { return }
        batch.put(database.family(.meta), RocksKeys.digest, total.bytes)
        shared.writtenDigest = total
    }

    /// Writes a small row of a group in the batch, or deletes it, and changes the digest with it.
    func set(_ column: Column, _ key: [UInt8], of group: RocksGroup, to value: [UInt8]?, _ database: RocksDatabase) {
        let family = database.family(column)
        if let value { batch.put(family, key, value) } else { batch.delete(family, key) }
        digestChange.add(group.shares.set(column, key, to: value))
        touch(group)
    }

    /// As `set`, for a row of the whole store.
    func setMeta(_ key: [UInt8], to value: [UInt8]?, _ database: RocksDatabase) {
        let family = database.family(.meta)
        if let value { batch.put(family, key, value) } else { batch.delete(family, key) }
        metaRows.append((key, value))
    }

    func fail(_ reason: String) -> StorageError {
        hasFailed = true
        options.terminate(reason)
        return .failed(reason)
    }

    func database() throws(StorageError) -> RocksDatabase {
        guard !hasFailed else { throw .failed("the store failed before") }
        return try open.get()
    }

    /// Before what could take much room and may fail: snapshots on their way in, and new groups.
    func checkReserve() throws(StorageError) {
        guard try volume.space().free > options.softReserve else { throw .noSpace }
    }

    // MARK: - Identity and facts

    package func initialize(_ identity: StoreIdentity) throws(StorageError) {
        guard self.identity == nil else { throw .wrongIdentity("it has an identity already") }
        try identity.check()
        // The mark is first: an identity without a mark can then only mean that the mark was lost.
        if let reason = shared.createMark(store: identity.store) {
            throw fail("the durable mark at \(shared.path) cannot be made: \(reason)")
        }
        setMeta(RocksKeys.identity, to: identity.encoded, try database())
        try commit(sync: true)
        shared.didInitialize(identity)
        try refreshMark()
    }

    /// Makes the store that of a later incarnation of its node. Synced. It must be opened anew afterwards.
    package func raiseIncarnation(to incarnation: UInt16) throws(StorageError) {
        guard var next = identity, next.incarnation < incarnation else {
            throw .wrongIdentity("its incarnation is not lower")
        }
        next.incarnation = incarnation
        setMeta(RocksKeys.identity, to: next.encoded, try database())
        try commit(sync: true)
    }

    package func setFact(_ value: [UInt8]?, for key: [UInt8]) throws(StorageError) {
        setMeta(RocksKeys.factPrefix + key, to: value, try database())
        try commit(sync: true)
    }

    package func fact(for key: [UInt8]) throws(StorageError) -> [UInt8]? {
        try database().value(.meta, RocksKeys.factPrefix + key)
    }

    package func facts(withPrefix prefix: [UInt8]) throws(StorageError) -> [(key: [UInt8], value: [UInt8])] {
        let rows = try database().rows(.meta, prefix: RocksKeys.factPrefix + prefix)
        var found: [(key: [UInt8], value: [UInt8])] = []
        while rows.isValid {
            found.append(([UInt8](rows.key(after: RocksKeys.factPrefix.count)), [UInt8](rows.value)))
            rows.next()
        }
        try rows.check()
        return found
    }

    // MARK: - Mark, space, end

    package func refreshMark() throws(StorageError) {
        guard shared.unmarked > 0 else { return }
        _ = try database()
        if let reason = shared.writeMark() {
            throw fail("the durable mark at \(shared.path) cannot be written: \(reason)")
        }
    }

    /// To be called after a synced write.
    func refreshMarkIfDue() throws(StorageError) {
        if shared.unmarked >= options.batchesPerMark { try refreshMark() }
    }

    /// The disk under the store.
    package var volume: StoreVolume { StoreVolume(path: shared.path) }

    package var areRowsChecked: Bool { rowCheck?.hasPassed ?? true }

    package func updateCompaction() {
        // A disk that hangs here would hang at the next write as well.
        guard !hasFailed, let database = open.database else { return }
        shared.updateCompaction(of: database, waits: false)
    }

    package func nextSweep() -> (any StoreSweep)? {
        guard !hasFailed, let database = open.database, let waiting = shared.sweeps.waiting, !shared.sweeps.isRunning,
            !waiting.isFlushed || shared.hasRoomToMerge && !database.hasSnapshots
        else { return nil }
        return RocksStoreSweep(database, shared)
    }

    /// Renews the mark, flushes and closes. Further handles and snapshot sources that are still held keep the files
    /// open until released.
    package func close() {
        if open.database != nil, !hasFailed {
            do {
                if !changed.isEmpty { try commit(sync: true) }
                try refreshMark()
            } catch {
                // `fail` has spoken already; closing goes on.
            }
        }
        letGo()
    }

    private func letGo() {
        for group in live.values { group.staging = nil }
        if isOriginal {
            rowCheck?.stop()
            if let database = open.database { shared.sweeps.close(database) }
            shared.close()
        }
        open.database = nil
    }
}

/// The database as one handle and its groups have it: gone once that is closed, whoever still holds a log or a table.
final class OpenDatabase {
    var database: RocksDatabase?

    init(_ database: RocksDatabase) { self.database = database }

    func get() throws(StorageError) -> RocksDatabase {
        guard let database else { throw .failed("the store is closed") }
        return database
    }
}
