package import KeyModel
import KeyReplication
import ServiceCore

/// Compares the forbids of a placement with what this replica has. No right is checked.
extension PolicyService {
    /// So many keys, and so many secrets, are compared with one statement.
    private static let mostCompared = 20_000
    /// Rows that are read at once: whoever encrypts waits for the view meanwhile.
    private static let readAtOnce = 500
    private static let mostWarningsOfStatement = 4

    /// The forbids of the placement that miss these new principals by their spelling, a sentence each.
    package func warnings(aboutNew principals: [String], in placement: PlacementName) -> [String] {
        guard let runtime = core.placements[placement], let first = principals.first else { return [] }
        let known = existingPrincipals(in: Partner.trustDomain(of: first), at: runtime)
        return runtime.view.policies.policies.flatMap { policy in
            policy.statements.flatMap { NearMisses.warnings(about: $0, for: principals, among: known) }
                .map { "policy \(policy.name): \($0)" }
        }
    }

    /// The users and roles of the placement that the revocation of this name misses by its spelling, a sentence each.
    func warnings(aboutRevoking name: String, at runtime: PlacementRuntime) -> [String] {
        let known = existingPrincipals(in: Partner.trustDomain(of: name), at: runtime)
        return Array(NearMisses.warnings(aboutRevoking: name, among: known).prefix(Self.mostWarningsOfStatement))
    }

    /// The principals that the policy's forbids miss by their spelling. Those that an allow spells out count too,
    /// because a workload's name is stored nowhere else.
    func missedPrincipals(of policy: Policy, at runtime: PlacementRuntime) -> [String] {
        let forbids = policy.statements.filter { $0.effect == .forbid }
        let domains = Set(forbids.flatMap(\.principals).map { Partner.trustDomain(of: $0.text).lowercased() })
        guard !domains.isEmpty else { return [] }
        let existing = Set(domains.flatMap { existingPrincipals(in: $0, at: runtime) })
        let allows = runtime.view.policies.policies.flatMap(\.statements).filter { $0.effect == .allow }
        let suspects = existing.union(allows.flatMap(\.principals).map(\.text)).sorted()
        return forbids.flatMap {
            NearMisses.warnings(about: $0, for: suspects, among: existing).prefix(Self.mostWarningsOfStatement)
        }
    }

    /// For each forbid of the policy, the first key and the first secret that it misses by their spelling. That reads
    /// many rows, so only a put asks.
    package func missedObjects(of policy: Policy, in placement: String) -> [String] {
        guard let name = try? PlacementName(placement), let runtime = core.placements[name] else { return [] }
        return policy.statements.filter { $0.effect == .forbid }.flatMap { statement in
            [missedKey(of: statement, at: runtime), missedSecret(of: statement, at: runtime)].compactMap(\.self)
        }
    }

    private func missedKey(of statement: PolicyStatement, at runtime: PlacementRuntime) -> String? {
        guard statement.keys.dividesTenant else { return nil }
        let prefix = "\(runtime.name)/" + (statement.tenant.map { "\($0)/" } ?? "")
        var last: KeyName?
        for _ in 0..<Self.mostCompared / Self.readAtOnce {
            let page = runtime.view.keys(withPrefix: prefix, after: last, limit: Self.readAtOnce)
            for entry in page where !entry.key.isDestroyed {
                if let warning = NearMisses.warning(about: statement, forKey: entry.target) { return warning }
            }
            guard page.count == Self.readAtOnce else { break }
            last = page.last?.key.name
        }
        return nil
    }

    private func missedSecret(of statement: PolicyStatement, at runtime: PlacementRuntime) -> String? {
        guard statement.secrets?.path != nil else { return nil }
        let query = statement.tenant.map { ResourceQuery.named(.secret, tenant: $0, prefix: "") } ?? .all(.secret)
        return ids(query, at: runtime).lazy.compactMap { NearMisses.warning(about: statement, forSecret: $0.name) }
            .first
    }

    /// The users that have a credential, and the roles of the login methods.
    private func existingPrincipals(in trustDomain: String, at runtime: PlacementRuntime) -> Set<String> {
        func principals(_ kind: TenantPrincipal.Kind, in rows: String, name: ([Substring]) -> Substring?) -> [String] {
            guard let number = core.resourceCatalog.kind(named: rows)?.number else { return [] }
            return ids(.all(number), at: runtime).compactMap { id in
                guard let tenant = id.tenant, let own = name(id.name.split(separator: "/")) else { return nil }
                return try? TenantPrincipal(kind, named: String(own), of: tenant).uri(in: trustDomain)
            }
        }
        let users = principals(.user, in: CredentialRow.kindName) { $0.first }
        return Set(users + principals(.role, in: TenantPrincipal.kindOfRoleRows) { $0.last })
    }

    private func ids(_ query: ResourceQuery, at runtime: PlacementRuntime) -> [ResourceID] {
        var found: [ResourceID] = []
        while found.count < Self.mostCompared {
            let page = runtime.view.resources(query, after: found.last, limit: Self.readAtOnce)
            found += page.map(\.id)
            guard page.count == Self.readAtOnce else { break }
        }
        return found
    }
}
