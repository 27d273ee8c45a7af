import Glibc
import ProgramSupport
import Synchronization

/// Ends work in order when a signal asks the program to end.
package enum Interruption {
    /// A signal handler may touch no more than one atomic word.
    private static let isRequested = Atomic<Bool>(false)

    /// Runs the body. A signal cancels it, and is thrown when the body has ended: the caller can then undo what must
    /// not outlive the program. `isStopped` has the effect of a signal when it returns true.
    package static func guarding<Result: Sendable>(
        or isStopped: @escaping @Sendable () -> Bool = { false },
        _ body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        for number in Signals.stopRequests {
            signal(number) { _ in Interruption.isRequested.store(true, ordering: .relaxed) }
        }
        return try await withThrowingTaskGroup(of: Result.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await body() }
            group.addTask {
                while !isRequested.load(ordering: .relaxed), !isStopped() {
                    try await Task.sleep(for: .milliseconds(100))
                }
                throw CommandFailure("interrupted")
            }
            guard let result = try await group.next() else { throw CommandFailure("interrupted") }
            return result
        }
    }
}
