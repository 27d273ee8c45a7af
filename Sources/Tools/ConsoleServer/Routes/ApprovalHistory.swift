import Administration
import AuditFormats
import ClientAPI
import KeyModel

/// The audit records about a placement's approval requests. Nodes forget a request when it ends, so only these remain.
struct ApprovalHistory: Encodable {
    /// A call that waited for approvers, a vote, or a change that may have used an approval.
    struct Record: Encodable, Hashable {
        /// In milliseconds since 1970.
        let time: Int64
        let principal: String
        let action: String
        let resource: String
        let outcome: String
        let effect: String
        let step: ApprovalStep
    }

    /// How many records one search takes from one holder.
    private static let limit = 2000

    private(set) var records: Set<Record> = []
    /// The holders whose logs were not read.
    private(set) var unread: [String] = []
    /// Whether a search has left older records out.
    private(set) var isCut = false

    private init() {}

    /// Asks all holders, because one that was away can lack records. Throws if none answers.
    init(of placement: String, days: Int64, by client: FailoverClient) async throws {
        let since = MomentArgument.now - days * Milliseconds.day
        let sources = try await AuditSource.all(of: placement, by: client)
        let answers = await sources.concurrentResults { try await Self.read($0, since: since, by: client) }
        for (source, answer) in zip(sources, answers) {
            guard let part = try? answer.get() else {
                unread.append(source.node)
                continue
            }
            records.formUnion(part.records)
            isCut = isCut || part.isCut
        }
        if unread.count == sources.count { _ = try answers.first?.get() }
    }

    private static func read(_ source: AuditSource, since: Int64, by client: FailoverClient) async throws -> Self {
        var history = ApprovalHistory()
        var waiting = Claviger_V1_AuditConditions()
        waiting.since = since
        var votes = waiting
        var changes = waiting
        waiting.outcome = ClientError.Code.approvalRequired.rawValue
        votes.action = Action.approve.rawValue
        try await history.add(waiting, from: source, by: client)
        // Only the call that has waited can use the approval.
        changes.actions = Set(history.records.map(\.action)).sorted()
        try await history.add(votes, from: source, by: client)
        guard !changes.actions.isEmpty else { return history }
        try await history.add(changes, from: source, by: client)
        return history
    }

    private mutating func add(
        _ conditions: Claviger_V1_AuditConditions, from source: AuditSource, by client: FailoverClient
    ) async throws {
        var request = AuditSource.Request()
        request.conditions = conditions
        request.newestFirst = true
        var count = 0
        try await source.read(request, by: client) { page in
            for record in page.map(\.record) {
                guard let step = ApprovalStep(record) else { continue }
                records.insert(
                    Record(
                        time: record.time / 1_000_000, principal: record.principal, action: record.action,
                        resource: record.resource, outcome: record.outcome.rawValue, effect: record.effectText,
                        step: step))
                count += 1
            }
            return count < Self.limit
        }
        if count >= Self.limit { isCut = true }
    }
}
