import TraceContext

/// Which records are wanted. An empty text, an empty list and a time of zero ask for nothing.
package struct AuditFilter: Hashable, Sendable {
    /// A field of records that a condition can name.
    package enum Field: String, Hashable, Sendable, CaseIterable {
        case action, principal, tenant, key, outcome
        case requestID = "request-id"
        case traceID = "trace-id"

        func value(in record: AuditRecord) -> String {
            switch self {
            case .action: record.action
            case .principal: record.principal
            case .tenant: record.tenant
            case .key: record.keyName
            case .outcome: record.outcome.rawValue
            case .requestID: record.requestID
            case .traceID: record.traceParent?.traceID ?? ""
            }
        }
    }

    /// Milliseconds since 1970; the first counts, the second does not.
    package var since: Int64 = 0
    package var until: Int64 = 0
    package var action = ""
    package var principal = ""
    package var tenant = ""
    package var keyName = ""
    package var outcome = ""
    package var requestID = ""
    /// Values of which a record's field must have one.
    package var anyOf: [Field: [String]] = [:]
    /// Leaves out the records of heads, which only a verifier needs.
    package var omitsHeads = false

    package init() {}

    /// The tenants that the conditions name, alone or in a list.
    package var tenants: [String] { (tenant.isEmpty ? [] : [tenant]) + (anyOf[.tenant] ?? []) }

    /// The keys that the conditions name, alone or in a list.
    package var keyNames: [String] { (keyName.isEmpty ? [] : [keyName]) + (anyOf[.key] ?? []) }

    /// Whether the record meets every condition.
    package func matches(_ record: AuditRecord) -> Bool {
        let time = record.time / 1_000_000
        guard since == 0 || time >= since, until == 0 || time < until else { return false }
        if omitsHeads, record.action == HeadStatement.action { return false }
        let hasListedValues = anyOf.allSatisfy { field, values in
            values.isEmpty || values.contains(field.value(in: record))
        }
        guard hasListedValues else { return false }
        return Self.admits(action, record.action) && Self.admits(principal, record.principal)
            && Self.admits(tenant, record.tenant) && Self.admits(keyName, record.keyName)
            && Self.admits(outcome, record.outcome.rawValue) && Self.admits(requestID, record.requestID)
    }

    private static func admits(_ wanted: String, _ found: String) -> Bool { wanted.isEmpty || wanted == found }
}
