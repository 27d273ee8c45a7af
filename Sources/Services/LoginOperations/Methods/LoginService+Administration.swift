import AccessOperations
import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import WebTokens

/// The calls of administrators. They require `manageCredentials` for the whole placement, as credentials do.
extension LoginService {
    private static let pageSize = 20
    /// `auth/token/` belongs to the tokens themselves.
    private static let reservedName = "token"

    /// Stores a method, or replaces all of it. Returns it with the roles whose tokens have ended.
    package func put(
        _ name: String, document: String, in scope: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> (method: StoredLoginMethod, endedRoles: [String], warnings: [String]) {
        try await core.serve(.manageCredentials, in: context) { call in
            let (runtime, tenant) = try await credentials.admit(toTenant: scope, call: &call)
            guard TenantPrincipal.isName(name), name != Self.reservedName else {
                throw KMSError(
                    .invalidRequest, "a login method's name \(TenantPrincipal.nameRule), and is not 'token'")
            }
            let method = try LoginMethod(parsing: document)
            var endedRoles: [String] = []
            try await ResourceTable(of: runtime, at: core).write(
                request: "put login\0\(tenant)\0\(name)\0\(document)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                endedRoles = try replace(
                    name, of: tenant, with: method, document: document, at: runtime, in: &transaction)
            }
            let warnings = try warnings(about: method, of: tenant, at: runtime)
            return (try described(name, of: tenant, at: runtime), endedRoles, warnings)
        }
    }

    /// One method, as a quorum confirms it.
    package func get(_ name: String, in scope: String, in context: RequestContext) async throws(KMSError)
        -> StoredLoginMethod
    {
        try await core.serve(.manageCredentials, in: context) { call in
            call.record.effect = .read(.shown(.loginMethod))
            let (runtime, tenant) = try await credentials.admit(toTenant: scope, call: &call)
            return try described(name, of: tenant, at: runtime)
        }
    }

    /// One page of a tenant's methods. A page token is the name of the last method of the page before.
    package func list(in scope: String, after token: String, in context: RequestContext) async throws(KMSError) -> (
        methods: [StoredLoginMethod], next: String?
    ) {
        try await core.serve(.manageCredentials, in: context) { call in
            call.record.effect = .read(.listed(.loginMethods))
            let (runtime, tenant) = try await credentials.admit(toTenant: scope, call: &call)
            let page = try methods(of: tenant, after: token, limit: Self.pageSize, at: runtime)
            let next = page.count == Self.pageSize ? page.last?.name : nil
            return (try page.map { try withRemovedRoles($0, at: runtime) }, next)
        }
    }

