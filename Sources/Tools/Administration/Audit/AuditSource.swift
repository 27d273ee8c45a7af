import ArgumentParser
package import AuditFormats
package import ClientAPI
import FoundationEssentials
import ProgramSupport
import TraceContext
import YAMLGuard

/// The records of one placement, or of none, in the log of one node.
package struct AuditSource: Hashable, Sendable, CustomStringConvertible {
    package typealias Request = Claviger_V1_ReadAuditRequest
    package typealias Page = Claviger_V1_ReadAuditResponse

    package let node: String
    package let placement: String

    package init(node: String, placement: String) {
        self.node = node
        self.placement = placement
    }

    package var description: String { placement.isEmpty ? "node \(node)" : "node \(node), placement \(placement)" }

    /// The logs to ask. Those of a node alone begin with its records of no placement.
    ///
    /// With `notingGaps`, here and below, the user is told which records a search cannot see.
    package static func all(
        of placement: String?, at nodes: [String] = [], notingGaps: Bool = false, by client: FailoverClient
    ) async throws -> [AuditSource] {
        let known = try await client.describeFederation()
        let asked = nodes.isEmpty && !client.asksOthers ? [known.answeredBy] : Set(nodes).sorted()
        let names = known.nodes.map(\.name)
        if let unknown = asked.first(where: { !names.contains($0) }) {
            throw Self.unknown("node", unknown, among: names)
        }
        if !client.asksOthers, asked != [known.answeredBy] {
            throw CommandFailure("the node at --endpoint is \(PrintableText.escaped(known.answeredBy))")
        }
        guard let placement else {
            return asked.flatMap { node in
                let held = known.placements.filter { $0.auditedHolders.contains(node) }.map(\.name)
                return ([""] + held).map { AuditSource(node: node, placement: $0) }
            }
        }
        guard let found = known.placements.first(where: { $0.name == placement }) else {
            throw Self.unknown("placement", placement, among: known.placements.map(\.name))
        }
        if notingGaps, asked.isEmpty { SearchGaps.noteFormerHolders(of: found) }
        return (asked.isEmpty ? found.auditedHolders : asked).map { AuditSource(node: $0, placement: placement) }
    }

    private static func unknown(_ kind: String, _ name: String, among known: [String]) -> CommandFailure {
        let help =
            known.isEmpty
            ? "the federation has none yet, so try again when its topology is applied"
            : KnownWords.help(for: name, among: known)
        return CommandFailure("there is no \(kind) \(PrintableText.escaped(name)); \(help)")
    }

    /// One page, and its records.
    package func page(_ request: Request, notingGaps: Bool = false, by client: FailoverClient) async throws -> (
        page: Page, records: [ExportedRecord]
    ) {
        var request = request
        request.placement = placement
        // The mark goes into each record below, and the user gets a notice.
        request.acceptsPartial = true
        let page = try await client.readAudit(request, node: node)
        let moves =
            request.newestFirst ? request.through == 0 || page.next < request.through : page.next > request.after
        guard page.node == node, page.next >= 0, page.last >= 0, page.first > 0, moves || !page.truncated else {
            throw ClientError(.internalError, "the node's reply does not match the request")
        }
        let records = try page.records.map { bytes in
            guard let (sequence, record) = AuditRecordCodec.decode(Array(bytes)) else {
                throw ClientError(.corruption, "the node's reply contains an invalid record")
            }
            var entry = ExportedRecord(log: node, sequence: sequence, record: record)
            entry.isPartial = page.partial
            return entry
        }
        if page.partial { PartialNotice.give(about: "records of placement \(placement)") }
        if notingGaps { SearchGaps.note(in: page, for: request) }
        let lists = AuditFilter(listsOf: request.conditions)
        return (page, records.filter { lists.matches($0.record) })
    }

    /// Page after page, up to where the log ended at the first, for as long as the body returns true. Returns that end.
    @discardableResult
    package func read(
        _ request: Request, notingGaps: Bool = false, by client: FailoverClient,
        _ body: ([ExportedRecord]) async throws -> Bool
    ) async throws -> AuditCursor.Place {
        var request = request
        var end: AuditCursor.Place?
        while true {
            let (page, records) = try await self.page(request, notingGaps: notingGaps, by: client)
            let place = end ?? AuditCursor.Place(page, sequence: page.last)
            guard try await body(records), page.truncated else { return place }
            end = place
            if request.newestFirst {
                request.through = page.next
            } else {
                request.after = page.next
                request.through = place.sequence
            }
        }
    }
}

/// Lets a command go on when a node fails, and fail at its end: what the others have is worth having.
package struct SourceFailures {
    private var count = 0

    package init() {}

    /// Runs the body, and notes a failure of the node instead of throwing it.
    package mutating func attempt(_ source: AuditSource, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let error as ClientError where error.code != .cancelled {
            Invocation.notify("\(source): \(error)")
            count += 1
        }
    }

    /// Throws if any node has failed.
    package func finish() throws {
        if count > 0 { throw CommandFailure("the result is incomplete") }
    }
}

/// How records are written, one a line.
package enum AuditFormat: String, CaseIterable, ExpressibleByArgument {
    case text, json, syslog, ocsf

    /// One record, without a line feed.
    package func line(_ entry: ExportedRecord) -> String {
        switch self {
        case .json: return entry.json
        case .syslog: return entry.syslog
        case .ocsf: return entry.ocsf
        case .text: return Self.text(of: entry, at: [entry])
        }
    }

    /// A record for people, with the places in logs where it stands.
    package static func text(of entry: ExportedRecord, at places: [ExportedRecord]) -> String {
        let record = entry.record
        let fields = [
            entry.time, places.map { "\($0.log):\($0.sequence)" }.joined(separator: ","), record.action,
            record.resource, record.outcome.rawValue, record.principal,
        ]
        var words = fields.map { $0.unlessEmpty ?? "-" }
        // The effect stays last, because it may end with the caller's own words.
        if let traceParent = record.traceParent { words.append("trace:\(traceParent.traceID)") }
        if !record.effectText.isEmpty { words.append(record.effectText) }
        return PrintableText.escaped(words.joined(separator: "  "))
    }

    /// The records in UTF-8, each with its line feed.
    package func lines(_ records: [ExportedRecord]) -> [UInt8] { Array(records.map { line($0) + "\n" }.joined().utf8) }
}
