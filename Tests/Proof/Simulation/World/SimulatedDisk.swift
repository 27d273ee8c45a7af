import Raft
import Storage

/// A node's store on a disk that can fail: the machine dies before or after any write, and later ones never happen.
final class SimulatedDisk: NodeStore {
    let backing: any SimulatedStore
    let store: any NodeStore
    /// Told of what reached the disk, whether or not anybody hears of it any more.
    var didAppend: ([GroupAppend]) -> Void = { _ in }
    var didApply: ([GroupApply]) -> Void = { _ in }
    /// Told of the rare events that only the disk sees.
    var note: (RareEvent) -> Void = { _ in }
    /// Writes until the machine dies; nil while it lives on.
    var writesLeft: Int?
    /// Whether the write at which it dies is on disk.
    var keepsLastWrite = false
    private(set) var isDead = false
    /// Whether the write at which it died would have installed a snapshot, or held entries.
    private(set) var lastWrite: (isSnapshot: Bool, hasEntries: Bool) = (false, false)
    /// What the node is told of the room on it.
    var level = SpaceLevel.good
    /// Bits have rotted: whoever reads meets damage. Stays with the disk.
    var isDamaged = false
    /// How long the next synced write takes; nil when it takes no time.
    var stall: UInt64?
    /// How long every synced write takes, while the disk is slow.
    var slowness: UInt64?
    /// How long the last turn's write took, until the world asks.
    private var stalled: UInt64?
    /// The groups whose members have changed since the last append, which would have synced that change anyway.
    private(set) var changedSinceAppend: [GroupID] = []
    /// Groups that were ever removed from it.
    private(set) var removed: Set<GroupID> = []

    /// How many removals this process knows of, and how many of them it has swept. Nil leaves that to the store, and a
    /// store in memory needs no sweep.
    private var removals: (known: Int, swept: Int)?

    init(_ backing: any SimulatedStore) {
        self.backing = backing
        store = backing.store
    }

    /// From now on removed groups need a sweep as in a store with files, which repeats it after each start.
    func requireSweeps() { removals = (known: removed.count, swept: 0) }

    func die() { isDead = true }

    func restarted(after mode: CrashMode, random: RandomStream) throws(StorageError) -> SimulatedDisk {
        let disk = SimulatedDisk(try backing.afterCrash(mode, random: random))
        disk.isDamaged = isDamaged
        disk.level = level
        disk.removed = removed
        return disk
    }

    /// Whether a write of this turn will take its time.
    var isWaiting: Bool { stalled != nil }

    /// How long the writes of the last turn took, if a disk stalled.
    func takeStall() -> UInt64? {
        defer { stalled = nil }
        return stalled
    }

    /// Reads on a dead disk fail. Damage ends the process, as `RocksDBStore` ends it.
    private func read() throws(StorageError) {
        guard !isDead else { throw .failed("the process is dead") }
        guard isDamaged else { return }
        die()
        throw .damaged("bits have rotted")
    }

    /// A read of the log, which ends the process where it meets damage.
    func meetDamage() {
        if isDamaged { die() }
    }

    private func write(_ body: () throws(StorageError) -> Void) throws(StorageError) {
        guard !isDead else { throw .failed("the process is dead") }
        defer { backing.settle() }
        guard let left = writesLeft else { return try body() }
        if left > 0 {
            writesLeft = left - 1
            return try body()
        }
        if keepsLastWrite { try body() }
        isDead = true
        throw .failed("the machine died")
    }

    // MARK: NodeStore

    var identity: StoreIdentity? { store.identity }

    func initialize(_ identity: StoreIdentity) throws(StorageError) { try store.initialize(identity) }

    func setFact(_ value: [UInt8]?, for key: [UInt8]) throws(StorageError) {
        try write { () throws(StorageError) in try store.setFact(value, for: key) }
    }
    func fact(for key: [UInt8]) throws(StorageError) -> [UInt8]? { try store.fact(for: key) }
    func facts(withPrefix prefix: [UInt8]) throws(StorageError) -> [(key: [UInt8], value: [UInt8])] {
        try store.facts(withPrefix: prefix)
    }

    func groups() throws(StorageError) -> [StoredGroup] {
        try read()
        return try store.groups()
    }
    func createGroup(
        _ group: GroupID, membership: Membership, at position: LogPosition, label: [UInt8]
    ) throws(StorageError) {
        try write { () throws(StorageError) in
            try store.createGroup(group, membership: membership, at: position, label: label)
        }
    }
    func removeGroup(_ group: GroupID) throws(StorageError) {
        removed.insert(group)
        removals?.known += 1
        try write { () throws(StorageError) in try store.removeGroup(group) }
    }
    var isSwept: Bool { store.isSwept && !owesSweep }
    private var owesSweep: Bool { removals.map { $0.swept < $0.known } ?? false }

