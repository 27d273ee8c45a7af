import Glibc
import Synchronization
import Telemetry

/// What a log does with names and files beside SQLite. A simulation puts a disk in its place that forgets what was not
/// synced. Each call returns the error number of what failed, 0 where nothing did.
package protocol AuditFiles: Sendable {
    /// Makes a directory for this user only, and its name durable; one that is there already is left alone.
    func makeDirectory(_ path: String) -> Int32
    /// Makes an empty file for this user only; one that is there already is left alone.
    func makeFile(_ path: String) -> Int32
    /// Writes the first bytes of a file, which is made where it is missing.
    func write(_ bytes: [UInt8], to path: String, synced: Bool) -> Int32
    /// Removes a file.
    func remove(_ path: String) -> Int32
    /// Makes the names in a directory durable.
    func syncDirectory(_ path: String) -> Int32
}

/// The files of the kernel.
final class SystemAuditFiles: AuditFiles {
    private final class OpenFile: Sendable {
        let path: String
        let descriptor: Int32
        let openedAt = MonotonicTime.now()

        init(path: String, descriptor: Int32) {
            self.path = path
            self.descriptor = descriptor
        }
        deinit { close(descriptor) }
    }

    /// A file is opened anew after this many nanoseconds, in case somebody has removed it.
    private static let longestOpen: Int64 = 1_000_000_000
    /// The file of the last write that was not synced: every commit makes one, and opening costs more than writing.
    private let kept = Mutex<OpenFile?>(nil)

    func makeDirectory(_ path: String) -> Int32 {
        guard mkdir(path, 0o700) == 0 else { return errno == EEXIST ? 0 : errno }
        return syncDirectory(path + "/..")
    }

    func makeFile(_ path: String) -> Int32 {
        let file = open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
        guard file >= 0 else { return errno }
        close(file)
        return 0
    }

    func write(_ bytes: [UInt8], to path: String, synced: Bool) -> Int32 {
        let file: OpenFile
        if let last = kept.withLock({ $0.take() }), !synced, last.path == path,
            MonotonicTime.now() - last.openedAt < Self.longestOpen
        {
            file = last
        } else {
            let descriptor = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { return errno }
            file = OpenFile(path: path, descriptor: descriptor)
        }
        defer { withExtendedLifetime(file) {} }
        let wrote = bytes.withUnsafeBytes { pwrite(file.descriptor, $0.baseAddress, $0.count, 0) }
        guard wrote == bytes.count else { return wrote < 0 ? errno : ENOSPC }
        if synced { return fdatasync(file.descriptor) == 0 ? 0 : errno }
        kept.withLock { $0 = file }
        return 0
    }

    func remove(_ path: String) -> Int32 { unlink(path) == 0 ? 0 : errno }

    func syncDirectory(_ path: String) -> Int32 {
        let directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { return errno }
        defer { close(directory) }
        return fsync(directory) == 0 ? 0 : errno
    }
}
