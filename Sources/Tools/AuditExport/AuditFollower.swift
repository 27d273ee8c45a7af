package import Administration
import AuditFormats
import Bytes
import ClientAPI
import FoundationEssentials
import ProgramSupport

/// Delivers what is new in the logs of nodes. The cursor and the metrics move only behind a confirmed delivery, so no
/// record is skipped.
package struct AuditFollower {
    private typealias Advance = ExportProgress.Advance

    /// A page that a task has read, which is handed over only if the log's position is still `after`.
    private struct Read {
        let source: AuditSource
        let after: Int64
        let began: ContinuousClock.Instant
        let result: Result<(page: AuditSource.Page, records: [ExportedRecord]), any Error>
    }

    private enum Event {
        case read(Read)
        /// The logs that there are now; nil if no node has said.
        case survey([AuditSource]?)
        case tick
    }

    /// From one read of a log to the next. A lost node takes along the records of this time and of one delivery.
    static let pollInterval = Duration.milliseconds(200)
    /// Between two writes of the metrics, and between two searches for new holders.
    private static let housekeeping = Duration.seconds(1)

    let logs: any AuditLogs
    let request: AuditSource.Request
    let destination: any AuditDestination
    package var cursorPath: String?
    package var metrics = ExportMetrics()
    /// Whether a log that the cursor does not know is followed from its end.
    package var beginsAtEnd = false
    /// Whether the user is told which records the logs lack.
    package var notesGaps = false
    private var progress = ExportProgress()
    private var troubles: [AuditSource: (trouble: SourceTrouble, retry: ContinuousClock.Instant)] = [:]

    package var cursor: AuditCursor {
        get { progress.cursor }
        set { progress.cursor = newValue }
    }

    package init(logs: any AuditLogs, request: AuditSource.Request, destination: any AuditDestination) {
        self.logs = logs
        self.request = request
        self.destination = destination
    }

    /// Delivers what the logs have now. Returns the failures of nodes, and throws those of the destination.
    package mutating func catchUp(with sources: [AuditSource]) async throws -> SourceFailures {
        var failures = SourceFailures()
        do {
            for source in sources {
                try await failures.attempt(source) { try await catchUp(with: source) }
            }
            try await confirm()
        } catch let failure as DeliveryFailure {
            await measureLag(of: sources)
            throw failure
        }
        return failures
    }

    /// Goes on for ever: nodes and collectors that are away are asked again, and new holders are found. A refusal that
    /// no waiting mends ends it.
    ///
    /// Each log is read by a task of its own, so that a silent node delays the records of no other.
    package mutating func follow(_ first: [AuditSource], of placement: String?, at nodes: [String]) async throws {
        try await withThrowingTaskGroup(of: Event.self) { tasks in
            defer { tasks.cancelAll() }
            var sources = first
            var reading: Set<AuditSource> = []
            var due: [AuditSource: ContinuousClock.Instant] = [:]
            let logs = logs
            tasks.addTask { try await Self.tick() }
            tasks.addTask { try await Self.survey(placement, at: nodes, in: logs) }
            while true {
                for source in sources where reading.insert(source).inserted {
                    let start = max(troubles[source]?.retry ?? .now, due[source] ?? .now)
                    var request = request
                    // This also tells the node how far its log was handed over.
                    request.after = progress.position(in: source)?.sequence ?? 0
                    tasks.addTask { [request] in try await Self.read(source, request, at: start, in: logs) }
                }
                switch try await tasks.next() {
                case .read(let read):
                    reading.remove(read.source)
                    let isWanted = sources.contains(read.source) && (troubles[read.source]?.retry ?? .now) <= .now
                    let isBehind = isWanted ? try await attempt(read) : false
                    due[read.source] = isBehind ? .now : read.began + Self.pollInterval
                case .survey(let found):
                    sources = found ?? sources
                    metrics.report(on: sources)
                    tasks.addTask { try await Self.survey(placement, at: nodes, in: logs) }
                case .tick, nil:
                    try metrics.write()
                    tasks.addTask { try await Self.tick() }
                }
                do {
                    if destination.isConfirmationDue { try await confirm() }
                } catch let failure as DeliveryFailure {
                    postponeUnconfirmed(because: failure)
                }
            }
        }
    }

    private static func read(
        _ source: AuditSource, _ request: AuditSource.Request, at start: ContinuousClock.Instant,
        in logs: any AuditLogs
    ) async throws -> Event {
        try await Task.sleep(until: start, clock: .continuous)
        let began = ContinuousClock.now
        do {
            let page = try await logs.page(of: source, request, notingGaps: false)
            return .read(Read(source: source, after: request.after, began: began, result: .success(page)))
        } catch {
            return .read(Read(source: source, after: request.after, began: began, result: .failure(error)))
        }
    }

    private static func survey(_ placement: String?, at nodes: [String], in logs: any AuditLogs) async throws
        -> Event
    {
        try await Task.sleep(for: housekeeping)
        return .survey(try? await logs.sources(of: placement, at: nodes))
    }

    private static func tick() async throws -> Event {
        try await Task.sleep(for: housekeeping)
        return .tick
    }

    private mutating func catchUp(with source: AuditSource) async throws {
        do {
            var page = try await step(source)
            let end = page.last
            while page.truncated, page.next < end { page = try await step(source, goal: end) }
        } catch {
            noteFailure(of: source)
            throw error
        }
    }

    /// Lets the metrics show what waits in the logs that a failed run did not get to.
    private func measureLag(of sources: [AuditSource]) async {
        guard metrics.isWanted else { return }
        for source in sources {
            var request = request
            request.after = cursor[source]?.sequence ?? 0
            request.limit = 1
            guard let page = try? await logs.page(of: source, request, notingGaps: false).page else { continue }
            let isSameLog = cursor[source]?.log == Hexadecimal.encode(page.log)
            metrics[source].lag = max(0, page.last - (isSameLog ? request.after : 0))
        }
    }

    // MARK: - Failures

    /// Returns whether the log has more records.
    private mutating func attempt(_ read: Read) async throws -> Bool {
        let source = read.source
        do {
            return try await step(source, with: read).truncated
        } catch let error as ClientError where Self.isFinal(error) {
            // If this fails too, the next run sends those records again.
            try? await confirm()
            throw CommandFailure("\(source): \(error)")
        } catch let error as ClientError {
            try Task.checkCancellation()
            postpone(source, because: "\(error)", isNodeAway: [.unreachable, .deadlineExceeded].contains(error.code))
        } catch let failure as DeliveryFailure {
            try Task.checkCancellation()
            progress.unconfirmed[source] = nil
            postpone(source, because: "\(failure)")
            postponeUnconfirmed(because: failure)
        }
        return false
    }

    private static func isFinal(_ error: ClientError) -> Bool {
        // With endpoints, the node is no holder any more.
        [.permissionDenied, .unauthenticated, .invalidRequest].contains(error.code)
            || error.code == .sovereigntyViolation && error.endpoints.isEmpty
    }

    private mutating func postponeUnconfirmed(because failure: DeliveryFailure) {
        for source in Array(progress.unconfirmed.keys) { postpone(source, because: "\(failure)") }
        progress.unconfirmed = [:]
    }

    private mutating func postpone(_ source: AuditSource, because problem: String, isNodeAway: Bool = false) {
        noteFailure(of: source)
        let trouble = SourceTrouble(problem, isNodeAway: isNodeAway, after: troubles[source]?.trouble)
        if trouble.isNews { Console.complain("claviger: \(source): \(problem)") }
        troubles[source] = (trouble, .now + trouble.pause)
    }

    private mutating func noteFailure(of source: AuditSource) {
        metrics[source].isUp = false
        progress.unconfirmed[source]?.isLatestAttempt = false
    }

    // MARK: - One page

    /// Hands one page to the destination. The log counts as caught up at its end, or at the record `goal`.
    private mutating func step(
        _ source: AuditSource, with read: Read? = nil, goal: Int64 = .max
    ) async throws -> AuditSource.Page {
        let (page, records) = try await nextPage(of: source, with: read)
        metrics[source].lag = page.last - (cursor[source]?.sequence ?? 0)
        reportHidden(before: page, of: source)
        if let pruned = progress.pruned(before: page, from: source) {
            Console.complain(
                "claviger: \(source): records \(pruned.lowerBound) to \(pruned.upperBound) no longer exist on the node")
        }
        let advance = progress.advance(over: page, from: source, goal: goal, now: Int64(Date().timeIntervalSince1970))
        if records.isEmpty, progress.unconfirmed[source] == nil {
            try commit([source: advance])
            return page
        }
        do {
            if !records.isEmpty { try await destination.deliver(records) }
        } catch let failure as DeliveryFailure {
            guard let received = failure.receivedThrough else { throw failure }
            try commit([source: advance.cut(after: received)])
            throw failure
        }
        progress.unconfirmed[source] = advance
        if destination.isConfirmationDue { try await confirm() }
        return page
    }

    /// A new log is read from its beginning.
    private mutating func nextPage(
        of source: AuditSource, with read: Read?
    ) async throws -> (page: AuditSource.Page, records: [ExportedRecord]) {
        let fetched = try read?.result.get()
        if beginsAtEnd, progress.position(in: source) == nil { cursor[source] = try await logs.end(of: source) }
        var request = request
        while true {
            request.after = progress.position(in: source)?.sequence ?? 0
            let (page, records) =
                if let fetched, read?.after == request.after { fetched } else {
                    try await logs.page(of: source, request, notingGaps: notesGaps)
                }
            switch progress.continuity(of: page, from: source) {
            case .continues: return (page, records)
            case .newLog(let end):
                Console.complain(
                    "claviger: \(source): the node has a new audit log; the previous log ended after record \(end)")
                progress.restart(source)
            case .shrunk(let end):
                throw ClientError(
                    .corruption,
                    "the audit log now ends at record \(page.last), but it had already reached record \(end)")
            }
        }
    }

    /// An export that is complete from here on must not pass for complete as a whole.
    private func reportHidden(before page: AuditSource.Page, of source: AuditSource) {
        guard cursorPath != nil, !page.partial, cursor.hasPassedHiddenRecords(of: source) else { return }
        Invocation.notify(
            "\(source): the export lacks what policies hid earlier; for a complete one, export again with a new file "
                + "and a new cursor",
            once: true)
    }

    private mutating func confirm() async throws {
        try await destination.confirm()
        try commit(progress.unconfirmed)
        progress.unconfirmed = [:]
    }

    private mutating func commit(_ advances: [AuditSource: Advance]) throws {
        let before = cursor
        progress.commit(advances, fileEnd: destination.end)
        if let cursorPath, cursor != before { try cursor.write(to: cursorPath) }
        for (source, advance) in advances {
            metrics[source].lag = advance.last - advance.place.sequence
            metrics[source].isPartial = cursor.hasPassedHiddenRecords(of: source)
            metrics[source].missed &+= advance.missed
            if let caughtUp = advance.caughtUp { metrics[source].caughtUp = caughtUp }
            guard advance.isLatestAttempt else { continue }
            metrics[source].isUp = true
            if troubles.removeValue(forKey: source) != nil {
                Console.complain("claviger: \(source): delivery of records has resumed")
            }
        }
    }
}
