import Glibc
package import Logging

/// Writes each event as one line of text: time, level, label, message, then `key=value` in the order of the keys'
/// names.
///
/// Whatever a caller may have put into a value cannot end the line, move the cursor or turn the writing direction.
package struct LineLogHandler: LogHandler {
    package var metadata: Logger.Metadata = [:]
    package var metadataProvider: Logger.MetadataProvider?
    package var logLevel: Logger.Level
    private let label: String
    private let write: @Sendable (String) -> Void

    /// - Parameters:
    ///   - label: names the part of the program that speaks.
    ///   - level: events below it are dropped.
    ///   - write: takes a finished line with its line feed; standard error unless told otherwise.
    package init(label: String, level: Logger.Level, write: @escaping @Sendable (String) -> Void = StandardError.write)
    {
        self.label = label
        self.logLevel = level
        self.write = write
    }

    package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    package func log(event: LogEvent) {
        var fields = metadata
        if let provided = metadataProvider?.get() { fields.merge(provided) { _, new in new } }
        if let own = event.metadata { fields.merge(own) { _, new in new } }
        if let error = event.error { fields[LogKey.errorReason] = "\(error)" }
        var line = Timestamp.now().text
        line += " \(event.level.rawValue) "
        LineText.append(label, to: &line)
        line += " "
        LineText.append(event.message.description, to: &line)
        for (key, value) in fields.sorted(by: { $0.key < $1.key }) {
            line += " "
            LineText.append(key, to: &line)
            line += "="
            LineText.appendQuoted(value.description, to: &line)
        }
        line += "\n"
        write(line)
    }
}

/// Sets up logging for a whole process. Called once, first thing in a program's main.
package enum LogBootstrap {
    private static let buffer = LogBuffer()

    /// From now on every `Logger` of the process writes lines of at least `level` to standard error.
    package static func start(level: Logger.Level) {
        LoggingSystem.bootstrap { label in LineLogHandler(label: label, level: level, write: buffer.append) }
        atexit { LogBootstrap.flush() }
    }

    /// Gives a stalled reader a last chance to take the lines that wait. An ordinary exit does this by itself.
    package static func flush() { buffer.flush(within: .seconds(2)) }

    /// The level a person names on the command line: `trace`, `debug`, `info`, `notice`, `warning`, `error` or
    /// `critical`.
    package static func level(named name: String) -> Logger.Level? {
        Logger.Level(rawValue: name.lowercased())
    }
}

/// The process's standard error, written without buffers: what was logged before a crash has left the process.
package enum StandardError {
    /// Whether a write of so many bytes returns without waiting for the reader of a pipe or socket.
    package static func hasRoom(for byteCount: Int) -> Bool {
        var descriptor = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
        return byteCount <= PIPE_BUF && poll(&descriptor, 1, 0) == 1
    }

    /// Writes the whole text by one call where the kernel takes it, so that lines of several threads do not mix.
    package static func write(_ text: String) {
        var text = text
        text.withUTF8 { bytes in
            var rest = UnsafeRawBufferPointer(bytes)
            while !rest.isEmpty, let start = rest.baseAddress {
                let written = Glibc.write(STDERR_FILENO, start, rest.count)
                if written < 0 && errno == EINTR { continue }
                guard written > 0 else { return }
                rest = UnsafeRawBufferPointer(rebasing: rest[written...])
            }
        }
    }
}
