import Audit
import Crypto
import FoundationEssentials
package import KeyModel
package import ServiceCore

/// Answers that are kept back behind a token for one use.
extension TokenService {
    /// Stores the answer to a request of `path`. The wrapping token outlives the creator's token, but not its
    /// credential or role. Rate limits must not refuse the answer to a request that has had its effect.
    package func wrap(
        _ answer: [UInt8], to path: String, forSeconds seconds: Int64, by creator: Token, isRateLimited: Bool = false,
        in context: RequestContext
    ) async throws(KMSError) -> IssuedToken {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await admit(to: creator.tenant, in: creator.placement, call: &call)
            if isRateLimited { try core.throttle(tenant: creator.tenant, key: nil, now: monotonicNow(), call: &call) }
            guard answer.count <= LoginLimits.wrappedAnswerBytes else {
                throw KMSError(
                    .invalidRequest,
                    "the request was carried out, but an answer of more than \(LoginLimits.wrappedAnswerBytes) bytes "
                        + "cannot be wrapped")
            }
            let life = min(UInt32(clamping: seconds), LoginLimits.longestLife)
            var row = TokenRow(
                origin: creator.row.origin, createdAt: core.wallClock(), lifetime: .fixed(seconds: life), path: path)
            row.kind = .wrapping
            row.narrowing = []
            row.usesLeft = 1
            row.certificate = creator.row.certificate
            let secret = try TokenSecret.random(in: runtime.name, at: core)
            let digest = try SecretDigest.of(secret.text)
            let sealed = try Self.seal(answer, under: secret)
            return try await ResourceTable(of: runtime, at: core).writeOnce("wrap", call: &call) { transaction in
                let issued = try issue(row, as: secret, at: runtime, in: &transaction)
                try transaction.put(
                    WrappedAnswerRow(), tenant: creator.tenant, name: digest, storedBody: .replaced(sealed),
                    expiresAt: issued.lease.token.expiresAt)
                transaction.summary = .named(.answerWrapped, issued.lease.token.accessor)
                return issued
            }
        }
    }

    /// Gives the answer out, and deletes it. Of all calls for one token, at most one gets it.
    package func unwrap(_ token: Token, secret: TokenSecret, in context: RequestContext) async throws(KMSError)
        -> [UInt8]
    {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await admit(to: token.tenant, in: token.placement, call: &call)
            let digest = try SecretDigest.of(secret.text)
            let table = ResourceTable(of: runtime, at: core)
            await uses.enter(digest)
            defer { uses.leave(digest) }
            return try await table.writeOnce("unwrap", call: &call) { transaction in
                guard let stored = try transaction.read(WrappedAnswerRow.self, tenant: token.tenant, name: digest),
                    let sealed = try await Self.storedAnswer(of: stored.resource, in: table)
                else { throw KMSError.invalidWrappingToken }
                try delete(token, digest: digest, in: &transaction)
                transaction.summary = .named(.answerUnwrapped, token.accessor)
                return try Self.open(sealed, under: secret)
            }
        }
    }

    /// Nil if another call has deleted the answer meanwhile. Nothing ever replaces one.
    private static func storedAnswer(of resource: Resource, in table: ResourceTable) async throws(KMSError) -> [UInt8]?
    {
        do throws(KMSError) {
            return try await table.storedBody(of: resource)
        } catch {
            guard error.code == .stale else { throw error }
            return nil
        }
    }

    // MARK: Encryption

    /// No node stores the token, so no disk opens the answer.
    private static func key(of secret: TokenSecret) -> SymmetricKey {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: Array(secret.text.utf8)), info: Array("claviger wrapped answer".utf8),
            outputByteCount: 32)
    }

    private static func seal(_ answer: [UInt8], under secret: TokenSecret) throws(KMSError) -> [UInt8] {
        guard let sealed = try? AES.GCM.seal(answer, using: key(of: secret)).combined else {
            throw KMSError(.internalError, "the cryptographic library failed")
        }
        return Array(sealed)
    }

    private static func open(_ sealed: [UInt8], under secret: TokenSecret) throws(KMSError) -> [UInt8] {
        do {
            return Array(try AES.GCM.open(AES.GCM.SealedBox(combined: sealed), using: key(of: secret)))
        } catch {
            throw KMSError(.corruption, "the wrapped answer cannot be decrypted", cause: error)
        }
    }
}

extension KMSError {
    /// Clients search for this text.
    package static let invalidWrappingToken = KMSError(
        .invalidRequest, "wrapping token is not valid or does not exist")
}
