package import Administration
import Bytes
import ClientAPI

/// How far each log was handed to the destination, and how far the destination has confirmed it. It decides where the
/// cursor goes, and does no I/O.
package struct ExportProgress {
    /// How far a log is delivered if the destination confirms what it was handed.
    package struct Advance {
        package var place: AuditCursor.Place
        /// The end of the node's log.
        var last: Int64
        /// When the log was read to its end, in seconds since 1970.
        package var caughtUp: Int64?
        /// Records that were pruned before they were read.
        package var missed: Int64
        /// Whether policies may have hidden records on the way.
        package var isPartial: Bool
        /// False once a later read of the log has failed.
        var isLatestAttempt = true

        /// What is left of the advance if the delivery has failed behind a record.
        func cut(after sequence: Int64) -> Advance {
            var rest = self
            rest.place.sequence = sequence
            rest.caughtUp = nil
            rest.isLatestAttempt = false
            return rest
        }
    }

    /// How a page stands to what was read of its log before.
    package enum Continuity: Equatable, Sendable {
        case continues
        /// The node has lost its log, which was read up to this record, and counts from 1 again.
        case newLog(after: Int64)
        /// The same log ends before the record that it had reached.
        case shrunk(from: Int64)
    }

    /// What the destination has confirmed.
    package var cursor = AuditCursor()
    package var unconfirmed: [AuditSource: Advance] = [:]

    package init() {}

    /// How far the log was handed over.
    func position(in source: AuditSource) -> AuditCursor.Place? { unconfirmed[source]?.place ?? cursor[source] }

    /// Judges a page before its records are handed over.
    package func continuity(of page: AuditSource.Page, from source: AuditSource) -> Continuity {
        guard let place = position(in: source) else { return .continues }
        guard place.log == Hexadecimal.encode(page.log) else { return .newLog(after: place.sequence) }
        return page.last >= place.sequence ? .continues : .shrunk(from: place.sequence)
    }

    /// The records that were pruned before they were read. A first export has missed none.
    package func pruned(before page: AuditSource.Page, from source: AuditSource) -> ClosedRange<Int64>? {
        guard let read = position(in: source)?.sequence, page.first - 1 > read else { return nil }
        return (read + 1)...(page.first - 1)
    }

    /// The advance over a page and over all that is unconfirmed before it.
    ///
    /// - Parameters:
    ///   - goal: the record at which the log counts as caught up, although more follow.
    ///   - now: in seconds since 1970.
    package func advance(over page: AuditSource.Page, from source: AuditSource, goal: Int64, now: Int64) -> Advance {
        let earlier = unconfirmed[source]
        let isComplete = !page.truncated || page.next >= goal
        let hasMoved = page.next > position(in: source)?.sequence ?? 0
        let missed = pruned(before: page, from: source).map { $0.upperBound - $0.lowerBound + 1 } ?? 0
        return Advance(
            place: AuditCursor.Place(page, sequence: page.next), last: page.last,
            caughtUp: isComplete ? now : earlier?.caughtUp, missed: (earlier?.missed ?? 0) + missed,
            isPartial: earlier?.isPartial == true || (page.partial && hasMoved))
    }

    /// Has a log read from its beginning.
    mutating func restart(_ source: AuditSource) {
        cursor[source] = nil
        unconfirmed[source] = nil
    }

    /// Moves the cursor. `fileEnd` is that of a destination that is a file.
    mutating func commit(_ advances: [AuditSource: Advance], fileEnd: AuditCursor.FileEnd?) {
        for (source, advance) in advances {
            cursor[source] = advance.place
            if advance.isPartial { cursor.noteHiddenRecords(of: source, before: advance.place) }
        }
        cursor.file = fileEnd
    }
}
