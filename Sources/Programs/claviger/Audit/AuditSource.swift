import ArgumentParser
import AuditFormats
import ClientAPI
import FoundationEssentials
import ProgramSupport

/// Whose records a command is about.
struct AuditScope: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: "The placement; without it, everything that --node may give out.")
    var placement: String?

    @Option(help: "The only node that is asked; all holders of the placement if absent.")
    var node: String?

    func require() throws {
        guard placement?.unlessEmpty != nil || placement == nil && node != nil else {
            throw ValidationError("a placement or --node is needed")
        }
    }

    /// The logs to ask. Those of a node alone begin with its records of no placement.
    func sources(by client: FailoverClient) async throws -> [AuditSource] {
        let known = try await client.describeFederation()
        let node = node ?? (federation.only ? known.answeredBy : nil)
        if let node, !known.nodes.contains(where: { $0.name == node }) {
            throw CommandFailure("there is no node \(PrintableText.escaped(node))")
        }
        if federation.only, node != known.answeredBy {
            throw CommandFailure("the node at --endpoint is \(PrintableText.escaped(known.answeredBy))")
        }
        guard let placement else {
            let held = known.placements.filter { $0.holders.contains(node ?? "") }.map(\.name)
            return ([""] + held).map { AuditSource(node: node ?? "", placement: $0) }
        }
        guard let holders = known.placements.first(where: { $0.name == placement })?.holders else {
            throw CommandFailure("there is no placement \(PrintableText.escaped(placement))")
        }
        return (node.map { [$0] } ?? holders).map { AuditSource(node: $0, placement: placement) }
    }
}

/// The records of one placement, or of none, in the log of one node.
struct AuditSource: Hashable, Sendable, CustomStringConvertible {
    typealias Request = Claviger_V1_ReadAuditRequest
    typealias Page = Claviger_V1_ReadAuditResponse

    let node: String
    let placement: String

    var description: String { placement.isEmpty ? "node \(node)" : "node \(node), placement \(placement)" }

    /// One page, and its records.
    func page(_ request: Request, by client: FailoverClient) async throws -> (page: Page, records: [ExportedRecord]) {
        var request = request
        request.placement = placement
        let page = try await client.readAudit(request, node: node)
        let moves =
            request.newestFirst ? request.through == 0 || page.next < request.through : page.next > request.after
        guard page.node == node, page.next >= 0, page.last >= 0, page.first > 0, moves || !page.truncated else {
            throw ClientError(.internalError, "the answer is not to this question")
        }
        let records = try page.records.map { bytes in
            guard let (sequence, record) = AuditRecordCodec.decode(Array(bytes)) else {
                throw ClientError(.corruption, "the answer has something that is no record")
            }
            return ExportedRecord(log: node, sequence: sequence, record: record)
        }
        return (page, records)
    }

    /// Page after page, up to where the log ended at the first, for as long as the body returns true. Returns that end.
    @discardableResult
    func read(
        _ request: Request, by client: FailoverClient, _ body: ([ExportedRecord]) async throws -> Bool
    ) async throws -> AuditCursor.Place {
        var request = request
        var end: AuditCursor.Place?
        while true {
            let (page, records) = try await self.page(request, by: client)
            let place = end ?? AuditCursor.Place(page, sequence: page.last)
            guard try await body(records), page.truncated else { return place }
            end = place
            if request.newestFirst {
                request.through = page.next
            } else {
                (request.after, request.through) = (page.next, place.sequence)
            }
        }
    }
}

/// Lets a command go on when a node fails, and fail at its end: what the others have is worth having.
struct SourceFailures {
    private var count = 0

    mutating func attempt(_ source: AuditSource, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let error as ClientError where error.code != .cancelled {
            Console.complain("claviger: \(source): \(error)")
            count += 1
        }
    }

    func finish() throws {
        if count > 0 { throw CommandFailure("the result is not complete") }
    }
}

/// Which records are wanted.
struct AuditConditions: ParsableArguments {
    @Option(help: ArgumentHelp("From this moment on: a date, or a time ago as 2h.", valueName: "time"))
    var since: MomentArgument?
    @Option(help: ArgumentHelp("Before this moment.", valueName: "time")) var until: MomentArgument?
    @Option(help: "As decrypt or putPolicy.") var action: String?
    @Option(help: ArgumentHelp("The caller.", valueName: "spiffe-id")) var principal: String?
    @Option(help: "The tenant's name.") var tenant: String?
    @Option(help: "The key's name within its tenant.") var key: String?
    @Option(help: "ok, or the name of an error.") var outcome: String?
    @Option(help: "The caller's name for the call.") var requestId: String?

    func validate() throws {
        guard ![action, principal, tenant, key, outcome, requestId].contains("") else {
            throw ValidationError("a condition is empty")
        }
        guard key?.contains("/") != true, tenant?.contains("/") != true else {
            throw ValidationError("--tenant and --key take one part of placement/tenant/key each")
        }
    }

    var request: AuditSource.Request {
        var wanted = Claviger_V1_AuditConditions()
        // Zero would ask for nothing.
        (wanted.since, wanted.until) = (since?.milliseconds ?? 0, until.map { max(1, $0.milliseconds) } ?? 0)
        (wanted.action, wanted.principal, wanted.outcome) = (action ?? "", principal ?? "", outcome ?? "")
        (wanted.tenant, wanted.keyName, wanted.requestID) = (tenant ?? "", key ?? "", requestId ?? "")
        wanted.omitsHeads = action == nil
        var request = AuditSource.Request()
        request.conditions = wanted
        return request
    }
}

/// A date, or a period before now.
struct MomentArgument: ExpressibleByArgument {
    /// Since 1970.
    let milliseconds: Int64

    init(ago period: PeriodArgument) {
        milliseconds = Int64(Date().timeIntervalSince1970 * 1000) - period.milliseconds
    }

    init?(argument: String) {
        if let period = PeriodArgument(argument: argument) {
            self.init(ago: period)
        } else if let date = DateArgument(argument: argument) {
            self.init(milliseconds: date.milliseconds)
        } else {
            return nil
        }
    }

    private init(milliseconds: Int64) { self.milliseconds = milliseconds }
}

/// How records are written, one a line.
enum AuditFormat: String, CaseIterable, ExpressibleByArgument {
    case text, json, syslog, ocsf

    func line(_ entry: ExportedRecord) -> String {
        switch self {
        case .json: return entry.json
        case .syslog: return entry.syslog
        case .ocsf: return entry.ocsf
        case .text:
            let record = entry.record
            let fields = [
                entry.time, "\(entry.log):\(entry.sequence)", record.action, record.resource, record.outcome.rawValue,
                record.principal,
            ]
            let words = fields.map { $0.unlessEmpty ?? "-" } + (record.effect.isEmpty ? [] : [record.effect])
            return PrintableText.escaped(words.joined(separator: "  "))
        }
    }

    func lines(_ records: [ExportedRecord]) -> [UInt8] { Array(records.map { line($0) + "\n" }.joined().utf8) }
}
