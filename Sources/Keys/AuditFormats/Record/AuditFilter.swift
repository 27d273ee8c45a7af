/// Which records are wanted. An empty text and a time of zero ask for nothing.
package struct AuditFilter: Hashable, Sendable {
    /// Milliseconds since 1970; the first counts, the second does not.
    package var since: Int64 = 0
    package var until: Int64 = 0
    package var action = ""
    package var principal = ""
    package var tenant = ""
    package var keyName = ""
    package var outcome = ""
    package var requestID = ""
    /// Leaves out the records of heads, which only a verifier needs.
    package var omitsHeads = false

    package init() {}

    /// Whether the record meets every condition.
    package func matches(_ record: AuditRecord) -> Bool {
        let time = record.time / 1_000_000
        guard since == 0 || time >= since, until == 0 || time < until else { return false }
        if omitsHeads, record.action == HeadStatement.action { return false }
        return [
            (action, record.action), (principal, record.principal), (tenant, record.tenant), (keyName, record.keyName),
            (outcome, record.outcome.rawValue), (requestID, record.requestID),
        ].allSatisfy { $0.isEmpty || $0 == $1 }
    }
}
