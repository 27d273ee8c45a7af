package import AccessOperations
import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// What the holder of a token asks for its child. Times are in seconds, and zero stands for the default.
package struct ChildTokenRequest: Sendable {
    /// Empty for the policies of the parent.
    package var policies: [String] = []
    package var ttl: Int64 = 0
    package var explicitMaximum: Int64 = 0
    package var period: Int64 = 0
    package var uses = 0
    package var isRenewable = true
    package var isBatch = false
    package var displayName = ""
    package var metadata: [MetadataEntry] = []

    package init() {}
}

/// The tokens that need no login: children, and the tokens of users.
extension TokenService {
    /// Makes a token of the same principal, which ends with its parent.
    package func createChild(of parent: Token, _ request: ChildTokenRequest, in context: RequestContext)
        async throws(KMSError) -> IssuedToken
    {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await admit(to: parent.tenant, in: parent.placement, call: &call)
            try core.throttle(tenant: parent.tenant, key: nil, now: monotonicNow(), call: &call)
            let ownName = parent.row.origin.principal.name
            // A replica that has not heard of a policy of this name would leave the child with all rights.
            if request.policies.contains(ownName) { try await core.quorumRead(of: runtime, in: context) }
            let stored = runtime.view.policies.policies
            let narrowing = try TokenNarrowing(
                asked: request.policies, parent: parent.narrowing, ownName: ownName,
                exists: { name in stored.contains { $0.name == name } })
            var row = try childRow(of: parent, request)
            row.narrowing = narrowing.policies
            let secret = try TokenSecret.random(in: runtime.name, at: core)
            var issued = try await ResourceTable(of: runtime, at: core).writeOnce("create token", call: &call) {
                transaction in
                transaction.summary = .event(.childTokenCreated)
                return try issue(row, as: secret, at: runtime, in: &transaction)
            }
            let seconds = issued.lease.seconds
            let isCapped = seconds < (request.period == 0 ? request.ttl : request.period)
            issued.lease.warnings = narrowing.warnings + (isCapped ? [TokenLifetime.warning(cappedTo: seconds)] : [])
            let secondsOfParent = parent.secondsLeft(at: row.createdAt)
            if parent.expiresAt != nil, secondsOfParent < seconds {
                issued.lease.warnings.append("the token ends with its parent, which has \(secondsOfParent)s left")
            }
            return issued
        }
    }

    private func childRow(of parent: Token, _ request: ChildTokenRequest) throws(KMSError) -> TokenRow {
        guard !parent.countsUses else {
            throw KMSError(.invalidRequest, "restricted use token cannot generate child tokens")
        }
        guard parent.row.depth < LoginLimits.ancestors else {
            throw KMSError(.quotaExceeded, "a token has at most \(LoginLimits.ancestors) ancestors")
        }
        guard request.displayName.utf8.count <= LoginLimits.nameBytes else {
            throw KMSError(.invalidRequest, "display_name has at most \(LoginLimits.nameBytes) bytes")
        }
        try LoginLimits.check(request.metadata)
        let lifetime = TokenLifetime.granted(
            ttl: request.ttl, period: request.period, explicitMaximum: request.explicitMaximum,
            isRenewable: request.isRenewable && !request.isBatch)
        var row = TokenRow(
            origin: parent.row.origin, createdAt: core.wallClock(), lifetime: lifetime, path: "auth/token/create")
        row.kind = request.isBatch ? .batch : .service
        row.parent = parent.digest
        row.depth = parent.row.depth + 1
        row.certificate = parent.row.certificate
        row.usesLeft = try LoginLimits.uses(request.uses)
        row.displayName = request.displayName.isEmpty ? "token" : "token-\(request.displayName)"
        row.metadata = request.metadata
        return row
    }

    /// Makes the secret of a new credential a token. This is an entry of its own, because approvers sign the entry of
    /// the credential before its secret is drawn.
    package func activate(_ credential: Credential, secret digits: String, of scope: String, in context: RequestContext)
        async throws(KMSError) -> TokenSecret
    {
        try await core.serve(.manageCredentials, in: context) { call in
            let runtime = try await credentials.admit(toTenant: scope, call: &call).runtime
            let secret = TokenSecret(digits: digits, in: runtime.name)
            let digest = try SecretDigest.of(secret.text)
            try await ResourceTable(of: runtime, at: core).writeOnce("activate token", call: &call) { transaction in
                transaction.summary = .named(.credentialTokenStored, "\(credential.id)")
                guard try transaction.read(UserTokenRow.self, tenant: nil, name: digest) == nil else { return }
                try transaction.put(
                    UserTokenRow(credential), tenant: nil, name: digest, expiresAt: credential.expiresAt)
            }
            return secret
        }
    }
}
