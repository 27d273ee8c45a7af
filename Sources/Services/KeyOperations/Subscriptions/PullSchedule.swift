package import KeyModel

/// Decides when a placement pulls from each partner. Times are monotonic nanoseconds.
package struct PullSchedule: Sendable {
    /// The time between two passes of the control loop. A pull can be late by this much.
    package static let granularity = Duration.milliseconds(250)
    private static let interval = UInt64(PullRequest.interval - 250) * 1_000_000
    /// The least time between the beginnings of two pulls from one partner.
    private static let spacing: UInt64 = 500_000_000

    private struct Entry {
        var beganAt: UInt64
        /// The subscriptions' serials and changes when the pull began.
        var news: [UInt64]
        var isRunning = true
    }

    private var entries: [String: Entry] = [:]

    package init() {}

    /// Returns the partners whose pull is due, and counts those pulls as running. `wait` is the time until the next one
    /// is due; nil if all are running.
    ///
    /// A new or changed subscription does not wait for the interval, because the owner waits for its confirmation.
    package mutating func takeDue(among subscriptions: [Subscription], now: UInt64)
        -> (partners: [String], wait: UInt64?)
    {
        var news: [String: [UInt64]] = [:]
        for subscription in subscriptions {
            news[subscription.partner, default: []] += [subscription.serial, subscription.changeIndex]
        }
        entries = entries.filter { $0.value.isRunning || news[$0.key] != nil }
        var due: [String] = []
        var wait: UInt64?
        for (partner, present) in news {
            if let entry = entries[partner] {
                guard !entry.isRunning else { continue }
                let dueAt = entry.beganAt + (entry.news == present ? Self.interval : Self.spacing)
                guard dueAt <= now else {
                    wait = min(wait ?? .max, dueAt - now)
                    continue
                }
            }
            entries[partner] = Entry(beganAt: now, news: present)
            due.append(partner)
        }
        return (due.sorted(), wait)
    }

    /// Notes that a running pull has ended.
    package mutating func finish(_ partner: String) { entries[partner]?.isRunning = false }
}
