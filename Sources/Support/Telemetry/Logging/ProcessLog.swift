import Glibc
import Synchronization

/// Standard error for a server. A stalled reader keeps it neither from serving nor from exiting.
package enum ProcessLog {
    private static let buffer = LogBuffer()
    private static let hasWritten = Atomic(false)

    /// Whether this process has logged anything, as only servers do.
    package static var isInUse: Bool { hasWritten.load(ordering: .relaxed) }

    /// Takes a line with its line feed.
    package static func write(_ line: String) {
        if !hasWritten.exchange(true, ordering: .relaxed) { atexit { ProcessLog.flush() } }
        buffer.append(line)
    }

    /// Gives a stalled reader a last chance to take the lines that wait. An ordinary exit does this by itself.
    package static func flush() { buffer.flush(within: .seconds(2)) }

    /// Writes a last line, and ends the process without running exit handlers.
    package static func exit(_ code: Int32, after line: String) -> Never {
        write(line)
        flush()
        _exit(code)
    }
}
