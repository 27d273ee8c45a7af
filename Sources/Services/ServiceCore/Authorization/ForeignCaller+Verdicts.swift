package import KeyModel

/// What a partner of one placement makes of the chain of a connection.
package enum ChainVerdict: Equatable, Sendable {
    case accepted
    case refused
    /// The partner has got other certificates for the authority's key since the handshake, which must be repeated.
    case outdated
}

/// Two placements can have different certificates for one key, each with its own constraints, so the key of an
/// authority does not tell whether a placement accepts a chain. A handshake therefore records a digest for each partner
/// that it has asked. A digest is nil if the library fails.
extension Partner {
    /// What an acceptance is recorded by. It stays the same while the partner's other authorities are renewed.
    package func digestOfCertificates(for key: String) -> [UInt8]? {
        try? sha256(of: authorities.filter { $0.key == key }.flatMap(\.certificate))
    }

    /// What a refusal is recorded by. It covers the whole row, because the cause can be anywhere in it.
    package var rowDigest: [UInt8]? { try? sha256(of: body) }
}

extension ForeignCaller {
    /// The verdict of a partner at a date.
    package func verdict(of partner: Partner, at now: Int64) -> ChainVerdict {
        guard partner.vouches(for: self, at: now) else { return .refused }
        // Few connections have a refusal, and the others need not hash the whole row for each call.
        if !refusals.isEmpty {
            guard let digest = partner.rowDigest, !refusals.contains(digest) else { return .refused }
        }
        for authority in partner.authorities where now < authority.expiresAt && authorities.contains(authority.key) {
            if let digest = partner.digestOfCertificates(for: authority.key), acceptances.contains(digest) {
                return .accepted
            }
        }
        return .outdated
    }
}
