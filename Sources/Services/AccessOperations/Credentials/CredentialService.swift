import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Creates, lists and revokes credentials. All of that requires `manageCredentials` for the whole placement, because
/// policies can give a tenant's user rights to any key.
package struct CredentialService: Sendable {
    /// Several let a user's clients change over one by one. One audit record lists the revocation of all of them.
    private static let maximumOfUser = 4
    private static let pageSize = 1000

    let core: NodeCore
    package let trustDomain: String

    package init(core: NodeCore, trustDomain: String) {
        self.core = core
        self.trustDomain = trustDomain
    }

    /// Makes a credential for a user of `placement/tenant`. Only a retry of this call gets the secret again.
    package func create(
        _ kind: AccessKeyID.Kind, for name: String, in scope: String, expiresAt: Int64?, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> (credential: Credential, secret: String) {
        try await core.serve(.manageCredentials, in: context) { call in
            let (runtime, user) = try await admit(toUser: name, in: scope, call: &call)
            try checkNew(user, expiresAt: expiresAt, at: runtime)
            let table = ResourceTable(of: runtime, at: core)
            let request = "create credential\0\(kind.rawValue)\0\(user.tenant)\0\(name)\0\(expiresAt ?? 0)"
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                let id = try newID(of: kind, for: user, requester: context.principal, at: runtime)
                guard try transaction.read(AccessKeyRow.self, tenant: nil, name: id.description) == nil else {
                    throw KMSError(.generationConflict, "another call has just created this credential")
                }
                guard try credentials(of: user, in: table).count < Self.maximumOfUser else {
                    throw KMSError(
                        .quotaExceeded, "a user has at most \(Self.maximumOfUser) credentials: revoke one first")
                }
                try transaction.put(AccessKeyRow(user: user), tenant: nil, name: id.description, expiresAt: expiresAt)
                try transaction.put(
                    CredentialRow(issuer: context.principal), tenant: user.tenant,
                    name: CredentialRow.name(user: name, id: id), dataKey: .replaced(table.newDataKey()),
                    expiresAt: expiresAt)
                transaction.summary = .event(.credentialCreated)
            }
            // A retry has drawn another id, and finds the credential of its first attempt by the generation.
            guard
                let made = try credentials(of: user, in: table).first(where: { $0.resource.generation == written.value }
                )
            else {
                throw KMSError(
                    .generationConflict, "the credential was created, and has been revoked or has expired since")
            }
            return (made, try secret(of: made, at: runtime))
        }
    }

    /// One page of the credentials of a placement or a tenant. Unless `name` is empty, only those of that user.
    package func list(in scope: String, of name: String, after token: String, in context: RequestContext)
        async throws(KMSError) -> (credentials: [Credential], next: String?)
    {
        try await core.serve(.manageCredentials, in: context) { call in
            call.record.effect = .read(.listed(.credentials))
            guard name.isEmpty else {
                let (runtime, user) = try await admit(toUser: name, in: scope, call: &call)
                return (try credentials(of: user, in: ResourceTable(of: runtime, at: core)), nil)
            }
            let (runtime, tenant) = try await admit(to: scope, call: &call)
            let table = ResourceTable(of: runtime, at: core)
            let last = ResourceID(kind: try core.resourceCatalog.kind(of: CredentialRow.self).number, path: token)
            guard token.isEmpty || last != nil else { throw KMSError(.invalidRequest, "the page token is malformed") }
            let rows =
                tenant == nil
                ? try table.listAll(CredentialRow.self, after: last, limit: Self.pageSize)
                : try table.list(CredentialRow.self, tenant: tenant, after: last, limit: Self.pageSize)
            return (try rows.map(Credential.init), rows.count == Self.pageSize ? rows.last?.id.path : nil)
        }
    }

    /// Ends one credential of a user, or all if `id` is empty. This never waits for approval.
    package func revoke(
        of name: String, in scope: String, id: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.manageCredentials, in: context) { call in
            let (runtime, user) = try await admit(toUser: name, in: scope, call: &call)
            let table = ResourceTable(of: runtime, at: core)
            let request = "revoke credential\0\(user.tenant)\0\(name)\0\(id)"
            return try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                let doomed = try credentials(of: user, in: table).filter { id.isEmpty || $0.id.description == id }
                guard !doomed.isEmpty else {
                    // Only a transaction that has read something asks the log whether it is a retry.
                    _ = try transaction.read(CredentialRow.self, tenant: user.tenant, name: name)
                    let lacking = id.isEmpty ? "no credential" : "no such credential"
                    throw KMSError(
                        reason: .notFound(.resource(kind: CredentialRow.kindName)),
                        "the user \(name) of \(runtime.name)/\(user.tenant) has \(lacking)")
                }
                for credential in doomed { try delete(credential, in: &transaction) }
                transaction.summary = .event(.credentialRevoked)
            }.token
        }
    }

    // MARK: Steps

    /// Adds the revocation of a credential to a write that its caller has been allowed.
    package func delete(_ credential: Credential, in transaction: inout ResourceTransaction) throws(KMSError) {
        try transaction.delete(CredentialRow.self, tenant: credential.user.tenant, name: credential.resource.id.name)
        try transaction.delete(AccessKeyRow.self, tenant: nil, name: credential.id.description)
    }

    /// Admits a call about the credentials or the login methods of `placement/tenant`.
    package func admit(toTenant scope: String, call: inout Call) async throws(KMSError) -> (
        runtime: PlacementRuntime, tenant: TenantName
    ) {
        let (runtime, tenant) = try await admit(to: scope, call: &call)
        guard let tenant else {
            throw KMSError(.invalidRequest, "a user or a login belongs to a tenant: name it as placement/tenant")
        }
        return (runtime, tenant)
    }

    /// Throws if the principal may have no credentials.
    package func checkMayHaveCredentials(_ user: TenantPrincipal, at runtime: PlacementRuntime) throws(KMSError) {
        let principal = user.uri(in: trustDomain)
        guard mayHaveCredentials(principal, at: runtime) else {
            throw KMSError(.invalidRequest, "\(principal) is revoked or is an operator: choose another name")
        }
    }

    private func admit(to scope: String, call: inout Call) async throws(KMSError) -> (
        runtime: PlacementRuntime, tenant: TenantName?
    ) {
        let target = try AccessTarget(parsing: scope)
        let runtime = try await core.admitToPlacement(target.placement?.rawValue ?? "", call: &call)
        guard target.key == nil else {
            throw KMSError(.invalidRequest, "credentials belong to a tenant, not to a key: name it as placement/tenant")
        }
        call.record.describe(target)
        return (runtime, target.tenant)
    }

    private func admit(toUser name: String, in scope: String, call: inout Call) async throws(KMSError) -> (
        runtime: PlacementRuntime, user: TenantPrincipal
    ) {
        let (runtime, tenant) = try await admit(toTenant: scope, call: &call)
        return (runtime, try TenantPrincipal(.user, named: name, of: tenant))
    }

    private func checkNew(_ user: TenantPrincipal, expiresAt: Int64?, at runtime: PlacementRuntime) throws(KMSError) {
        if let expiresAt, expiresAt <= core.wallClock() || expiresAt >= Milliseconds.latest {
            throw KMSError(.invalidRequest, "the end of a credential must be in the future, and before the year 10000")
        }
        try checkMayHaveCredentials(user, at: runtime)
    }

    private func credentials(of user: TenantPrincipal, in table: ResourceTable) throws(KMSError) -> [Credential] {
        try table.list(CredentialRow.self, tenant: user.tenant, prefix: "\(user.name)/", limit: Self.pageSize).map(
            Credential.init)
    }

    /// Approvers sign the id, so a call that is repeated after an approval takes it from the open request.
    private func newID(
        of kind: AccessKeyID.Kind, for user: TenantPrincipal, requester: String, at runtime: PlacementRuntime
    ) throws(KMSError) -> AccessKeyID {
        let now = core.wallClock()
        for request in runtime.view.approvalRequests where request.requester == requester && request.isOpen(at: now) {
            let name = request.nameOfCreatedResource(kind: CredentialRow.kindName, tenant: user.tenant)
            guard let asked = name.flatMap(CredentialRow.parts(ofName:)), asked.user == user.name else { continue }
            if asked.id.kind == kind, try credential(asked.id, of: kind, at: runtime) == nil { return asked.id }
        }
        return AccessKeyID(kind, random: try core.randomBytes(AccessKeyID.randomLength))
    }
}
