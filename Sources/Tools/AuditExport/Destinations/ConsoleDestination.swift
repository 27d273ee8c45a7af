package import Administration
package import AuditFormats
import Files
import Glibc
import ProgramSupport
import Retrying

/// Standard output.
package struct ConsoleDestination: AuditDestination {
    let format: AuditFormat
    /// Whether a cursor or a metric will say that the records were delivered. A write alone does not show that: the
    /// bytes may still lie in the kernel's buffers.
    let isChecked: Bool

    package init(format: AuditFormat, isChecked: Bool = false) {
        self.format = format
        self.isChecked = isChecked
    }

    package func deliver(_ records: [ExportedRecord]) throws { try Console.emit(format.lines(records)) }

    /// Syncs a file, and waits until the reader of a pipe or socket has read everything.
    package func confirm() async throws {
        guard isChecked else { return }
        guard let facts = FileFacts(descriptor: STDOUT_FILENO) else { throw Self.failure("cannot be examined") }
        switch facts.kind {
        case .regular: guard fsync(STDOUT_FILENO) == 0 else { throw Self.failure("cannot be synced") }
        case .pipe: try await waitForReader(counting: UInt(FIONREAD))
        case .socket: try await waitForReader(counting: UInt(TIOCOUTQ))
        case .other: break
        }
    }

    /// Waits without a limit, as a write to a full pipe does. `request` asks the kernel for the unread bytes.
    private func waitForReader(counting request: UInt) async throws {
        var backoff = Backoff(first: .milliseconds(1), longest: .milliseconds(100))
        while true {
            var state = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
            let isReaderGone = poll(&state, 1, 0) > 0
            var unread: Int32 = 0
            guard ioctl(STDOUT_FILENO, request, &unread) == 0 else { throw Self.failure("cannot be examined") }
            // A socket drops what its reader left behind, and keeps an error instead.
            if unread == 0, !Self.hasSocketError { return }
            guard unread > 0, !isReaderGone else {
                throw CommandFailure(
                    "the program that reads standard output exited before it had read all records; they do not count "
                        + "as delivered")
            }
            try await Task.sleep(for: backoff.next())
        }
    }

    private static var hasSocketError: Bool {
        var code: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        return getsockopt(STDOUT_FILENO, SOL_SOCKET, SO_ERROR, &code, &size) == 0 && code != 0
    }

    private static func failure(_ problem: String) -> LocatedError {
        LocatedError("standard output", "\(problem): \(SystemError.phrase)")
    }
}
