package import ClientAPI
import KeyModel

/// A grant as commands show it.
package struct GrantRow: Encodable {
    /// Only lists have the key, the status and its cause, and only from nodes after 0.2.
    package let key: String?
    package let status: String?
    package let cause: String?
    package let id: String
    package let principal: String
    package let actions: [String]
    package let context: [String: String]
    package let exactContext: Bool
    package let issuer: String
    package let delegated: Bool
    /// Only grants of the AWS KMS API have a name and a retiring principal.
    package let name: String?
    package let retiringPrincipal: String?
    package let created: String?
    @Nullable package var until: String?

    package init(_ grant: Claviger_V1_Grant) {
        key = grant.key.unlessEmpty
        status = grant.status.unlessEmpty
        cause = grant.cause.unlessEmpty
        id = grant.id
        principal = grant.principal
        actions = grant.actions
        context = grant.context
        exactContext = grant.contextExact
        issuer = grant.issuer
        delegated = grant.delegated
        name = grant.name.unlessEmpty
        retiringPrincipal = grant.retiringPrincipal.unlessEmpty
        created = Timestamp.text(grant.created)
        until = Timestamp.text(grant.expires)
    }

    private var constraint: String {
        let entries = context.map { PairText.text($0.key, $0.value) }.sorted().joined(separator: ",").unlessEmpty
        return exactContext ? "exactly \(entries ?? "none")" : entries ?? "any"
    }

    private var standing: String { (status ?? "unknown") + (cause.map { ": \($0)" } ?? "") }

    /// The columns of a table of grants. A list of one key needs no column for the key.
    package static func columns(withKey: Bool) -> [Column<GrantRow>] {
        let columns: [Column<GrantRow>] = [
            Column("id") { $0.id }, Column("principal") { $0.principal },
            Column("actions") { $0.actions.joined(separator: ",") }, Column("context") { $0.constraint },
            Column("until") { $0.until ?? "-" }, Column("issuer") { $0.issuer }, Column("status") { $0.standing },
        ]
        return withKey ? [Column<GrantRow>("key") { $0.key ?? "-" }] + columns : columns
    }
}
