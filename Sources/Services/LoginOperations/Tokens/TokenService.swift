import AccessOperations
import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Finds, makes, renews and ends the tokens of the Vault API.
///
/// No write here takes a caller's idempotency key. Each attempt draws another secret, and the outcome of an earlier
/// attempt would confirm a token that was never stored, or give out one answer twice.
package struct TokenService: Sendable {
    let core: NodeCore
    let credentials: CredentialService
    let uses = UseQueue()
    private let tokensOfTenant: Int

    /// Only tests have another limit.
    package init(core: NodeCore, trustDomain: String, tokensOfTenant: Int = LoginLimits.tokensOfTenant) {
        self.core = core
        self.tokensOfTenant = tokensOfTenant
        credentials = CredentialService(core: core, trustDomain: trustDomain)
    }

    /// The token as this replica has it. Nil if it is unknown, or has ended in any way.
    package func token(_ secret: TokenSecret, at runtime: PlacementRuntime) throws(KMSError) -> Token? {
        guard secret.placement == runtime.name else { return nil }
        let table = ResourceTable(of: runtime, at: core)
        let digest = try SecretDigest.of(secret.text)
        if let user = try table.read(UserTokenRow.self, tenant: nil, name: digest)?.value {
            let token = try userToken(user.credential, at: runtime)
            return token?.row.origin.generation == user.generation ? token : nil
        }
        guard let tenant = try table.read(TokenTenantRow.self, tenant: nil, name: digest)?.value.tenant,
            let stored = try table.read(TokenRow.self, tenant: tenant, name: digest)
        else { return nil }
        return try validToken(stored, at: runtime)
    }

    /// As above for an accessor of a tenant's token.
    func token(accessor: String, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Token? {
        if let id = AccessKeyID(accessor) {
            let token = try userToken(id, at: runtime)
            return token?.tenant == tenant ? token : nil
        }
        guard accessor.utf8.count == SecretDigest.accessorLength else { return nil }
        let table = ResourceTable(of: runtime, at: core)
        guard let stored = try table.list(TokenRow.self, tenant: tenant, prefix: accessor, limit: 1).first else {
            return nil
        }
        return try validToken(stored, at: runtime)
    }

    /// Whether a tenant's token still counts at this replica.
    package func isValid(accessor: String, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Bool
    {
        try token(accessor: accessor, of: tenant, at: runtime) != nil
    }

    // MARK: What a token depends on

    private func userToken(_ id: AccessKeyID, at runtime: PlacementRuntime) throws(KMSError) -> Token? {
        guard let credential = try credentials.credential(id, of: .token, at: runtime) else { return nil }
        let token = Token(credential, in: runtime.name, trustDomain: credentials.trustDomain)
        return credentials.mayHaveCredentials(token.principal, at: runtime) ? token : nil
    }

    func validToken(_ stored: StoredResource<TokenRow>, at runtime: PlacementRuntime) throws(KMSError) -> Token? {
        let row = stored.value
        let token = Token(
            row, digest: stored.id.name, expiresAt: stored.resource.expiresAt, in: runtime.name,
            trustDomain: credentials.trustDomain)
        guard credentials.mayHaveCredentials(token.principal, at: runtime),
            !row.certificate.contains(where: { core.access.isRevoked($0, at: runtime) }),
            try exists(row.origin, at: runtime), try ancestors(of: row, at: runtime, now: core.wallClock()) != nil
        else { return nil }
        return token
    }

    /// Whether the credential or the role is still the one that a token descends from.
    func exists(_ origin: TokenOrigin, at runtime: PlacementRuntime) throws(KMSError) -> Bool {
        let principal = origin.principal
        guard principal.kind == .user else {
            let table = ResourceTable(of: runtime, at: core)
            let generation = try table.generation(ofRole: principal.name, in: origin.source, of: principal.tenant)
            return generation == origin.generation
        }
        guard let id = AccessKeyID(origin.source) else { return false }
        return try credentials.credential(id, of: .token, at: runtime)?.resource.generation == origin.generation
    }

    /// The digests of the stored ancestors. Nil if one of them is gone, or has expired by `now`.
    func ancestors(of row: TokenRow, at runtime: PlacementRuntime, now: Int64) throws(KMSError) -> [String]? {
        let table = ResourceTable(of: runtime, at: core)
        var digests: [String] = []
        var next = row.parent
        while let digest = next {
            let id = try table.id(of: TokenRow.self, tenant: row.origin.principal.tenant, name: digest)
            guard digests.count < LoginLimits.ancestors, let parent = runtime.view.resource(id),
                !parent.isExpired(at: now)
            else { return nil }
            digests.append(digest)
            next = try StoredResource<TokenRow>(parent).value.parent
        }
        return digests
    }

    // MARK: Steps of calls

    /// Admits a call that no policy decides. `rule` names the reason in its record.
    func admit(
        to tenant: TenantName, in placement: PlacementName, by rule: String = "token", call: inout Call
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try await core.enter(.tenant(placement, tenant), call: &call)
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        call.allow(by: rule)
        return runtime
    }

    /// Adds a new token to a write. It shares no row with another write, so concurrent logins never conflict.
    func issue(
        _ row: TokenRow, as secret: TokenSecret, at runtime: PlacementRuntime, in transaction: inout ResourceTransaction
    ) throws(KMSError) -> IssuedToken {
        let tenant = row.origin.principal.tenant
        let kind = try core.resourceCatalog.kind(of: TokenRow.self)
        guard runtime.view.resourceCount(of: kind.number, tenant: tenant) < tokensOfTenant else {
            throw KMSError(
                .quotaExceeded,
                "a tenant has at most \(tokensOfTenant) tokens: revoke some, or give them a shorter ttl")
        }
        let seconds = Int64(row.lifetime.initial)
        let token = try put(
            row, digest: SecretDigest.of(secret.text), expiresAt: row.createdAt + seconds * 1000, in: runtime.name,
            &transaction)
        return IssuedToken(secret: secret, lease: TokenLease(token: token, seconds: seconds))
    }

    func put(
        _ row: TokenRow, digest: String, expiresAt: Int64, in placement: PlacementName,
        _ transaction: inout ResourceTransaction
    ) throws(KMSError) -> Token {
        let tenant = row.origin.principal.tenant
        try transaction.put(row, tenant: tenant, name: digest, expiresAt: expiresAt)
        try transaction.put(TokenTenantRow(tenant: tenant), tenant: nil, name: digest, expiresAt: expiresAt)
        return Token(row, digest: digest, expiresAt: expiresAt, in: placement, trustDomain: credentials.trustDomain)
    }

    func delete(_ token: Token, digest: String, in transaction: inout ResourceTransaction) throws(KMSError) {
        try transaction.delete(TokenRow.self, tenant: token.tenant, name: digest)
        try transaction.delete(TokenTenantRow.self, tenant: nil, name: digest)
        if token.isWrapping { try transaction.delete(WrappedAnswerRow.self, tenant: token.tenant, name: digest) }
    }
}

extension KMSError {
    static let tokenEnded = KMSError(.permissionDenied, "invalid token")
}
