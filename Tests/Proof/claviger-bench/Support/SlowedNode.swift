import Glibc
import LocalDeployment
import Synchronization
import TestSupport

/// Lets a node run for only 5 ms of every 100, as the chaos fault `slowProcessor` does with a share of 5 %.
final class SlowedNode: Sendable {
    private static let stoppedMicroseconds: UInt32 = 95_000
    private static let runningMicroseconds: UInt32 = 5000

    private let pid: Int32
    /// Signals are sent under this lock, so that none follows the end.
    private let hasEnded = Mutex(false)

    init(_ process: LocalProcess) throws(BenchFailure) {
        guard let pid = process.pid() else { throw BenchFailure("the node that should be slowed does not run") }
        self.pid = pid
        Cleanup.add { [self] in end() }
        let isStarted = startThread { [self] in slice() }
        guard isStarted else { throw BenchFailure("no thread can be made to slow a node") }
    }

    /// Lets the node run freely again.
    func end() {
        hasEnded.withLock { hasEnded in
            if !hasEnded { _ = kill(pid, SIGCONT) }
            hasEnded = true
        }
    }

    private func slice() {
        while send(SIGSTOP) {
            usleep(Self.stoppedMicroseconds)
            guard send(SIGCONT) else { return }
            usleep(Self.runningMicroseconds)
        }
    }

    private func send(_ signal: Int32) -> Bool { hasEnded.withLock { !$0 && kill(pid, signal) == 0 } }
}
