package import KeyModel

/// A credential as the access report shows it. Times are milliseconds since 1970.
package struct ReportedCredential: Sendable {
    package let tenant: TenantName
    let user: String
    let id: String
    /// Whether it is a token of the Vault API, and not an access key.
    let isToken: Bool
    let issuer: String
    let createdAt: Int64
    let expiresAt: Int64?

    package init(
        tenant: TenantName, user: String, id: String, isToken: Bool = false, issuer: String, createdAt: Int64,
        expiresAt: Int64?
    ) {
        self.tenant = tenant
        self.user = user
        self.id = id
        self.isToken = isToken
        self.issuer = issuer
        self.createdAt = createdAt
        self.expiresAt = expiresAt
    }
}

/// A placement at one position of its log, and who asked which holder about it.
package struct ReportSource: Sendable {
    package var state: PlacementState
    /// By name.
    package var keys = ReportedKeys()
    package var tenants: [Tenant] = []
    package var policies: [Policy] = []
    package var grants: [KeyID: [Grant]] = [:]
    /// Nil for a key without a recorded use.
    package var usage: @Sendable (KeyID) -> KeyUsage? = { _ in nil }
    package var limits: [RateLimit] = []
    /// The names that only this placement refuses.
    package var revocations: [Revocation] = []
    package var credentials: [ReportedCredential] = []
    /// By tenant and path.
    package var secrets: [ReportedSecret] = []
    package var schedules: [ReportedSchedule] = []
    package var secretRules: [ReportedSecretRule] = []
    package var loginRoles: [ReportedLoginRole] = []
    package var tokens: [ReportedTokens] = []
    package var bindings: [ReportedBinding] = []
    package var databases: [ReportedDatabase] = []
    package var leases: [AccountLease] = []
    package var partners: [Partner] = []
    package var subscriptions: [Subscription] = []
    /// By node. A holder that has not told its seals is absent.
    package var seals: [String: [ReportedSeal]] = [:]
    package var approvers = ApproverSet()
    /// Patterns of the federation's operators.
    package var operators: [String] = []
    /// The cluster's id in hexadecimal digits.
    package var cluster = ""
    /// As the holder's topology file has it.
    package var clusterName = ""
    package var logIndex: UInt64 = 0
    package var holder = ""
    package var requester = ""
    /// Whether policies may hide tenants or keys from the requester.
    package var isPartial = false
    /// Whether a grant on a key works now; nil where that is not known.
    package var grantStatus: @Sendable (Grant, Key) -> GrantStatus? = { _, _ in nil }
    /// Milliseconds since 1970.
    package let now: Int64

    package init(_ state: PlacementState, now: Int64) {
        self.state = state
        self.now = now
    }

    /// The report on all keys, or on those of one tenant.
    package func report(_ kind: Report.Kind, against policy: CompliancePolicy, tenant: TenantName? = nil) -> Report {
        let assessment = Assessment(self, policy: policy, tenant: tenant)
        let own =
            switch kind {
            case .residency: assessment.residencyTables
            case .keys: assessment.keyTables
            case .access: assessment.accessTables
            case .cryptoInventory: assessment.inventoryTables
            }
        // The columns of CSV follow the order of the tables, so those that came after version 0.3 stand last.
        let later: [Report.Table] =
            switch kind {
            case .keys: [assessment.stillServing]
            case .access: [assessment.revokedNames]
            case .residency, .cryptoInventory: []
            }
        let topics = Topic.allCases.filter { $0.kinds.contains(kind) }
        let checks = Check.allCases.filter { check in topics.contains { $0.checks.contains(check) } }
        let count = checks.reduce(0) { $0 + assessment.findings[$1] }
        let settings = Report.Table("policy", ["setting", "value"], of: policy.settings) {
            [.text($0.name), .text($0.value)]
        }
        let copies = kind == .residency ? assessment.copyVerdict : ""
        let verdict = assessment.verdict(on: checks) + (copies.isEmpty ? "" : "; \(copies)")
        return Report(
            title: "\(kind.title) of placement \(state.rule.name)"
                + (isPartial ? " (partial: only what its requester may see)" : ""),
            facts: [
                ("verdict", .text(verdict)), ("report", .text(kind.rawValue)),
                ("placement", .text(state.rule.name.rawValue)), ("tenant", .unlessEmpty(tenant?.rawValue ?? "")),
                ("clusterName", .unlessEmpty(clusterName)), ("cluster", .text(cluster)), ("made", .date(now)),
                ("madeBy", .text(holder)), ("madeFor", .text(requester)), ("logIndex", .number(logIndex)),
                ("keyCount", .count(assessment.keys.count)), ("secretCount", .count(assessment.secrets.count)),
                ("findingCount", .count(count)), ("partial", .flag(isPartial)),
            ],
            tables: [assessment.findingTable(of: checks), assessment.controlTable(of: topics)] + own + [settings]
                + later,
            findingCount: count)
    }
}

extension Report.Kind {
    fileprivate var title: String {
        switch self {
        case .residency: "Residency"
        case .keys: "Keys"
        case .access: "Access"
        case .cryptoInventory: "Cryptographic inventory"
        }
    }
}
