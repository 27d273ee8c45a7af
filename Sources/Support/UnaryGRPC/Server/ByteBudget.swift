import Synchronization

/// Counts the bytes that many threads hold against one limit.
package final class ByteBudget: Sendable {
    private let limit: Int
    private let held = Atomic<Int>(0)

    package init(limit: Int) { self.limit = limit }

    /// Whether `add` has gone beyond the limit.
    package var isExceeded: Bool { held.load(ordering: .relaxed) > limit }

    /// Counts bytes regardless of the limit. A negative number gives bytes back.
    package func add(_ bytes: Int) { held.add(bytes, ordering: .relaxed) }

    /// Counts bytes if they fit, and returns whether they did.
    package func reserve(_ bytes: Int) -> Bool {
        guard held.add(bytes, ordering: .relaxed).newValue > limit else { return true }
        add(-bytes)
        return false
    }
}
