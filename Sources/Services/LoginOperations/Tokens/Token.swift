import AccessOperations
package import KeyModel

/// A token that was valid when it was read.
package struct Token: Sendable {
    package let placement: PlacementName
    /// The SPIFFE id.
    package let principal: String
    /// Names the token without giving it away. For a user's token it is the id of the credential.
    package let accessor: String
    /// Milliseconds since 1970; nil for a user's token without an end.
    package let expiresAt: Int64?
    /// A user's token has no stored row, and this one is made from its credential.
    package let row: TokenRow
    /// The name of the stored row; nil for a user's token.
    let digest: String?

    init(_ row: TokenRow, digest: String, expiresAt: Int64?, in placement: PlacementName, trustDomain: String) {
        self.placement = placement
        self.expiresAt = expiresAt
        self.row = row
        self.digest = digest
        principal = row.origin.principal.uri(in: trustDomain)
        accessor = SecretDigest.accessor(of: digest)
    }

    init(_ credential: Credential, in placement: PlacementName, trustDomain: String) {
        let origin = TokenOrigin(
            principal: credential.user, source: credential.id.description, generation: credential.resource.generation)
        let seconds = credential.expiresAt.map { ($0 - credential.createdAt) / 1000 } ?? 0
        var row = TokenRow(
            origin: origin, createdAt: credential.createdAt, lifetime: .fixed(seconds: UInt32(clamping: seconds)),
            path: "auth/token/credential")
        row.displayName = credential.user.name
        self.placement = placement
        self.row = row
        principal = credential.user.uri(in: trustDomain)
        accessor = origin.source
        expiresAt = credential.expiresAt
        digest = nil
    }

    package var tenant: TenantName { row.origin.principal.tenant }
    /// The policies that alone may allow; nil for all.
    package var narrowing: [String]? { row.narrowing }
    package var countsUses: Bool { row.usesLeft > 0 }
    package var isWrapping: Bool { row.kind == .wrapping }

    /// What clients are shown as the token's policies, in order.
    package var policies: [String] {
        Set([TokenNarrowing.defaultPolicy] + (narrowing ?? [row.origin.principal.name])).sorted()
    }

    /// Rounded up, because zero means that a token has no end. `now` is in milliseconds since 1970.
    package func secondsLeft(at now: Int64) -> Int64 { expiresAt.map { max(1, ($0 - now + 999) / 1000) } ?? 0 }
}

/// A token that a call has made or renewed.
package struct TokenLease: Sendable {
    package let token: Token
    /// For how long the token is valid from the time of the call.
    package let seconds: Int64
    /// Where the caller gets less than was asked for.
    package var warnings: [String] = []
}

/// A new token with its secret, which no later call returns.
package struct IssuedToken: Sendable {
    package let secret: TokenSecret
    package var lease: TokenLease
}
