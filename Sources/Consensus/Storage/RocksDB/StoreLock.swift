import Glibc

/// Keeps others away from a store for as long as it lives (flock(2) on its folder); the kernel frees it when the
/// process ends. RocksDB has a lock of its own, and tells in words alone why it did not get it.
final class StoreLock: Sendable {
    static let isTaken = "another process is using it"

    private let descriptor: Int32

    /// Throws `cannotOpen` for a folder that somebody has, or that cannot be read.
    init(folder: String, of files: String) throws(StorageError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .cannotOpen(path: files, reason: String(cString: strerror(errno))) }
        // Some file systems lock no folders. RocksDB's lock has to do there.
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            close(descriptor)
            throw .cannotOpen(path: files, reason: Self.isTaken)
        }
        // It is stored last. An error after that runs `deinit`, which would close the number a second time.
        self.descriptor = descriptor
    }

    deinit {
        // A process that is being started has a copy of the descriptor for a moment, and would keep the lock with it.
        _ = flock(descriptor, LOCK_UN)
        close(descriptor)
    }

    /// Whether another process holds RocksDB's own lock on its files. To be asked only by who has the folder, and no
    /// database open there: closing the file gives up every lock that this process has on it.
    static func isHeldElsewhere(_ files: String) -> Bool {
        let file = open(files + "/LOCK", O_RDWR | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        lock.l_whence = Int16(SEEK_SET)
        return fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != Int16(F_UNLCK)
    }
}
