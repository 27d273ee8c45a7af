package import Files
import Glibc

/// Keeps two commands from changing one directory at the same time (flock(2)). The system releases it with the
/// process.
package enum FileLock {
    /// Runs the body while the lock is held; refuses at once if another process holds it.
    package static func hold<Result>(
        _ path: String, _ body: () throws(LocatedError) -> Result
    ) throws(LocatedError) -> Result {
        let file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw LocatedError(path, "cannot be opened: \(SystemError.phrase)") }
        defer { close(file) }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            throw LocatedError(path, "another command is changing this federation; retry when it has finished")
        }
        // A process that is being started has a copy of the descriptor for a moment, and would keep the lock with it.
        defer { _ = flock(file, LOCK_UN) }
        return try body()
    }
}
