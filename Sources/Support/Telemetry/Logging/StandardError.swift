import Glibc

/// The process's standard error, written without buffers: what was logged before a crash has left the process.
package enum StandardError {
    /// Whether a write of so many bytes returns without waiting for the reader of a pipe or socket.
    package static func hasRoom(for byteCount: Int) -> Bool {
        byteCount <= PIPE_BUF && isWritable(withinMilliseconds: 0)
    }

    /// A negative timeout never ends.
    private static func isWritable(withinMilliseconds timeout: Int32) -> Bool {
        var descriptor = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
        return poll(&descriptor, 1, timeout) == 1
    }

    /// Writes the whole text by one call where the kernel takes it, so that lines of several threads do not mix.
    package static func write(_ text: String) {
        var text = text
        text.withUTF8 { bytes in
            var rest = UnsafeRawBufferPointer(bytes)
            while !rest.isEmpty, let start = rest.baseAddress {
                let written = Glibc.write(STDERR_FILENO, start, rest.count)
                if written < 0 && errno == EINTR { continue }
                if written < 0 && errno == EAGAIN {
                    // Whoever started the process made the stream non-blocking.
                    _ = isWritable(withinMilliseconds: -1)
                    continue
                }
                guard written > 0 else { return }
                rest = UnsafeRawBufferPointer(rebasing: rest[written...])
            }
        }
    }
}
