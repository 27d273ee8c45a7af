import Sovereignty

/// What every command carries. All that is not decided by the rows enters here or in the body, before the log.
package struct CommandHeader: Hashable, Sendable {
    /// Milliseconds since 1970 by the proposer's clock. Apply never lets time run back.
    package var proposedAt: Int64
    /// SPIFFE id of the caller, for the audit record.
    package var principal: String
    /// Makes the command safe to repeat.
    package var idempotency: Idempotency?
    /// The generation that the key or policy must have for the command to be carried out; zero for any. From feature
    /// level `guardedCommands` on.
    package var expectedGeneration: UInt64
    /// The audit record of the call, which decides nothing; empty for none. From feature level `keyLifecycle` on.
    package var auditRecord: [UInt8] = []
    /// The key that the body's name stood for when the caller was authorized. From feature level `transitKeys` on.
    package var expectedKey: KeyID?
    /// The Kubernetes clusters whose records a floor or a destruction disregards. From feature level `clusterRecords`
    /// on.
    package var overriddenClusters: [String] = []
    /// Whether a floor or a destruction disregards caches that may still seal. From feature level `cachedDataKeys` on.
    package var evenIfCached = false

    package init(
        proposedAt: Int64, principal: String, idempotency: Idempotency? = nil, expectedGeneration: UInt64 = 0
    ) {
        self.proposedAt = proposedAt
        self.principal = principal
        self.idempotency = idempotency
        self.expectedGeneration = expectedGeneration
    }

    var problem: Refusal? {
        guard proposedAt >= 0 else { return Refusal(.timeBefore1970) }
        guard NameRules.isPrintable(principal, 1...PrincipalPattern.longest) else {
            return Refusal(.malformedCaller, .count(PrincipalPattern.longest))
        }
        guard let idempotency else { return nil }
        guard (1...Idempotency.longest).contains(idempotency.key.count) else {
            return Refusal(.idempotencyKeyLength, .count(Idempotency.longest))
        }
        return (1...Idempotency.longest).contains(idempotency.requestDigest.count)
            ? nil : Refusal(.requestDigestLength, .count(Idempotency.longest))
    }
}

/// A caller's promise that requests with one key are one request.
package struct Idempotency: Hashable, Sendable {
    /// Longest key and digest, in bytes.
    package static let longest = 64

    /// Chosen by the caller; his own only, since records are kept per principal.
    package var key: [UInt8]
    /// Digest of what the caller asked. Not of the command: a repeated request draws new ids and wraps.
    package var requestDigest: [UInt8]

    package init(key: [UInt8], requestDigest: [UInt8]) {
        self.key = key
        self.requestDigest = requestDigest
    }
}
