package import ClientAPI

/// The lease of a database account as commands show it.
package struct LeaseRow: Encodable {
    let name: String
    /// The name without the placement and the tenant, as the Vault API has it.
    let id: String
    let state: String
    let database: String
    let role: String
    let account: String
    let principal: String
    let tokenAccessor: String
    @Nullable var createdAt: String?
    @Nullable var expiresAt: String?
    @Nullable var renewedAt: String?
    @Nullable var endedAt: String?
    @Nullable var endCause: String?
    let overdue: Bool

    package init(_ lease: Claviger_V1_Lease) {
        name = lease.name
        id = String(lease.name.split(separator: "/", maxSplits: 2).last ?? "")
        switch lease.state {
        case .pending: state = "pending"
        case .active: state = "active"
        case .ended: state = "ended"
        case .unspecified, .UNRECOGNIZED: state = "unknown"
        }
        database = lease.database
        role = lease.role
        account = lease.account
        principal = lease.principal
        tokenAccessor = lease.tokenAccessor
        overdue = lease.overdue
        createdAt = Timestamp.text(lease.createdAt)
        expiresAt = Timestamp.text(lease.expiresAt)
        renewedAt = Timestamp.text(lease.renewedAt)
        endedAt = Timestamp.text(lease.endedAt)
        endCause = lease.endCause.unlessEmpty
    }

    private var condition: String {
        guard let endCause else { return overdue ? "\(state), end OVERDUE" : state }
        return "\(endCause), removal \(overdue ? "OVERDUE" : "pending")"
    }

    package static let columns: [Column<LeaseRow>] = [
        Column("lease") { $0.name }, Column("state") { $0.condition },
        Column("until") { $0.endedAt ?? $0.expiresAt ?? "-" }, Column("account") { $0.account },
        Column("principal") { $0.principal },
    ]
}
