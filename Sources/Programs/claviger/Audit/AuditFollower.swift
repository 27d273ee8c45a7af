import AuditFormats
import Bytes
import ClientAPI
import FoundationEssentials
import ProgramSupport

/// Delivers what is new in the logs of nodes. The cursor and the metrics move only behind a confirmed delivery, so no
/// record is skipped.
struct AuditFollower {
    /// How far a log is delivered if the destination confirms what it was handed.
    private struct Advance {
        var place: AuditCursor.Place
        /// The end of the node's log.
        var last: Int64
        /// When the log was read to its end, in seconds since 1970.
        var caughtUp: Int64?
        /// Records that were pruned before they were read.
        var missed: Int64
        /// False once a later read of the log has failed.
        var isLatestAttempt = true
    }

    private struct Trouble {
        var problem: String
        var pause: Duration
        var retry: ContinuousClock.Instant
    }

    let client: FailoverClient
    let request: AuditSource.Request
    let destination: any AuditDestination
    var cursor = AuditCursor()
    var cursorPath: String?
    var metrics = ExportMetrics()
    /// Whether a log that the cursor does not know is followed from its end.
    var beginsAtEnd = false
    private var unconfirmed: [AuditSource: Advance] = [:]
    private var troubles: [AuditSource: Trouble] = [:]

    init(client: FailoverClient, request: AuditSource.Request, destination: any AuditDestination) {
        self.client = client
        self.request = request
        self.destination = destination
    }

    /// Delivers what the logs have now. Returns the failures of nodes, and throws those of the destination.
    mutating func catchUp(with sources: [AuditSource]) async throws -> SourceFailures {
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
    mutating func follow(_ scope: AuditScope, from first: [AuditSource]) async throws {
        var sources = first
        var surveyed = ContinuousClock.now
        while true {
            if .now - surveyed > .seconds(30) {
                sources = (try? await scope.sources(by: client)) ?? sources
                surveyed = .now
                metrics.report(on: sources)
            }
            var isBehind = false
            for source in sources where troubles[source].map({ $0.retry <= .now }) ?? true {
                isBehind = try await attemptPage(of: source) || isBehind
            }
            do {
                if destination.isConfirmationDue { try await confirm() }
            } catch let failure as DeliveryFailure {
                postponeUnconfirmed(because: failure)
            }
            try metrics.write()
            if !isBehind { try await Task.sleep(for: .seconds(1)) }
        }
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
    private mutating func attemptPage(of source: AuditSource) async throws -> Bool {
        let began = ContinuousClock.now
        do {
            return try await step(source).truncated
        } catch let error as ClientError where Self.isFinal(error) {
            // If this fails too, the next run sends those records again.
            try? await confirm()
            throw CommandFailure("\(source): \(error)")
        } catch let error as ClientError {
            try Task.checkCancellation()
            // A silent node must not take the time of the others.
            postpone(source, because: "\(error)", atLeast: (.now - began) * 3)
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

    /// The pause doubles up to 30 seconds, because each attempt may leave a record.
    private mutating func postpone(_ source: AuditSource, because problem: String, atLeast least: Duration = .zero) {
        noteFailure(of: source)
        if troubles[source]?.problem != problem { Console.complain("claviger: \(source): \(problem)") }
        let pause = min(.seconds(30), max(.seconds(1), (troubles[source]?.pause ?? .zero) * 2))
        troubles[source] = Trouble(problem: problem, pause: pause, retry: .now + max(pause, least))
    }

    private mutating func noteFailure(of source: AuditSource) {
        metrics[source].isUp = false
        unconfirmed[source]?.isLatestAttempt = false
    }

    // MARK: - One page

    /// Hands one page to the destination. The log counts as caught up at its end, or at the record `goal`.
    private mutating func step(_ source: AuditSource, goal: Int64 = .max) async throws -> AuditSource.Page {
        let (page, records) = try await nextPage(of: source)
        metrics[source].lag = page.last - (cursor[source]?.sequence ?? 0)
        let isComplete = !page.truncated || page.next >= goal
        let earlier = unconfirmed[source]
        var advance = Advance(
            place: AuditCursor.Place(page, sequence: page.next), last: page.last,
            caughtUp: isComplete ? Int64(Date().timeIntervalSince1970) : earlier?.caughtUp,
            missed: (earlier?.missed ?? 0) + reportPruned(before: page, of: source))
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
        of source: AuditSource
    ) async throws -> (page: AuditSource.Page, records: [ExportedRecord]) {
        if beginsAtEnd, position(in: source) == nil {
            var last = AuditSource.Request()
            last.newestFirst = true
            last.limit = 1
            cursor[source] = try await source.read(last, by: client) { _ in false }
        }
        var request = request
        while true {
            request.after = position(in: source)?.sequence ?? 0
            let (page, records) = try await source.page(request, by: client)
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

    private mutating func confirm() async throws {
        try await destination.confirm()
        try commit(unconfirmed)
        unconfirmed = [:]
    }

    private mutating func commit(_ advances: [AuditSource: Advance]) throws {
        let before = cursor
        for (source, advance) in advances { cursor[source] = advance.place }
        cursor.file = destination.end
        if let cursorPath, cursor != before { try cursor.write(to: cursorPath) }
        for (source, advance) in advances {
            metrics[source].lag = advance.last - advance.place.sequence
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
