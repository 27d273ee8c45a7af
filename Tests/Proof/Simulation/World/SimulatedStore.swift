import Raft
import Storage

/// A store whose machine can crash: what was not synced is then lost, as far as the mode says.
protocol SimulatedStore {
    var store: any NodeStore { get }
    /// What the next process on the machine opens. This value is used no more.
    func afterCrash(_ mode: CrashMode, random: RandomStream) throws(StorageError) -> any SimulatedStore
    /// The same store as it is now, for a disk that will forget everything after; nil when it cannot be copied.
    func copyNow() -> (any SimulatedStore)?
    /// Runs a call that waits for the store's background work.
    func waiting<Value>(_ body: () throws(StorageError) -> Value) throws(StorageError) -> Value
    /// Lets the work that waits for the end of a call be done.
    func settle()
}

extension InMemoryStore: SimulatedStore {
    var store: any NodeStore { self }

    func afterCrash(_ mode: CrashMode, random: RandomStream) -> any SimulatedStore {
        switch mode {
        case .kept: crash(losingUnsynced: false)
        case .lost: crash(losingUnsynced: true)
        case .cut, .torn: crash(keepingUnsynced: random.draw(below: unsyncedWrites + 1))
        }
        return self
    }

    func copyNow() -> (any SimulatedStore)? { copy() }
    func waiting<Value>(_ body: () throws(StorageError) -> Value) throws(StorageError) -> Value { try body() }
    func settle() {}
}

/// The real store on a disk that knows what was synced: RocksDB with its own files, the durable mark beside it.
final class SimulatedRocksDB: SimulatedStore {
    // The store is closed before its disk and its folder go.
    let store: any NodeStore
    private let disk: CrashDisk
    private let folder: ScratchFolder

    /// Opens the store in the folder, which is removed with the last object that uses it.
    convenience init(in folder: ScratchFolder) throws(StorageError) {
        guard let disk = CrashDisk(root: folder.path) else {
            throw .cannotOpen(path: folder.path, reason: "the simulated disk cannot read it")
        }
        try self.init(folder, disk)
    }

    private init(_ folder: ScratchFolder, _ disk: CrashDisk) throws(StorageError) {
        // A small log, so that tables are written and merged within a run.
        var options = RocksDBStoreOptions(on: disk, logBytes: 65_536)
        options.logCacheBytes = 4096
        options.batchesPerMark = 64
        disk.gate(open: true)
        store = try RocksDBStore(path: folder.path + "/store", options: options)
        disk.settle()
        disk.gate(open: false)
        self.folder = folder
        self.disk = disk
    }

    func afterCrash(_ mode: CrashMode, random: RandomStream) throws(StorageError) -> any SimulatedStore {
        disk.kill()
        store.close()
        guard disk.crash(mode, seed: random.next()) != nil else {
            throw .failed("the simulated disk cannot be written")
        }
        return try SimulatedRocksDB(folder, disk)
    }

    func copyNow() -> (any SimulatedStore)? { nil }
    func waiting<Value>(_ body: () throws(StorageError) -> Value) throws(StorageError) -> Value {
        try disk.waiting(body)
    }
    func settle() { disk.settle() }
}

/// Whose stores a simulated federation uses, by the names of the command line.
package enum SimulatedStoreKind: String, Sendable {
    case inMemory = "memory"
    /// RocksDB over disks that forget what was not synced, with scratch files in memory.
    case rocksDB = "rocksdb"

    func make() throws(StorageError) -> any SimulatedStore {
        guard self == .rocksDB else { return InMemoryStore() }
        guard let folder = ScratchFolder() else {
            throw .cannotOpen(path: "/dev/shm", reason: "no scratch folder can be made there")
        }
        return try SimulatedRocksDB(in: folder)
    }
}
