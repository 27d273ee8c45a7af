package import KeyModel
import KeyReplication
import ServiceCore

/// Compares the selectors in policies with the mounts. A forbid that selects nothing protects nothing.
extension MountService {
    /// Statements about these are doubtful whatever mounts there are, and the statement itself says so.
    private static let withoutSecrets = ["transit/", "sys/", "auth/"]
    private static let pageSize = 1000

    /// A sentence for each statement whose selectors do not fit the mounts that this replica has. No right is checked.
    package func warnings(about policy: Policy, in placement: PlacementName) throws(KMSError) -> [String] {
        guard let runtime = core.placements[placement] else { return [] }
        var warnings: [String] = []
        for statement in policy.statements where statement.keys.mount != nil || statement.keys.name != nil {
            let paths = try folders(of: .transit, in: statement.tenant, at: runtime).map { String($0.dropLast()) }
            if let warning = warning(aboutKeysOf: statement, among: paths.sorted(), at: runtime) {
                warnings.append(warning)
            }
        }
        for statement in policy.statements {
            guard let path = statement.secrets?.path?.text, !Self.withoutSecrets.contains(where: path.hasPrefix) else {
                continue
            }
            let named = statement.actions.flatMap(\.actions)
            let isAboutDatabases = named.contains { Action.onDatabases.contains($0) }
            if isAboutDatabases {
                let folders = try self.folders(of: .database, in: statement.tenant, at: runtime)
                if let warning = Self.warning(aboutDatabases: statement, path: path, among: folders) {
                    warnings.append(warning)
                }
            }
            let isAboutSecrets = named.contains { $0.scope == .secret && !Action.onDatabases.contains($0) }
            guard isAboutSecrets || !isAboutDatabases else { continue }
            let folders = try self.folders(of: .secrets, in: statement.tenant, at: runtime)
            if let warning = Self.warning(about: statement, path: path, among: folders) { warnings.append(warning) }
        }
        return warnings
    }

    private static func warning(about statement: PolicyStatement, path: String, among folders: Set<String>) -> String? {
        let literal = String(path.prefix { $0 != "*" })
        if literal != path, folders.contains(where: { $0.hasPrefix(literal) }) { return nil }
        guard let folder = folders.filter({ literal.hasPrefix($0) }).min() else {
            let owner = statement.tenant.map { "tenant \($0)" } ?? "any tenant"
            return "statement \(statement.id) selects \(path), which is in no mount for secrets of \(owner) now: a "
                + "path begins with its mount, without v1/, the placement or the tenant"
        }
        let below = path.dropFirst(folder.count).split(separator: "/")
        // The statement itself looks at its second segment.
        guard below.count > 1, folder.dropLast().contains("/") else { return nil }
        return statement.defect(ofFolderBelowMount: String(below[0]))?.sentence
    }

    /// The policy comes before the first database, so the usual mount counts before it exists.
    private static func warning(aboutDatabases statement: PolicyStatement, path: String, among folders: Set<String>)
        -> String?
    {
        let literal = String(path.prefix { $0 != "*" })
        let beginnings = folders.union([Mount.usualDatabasePath + "/"]).flatMap { [$0 + "creds/", $0 + "config/"] }
        let fits = beginnings.contains { literal.hasPrefix($0) || literal != path && $0.hasPrefix(literal) }
        guard !fits else { return nil }
        return
            "statement \(statement.id) selects \(path), which is no role and no database in a mount that exists now: "
            + "their paths are MOUNT/creds/ROLE and MOUNT/config/NAME"
    }

    /// The paths of the mounts of an engine, each with a slash at its end. Nil stands for all tenants.
    private func folders(of engine: Mount.Engine, in tenant: TenantName?, at runtime: PlacementRuntime)
        throws(KMSError) -> Set<String>
    {
        var found = Mount.builtIn
        if let tenant {
            found = try mounts(of: tenant, at: runtime)
        } else {
            let table = ResourceTable(of: runtime, at: core)
            var page: [StoredResource<AnyMountRow>] = []
            repeat {
                page = try table.listAll(AnyMountRow.self, after: page.last?.id, limit: Self.pageSize)
                found += page.compactMap { row in row.value.mount.map { Mount(path: row.id.name, engine: $0.engine) } }
            } while page.count == Self.pageSize
        }
        return Set(found.filter { $0.engine == engine }.map { $0.path + "/" })
    }
}

/// A mount or a `MountGuard`, as a list across tenants meets both.
private struct AnyMountRow: ResourceModel {
    static let kindName = MountRow.kindName

    let body: [UInt8]

    init?(body: [UInt8]) { self.body = body }

    var mount: MountRow? { MountRow(body: body) }
}
