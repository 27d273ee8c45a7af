package import ArgumentParser
package import AuditFormats
package import ClientAPI
import KeyModel
import ProgramSupport
import TraceContext

/// Which records are wanted. A record must meet every kind of condition, and one of several of the same kind.
package struct AuditConditions: ParsableArguments {
    /// How far the clock of a node may be ahead of this one without surprising anybody.
    private static let clockTolerance = 5 * Milliseconds.minute

    @Option(
        help: ArgumentHelp(
            "Selects records from this time on: a date, an RFC 3339 time, or an age such as 2h.", valueName: "time"),
        transform: MomentArgument.parse)
    package var since: [MomentArgument] = []
    @Option(help: ArgumentHelp("Selects records before this time.", valueName: "time"), transform: MomentArgument.parse)
    package var until: [MomentArgument] = []
    @Option(help: "The action, such as decrypt or putPolicy. Repeat any condition to match one of several values.")
    package var action: [String] = []
    @Option(help: ArgumentHelp("The caller's identity.", valueName: "spiffe-id")) package var principal: [String] = []
    @Option(help: "The tenant's name.") package var tenant: [String] = []
    @Option(help: "The key's name within its tenant.") package var key: [String] = []
    @Option(help: ArgumentHelp("The secret's path within its tenant, with its mount.", valueName: "path"))
    package var secret: [String] = []
    @Option(help: "The outcome: ok, or the name of an error.") package var outcome: [String] = []
    @Option(help: "The request ID that the caller sent.") package var requestId: [String] = []
    @Option(help: "The ID of the caller's trace, or a whole W3C traceparent.") package var traceId: [String] = []

    package init() {}

    private var start: Int64? { since.map(\.sinceEpoch).min() }
    private var end: Int64? { until.map(\.sinceEpoch).max() }
    private var actions: [String] { Self.words(in: action) }
    private var traceIDs: [String] { traceId.map { TraceParent($0.lowercased())?.traceID ?? $0.lowercased() } }

    private var filter: AuditFilter {
        var filter = AuditFilter()
        filter.anyOf = [
            .action: actions, .outcome: Self.words(in: outcome), .tenant: tenant, .key: key + secret,
            .requestID: requestId, .traceID: traceIDs,
            // Records keep only the beginning of a long name.
            .principal: principal.map { String($0.prefix(AuditRecordCodec.textLimit)) },
        ]
        return filter
    }

    /// Whether a node of 0.2 answers with more records than are wanted.
    package var hasAlternatives: Bool { !traceId.isEmpty || filter.anyOf.values.contains { $0.count > 1 } }

    /// Whether a record has a line in the view of events. Details are part of an event, and shown only on request.
    package func isEvent(_ entry: ExportedRecord) -> Bool {
        entry.record.action != AuditVocabulary.detailAction || actions.contains(AuditVocabulary.detailAction)
    }

    package var request: AuditSource.Request {
        let values = filter.anyOf
        // Every release knows the fields for one value.
        let single = { (field: AuditFilter.Field) in values[field].flatMap { $0.count == 1 ? $0.first : nil } ?? "" }
        let several = { (field: AuditFilter.Field) in values[field].flatMap { $0.count > 1 ? $0 : nil } ?? [] }
        var wanted = Claviger_V1_AuditConditions()
        wanted.since = start ?? 0
        wanted.until = end ?? 0
        wanted.action = single(.action)
        wanted.principal = single(.principal)
        wanted.tenant = single(.tenant)
        wanted.keyName = single(.key)
        wanted.outcome = single(.outcome)
        wanted.requestID = single(.requestID)
        wanted.actions = several(.action)
        wanted.principals = several(.principal)
        wanted.tenants = several(.tenant)
        wanted.keyNames = several(.key)
        wanted.outcomes = several(.outcome)
        wanted.requestIds = several(.requestID)
        wanted.traceIds = traceIDs
        wanted.omitsHeads = !actions.contains(HeadStatement.action)
        var request = AuditSource.Request()
        request.conditions = wanted
        return request
    }

    // MARK: - Conditions that match nothing

    /// Refuses conditions that no record can meet, because an empty result would pass for a clean log.
    package func check(in placement: String?) throws {
        for name in key { try Self.checkPart(name, isKey: true, in: placement) }
        if let path = secret.first(where: { !$0.contains("/") || (try? PathPattern(parsing: $0)) == nil }) {
            throw ValidationError("--secret: '\(path)' is not a path with its mount, such as secret/shop/db")
        }
        for name in tenant { try Self.checkPart(name, isKey: false, in: placement) }
        let filter = filter
        for field in AuditFilter.Field.allCases {
            guard let problem = field.problem(with: filter.anyOf[field] ?? []) else { continue }
            throw ValidationError("--\(field.rawValue): \(problem)")
        }
        if let action = filter.actionWithoutKeys {
            throw ValidationError("records of \(action) have no tenant and no key; omit --tenant and --key")
        }
        try checkRange()
    }

    /// Says why nothing was found, where the conditions are the likely cause. Throws where they are the certain one.
    package func explainEmptyResult(in placement: String?) throws {
        let outside = AuditVocabulary.nodeActions + AuditVocabulary.federationActions
        let advice = "belong to no placement; specify --node instead of a placement"
        if placement != nil, let first = actions.first, actions.allSatisfy(outside.contains) {
            throw ValidationError("--action: records of \(first) \(advice)")
        } else if placement != nil, actions == [Action.manageNodes.rawValue] {
            Invocation.notify("most records of manageNodes \(advice)")
        } else if let start, start > MomentArgument.now + Self.clockTolerance {
            Invocation.notify("--since \(Self.text(start)) is in the future")
        } else if !Invocation.current.collectsNotices {
            Console.progress("no record matches the conditions" + (key.isEmpty ? "" : "; --key finds no alias"))
        }
    }

    private func checkRange() throws {
        guard let end else { return }
        guard end > 0 else { throw ValidationError("--until: no record is older than 1970; specify a later time") }
        guard let start, start >= end else { return }
        guard start == end else {
            throw ValidationError(
                "--since \(Self.text(start)) is after --until \(Self.text(end)), so no record can match; swap the two "
                    + "values")
        }
        let isDay = end.isMultiple(of: Milliseconds.day)
        let advice =
            isDay ? "to select that whole day, use --until \(Self.text(end + Milliseconds.day).prefix(10))" : nil
        throw ValidationError(
            "--since and --until are the same time, and --until is exclusive; "
                + (advice ?? "specify a later --until"))
    }

    /// Refuses a name with slashes, and says how its parts are written.
    private static func checkPart(_ name: String, isKey: Bool, in searched: String?) throws {
        guard name.contains("/") else { return }
        var parts = name.split(separator: "/")
        let key = isKey ? parts.popLast() : nil
        let tenant = parts.popLast()
        let placement = parts.popLast().map { String($0) }
        let rule = "--tenant and --key each accept one part of placement/tenant/key"
        guard let tenant, parts.isEmpty else { throw ValidationError(rule) }
        let options = "--tenant \(tenant)" + (key.map { " --key \($0)" } ?? "")
        guard let placement, placement != searched else { throw ValidationError("\(rule); use \(options)") }
        let other = searched.map { ", and \(name) is not in placement \($0)" } ?? ""
        throw ValidationError("\(rule)\(other); use \(placement) \(options)")
    }

    private static func words(in lists: [String]) -> [String] {
        lists.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false).map { String($0) } }
    }

    private static func text(_ milliseconds: Int64) -> String { Timestamp.text(milliseconds) ?? "1970-01-01" }
}

extension AuditFilter {
    /// The conditions with several values alone. A node of 0.2 ignores those, so its answers are filtered here.
    package init(listsOf conditions: Claviger_V1_AuditConditions) {
        self.init()
        anyOf = [
            .action: conditions.actions, .principal: conditions.principals, .tenant: conditions.tenants,
            .key: conditions.keyNames, .outcome: conditions.outcomes, .requestID: conditions.requestIds,
            .traceID: conditions.traceIds,
        ].filter { !$0.value.isEmpty }
    }
}
