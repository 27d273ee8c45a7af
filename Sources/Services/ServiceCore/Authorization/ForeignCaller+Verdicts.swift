import Bytes
package import KeyModel

/// What a partner of one placement makes of the chain of a connection.
package enum ChainVerdict: Equatable, Sendable {
    case accepted
    case refused
    /// The partner has got other certificates for the authority's key since the handshake, which must be repeated.
    case outdated
}

/// Two placements can have different certificates for one key, each with its own constraints, so the key of an
/// authority does not tell whether a placement accepts a chain. A handshake therefore adds a mark for each partner that
/// it has asked to the caller's `authorities`. No mark looks like the fingerprint of a key.
extension Partner {
    fileprivate static let refusalPrefix = "refused:"

    /// Says that this partner's certificates for a key have accepted the chain. It stays true while the partner's other
    /// authorities are renewed.
    package func markOfAcceptance(under key: String) -> String? {
        let certificates = authorities.filter { $0.key == key }.flatMap(\.certificate)
        return Self.mark("accepted:", of: certificates)
    }

    /// Says that this partner has refused the chain. It covers the whole row, because the cause can be anywhere in it.
    package var markOfRefusal: String? { Self.mark(Self.refusalPrefix, of: body) }

    /// Nil if the library fails.
    private static func mark(_ prefix: String, of bytes: [UInt8]) -> String? {
        guard let digest = try? sha256(of: bytes) else { return nil }
        return prefix + Hexadecimal.encode(digest)
    }
}

extension ForeignCaller {
    /// The verdict of a partner at a date.
    package func verdict(of partner: Partner, at now: Int64) -> ChainVerdict {
        guard partner.vouches(for: self, at: now) else { return .refused }
        // Few connections have a refusal, and the others need not hash the whole row for each call.
        if authorities.contains(where: { $0.hasPrefix(Partner.refusalPrefix) }) {
            guard let mark = partner.markOfRefusal, !authorities.contains(mark) else { return .refused }
        }
        for authority in partner.authorities where now < authority.expiresAt && authorities.contains(authority.key) {
            if let mark = partner.markOfAcceptance(under: authority.key), authorities.contains(mark) {
                return .accepted
            }
        }
        return .outdated
    }
}
