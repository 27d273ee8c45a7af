import Administration
import AuditFormats
import ClientAPI

/// The events that logs have gained since the browser last asked.
///
/// Each read goes on exactly where the last one ended, because only then a node does not record an idle read.
struct AuditNews: Encodable {
    private struct Part: Sendable {
        let place: LogPlace
        var records: [ExportedRecord] = []
        var behind: Int64 = 0
    }

    /// As many as the page keeps.
    private static let limit = 200

    let rows: [EventLine]
    let places: [LogPlace]
    let missing: [MissingLog]
    /// How many records of any kind the logs have beyond `places`.
    let behind: Int64

    /// A log without a place is followed from its end.
    init(of sources: [AuditSource], from known: [LogPlace], for conditions: AuditConditions, by client: FailoverClient)
        async throws
    {
        let request = conditions.request
        let found = try await LogAnswers(of: sources, within: .seconds(4)) { source in
            try await Self.read(source, request, from: known.first { $0.source == source }, by: client)
        }
        let moved = found.answers.map(\.place)
        rows = EventLine.lines(of: found.answers.flatMap(\.records).filter(conditions.isEvent), limit: Self.limit)
        places = sources.compactMap { source in (moved + known).first { $0.source == source } }
        missing = found.missing
        behind = found.answers.reduce(0) { $0 &+ $1.behind }
    }

    private static func read(
        _ source: AuditSource, _ wanted: AuditSource.Request, from place: LogPlace?, by client: FailoverClient
    ) async throws -> Part {
        var request = wanted
        guard let place else {
            request.newestFirst = true
            request.limit = 1
            let page = try await source.page(request, by: client).page
            return Part(place: LogPlace(source, page, sequence: page.last))
        }
        request.after = place.sequence
        let (page, records) = try await source.page(request, by: client)
        let reached = LogPlace(source, page, sequence: page.next)
        guard reached.log == place.log else {
            Invocation.notify("\(source): the node has a new audit log, which is followed from its beginning")
            return Part(place: LogPlace(source, page, sequence: 0), behind: page.last)
        }
        guard page.last >= place.sequence else {
            throw ClientError(
                .corruption, "the audit log now ends at record \(page.last), but it had reached \(place.sequence)")
        }
        return Part(place: reached, records: records, behind: page.truncated ? page.last - page.next : 0)
    }
}
