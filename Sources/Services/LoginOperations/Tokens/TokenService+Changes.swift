import AccessOperations
import Audit
package import KeyModel
package import ServiceCore

/// How a call names the token that it is about.
package enum TokenReference: Sendable {
    /// The caller's own token.
    case own
    /// Whoever has a secret could make the call with it, so it requires no right.
    case secret(TokenSecret)
    /// Requires that the token is the caller's or descends from it, or else `manageCredentials`.
    case accessor(String)
}

/// The calls about a token that exists.
extension TokenService {
    /// The token as it is now. It writes nothing.
    package func lookUp(_ reference: TokenReference, for caller: Token, in context: RequestContext)
        async throws(KMSError) -> Token
    {
        try await core.serve(.useToken, in: context) { call in
            let token = try await find(reference, for: caller, call: &call).token
            call.record.effect = .read(.token(accessor: token.accessor))
            return token
        }
    }

    /// Sets the time that is left anew. `increment` is in seconds, and zero stands for the token's first life.
    package func renew(_ reference: TokenReference, by increment: Int64, for caller: Token, in context: RequestContext)
        async throws(KMSError) -> TokenLease
    {
        try await core.serve(.useToken, in: context) { call in
            let (runtime, token) = try await find(reference, for: caller, call: &call)
            guard let digest = token.digest, token.row.lifetime.isRenewable else {
                let isBatch = token.row.kind == .batch
                throw KMSError(.invalidRequest, isBatch ? "batch tokens cannot be renewed" : "lease is not renewable")
            }
            try core.throttle(tenant: token.tenant, key: nil, now: monotonicNow(), call: &call)
            await uses.enter(digest)
            defer { uses.leave(digest) }
            return try await ResourceTable(of: runtime, at: core).writeOnce("renew token", call: &call) { transaction in
                let now = core.wallClock()
                guard let row = try transaction.read(TokenRow.self, tenant: token.tenant, name: digest)?.value else {
                    throw KMSError.tokenEnded
                }
                let renewal = row.lifetime.renewal(by: increment, createdAt: row.createdAt, now: now)
                let renewed = try put(row, digest: digest, expiresAt: renewal.expiresAt, in: runtime.name, &transaction)
                let seconds = renewed.secondsLeft(at: now)
                transaction.summary = .event(.tokenRenewed)
                return TokenLease(
                    token: renewed, seconds: seconds,
                    warnings: renewal.isCapped ? [TokenLifetime.warning(cappedTo: seconds)] : [])
            }
        }
    }

    /// Ends a token, and with it all that descend from it.
    package func revoke(_ reference: TokenReference, for caller: Token, in context: RequestContext)
        async throws(KMSError)
    {
        try await core.serve(.useToken, in: context) { call in
            let (runtime, token) = try await find(reference, for: caller, call: &call)
            guard token.row.kind != .batch || reference.isAccessor else {
                throw KMSError(.invalidRequest, "batch tokens cannot be revoked, except by their accessor")
            }
            try await ResourceTable(of: runtime, at: core).writeOnce("revoke token", call: &call) { transaction in
                transaction.summary = .event(.tokenRevoked)
                if let digest = token.digest { return try delete(token, digest: digest, in: &transaction) }
                guard let id = AccessKeyID(token.accessor),
                    let credential = try credentials.credential(id, of: .token, at: runtime)
                else { return }
                try credentials.delete(credential, in: &transaction)
            }
        }
    }

    /// Counts one use, and ends the token with its last one. A wrapping token has one use, and its answer goes with it.
    /// Throws `permissionDenied` if other calls have had all uses.
    package func spendUse(of token: Token, in context: RequestContext) async throws(KMSError) {
        guard let digest = token.digest else { return }
        await uses.enter(digest)
        defer { uses.leave(digest) }
        while true {
            do throws(KMSError) {
                return try await countUse(of: token, digest: digest, in: context)
            } catch {
                guard context.allowsRetry(after: error) else { throw error }
            }
        }
    }

    private func countUse(of token: Token, digest: String, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await admit(to: token.tenant, in: token.placement, call: &call)
            try await ResourceTable(of: runtime, at: core).writeOnce("use token", call: &call) { transaction in
                guard let stored = try transaction.read(TokenRow.self, tenant: token.tenant, name: digest) else {
                    throw KMSError.tokenEnded
                }
                var row = stored.value
                guard row.usesLeft > 1 else {
                    transaction.summary = .event(token.isWrapping ? .wrappingTokenMisused : .tokenUsedUp)
                    return try delete(token, digest: digest, in: &transaction)
                }
                row.usesLeft -= 1
                transaction.summary = .event(.tokenUseCounted)
                try transaction.put(row, tenant: token.tenant, name: digest, expiresAt: stored.resource.expiresAt)
            }
        }
    }

    // MARK: Finding the token

    private func find(_ reference: TokenReference, for caller: Token, call: inout Call) async throws(KMSError) -> (
        runtime: PlacementRuntime, token: Token
    ) {
        let runtime = try await admit(to: caller.tenant, in: caller.placement, call: &call)
        switch reference {
        case .own:
            // The call itself may have had the last use.
            guard caller.countsUses else { return (runtime, caller) }
            return (runtime, try token(accessor: caller.accessor, of: caller.tenant, at: runtime) ?? caller)
        case .secret(let secret):
            guard let found = try token(secret, at: runtime), found.tenant == caller.tenant else {
                try call.confirmAbsence(of: "the token", in: runtime.name)
                throw KMSError(.permissionDenied, "bad token")
            }
            return (runtime, found)
        case .accessor(let accessor):
            guard let found = try token(accessor: accessor, of: caller.tenant, at: runtime) else {
                try call.confirmAbsence(of: "the token", in: runtime.name)
                throw KMSError.invalidAccessor
            }
            if try descends(found, from: caller, at: runtime) { return (runtime, found) }
            do throws(KMSError) {
                try core.authorize(AccessTarget(placement: runtime.name), as: .manageCredentials, call: &call)
            } catch {
                throw KMSError.invalidAccessor
            }
            return (runtime, found)
        }
    }

    /// A token also descends from itself.
    private func descends(_ token: Token, from caller: Token, at runtime: PlacementRuntime) throws(KMSError) -> Bool {
        guard let digest = caller.digest else { return token.row.origin == caller.row.origin }
        if token.digest == digest { return true }
        return try ancestors(of: token.row, at: runtime, now: core.wallClock())?.contains(digest) ?? false
    }
}

extension TokenReference {
    fileprivate var isAccessor: Bool { if case .accessor = self { true } else { false } }
}

extension KMSError {
    /// One answer for both causes, so that a caller without the right does not learn which tokens exist.
    fileprivate static let invalidAccessor = KMSError(
        .permissionDenied,
        "invalid accessor: there is no such token, or it does not descend from the caller's and the caller lacks "
            + "manageCredentials")
}
