package import Administration
import AuditFormats
import Bytes
package import ClientAPI
import FoundationEssentials
import ProgramSupport

/// Delivers what is new in the logs of nodes. The cursor and the metrics move only behind a confirmed delivery, so no
/// record is skipped.
package struct AuditFollower {
    /// How far a log is delivered if the destination confirms what it was handed.
    private struct Advance {
        var place: AuditCursor.Place
        /// The end of the node's log.
        var last: Int64
        /// When the log was read to its end, in seconds since 1970.
        var caughtUp: Int64?
        /// Records that were pruned before they were read.
        var missed: Int64
        /// Whether policies may have hidden records on the way.
        var isPartial: Bool
        /// False once a later read of the log has failed.
        var isLatestAttempt = true
    }

    private struct Trouble {
        var problem: String
        var pause: Duration
        var retry: ContinuousClock.Instant
    }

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
    private static let pollInterval = Duration.milliseconds(200)
    /// Between two writes of the metrics, and between two searches for new holders.
    private static let housekeeping = Duration.seconds(1)

    let client: FailoverClient
    let request: AuditSource.Request
    let destination: any AuditDestination
    package var cursor = AuditCursor()
    package var cursorPath: String?
    package var metrics = ExportMetrics()
    /// Whether a log that the cursor does not know is followed from its end.
    package var beginsAtEnd = false
    /// Whether the user is told which records the logs lack.
    package var notesGaps = false
    private var unconfirmed: [AuditSource: Advance] = [:]
    private var troubles: [AuditSource: Trouble] = [:]

    package init(client: FailoverClient, request: AuditSource.Request, destination: any AuditDestination) {
        self.client = client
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
            let client = client
            tasks.addTask { try await Self.tick() }
            tasks.addTask { try await Self.survey(placement, at: nodes, by: client) }
            while true {
                for source in sources where reading.insert(source).inserted {
                    let start = max(troubles[source]?.retry ?? .now, due[source] ?? .now)
                    var request = request
                    // This also tells the node how far its log was handed over.
                    request.after = position(in: source)?.sequence ?? 0
                    tasks.addTask { [request] in try await Self.read(source, request, at: start, by: client) }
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
                    tasks.addTask { try await Self.survey(placement, at: nodes, by: client) }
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
        by client: FailoverClient
    ) async throws -> Event {
        try await Task.sleep(until: start, clock: .continuous)
        let began = ContinuousClock.now
        do {
            let page = try await source.page(request, by: client)
            return .read(Read(source: source, after: request.after, began: began, result: .success(page)))
        } catch {
            return .read(Read(source: source, after: request.after, began: began, result: .failure(error)))
        }
    }

    private static func survey(_ placement: String?, at nodes: [String], by client: FailoverClient) async throws
        -> Event
    {
        try await Task.sleep(for: housekeeping)
        return .survey(try? await AuditSource.all(of: placement, at: nodes, by: client))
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
            guard let page = try? await source.page(request, by: client).page else { continue }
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
            unconfirmed[source] = nil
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
        for source in Array(unconfirmed.keys) { postpone(source, because: "\(failure)") }
        unconfirmed = [:]
    }

    /// The pause doubles up to 30 seconds, because each attempt may leave a record. A node that is away records
    /// nothing, and is asked as often as ever, because it serves calls from the moment of its return.
    private mutating func postpone(_ source: AuditSource, because problem: String, isNodeAway: Bool = false) {
        noteFailure(of: source)
        let earlier = troubles[source]
        let isKnown = earlier?.problem == problem || isNodeAway && earlier?.pause == Self.pollInterval
        if !isKnown { Console.complain("claviger: \(source): \(problem)") }
        let pause = isNodeAway ? Self.pollInterval : min(.seconds(30), max(.seconds(1), (earlier?.pause ?? .zero) * 2))
        troubles[source] = Trouble(problem: problem, pause: pause, retry: .now + pause)
    }

    private mutating func noteFailure(of source: AuditSource) {
        metrics[source].isUp = false
        unconfirmed[source]?.isLatestAttempt = false
    }

    // MARK: - One page

    /// Hands one page to the destination. The log counts as caught up at its end, or at the record `goal`.
    private mutating func step(
        _ source: AuditSource, with read: Read? = nil, goal: Int64 = .max
    ) async throws -> AuditSource.Page {
        let (page, records) = try await nextPage(of: source, with: read)
        metrics[source].lag = page.last - (cursor[source]?.sequence ?? 0)
        reportHidden(before: page, of: source)
        let isComplete = !page.truncated || page.next >= goal
        let earlier = unconfirmed[source]
        var advance = Advance(
            place: AuditCursor.Place(page, sequence: page.next), last: page.last,
            caughtUp: isComplete ? Int64(Date().timeIntervalSince1970) : earlier?.caughtUp,
            missed: (earlier?.missed ?? 0) + reportPruned(before: page, of: source),
            isPartial: earlier?.isPartial == true || page.partial && page.next > position(in: source)?.sequence ?? 0)
        if records.isEmpty, earlier == nil {
            try commit([source: advance])
            return page
        }
        do {
            if !records.isEmpty { try await destination.deliver(records) }
        } catch let failure as DeliveryFailure {
            guard let received = failure.receivedThrough else { throw failure }
            advance.place.sequence = received
            advance.caughtUp = nil
            advance.isLatestAttempt = false
            try commit([source: advance])
            throw failure
        }
        unconfirmed[source] = advance
        if destination.isConfirmationDue { try await confirm() }
        return page
    }

    /// How far the log was handed over.
    private func position(in source: AuditSource) -> AuditCursor.Place? { unconfirmed[source]?.place ?? cursor[source] }

    /// A new log is read from its beginning.
    private mutating func nextPage(
        of source: AuditSource, with read: Read?
    ) async throws -> (page: AuditSource.Page, records: [ExportedRecord]) {
        let fetched = try read?.result.get()
        if beginsAtEnd, position(in: source) == nil {
            var last = AuditSource.Request()
            last.newestFirst = true
            last.limit = 1
            cursor[source] = try await source.read(last, by: client) { _ in false }
        }
        var request = request
        while true {
            request.after = position(in: source)?.sequence ?? 0
            let (page, records) =
                if let fetched, read?.after == request.after { fetched } else {
                    try await source.page(request, notingGaps: notesGaps, by: client)
                }
            guard let place = position(in: source) else { return (page, records) }
            guard place.log == Hexadecimal.encode(page.log) else {
                Console.complain(
                    "claviger: \(source): the node has a new audit log; the previous log ended after record "
                        + "\(place.sequence)")
                cursor[source] = nil
                unconfirmed[source] = nil
                continue
            }
            guard page.last >= place.sequence else {
                throw ClientError(
                    .corruption,
                    "the audit log now ends at record \(page.last), but it had already reached record \(place.sequence)"
                )
            }
            return (page, records)
        }
    }

    /// Returns how many records were pruned before they were read.
    private func reportPruned(before page: AuditSource.Page, of source: AuditSource) -> Int64 {
        guard let read = position(in: source)?.sequence, page.first - 1 > read else { return 0 }
        Console.complain("claviger: \(source): records \(read + 1) to \(page.first - 1) no longer exist on the node")
        return page.first - 1 - read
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
        try commit(unconfirmed)
        unconfirmed = [:]
    }

    private mutating func commit(_ advances: [AuditSource: Advance]) throws {
        let before = cursor
        for (source, advance) in advances {
            cursor[source] = advance.place
            if advance.isPartial { cursor.noteHiddenRecords(of: source, before: advance.place) }
        }
        cursor.file = destination.end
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