    func nextSweep() -> (any StoreSweep)? {
        guard !isDead else { return nil }
        let inner = store.nextSweep()
        guard inner != nil || owesSweep else { return nil }
        let known = removals?.known ?? 0
        return SimulatedSweep { self.sweep(inner, removals: known) }
    }

    private func sweep(_ inner: (any StoreSweep)?, removals known: Int) {
        guard !isDead else { return }
        if let inner {
            try? backing.waiting { () throws(StorageError) in try inner.run() }
            backing.settle()
        }
        if let swept = removals?.swept { removals?.swept = max(swept, known) }
    }

    func removeTombstone(of group: GroupID) throws(StorageError) {
        guard removed.contains(group) else { return try store.removeTombstone(of: group) }
        try write { () throws(StorageError) in try store.removeTombstone(of: group) }
    }

    func log(of group: GroupID) throws(StorageError) -> any LogReader {
        SimulatedLog(on: self, try store.log(of: group))
    }

    func append(_ appends: [GroupAppend]) throws(StorageError) {
        lastWrite = (appends.contains { $0.snapshot != nil }, appends.contains { !$0.entries.isEmpty })
        try write { () throws(StorageError) in
            try store.append(appends)
            changedSinceAppend = []
            didAppend(appends)
        }
        stalled = stall ?? slowness
        stall = nil
    }

    func apply(_ applies: [GroupApply]) throws(StorageError) {
        lastWrite = (false, false)
        try write { () throws(StorageError) in
            try store.apply(applies)
            for apply in applies where apply.membership != nil { changedSinceAppend.append(apply.group) }
            didApply(applies)
        }
    }

    func compact(_ group: GroupID, through index: LogIndex) throws(StorageError) {
        try write { () throws(StorageError) in
            try backing.waiting { () throws(StorageError) in try store.compact(group, through: index) }
        }
    }

    func table(of group: GroupID) throws(StorageError) -> any TableReader {
        if isDead { note(.rowsAskedOfDeadStore) }
        try read()
        return try store.table(of: group)
    }
    func digest(of group: GroupID) throws(StorageError) -> [UInt8] {
        if isDead { note(.digestAskedOfDeadStore) }
        try read()
        return try store.digest(of: group)
    }
    func snapshot(of group: GroupID) throws(StorageError) -> any SnapshotSource {
        try read()
        return try store.snapshot(of: group)
    }
    func stage(_ descriptor: SnapshotDescriptor, for group: GroupID) throws(StorageError) -> any SnapshotStaging {
        guard !isDead else { throw .failed("the process is dead") }
        let staging = try backing.waiting { () throws(StorageError) in try store.stage(descriptor, for: group) }
        if staging.next > descriptor.lastChunk { note(.wholeSnapshotResumed) }
        return SimulatedStaging(staging, on: backing)
    }
    func staged(for group: GroupID) throws(StorageError) -> SnapshotDescriptor? { try store.staged(for: group) }
    func discardStaged(_ group: GroupID) throws(StorageError) {
        try store.discardStaged(group)
        note(.transferDiscarded)
    }
    func refreshMark() throws(StorageError) { try write { () throws(StorageError) in try store.refreshMark() } }
    func close() {}
}

// SAFETY: a simulation has one thread.
private struct SimulatedSweep: StoreSweep, @unchecked Sendable {
    let body: () -> Void

    func run() { body() }
}

/// A group's log on a disk whose bits may rot.
private final class SimulatedLog: LogReader {
    private let disk: SimulatedDisk
    private let inner: any LogReader

    init(on disk: SimulatedDisk, _ inner: any LogReader) {
        self.disk = disk
        self.inner = inner
    }

    var firstIndex: LogIndex { inner.firstIndex }
    var lastIndex: LogIndex { inner.lastIndex }
    func initialState() -> (hardState: HardState, membership: Membership) { inner.initialState() }
    func term(at index: LogIndex) throws(LogReadError) -> Term { try inner.term(at: index) }
    func snapshot() throws(LogReadError) -> Snapshot { try inner.snapshot() }

    func entries(from lower: LogIndex, to upper: LogIndex, maxBytes: UInt64) throws(LogReadError) -> [LogEntry] {
        // `RocksDBStore` ends the process here. This one lives on to the end of the turn, unheard.
        disk.meetDamage()
        return try inner.entries(from: lower, to: upper, maxBytes: maxBytes)
    }
}

/// A staged snapshot whose verification waits for the store's background work.
private final class SimulatedStaging: SnapshotStaging {
    private let inner: any SnapshotStaging
    private let backing: any SimulatedStore

    init(_ inner: any SnapshotStaging, on backing: any SimulatedStore) {
        self.inner = inner
        self.backing = backing
    }

    var next: UInt64 { inner.next }
    func accept(_ chunk: SnapshotChunk) throws(StorageError) { try inner.accept(chunk) }
    func verify() throws(StorageError) { try backing.waiting { () throws(StorageError) in try inner.verify() } }
    func table() throws(StorageError) -> any TableReader & Sendable { try inner.table() }
}
