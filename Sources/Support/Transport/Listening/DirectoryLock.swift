import Files
import Glibc

/// Lets one process at a time inspect, create and remove sockets in a directory. The kernel releases the lock when its
/// holder exits, and the lock leaves no file behind.
enum DirectoryLock {
    /// The lock is held for a few system calls. A process that holds it for seconds uses it for another purpose.
    private static let timeout = Duration.seconds(5)

    /// Runs `body` while holding the lock on the directory that contains `path`.
    static func holding<Result>(
        directoryOf path: String, _ body: () throws(TransportError) -> Result
    ) throws(TransportError) -> Result {
        let directory = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw TransportError("cannot open the directory \(directory): \(reason)") }
        defer { close(descriptor) }
        let deadline = ContinuousClock.now + timeout
        while flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            let isTaken = errno == EWOULDBLOCK || errno == EINTR
            guard isTaken, ContinuousClock.now < deadline else {
                throw TransportError(
                    "cannot lock the directory \(directory): \(isTaken ? "another process holds it" : reason)")
            }
            usleep(1000)
        }
        return try body()
    }

    private static var reason: String { SystemError.phrase }
}
