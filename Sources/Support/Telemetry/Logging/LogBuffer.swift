import Dispatch
import Logging
import Synchronization

/// Keeps log lines while their reader has stalled, so that it blocks no call and no shard. Other lines are written at
/// once, and a crash loses none of them.
package final class LogBuffer: Sendable {
    private struct Backlog {
        var text = ""
        var droppedLines = 0

        var isEmpty: Bool { text.isEmpty && droppedLines == 0 }
    }

    private let capacity: Int
    private let hasRoom: @Sendable (Int) -> Bool
    private let write: @Sendable (String) -> Void
    /// Nil unless `queue` is writing.
    private let backlog = Mutex<Backlog?>(nil)
    private let queue = DispatchQueue(label: "log")

    /// - Parameters:
    ///   - capacity: the bytes that may wait. Further lines are dropped, and a warning counts them.
    ///   - hasRoom: whether `write` takes so many bytes without blocking.
    ///   - write: takes whole lines.
    package init(
        capacity: Int = 4 << 20, hasRoom: @escaping @Sendable (Int) -> Bool = StandardError.hasRoom,
        write: @escaping @Sendable (String) -> Void = StandardError.write
    ) {
        self.capacity = capacity
        self.hasRoom = hasRoom
        self.write = write
    }

    /// Takes a line with its line feed.
    package func append(_ line: String) {
        backlog.withLock { backlog in
            if backlog == nil {
                // The lock keeps other threads from using up the room.
                if hasRoom(line.utf8.count) { return write(line) }
                queue.async { self.drain() }
            }
            var waiting = backlog.take() ?? Backlog()
            // After one dropped line all are dropped, so that the warning stands where the gap is.
            if waiting.droppedLines == 0, waiting.text.utf8.count + line.utf8.count <= capacity {
                waiting.text += line
            } else {
                waiting.droppedLines += 1
            }
            backlog = waiting
        }
    }

    /// Blocks until all lines are written, and says whether that happened in time.
    @discardableResult
    package func flush(within timeout: Duration) -> Bool {
        guard backlog.withLock({ $0 != nil }) else { return true }
        let written = DispatchSemaphore(value: 0)
        queue.async { written.signal() }
        return written.wait(timeout: .now() + timeout / .seconds(1)) == .success
    }

    private func drain() {
        let logger = Logger(label: "log") { LineLogHandler(label: $0, level: .warning, write: write) }
        while let taken = takeBacklog() {
            write(taken.text)
            guard taken.droppedLines > 0 else { continue }
            logger.warning(
                "lines were dropped because the log was read too slowly; check the program that reads standard error",
                metadata: ["lines": "\(taken.droppedLines)"])
        }
    }

    /// Nil when nothing waits. Lines are then written at once again.
    private func takeBacklog() -> Backlog? {
        backlog.withLock { backlog in
            guard let taken = backlog.take(), !taken.isEmpty else { return nil }
            backlog = Backlog()
            return taken
        }
    }
}
