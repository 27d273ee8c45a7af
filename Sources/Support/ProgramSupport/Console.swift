import Glibc

/// The two output streams of a program. What goes to standard output is there when a call returns, or the call throws:
/// half a result must never pass for a whole one.
///
/// Text is written with its control characters escaped, whoever supplied it. Only `emit` and `explain` write exactly.
package enum Console {
    /// A line of a result.
    package static func say(_ text: String) throws(OutputError) {
        try emit(Array((TerminalText.lines(text) + "\n").utf8))
    }

    /// A stored text: exactly as it is into a file or a pipe, and as text alone on a terminal.
    package static func show(document text: String) throws(OutputError) {
        try emit(Array((isatty(STDOUT_FILENO) == 1 ? TerminalText.document(text) : text).utf8))
    }

    /// A result exactly as it is, without a line feed of ours.
    package static func emit(_ bytes: [UInt8]) throws(OutputError) {
        let code = write(bytes, to: STDOUT_FILENO)
        guard code == 0 else { throw OutputError(errno: code) }
    }

    /// A mistake or a failure, on standard error. If that takes nothing, the exit code says what there is to say.
    package static func complain(_ text: String) { explain(TerminalText.message(text) + "\n") }

    /// A question on standard error, which is answered on the same line.
    package static func ask(_ question: String) { explain(TerminalText.message(question)) }

    /// Text on standard error exactly as it is, for the program's own control characters.
    package static func explain(_ text: String) { _ = write(Array(text.utf8), to: STDERR_FILENO) }

    /// One step of long work: shown to a person at a terminal, quiet in a pipe.
    package static func progress(_ text: String) {
        if isWatched { complain(text) }
    }

    /// Whether standard output is a terminal.
    package static var isOutputWatched: Bool { isatty(STDOUT_FILENO) == 1 }

    /// Whether standard error is a terminal.
    package static var isWatched: Bool { isatty(STDERR_FILENO) == 1 }

    /// Returns 0, or the number of the error that left a part unwritten.
    private static func write(_ bytes: [UInt8], to descriptor: Int32) -> Int32 {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count > 0 {
                rest = rest.dropFirst(count)
            } else if count == 0 {
                return EIO
            } else if errno == EAGAIN {
                // Somebody else made the shared stream non-blocking.
                var ready = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&ready, 1, -1)
            } else if errno != EINTR {
                return errno
            }
        }
        return 0
    }
}
