package import KeyModel
import Sovereignty

/// Tells one holder for which schedules it is to make a version. Times are milliseconds.
///
/// A period has passed when this holder has seen it last that long by its monotonic clock. A holder that has started
/// meanwhile goes by the placement's counted time. No date makes a version early, because a few early ones would push
/// every version that is in use out of the secret's history.
package struct ScheduleTimer: Sendable {
    /// A schedule whose period has passed.
    package struct Due: Hashable, Sendable {
        package let tenant: TenantName
        package let path: String
        package let schedule: SecretSchedule
    }

    /// One period of one schedule, by the monotonic clock.
    private struct Watch {
        let body: [UInt8]
        let schedule: SecretSchedule
        let seenAt: Int64
        var dueSince: Int64?
        var failures = 0
        var retryAt = Int64.min
    }

    /// How long a holder leaves a due version to each holder before it.
    package static let patience: Int64 = 5000
    private static let firstRetry: Int64 = 2000
    private static let longestRetry = 10 * Milliseconds.minute

    private var watches: [ResourceID: Watch] = [:]

    package init() {}

    /// How many holders come before this one: the leader is first. Nil if its region may not see plaintext, because
    /// whoever makes a value sees it.
    package static func turn(of replica: UInt64, leader: UInt64, among holders: [Holder], under rule: Placement) -> Int?
    {
        let allowed = holders.filter { Jurisdictions.all($0.jurisdictions, in: rule.servePlaintextAt) }.map(\.replica)
        let order = allowed.filter { $0 == leader } + allowed.filter { $0 != leader }
        return order.firstIndex(of: replica)
    }

    /// The schedules that are due for a holder with this turn, and the time until the next one may be. `now` is the
    /// holder's date.
    package mutating func look(at view: KeyView, turn: Int, monotonic: Int64, now: Int64) -> (due: [Due], wait: Int64?)
    {
        let elapsed = view.lifecycle.elapsed
        // While a region is alone, a value that only it has is a risk that nobody has asked for.
        let isOpen = view.rules.stage == nil && view.placement?.restoreRefusal == nil && view.placement?.isAlone != true
        var next: [ResourceID: Watch] = [:]
        var due: [Due] = []
        var wait: Int64?
        for row in view.scheduleRows() {
            guard let tenant = row.id.tenant, var watch = watch(of: row, monotonic: monotonic) else { continue }
            let end = watch.seenAt + watch.schedule.plan.period
            let hasPassed = monotonic >= end || watch.schedule.isDue(now: now, elapsed: elapsed)
            if isOpen, hasPassed, watch.dueSince == nil { watch.dueSince = monotonic }
            next[row.id] = watch
            guard isOpen else { continue }
            let start = watch.dueSince.map { max($0 + Int64(turn) * Self.patience, watch.retryAt) } ?? end
            if monotonic >= start {
                due.append(Due(tenant: tenant, path: row.id.name, schedule: watch.schedule))
            } else {
                wait = min(wait ?? .max, start - monotonic)
            }
        }
        watches = next
        return (due, wait)
    }

    /// Puts the next attempt off, twice as long after each failure in one period.
    package mutating func noteFailure(of due: Due, monotonic: Int64) {
        let id = ResourceID(secretSchedule: due.path, of: due.tenant)
        guard var watch = watches[id] else { return }
        watch.retryAt = monotonic + min(Self.firstRetry << Int64(min(watch.failures, 16)), Self.longestRetry)
        watch.failures += 1
        watches[id] = watch
    }

    /// Generations can repeat after a recovery, so the body tells whether the period is still the same.
    private func watch(of row: Resource, monotonic: Int64) -> Watch? {
        if let known = watches[row.id], known.body == row.body { return known }
        return SecretSchedule(body: row.body).map { Watch(body: row.body, schedule: $0, seenAt: monotonic) }
    }
}
