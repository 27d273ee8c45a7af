package import Logging
import Synchronization

/// Sets up logging for a whole process. Called once, first thing in a program's main.
package enum LogBootstrap {
    private static let hasStarted = Atomic(false)

    /// Whether the process has a log, as only servers do.
    package static var isStarted: Bool { hasStarted.load(ordering: .acquiring) }

    /// From now on every `Logger` of the process writes lines of at least `level` to standard error.
    package static func start(level: Logger.Level) {
        LoggingSystem.bootstrap { label in LineLogHandler(label: label, level: level, write: ProcessLog.write) }
        hasStarted.store(true, ordering: .releasing)
    }

    /// The level a person names on the command line: `trace`, `debug`, `info`, `notice`, `warning`, `error` or
    /// `critical`.
    package static func level(named name: String) -> Logger.Level? {
        Logger.Level(rawValue: name.lowercased())
    }
}
