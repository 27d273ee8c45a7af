package import Files
package import Logging
import ProgramSupport
import Telemetry

extension FileNews {
    /// Writes news to the process's log, or to standard error if the command has no log.
    @Sendable package static func tell(_ news: FileNews) {
        guard !LogBootstrap.isStarted else { return news.log(to: Logger(label: "files")) }
        let line = ["claviger", news.message, news.problem].compactMap { $0 }.joined(separator: ": ")
        // The console must not wait for a reader that has stalled.
        if ProcessLog.isInUse { ProcessLog.write(TerminalText.message(line) + "\n") } else { Console.complain(line) }
    }

    /// A refusal is an error, because the program would not start with those files.
    package func log(to logger: Logger) {
        guard let problem else { return logger.notice("\(message)") }
        logger.error("\(message)", metadata: [LogKey.errorReason: "\(problem)"])
    }
}