    /// Removes a method, or unless `role` is empty only that role. This never waits for approval.
    package func remove(
        _ name: String, role: String, in scope: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.manageCredentials, in: context) { call in
            let (runtime, tenant) = try await credentials.admit(toTenant: scope, call: &call)
            try await ResourceTable(of: runtime, at: core).write(
                request: "remove login\0\(tenant)\0\(name)\0\(role)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                guard try transaction.read(LoginMethodRow.self, tenant: tenant, name: name) != nil else {
                    throw KMSError.noLoginMethod(of: tenant, in: runtime.name)
                }
                let present = try storedRoles(of: name, tenant: tenant, at: runtime)
                guard role.isEmpty || present.contains(role) else { throw KMSError.noLoginRole }
                try delete(roles: role.isEmpty ? present : [role], of: name, tenant: tenant, in: &transaction)
                transaction.summary = .event(role.isEmpty ? .loginMethodRemoved : .loginRoleRemoved)
                guard role.isEmpty else { return }
                try transaction.delete(LoginMethodRow.self, tenant: tenant, name: name)
                try transaction.delete(LoginKeysRow.self, tenant: tenant, name: name)
            }
        }
    }

    /// Replaces the fetched keys of a method that still has the generation for which they were fetched.
    package func setKeys(
        of name: String, generation: UInt64, to keySet: [UInt8], in scope: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> (count: Int, changed: Bool) {
        try await core.serve(.manageCredentials, in: context) { call in
            let (runtime, tenant) = try await credentials.admit(toTenant: scope, call: &call)
            let keys = try Self.fetchedKeys(in: keySet)
            let row = LoginKeysRow(keySet: keys.bytes)
            let request = "set login keys\0\(tenant)\0\(name)\0\(generation)\0"
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: request + String(decoding: keys.bytes, as: UTF8.self), idempotencyKey: idempotencyKey,
                call: &call
            ) { transaction, _ in
                guard try transaction.read(LoginMethodRow.self, tenant: tenant, name: name)?.generation == generation
                else { throw KMSError(.generationConflict, "the login method has changed while its keys were fetched") }
                guard try method(name, of: tenant, at: runtime)?.definition.keySource != nil else {
                    throw KMSError(.invalidRequest, "the login method has neither a discoveryURL nor a jwksURL")
                }
                let isUnchanged =
                    try transaction.read(LoginKeysRow.self, tenant: tenant, name: name)?.value.body == row.body
                transaction.summary = .named(isUnchanged ? .loginKeysUnchanged : .loginKeysReplaced, name)
                if !isUnchanged { try transaction.put(row, tenant: tenant, name: name) }
            }
            return (keys.keys.count, written.value != 0)
        }
    }

    // MARK: Steps

    /// Returns the roles that end.
    private func replace(
        _ name: String, of tenant: TenantName, with new: LoginMethod, document: String, at runtime: PlacementRuntime,
        in transaction: inout ResourceTransaction
    ) throws(KMSError) -> [String] {
        // Every write of a method's roles requires this row, so the roles that stay need not be part of the entry.
        let stored = try transaction.read(LoginMethodRow.self, tenant: tenant, name: name)
        let old = try method(name, of: tenant, at: runtime)?.definition
        if stored == nil { try checkRoom(in: tenant, at: runtime) }
        // The roles would have to end by a put, and a redo repeats only deletions.
        guard old == nil || old?.kind == new.kind else {
            throw KMSError(
                .invalidRequest,
                "the type of a login method cannot change: remove the method first, or use another name")
        }
        let present = try storedRoles(of: name, tenant: tenant, at: runtime)
        let wanted = new.roles.map(\.name)
        let kept = old == nil ? [] : present.filter(wanted.contains)
        let added = wanted.filter { !kept.contains($0) }
        let dropped = present.filter { !wanted.contains($0) }
        guard added.count + dropped.count <= LoginLimits.rolesOfMethod else {
            throw KMSError(
                .invalidRequest,
                "one put adds and removes at most \(LoginLimits.rolesOfMethod) roles in all: make it in two steps"
            )
        }
        let row = LoginMethodRow(document: document)
        let isUnchanged = stored?.value.body == row.body && added.isEmpty && dropped.isEmpty
        transaction.summary = .named(isUnchanged ? .loginMethodUnchanged : .loginMethodStored, name)
        guard !isUnchanged else { return [] }
        try transaction.put(row, tenant: tenant, name: name)
        try delete(roles: dropped, of: name, tenant: tenant, in: &transaction)
        for role in added {
            try credentials.checkMayHaveCredentials(
                TenantPrincipal(.role, named: role, of: tenant), at: transaction.runtime)
            try transaction.put(LoginRoleRow(), tenant: tenant, name: LoginRoleRow.name(method: name, role: role))
        }
        let keepsFetchedKeys = old?.keySource == new.keySource && old?.issuer == new.issuer
        if !keepsFetchedKeys, try transaction.read(LoginKeysRow.self, tenant: tenant, name: name) != nil {
            try transaction.delete(LoginKeysRow.self, tenant: tenant, name: name)
        }
        return present.filter { !kept.contains($0) }
    }

    private func warnings(about method: LoginMethod, of tenant: TenantName, at runtime: PlacementRuntime)
        throws(KMSError) -> [String]
    {
        let stored = Set(runtime.view.policies.policies.map(\.name))
        var warnings: [String] = []
        var principals: [String] = []
        for role in method.roles {
            let missing = (role.policies ?? []).filter { !stored.contains($0) }
            warnings += missing.map { "role \(role.name) names the policy \($0), which does not exist" }
            principals.append(try TenantPrincipal(.role, named: role.name, of: tenant).uri(in: credentials.trustDomain))
        }
        return warnings + PolicyService(core: core).warnings(aboutNew: principals, in: runtime.name)
    }

    private func checkRoom(in tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) {
        let kind = try core.resourceCatalog.kind(of: LoginMethodRow.self)
        guard runtime.view.resourceCount(of: kind.number, tenant: tenant) < LoginLimits.methodsOfTenant else {
            throw KMSError(
                .quotaExceeded, "a tenant has at most \(LoginLimits.methodsOfTenant) login methods: remove one first")
        }
    }

    private func storedRoles(of method: String, tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError)
        -> [String]
    {
        let prefix = LoginRoleRow.name(method: method, role: "")
        let rows = try ResourceTable(of: runtime, at: core).list(
            LoginRoleRow.self, tenant: tenant, prefix: prefix, limit: LoginLimits.rolesOfMethod)
        return rows.map { String($0.id.name.dropFirst(prefix.count)) }
    }

    private func delete(
        roles: [String], of method: String, tenant: TenantName, in transaction: inout ResourceTransaction
    ) throws(KMSError) {
        for role in roles {
            try transaction.delete(
                LoginRoleRow.self, tenant: tenant, name: LoginRoleRow.name(method: method, role: role))
        }
    }

    private func described(_ name: String, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError)
        -> StoredLoginMethod
    {
        guard let method = try method(name, of: tenant, at: runtime) else {
            throw KMSError.noLoginMethod(of: tenant, in: runtime.name)
        }
        return try withRemovedRoles(method, at: runtime)
    }

    private func withRemovedRoles(_ method: StoredLoginMethod, at runtime: PlacementRuntime) throws(KMSError)
        -> StoredLoginMethod
    {
        let present = try storedRoles(of: method.name, tenant: method.tenant, at: runtime)
        var method = method
        method.removedRoles = method.definition.roles.map(\.name).filter { !present.contains($0) }
        return method
    }

    private static func fetchedKeys(in keySet: [UInt8]) throws(KMSError) -> WebKeySet {
        guard keySet.count <= LoginLimits.fetchedKeySetBytes else {
            throw KMSError(.invalidRequest, "a key set has at most \(LoginLimits.fetchedKeySetBytes) bytes")
        }
        do {
            return try WebKeySet(parsing: keySet)
        } catch {
            throw KMSError(.invalidRequest, "\(error); the stored keys stay in force")
        }
    }
}

extension KMSError {
    static let noLoginRole = KMSError(
        reason: .notFound(.resource(kind: LoginRoleRow.kindName)), "the login method has no such role")

    static func noLoginMethod(of tenant: TenantName, in placement: PlacementName) -> KMSError {
        KMSError(
            reason: .notFound(.resource(kind: LoginMethodRow.kindName)),
            "\(placement)/\(tenant) has no such login method")
    }
}
