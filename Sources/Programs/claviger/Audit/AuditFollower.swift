import AuditFormats
import Bytes
import ClientAPI
import Files
import FoundationEssentials
import ProgramSupport

/// Where records go.
protocol AuditDestination {
    /// Returns when the records are as safe there as it can tell.
    func deliver(_ records: [ExportedRecord]) async throws
    /// What the cursor keeps, so that a file is cut back to it after a crash.
    var end: AuditCursor.FileEnd? { get }
}

/// A delivery that failed and may work later.
struct DeliveryFailure: Error, CustomStringConvertible {
    let description: String
}

/// Delivers what is new in the logs of nodes. The cursor moves only behind a delivery, so no record is skipped.
struct AuditFollower {
    private struct Progress {
        /// Rows of the node's log that were not looked at yet, as of its last answer.
        var lag: Int64 = 0
        /// When everything was delivered last, in seconds since 1970.
        var caughtUp: Int64 = 0
        var problem: String?
        var retry = ContinuousClock.now
        var pause = Duration.zero
    }

    let client: FailoverClient
    let request: AuditSource.Request
    let destination: any AuditDestination
    var cursor = AuditCursor()
    var cursorPath: String?
    var metricsPath: String?
    /// Whether a log that the cursor does not know is followed from its end.
    var beginsAtEnd = false
    private var progress: [AuditSource: Progress] = [:]

    init(client: FailoverClient, request: AuditSource.Request, destination: any AuditDestination) {
        (self.client, self.request, self.destination) = (client, request, destination)
    }

    /// Delivers what the logs have now.
    mutating func catchUp(with sources: [AuditSource]) async throws {
        var failures = SourceFailures()
        for source in sources {
            try await failures.attempt(source) {
                var page = try await step(source)
                let end = page.last
                while page.truncated, page.next < end { page = try await step(source) }
                progress[source]?.caughtUp = Int64(Date().timeIntervalSince1970)
            }
        }
        try writeMetrics(of: sources)
        try failures.finish()
    }

    /// Goes on for ever: nodes and collectors that are away are asked again, and new holders are found. A refusal that
    /// no waiting mends ends it.
    mutating func follow(_ scope: AuditScope, from first: [AuditSource]) async throws {
        var (sources, surveyed) = (first, ContinuousClock.now)
        while true {
            if .now - surveyed > .seconds(30) {
                (sources, surveyed) = ((try? await scope.sources(by: client)) ?? sources, .now)
            }
            var isBehind = false
            for source in sources where progress[source].map({ $0.retry <= .now }) ?? true {
                let began = ContinuousClock.now
                do {
                    isBehind = try await step(source).truncated || isBehind
                    tell(nil, of: source)
                    progress[source]?.pause = .zero
                } catch let error as ClientError where Self.isFinal(error) {
                    throw CommandFailure("\(source): \(error)")
                } catch  where error is ClientError || error is DeliveryFailure {
                    try Task.checkCancellation()
                    tell("\(error)", of: source)
                    // Each try may leave a record, and a silent node must not take the time of the others.
                    let doubled = min(.seconds(30), max(.seconds(1), (progress[source]?.pause ?? .zero) * 2))
                    progress[source]?.pause = doubled
                    progress[source]?.retry = .now + max(doubled, (.now - began) * 3)
                }
            }
            try writeMetrics(of: sources)
            if !isBehind { try await Task.sleep(for: .seconds(1)) }
        }
    }

    private static func isFinal(_ error: ClientError) -> Bool {
        // With endpoints, the node is no holder any more.
        [.permissionDenied, .unauthenticated, .invalidRequest].contains(error.code)
            || error.code == .sovereigntyViolation && error.endpoints.isEmpty
    }

    private mutating func tell(_ problem: String?, of source: AuditSource) {
        guard progress[source]?.problem != problem else { return }
        Console.complain("claviger: \(source): \(problem ?? "records are delivered again")")
        progress[source, default: Progress()].problem = problem
    }

    /// Delivers one page.
    private mutating func step(_ source: AuditSource) async throws -> AuditSource.Page {
        var request = request
        if beginsAtEnd, cursor[source] == nil {
            var last = AuditSource.Request()
            (last.newestFirst, last.limit) = (true, 1)
            cursor[source] = try await source.read(last, by: client) { _ in false }
        }
        while true {
            request.after = cursor[source]?.sequence ?? 0
            let (page, records) = try await source.page(request, by: client)
            guard try continues(with: page, of: source) else { continue }
            progress[source, default: Progress()].lag = page.last - request.after
            if !records.isEmpty { try await destination.deliver(records) }
            try advance(behind: page, of: source)
            return page
        }
    }

    /// False for a new log, which is then read from its beginning.
    private mutating func continues(with page: AuditSource.Page, of source: AuditSource) throws -> Bool {
        guard let place = cursor[source] else { return true }
        guard place.log == Hexadecimal.encode(page.log) else {
            Console.complain("claviger: \(source): the log is a new one; the former ended after \(place.sequence)")
            cursor[source] = nil
            return false
        }
        guard page.last >= place.sequence else {
            throw ClientError(.corruption, "the log ends at \(page.last), and had record \(place.sequence) before")
        }
        if page.first - 1 > place.sequence {
            Console.complain("claviger: \(source): records \(place.sequence + 1) to \(page.first - 1) are gone")
        }
        return true
    }

    private mutating func advance(behind page: AuditSource.Page, of source: AuditSource) throws {
        let before = cursor
        (cursor[source], cursor.file) = (AuditCursor.Place(page, sequence: page.next), destination.end)
        if let cursorPath, cursor != before { try cursor.write(to: cursorPath) }
        progress[source]?.lag = page.last - page.next
        if !page.truncated { progress[source]?.caughtUp = Int64(Date().timeIntervalSince1970) }
    }

    /// For the textfile collector of a node exporter.
    private func writeMetrics(of sources: [AuditSource]) throws {
        guard let metricsPath else { return }
        func family(_ name: String, _ help: String, _ value: (Progress) -> Int64) -> String {
            let samples = sources.map { source in
                let (node, placement) = (PrintableText.escaped(source.node), PrintableText.escaped(source.placement))
                return "\(name){node=\"\(node)\",placement=\"\(placement)\"} \(value(progress[source] ?? Progress()))\n"
            }
            return "# HELP \(name) \(help)\n# TYPE \(name) gauge\n" + samples.joined()
        }
        let text =
            family("claviger_audit_export_lag_records", "Records of the node's log behind the cursor.", \.lag)
            + family("claviger_audit_export_caught_up_timestamp_seconds", "When all was delivered last.", \.caughtUp)
        try PrivateFile.write(text, to: metricsPath, mode: 0o644, replacing: true)
    }
}
