import CCrashDisk
import Glibc
package import Storage

/// What a crash leaves of bytes and names that were not synced.
package enum CrashMode: String, CaseIterable, Codable, Sendable {
    /// Nothing: the machine lost power at the worst time.
    case lost
    /// Everything: only the process ended.
    case kept
    /// Of each file a prefix in the order of writing, of each directory a prefix of its changes.
    case cut
    /// Of each sector the new or the old bytes.
    case torn

    fileprivate var code: claviger_crash {
        switch self {
        case .lost: CLAVIGER_CRASH_LOST
        case .kept: CLAVIGER_CRASH_KEPT
        case .cut: CLAVIGER_CRASH_CUT
        case .torn: CLAVIGER_CRASH_TORN
        }
    }
}

/// A disk under a store that knows what was synced and can lose the rest. RocksDB writes to it through an environment
/// of its own, the store's own files through `StoreFiles`.
// SAFETY: the handle never changes, and the disk behind it locks.
package final class CrashDisk: StoreFiles, @unchecked Sendable {
    let root: String
    let handle: OpaquePointer

    /// Nil when the directory cannot be read. What is in it counts as durable.
    package init?(root: String) {
        guard let handle = claviger_disk_mount(root) else { return nil }
        self.root = root
        self.handle = handle
    }

    deinit { claviger_disk_free(handle) }

    /// The RocksDB setting that puts a database on this disk.
    var setting: String { "env=claviger-disk:\(claviger_disk_number(handle))" }
    var steps: UInt64 { claviger_disk_steps(handle) }
    var isDead: Bool { claviger_disk_is_dead(handle) }
    var hasRefused: Bool { claviger_disk_has_refused(handle) }

    /// The machine dies at the one step, or the other fails; counted from now, nil for never.
    func plan(killIn: UInt64? = nil, refuseIn: UInt64? = nil) {
        let now = steps
        claviger_disk_plan(handle, killIn.map { now + $0 } ?? 0, refuseIn.map { now + $0 } ?? 0)
    }

    /// The process ends now: nothing reaches the disk any more.
    func kill() { claviger_disk_kill(handle) }

    /// Lets what SQLite writes fail with this error number until it is 0: ENOSPC of a full disk, EDQUOT of a quota.
    package func refuseRoom(_ code: Int32) { claviger_disk_refuse_room(handle, code) }

    /// Whether RocksDB's background work runs as it comes or stands back until `settle`.
    func gate(open: Bool) { claviger_disk_gate(handle, open) }

    /// Runs a call that waits for RocksDB's background work.
    func waiting<Value>(_ body: () throws(StorageError) -> Value) throws(StorageError) -> Value {
        gate(open: true)
        defer { gate(open: false) }
        return try body()
    }

    /// Lets the background work that is due run to its end.
    func settle() { claviger_disk_settle(handle) }

    /// Leaves of the files what a crash does, and tells how many bytes were lost; nil when that failed. Nothing may be
    /// open.
    func crash(_ mode: CrashMode, seed: UInt64) -> UInt64? {
        var lost: UInt64 = 0
        return claviger_disk_crash(handle, mode.code, seed, &lost) == 0 ? lost : nil
    }

    // MARK: - StoreFiles

    package func makeDirectory(_ path: String) -> String? {
        reason(claviger_disk_make_directory(handle, path))
            ?? reason(claviger_disk_sync_directory(handle, path.parentDirectory))
    }

    package func write(_ bytes: [UInt8], at offset: Int, of path: String, _ mode: StoreFileMode) -> String? {
        let wrote = bytes.withUnsafeBytes {
            claviger_disk_write(handle, path, UInt64(offset), $0.baseAddress, $0.count, mode == .createSynced)
        }
        if let reason = reason(wrote) { return reason }
        return mode == .unsynced ? nil : reason(claviger_disk_sync(handle, path))
    }

    package func rename(_ path: String, to target: String) -> String? {
        reason(claviger_disk_rename(handle, path, target))
    }

    package func syncDirectory(_ path: String) -> String? { reason(claviger_disk_sync_directory(handle, path)) }

    private func reason(_ code: Int32) -> String? { code == 0 ? nil : String(cString: strerror(code)) }
}

extension RocksDBStoreOptions {
    /// For a store on this disk, whose process ends with its machine. `logBytes` bounds the WAL.
    init(on disk: CrashDisk, logBytes: Int? = nil) {
        self.init()
        softReserve = 0
        settings = "\(disk.setting);max_file_opening_threads=1" + (logBytes.map { ";max_total_wal_size=\($0)" } ?? "")
        // Rows are merged within a short run too.
        settings += ";level0_file_num_compaction_trigger=4"
        files = disk
        // The room on the machine that simulates must change nothing.
        space = { _ in nil }
        terminate = { _ in disk.kill() }
    }
}
