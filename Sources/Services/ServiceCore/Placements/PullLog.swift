import KeyModel
import Synchronization

/// What this node remembers of one placement's pulls. Most pulls write nothing, so no row has their times.
package final class PullLog: Sendable {
    /// The pulls from and to one partner. Times are monotonic nanoseconds.
    package struct Contact: Sendable {
        /// When this node last answered the partner, and recorded all that it reported.
        package internal(set) var receivedAt: UInt64?
        /// When a pull that this node sent as the leader last succeeded.
        package internal(set) var succeededAt: UInt64?
        /// When the latest such pull ended.
        package internal(set) var endedAt: UInt64?
        /// Why the latest such pull failed; nil if it did not.
        package internal(set) var problem: String?

        fileprivate var window: UInt64 = 0
        fileprivate var reportsInWindow = 0
    }

    /// Totals since the node has joined the placement.
    package struct Counts: Sendable {
        package internal(set) var succeeded: UInt64 = 0
        package internal(set) var failed: UInt64 = 0
        package internal(set) var deliveredVersions: UInt64 = 0
    }

    /// The most reports that this node takes from one partner in one `PullRequest.interval`.
    package static let maximumReports = 4 * Subscription.maximumCount
    package static let maximumProblemBytes = 1024
    /// A request counts as at least this many reports, because it costs a quorum read.
    private static let leastReportsPerRequest = 16

    private struct State {
        var contacts: [String: Contact] = [:]
        var counts = Counts()
    }

    private let state = Mutex(State())

    package init() {}

    package var counts: Counts { state.withLock { $0.counts } }

    /// Empty for a partner that this node has not been in touch with.
    package func contact(with partner: String) -> Contact { state.withLock { $0.contacts[partner] ?? Contact() } }

    /// Counts a partner's request against its limit. Returns false if the request exceeds it.
    package func admit(reports: Int, from partner: String, now: UInt64) -> Bool {
        let window = now / UInt64(PullRequest.interval * 1_000_000)
        return state.withLock { state in
            var contact = state.contacts[partner] ?? Contact()
            let earlier = contact.window == window ? contact.reportsInWindow : 0
            contact.window = window
            contact.reportsInWindow = earlier + max(reports, Self.leastReportsPerRequest)
            guard contact.reportsInWindow <= Self.maximumReports else { return false }
            state.contacts[partner] = contact
            return true
        }
    }

    /// Notes a pull that this node has answered. `isComplete` says that nothing failed in it.
    package func noteAnswer(to partner: String, versions: Int, isComplete: Bool, now: UInt64) {
        state.withLock { state in
            state.counts.deliveredVersions += UInt64(versions)
            if isComplete { state.contacts[partner, default: Contact()].receivedAt = now }
        }
    }

    /// Notes the end of a pull that this node has sent. A problem can quote the partner, so it is cut to a limit.
    package func notePull(from partner: String, problem: String?, now: UInt64) {
        // A character that is cut in two becomes a replacement character of three bytes.
        let text = problem.map { String(decoding: $0.utf8.prefix(Self.maximumProblemBytes - 3), as: UTF8.self) }
        state.withLock { state in
            var contact = state.contacts[partner] ?? Contact()
            contact.endedAt = now
            contact.problem = text
            if text == nil {
                contact.succeededAt = now
                state.counts.succeeded += 1
            } else {
                state.counts.failed += 1
            }
            state.contacts[partner] = contact
        }
    }

    /// Forgets the problems with all other partners, which this node no longer pulls from.
    package func keepProblems(of partners: Set<String>) {
        state.withLock { state in
            let outdated = state.contacts.filter { $0.value.problem != nil && !partners.contains($0.key) }
            for partner in outdated.keys { state.contacts[partner]?.problem = nil }
        }
    }
}
