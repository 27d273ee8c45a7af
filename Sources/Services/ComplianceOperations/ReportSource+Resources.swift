import AccessOperations
import Compliance
import KeyModel
import KeyReplication
import LoginOperations
import ServiceCore

/// What reports say of a placement's resources.
extension ReportSource {
    /// Adds all that a report of this kind says of resources.
    mutating func addResources(of image: KeyImage, for kind: Report.Kind, kinds catalog: ResourceCatalog)
        throws(KMSError)
    {
        let now = now
        secrets = image.resources(pickedBy: { ReportedSecret($0, at: now) })
        // The rows of secrets may be a million, and nothing below reads them.
        let ofSecrets: [ResourceKindNumber] = [.secret, .secretValue, .secretMetadata]
        let resources: [Resource] = image.resources(pickedBy: { ofSecrets.contains($0.id.kind) ? nil : $0 })
        schedules = resources.compactMap { ReportedSchedule($0) }
        secretRules = resources.compactMap { ReportedSecretRule($0) }
        addLeases(among: resources)
        partners = Partner.all(among: resources)
        subscriptions = image.subscriptions
        if kind == .access { try addAccess(among: resources, kinds: catalog) }
    }

    /// Adds the credentials, the login roles, the tokens and the KMIP bindings among the resources.
    private mutating func addAccess(among resources: [Resource], kinds catalog: ResourceCatalog) throws(KMSError) {
        let now = now
        let live = resources.filter { !$0.isExpired(at: now) }
        credentials = live.compactMap { Credential($0, kinds: catalog) }.map {
            ReportedCredential(
                tenant: $0.user.tenant, user: $0.user.name, id: $0.id.description, isToken: $0.id.kind == .token,
                issuer: $0.issuer, createdAt: $0.createdAt, expiresAt: $0.expiresAt)
        }
        loginRoles = try StoredLoginMethod.all(among: live, kinds: catalog).flatMap { method in
            method.roles.map { role in
                ReportedLoginRole(
                    tenant: method.tenant, method: method.name, type: method.definition.kind.rawValue, role: role.name,
                    conditions: method.definition.conditions(of: role), policies: role.policies)
            }
        }
        tokens = try Self.tokens(among: live, kinds: catalog)
        bindings = try StoredBinding.all(among: live).map {
            ReportedBinding($0.value, named: $0.name, createdAt: $0.createdAt)
        }
    }

    /// Adds the databases and the leases among the resources.
    private mutating func addLeases(among resources: [Resource]) {
        databases = resources.compactMap { ReportedDatabase($0) }
        leases = resources.compactMap { AccountLease(stored: $0) }
    }

    private static func tokens(among resources: [Resource], kinds catalog: ResourceCatalog) throws(KMSError)
        -> [ReportedTokens]
    {
        let kind = try catalog.kind(of: TokenRow.self).number
        var byHolder: [String: ReportedTokens] = [:]
        for resource in resources where resource.id.kind == kind {
            let token = try StoredResource<TokenRow>(resource).value
            guard token.kind != .wrapping else { continue }
            let principal = token.origin.principal
            let holder = "\(principal.kind.rawValue)/\(principal.name)"
            let empty = ReportedTokens(tenant: principal.tenant, holder: holder)
            byHolder["\(principal.tenant)/\(holder)", default: empty].add(
                endingAt: resource.expiresAt ?? 0, isPeriodic: token.lifetime.period > 0)
        }
        return byHolder.sorted { $0.key < $1.key }.map(\.value)
    }
}
