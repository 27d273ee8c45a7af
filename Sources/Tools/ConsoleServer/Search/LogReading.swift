import Administration
import AuditFormats
import ClientAPI

/// A position in the log of one node. The browser keeps it between two requests, as `node/placement/log/sequence`.
struct LogPlace: Encodable, Sendable {
    let source: AuditSource
    /// The log's identity: after a lost disk a node counts from 1 again.
    let log: String
    var sequence: Int64

    init(_ source: AuditSource, _ page: AuditSource.Page, sequence: Int64) {
        self.source = source
        self.sequence = sequence
        log = AuditCursor.Place(page, sequence: sequence).log
    }

    init(parsing text: String) throws(ClientError) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 4, let sequence = Int64(parts[3]), sequence >= 0 else {
            throw ClientError(.invalidRequest, "a place in a log must have the form node/placement/log/sequence")
        }
        self.sequence = sequence
        source = AuditSource(node: parts[0], placement: parts[1])
        log = parts[2]
    }

    func encode(to encoder: any Encoder) throws {
        try "\(source.node)/\(source.placement)/\(log)/\(sequence)".encode(to: encoder)
    }
}

/// A log whose records an answer lacks.
struct MissingLog: Encodable, Sendable {
    let node: String
    let placement: String
    let code: String
    let message: String

    init(_ source: AuditSource, _ error: ClientError) {
        node = source.node
        placement = source.placement
        code = error.code.rawValue
        message = error.message
    }
}

/// What several logs have answered. They are asked at once, so that a silent node costs its time limit only once.
struct LogAnswers<Answer: Sendable> {
    private(set) var answers: [Answer] = []
    private(set) var missing: [MissingLog] = []

    /// Throws if every log has refused the caller or the request, since no retry mends that.
    init(
        of sources: [AuditSource], within limit: Duration,
        _ ask: @escaping @Sendable (AuditSource) async throws -> Answer
    ) async throws {
        let lasting: [ClientError.Code] = [.permissionDenied, .unauthenticated, .invalidRequest, .sovereigntyViolation]
        let results = await sources.concurrentResults { source in
            try await Self.attempt(within: limit) { try await ask(source) }
        }
        var refusals: [ClientError] = []
        for (source, result) in zip(sources, results) {
            do {
                answers.append(try result.get())
            } catch let error as ClientError {
                missing.append(MissingLog(source, error))
                if lasting.contains(error.code) { refusals.append(error) }
            }
        }
        if let refusal = refusals.first, refusals.count == sources.count { throw refusal }
    }

    private static func attempt(within limit: Duration, _ ask: @escaping @Sendable () async throws -> Answer)
        async throws -> Answer
    {
        try await withThrowingTaskGroup(of: Answer?.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await ask() }
            group.addTask {
                try await Task.sleep(for: limit)
                return nil
            }
            guard case let answer?? = try await group.next() else {
                throw ClientError(.deadlineExceeded, "the node has not answered in time")
            }
            return answer
        }
    }
}

/// One event for the browser.
struct EventLine: Encodable {
    /// The same for all records of a change, so that the browser can join those that arrive later.
    let id: String
    /// As `audit search --events` prints it. It stays a text, because a browser would round its large numbers.
    let json: String

    /// The newest first.
    static func lines(of records: [ExportedRecord], limit: Int = .max) -> [EventLine] {
        var grouper = EventGrouper()
        var events = records.sorted(by: ExportedRecord.isEarlier).flatMap { grouper.add($0) }
        events += grouper.finish()
        return events.suffix(limit).reversed().map { event in
            let entry = event.fullest
            let record = entry.record
            let change = record.action == AuditVocabulary.detailAction ? nil : record.change
            let id = change.map {
                "\(record.time) \($0.group) \($0.index) \(record.action) \(record.resource) \(record.outcome.rawValue)"
            }
            return EventLine(id: id ?? "\(entry.log):\(entry.sequence)", json: event.json)
        }
    }
}
