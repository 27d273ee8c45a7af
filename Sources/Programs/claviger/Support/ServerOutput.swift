import Dispatch
import ProgramSupport
import Synchronization
import Telemetry

/// What a server prints beside its log. A reader that has stalled keeps it neither from serving nor from stopping.
enum ServerOutput {
    private static let queue = DispatchQueue(label: "server output")

    /// Says on standard output that the server listens. Nothing depends on that line, so its reader may be gone.
    static func announce(_ line: String) {
        try? print { try Console.say(line) }
    }

    /// A remark on standard error.
    static func complain(_ text: String) { ProcessLog.write(TerminalText.message(text) + "\n") }

    /// Waits a second for `write`, which then goes on in the background.
    static func print(_ write: @escaping @Sendable () throws -> Void) throws {
        let failure = Mutex<(any Error)?>(nil)
        let written = DispatchSemaphore(value: 0)
        queue.async {
            do {
                try write()
            } catch {
                failure.withLock { $0 = error }
            }
            written.signal()
        }
        _ = written.wait(timeout: .now() + 1)
        if let error = failure.withLock({ $0 }) { throw error }
    }
}
