package import Administration
import AuditFormats
package import ClientAPI

/// Reads the records that meet some conditions from several logs, and delivers them to the console.
package struct RecordQuery {
    private let conditions: AuditConditions
    private let placement: String?
    private let nodes: [String]
    private let format: AuditFormat
    /// Whether the records of one event become one line.
    private let showsEvents: Bool

    package init(
        _ conditions: AuditConditions, in placement: String?, at nodes: [String], format: AuditFormat, showsEvents: Bool
    ) {
        self.conditions = conditions
        self.placement = placement
        self.nodes = nodes
        self.format = format
        self.showsEvents = showsEvents
    }

    /// Delivers the latest lines in order of time. With `follows`, it goes on with new ones.
    package func tail(_ lines: Int, follows: Bool, by client: FailoverClient) async throws {
        let sources = try await AuditSource.all(of: placement, at: nodes, notingGaps: true, by: client)
        let console = ConsoleDestination(format: format)
        let view = makeEventView()
        let destination: any AuditDestination = if let view { view } else { console }
        var follower = AuditFollower(logs: client, request: conditions.request, destination: destination)
        let backwards = backwards(lines)
        // A log has up to two records of one event.
        let recordsPerLog = showsEvents ? 2 * lines : lines
        var latest: [ExportedRecord] = []
        var isEmpty = true
        var failures = SourceFailures()
        for source in sources {
            var found: [ExportedRecord] = []
            try await failures.attempt(source) {
                follower.cursor[source] = try await source.read(backwards, notingGaps: true, by: client) {
                    found += showsEvents ? $0.filter(conditions.isEvent) : $0
                    return found.count < recordsPerLog
                }
            }
            isEmpty = isEmpty && found.isEmpty
            if let view { try view.collect(found) } else { latest += found.prefix(lines).reversed() }
        }
        try view?.printLatest(lines)
        try console.deliver(latest.sorted { $0.record.time < $1.record.time }.suffix(lines))
        if !follows { try failures.finish() }
        if isEmpty { try conditions.explainEmptyResult(in: placement) }
        guard follows else { return }
        follower.beginsAtEnd = true
        defer { try? view?.printRest() }
        try await follower.follow(sources, of: placement, at: nodes)
    }

    /// Delivers all records node by node, or all events in order of time.
    package func search(by client: FailoverClient) async throws {
        let console = ConsoleDestination(format: format)
        let view = makeEventView()
        let destination = Observer { records in
            if let view { try view.collect(records) } else { try console.deliver(records) }
        }
        var follower = AuditFollower(logs: client, request: conditions.request, destination: destination)
        follower.notesGaps = true
        let sources = try await AuditSource.all(of: placement, at: nodes, notingGaps: true, by: client)
        let failures = try await follower.catchUp(with: sources)
        try view?.printAll()
        try failures.finish()
        if destination.isEmpty { try conditions.explainEmptyResult(in: placement) }
    }

    private func makeEventView() -> EventView? { showsEvents ? EventView(format: format, conditions: conditions) : nil }

    private func backwards(_ lines: Int) -> AuditSource.Request {
        var request = conditions.request
        request.newestFirst = true
        // Whole pages have the records that a log holds out of order, and those that are filtered here.
        let wantsWholePages = showsEvents || conditions.hasAlternatives
        request.limit = wantsWholePages ? 0 : UInt32(lines)
        return request
    }

    /// Hands records on, and notes whether there were any.
    private final class Observer: AuditDestination {
        private(set) var isEmpty = true
        private let receive: ([ExportedRecord]) throws -> Void

        init(_ receive: @escaping ([ExportedRecord]) throws -> Void) { self.receive = receive }

        func deliver(_ records: [ExportedRecord]) throws {
            isEmpty = isEmpty && records.isEmpty
            try receive(records)
        }
    }
}
