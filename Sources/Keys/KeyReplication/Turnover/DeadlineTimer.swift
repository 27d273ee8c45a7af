package import KeyModel

/// Counts time for a group's deadlines by one node's monotonic clock. Every holder counts, so that a change of leaders
/// loses none.
///
/// The count is never more than one tick ahead of the log's, and grows no faster than time passes. So a deadline, which
/// lies one tick further than its waiting period, is never reached early.
package struct DeadlineTimer: Sendable {
    /// Most destructions at a time; the others are due at the next call too.
    private static let maximumDue = 1024

    private var count: Int64 = 0
    private var last: (monotonic: Int64, elapsed: Int64)?

    package init() {}

    /// What the leader proposes now. Both clocks are in milliseconds.
    package mutating func due(in view: KeyView, monotonic: Int64, now: Int64) -> [MaintenanceCommand] {
        let elapsed = view.lifecycle.elapsed
        if let last { count = min(count + max(0, monotonic - last.monotonic), last.elapsed + Deadline.longestTick) }
        count = max(count, elapsed)
        last = (monotonic, elapsed)
        let isTickDue = view.hasDeadlines && count - elapsed >= Deadline.longestTick / 2
        let leases = view.keysWithDueLease(now: now, elapsed: elapsed, limit: Self.maximumDue)
        let endings = leases.map { MaintenanceCommand.endLeases($0.id) }
        return (isTickDue ? [.tick(count)] : []) + endings
            + view.dueKeys(now: now, elapsed: elapsed, limit: Self.maximumDue).map { .destroyDue($0.name) }
            + Self.expiries(in: view, now: now, elapsed: elapsed)
    }

    /// Each of these commands also removes abandoned uploads.
    private static func expiries(in view: KeyView, now: Int64, elapsed: Int64) -> [MaintenanceCommand] {
        let ids = view.dueResources(now: now, elapsed: elapsed, limit: maximumDue)
        guard !ids.isEmpty else {
            return view.uploads.contains { $0.isAbandoned(at: now) } ? [.expireResources([])] : []
        }
        return stride(from: 0, to: ids.count, by: ResourceLimits.changesInEntry).map { start in
            .expireResources(Array(ids[start...].prefix(ResourceLimits.changesInEntry)))
        }
    }
}
