package import Administration
package import AuditFormats
import ClientAPI
import Glibc
import ProgramSupport

/// Prints one line for each event, in the order of time. As a destination it goes on with the events that follow.
package final class EventView: AuditDestination {
    /// Several rounds of a follower, so that every holder has been asked since it wrote its record.
    private static let delay = Duration.milliseconds(2500)
    /// Lines are written in pieces of about this many bytes.
    private static let bufferSize = 64 << 10

    private let format: AuditFormat
    private let conditions: AuditConditions
    private var sorter = EventSorter(directory: getenv("TMPDIR").flatMap { String(cString: $0).unlessEmpty } ?? "/tmp")
    private var live = LiveEvents()
    private var buffer: [UInt8] = []

    package init(format: AuditFormat, conditions: AuditConditions) {
        self.format = format
        self.conditions = conditions
    }

    /// Takes records in any order, and prints nothing yet.
    package func collect(_ records: [ExportedRecord]) throws { try sorter.add(records.filter(conditions.isEvent)) }

    /// Prints the events of all collected records.
    package func printAll() throws {
        try sorter.finish { try append($0) }
        try flush()
    }

    /// Prints the latest events of the collected records.
    package func printLatest(_ count: Int) throws {
        var latest: [AuditEvent] = []
        try sorter.finish { event in
            if latest.count == 2 * count { latest.removeFirst(count) }
            latest.append(event)
            live.remember(event)
        }
        for event in latest.suffix(count) { try append(event) }
        try flush()
    }

    package func deliver(_ records: [ExportedRecord]) { live.add(records.filter(conditions.isEvent), at: .now) }

    /// Prints the events that have waited long enough for their other records.
    package func confirm() throws { try printLive(arrivedBy: .now - Self.delay) }

    /// Prints what still waits, when no further record will come.
    package func printRest() throws { try printLive(arrivedBy: .now) }

    private func printLive(arrivedBy deadline: ContinuousClock.Instant) throws {
        for event in live.take(arrivedBy: deadline) { try append(event) }
        try flush()
    }

    private func append(_ event: AuditEvent) throws {
        buffer += (format == .json ? event.json : AuditFormat.text(of: event.fullest, at: event.records)).utf8
        buffer.append(UInt8(ascii: "\n"))
        if buffer.count >= Self.bufferSize { try flush() }
    }

    private func flush() throws {
        try Console.emit(buffer)
        buffer.removeAll(keepingCapacity: true)
    }
}
