import Audit
package import KeyModel
import KeyReplication
package import MountOperations
package import ServiceCore

/// Stores what `claviger-database` says of its database, and gives that program its work. A quorum confirms every
/// answer, and every call is harmless to repeat.
package struct DatabaseService: Sendable {
    private static let mostServerMarks = 64

    let core: NodeCore
    private let mounts: MountService

    package init(core: NodeCore) {
        self.core = core
        mounts = MountService(core: core)
    }

    /// Stores the database with exactly these roles, and adds its mount if the tenant lacks it. The first of the
    /// server's marks binds a new database to that server.
    package func register(
        _ name: DatabaseName, engine: DatabaseRegistration.Engine, roles: [DatabaseRegistration.Role],
        serverMarks: [String], context: RequestContext
    ) async throws(KMSError) -> RegisteredDatabase {
        try await core.serve(.serveDatabase, in: context) { call in
            let table = try await admit(to: name, call: &call)
            guard let mark = serverMarks.first, serverMarks.count <= Self.mostServerMarks else {
                throw KMSError(.invalidRequest, "a registration has 1 to \(Self.mostServerMarks) marks of its server")
            }
            let wanted = try DatabaseRegistration(
                engine: engine, serverMark: mark, roles: roles, registrar: context.principal,
                registeredAt: core.wallClock())
            var registration = wanted
            try await table.resources.write(request: "register database", idempotencyKey: [], call: &call) {
                transaction, _ in
                registration = try stage(wanted, among: serverMarks, at: name.path, in: table, &transaction)
            }
            return try table.database(name.path, registration: registration)
        }
    }

    /// The databases of a tenant on whose paths the caller has `listLeases`, by path.
    package func list(of tenant: TenantName, in placement: PlacementName, context: RequestContext)
        async throws(KMSError) -> [RegisteredDatabase]
    {
        try await core.serve(.listLeases, in: context) { call in
            let runtime = try await core.enter(.tenant(placement, tenant), reading: .quorum, call: &call)
            let table = LeaseTable(core: core, runtime: runtime, tenant: tenant)
            let visibility = try table.authorizeListOfTenant(call: &call)
            call.record.effect = .read(.listed(.databases))
            return try table.databases().filter { visibility.shows($0.path.description) }
        }
    }

    /// Whether policies may hide databases of the tenant from the caller's list.
    package func mayHideDatabases(of tenant: TenantName, in placement: PlacementName, from context: RequestContext)
        -> Bool
    {
        core.mayHideEntries(within: AccessTarget(placement: placement, tenant: tenant), from: .listLeases, in: context)
    }

    /// Removes a database that has no leases, which frees the names of its roles. False if there is no such database.
    package func remove(_ name: DatabaseName, context: RequestContext) async throws(KMSError) -> Bool {
        try await core.serve(.manageMounts, in: context) { call in
            let runtime = try await core.admit(to: .tenant(name.placement, name.tenant), reading: .quorum, call: &call)
            let table = LeaseTable(core: core, runtime: runtime, tenant: name.tenant)
            let path = name.path.description
            var isPresent = false
            try await table.resources.write(request: "remove database", idempotencyKey: [], call: &call) {
                transaction, _ in
                isPresent = try transaction.read(DatabaseRegistration.self, tenant: name.tenant, name: path) != nil
                transaction.summary = .named(isPresent ? .databaseRemoved : .databaseAbsent, path.description)
                guard isPresent else { return }
                try requireNoLeases(of: name.path, in: table)
                try transaction.delete(DatabaseRegistration.self, tenant: name.tenant, name: path)
            }
            return isPresent
        }
    }

    // MARK: - Steps

    /// All checks of a call of `claviger-database`.
    func admit(to name: DatabaseName, call: inout Call) async throws(KMSError) -> LeaseTable {
        let runtime = try await core.enter(.tenant(name.placement, name.tenant), reading: .quorum, call: &call)
        let table = LeaseTable(core: core, runtime: runtime, tenant: name.tenant)
        let target = table.target(name.path.description)
        call.record.describe(target)
        try core.authorize(target, call: &call)
        try table.requireOpen()
        return table
    }

    /// Returns the registration that is in force afterwards.
    private func stage(
        _ wanted: DatabaseRegistration, among serverMarks: [String], at path: DatabasePath, in table: LeaseTable,
        _ transaction: inout ResourceTransaction
    ) throws(KMSError) -> DatabaseRegistration {
        let tenant = table.tenant
        let present = try transaction.read(DatabaseRegistration.self, tenant: tenant, name: path.description)?.value
        if let present, present.engine != wanted.engine || !serverMarks.contains(present.serverMark) {
            throw Self.otherServer(than: present, at: path)
        }
        let mount = try mounts.requireMount(holding: path.mount, of: tenant, in: &transaction)
        if let present, present.roles == wanted.roles, mount?.engine == .database {
            transaction.summary = .named(.databasePresent, path.description)
            return present
        }
        // This also orders the registrations of the tenant, so that no two pass the checks below together.
        try mounts.ensure(path.mount, engine: .database, of: tenant, in: &transaction)
        let others = try table.databases().filter { $0.path != path }
        guard others.count < LeaseLimits.databasesOfTenant else {
            throw KMSError(
                .quotaExceeded, "a tenant has at most \(LeaseLimits.databasesOfTenant) databases: remove one first")
        }
        for other in others where other.path.mount == path.mount {
            guard let role = wanted.roles.first(where: { other.registration.role(named: $0.name) != nil }) else {
                continue
            }
            throw KMSError(
                .alreadyExists,
                "the database \(other.path) has the role \(role.name) already: rename the role, or use another mount")
        }
        let registration = try DatabaseRegistration(
            engine: wanted.engine, serverMark: present?.serverMark ?? wanted.serverMark, roles: wanted.roles,
            registrar: wanted.registrar, registeredAt: wanted.registeredAt)
        try transaction.put(registration, tenant: tenant, name: path.description)
        transaction.summary = .databaseRegistered(path: path.description, engine: wanted.engine.rawValue)
        return registration
    }

    /// A program at another server would end all leases as missing, and confirm removals that have not happened.
    private static func otherServer(than present: DatabaseRegistration, at path: DatabasePath) -> KMSError {
        KMSError(
            .alreadyExists,
            "the database \(path) is on the \(present.engine.rawValue) server that has the role \(present.serverMark), "
                + "and this is another server: correct 'server' in the file. If this server has replaced that one, "
                + "create the role here, or run `claviger database remove`")
    }

    private func requireNoLeases(of path: DatabasePath, in table: LeaseTable) throws(KMSError) {
        let count = try table.leases(of: path).count
        guard count > 0 else { return }
        throw KMSError(
            .invalidRequest,
            "the database \(path) has \(count) \(count == 1 ? "lease" : "leases"): revoke them before it is removed")
    }
}

extension DatabaseService: MountContents {
    package func isEmpty(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Bool {
        try LeaseTable(core: core, runtime: runtime, tenant: tenant).leases(prefix: mount.path + "/").isEmpty
    }

    package func destroyRest(
        of mount: Mount, tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        let table = LeaseTable(core: core, runtime: runtime, tenant: tenant)
        for database in try table.databases(prefix: DatabasePath.folder(in: mount.path)) {
            try await core.serve(.manageMounts, in: context) { call in
                _ = try await core.admit(to: .tenant(runtime.name, tenant), call: &call)
                try await table.resources.write(request: "remove database", idempotencyKey: [], call: &call) {
                    transaction, _ in
                    try mounts.requireRemoval(of: mount, tenant: tenant, in: &transaction)
                    try transaction.delete(DatabaseRegistration.self, tenant: tenant, name: database.path.description)
                    transaction.summary = .named(.databaseRemovedWithMount, database.path.description)
                }
            }
        }
    }
}
