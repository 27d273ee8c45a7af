package import Audit

/// Sums up the records of calls that are made again and again: the first has a record of its own, and after that one
/// record in every `window` stands for all equal calls since the one before.
///
/// Equal are calls of the same caller, from the same host and through the same protocol, about the same key, with the
/// same decision and outcome.
package struct RepeatedCalls: Sendable {
    /// What to write for a call, and what it stands for.
    package struct Entry: Sendable {
        package var record: AuditRecord
        fileprivate var count: UInt64
        fileprivate var since: Int64
    }

    private struct Series {
        /// Monotonic nanoseconds. Nil: the next call must be written down.
        var writtenAt: UInt64?
        /// The time in the last record that was written.
        var since: Int64
        /// Calls after it.
        var count: UInt64 = 0
        var last: AuditRecord
    }

    private struct CallIdentity: Hashable {
        var caller: [String]
        var key: [String]
        var keyID: [UInt8]
        var decision: AuditDecision
        var rules: [String]
        var outcome: AuditOutcome

        init(_ record: AuditRecord) {
            let host = record.source.lastIndex(of: ":").map { String(record.source[..<$0]) } ?? record.source
            caller = [record.principal, record.authentication, host, record.door]
            key = [record.action, record.placement, record.tenant, record.keyName] + record.notes.map(\.text)
            keyID = record.keyID
            decision = record.decision
            rules = record.rules
            outcome = record.outcome
        }
    }

    /// Different calls that are counted at a time; each further one has its own record.
    package static let limit = 4096

    private let window: UInt64
    private var series: [CallIdentity: Series] = [:]

    /// - Parameter window: nanoseconds between two records of a series.
    package init(window: UInt64) { self.window = window }

    /// What to write for a call that ended now; nil if a later record will stand for it.
    package mutating func take(_ record: AuditRecord, now: UInt64) -> Entry? {
        let identity = CallIdentity(record)
        guard var known = series[identity] else {
            if series.count < Self.limit {
                series[identity] = Series(writtenAt: now, since: record.time, last: record)
            }
            return Entry(record: record, count: 1, since: record.time)
        }
        known.count += 1
        known.last = record
        defer { series[identity] = known }
        if let writtenAt = known.writtenAt, now &- writtenAt < window { return nil }
        let entry = Self.entry(known)
        known.writtenAt = now
        known.since = record.time
        known.count = 0
        return entry
    }

    /// Takes back an entry that could not be written. Its own call was not answered; those before it were, and the next
    /// one must be written down with them.
    package mutating func putBack(_ entry: Entry, isAnswered: Bool = false) {
        let identity = CallIdentity(entry.record)
        var known = series[identity] ?? Series(since: entry.since, last: entry.record)
        known.writtenAt = nil
        known.since = entry.since
        known.count += isAnswered ? entry.count : entry.count - 1
        series[identity] = known
    }

    /// Ends the series in which nothing was written for longer than twice the window, or all of them, and returns the
    /// records for what was counted in them.
    package mutating func end(all: Bool = false, now: UInt64) -> [Entry] {
        let ended = series.filter { all || $0.value.writtenAt.map { now &- $0 >= 2 * window } ?? true }
        for identity in ended.keys { series[identity] = nil }
        return ended.values.filter { $0.count > 0 }.map(Self.entry).sorted { $0.record.time < $1.record.time }
    }

    private static func entry(_ series: Series) -> Entry {
        var record = series.last
        if series.count > 1 {
            record.effect = .call(.repeated(times: series.count, since: series.since / 1_000_000))
        }
        return Entry(record: record, count: series.count, since: series.since)
    }
}
