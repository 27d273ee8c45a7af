package import Files
package import FoundationEssentials
import SwiftASN1
import X509

/// The authorities of a partner, which count for its trust domain alone.
extension TrustBundle {
    /// Reads certificates in DER.
    package init(der certificates: [[UInt8]]) throws(LocatedError) {
        guard let parsed = try? certificates.map({ try Certificate(derEncoded: $0) }) else {
            throw LocatedError(
                "",
                "the certificate of an authority cannot be read: it must be in X.509, with an RSA key of at least "
                    + "2,048 bits, or a key of P-256, P-384, P-521 or Ed25519")
        }
        self.init(parsed)
    }

    /// Throws unless these authorities can be those of a partner with this trust domain, beside our `own`.
    package func checkAsPartner(of trustDomain: String, beside own: TrustBundle, now: Date = Date())
        throws(LocatedError)
    {
        for anchor in anchors {
            guard anchor.certificate.isAuthority else {
                throw LocatedError(
                    "", "the certificate with the key \(anchor.key) is not that of an authority: ask for the ca.pem")
            }
            // The TLS library would let it issue our own names, whatever the partner's row says.
            guard !own.contains(key: anchor.key), own.issuer(of: anchor.certificate) == nil else {
                throw LocatedError(
                    "",
                    "the authority \(anchor.key) is in this node's ca.pem, or was issued by one there, so it can issue "
                        + "any identity of this federation: a partner requires authorities of its own")
            }
        }
        for anchor in anchors {
            guard let other = anchor.namedDomains.first(where: { $0 != trustDomain }) else { continue }
            throw LocatedError(
                "", "the authority \(anchor.key) of \(other) does not belong to the trust domain \(trustDomain)")
        }
        if let end = anchors.map(\.ends).max(), end <= now {
            throw LocatedError("", "the last of the authorities expired on \(end.timestampText): ask for current ones")
        }
        if let start = anchors.filter({ $0.ends > now }).map(\.certificate.notValidBefore).min(), start > now {
            throw LocatedError(
                "",
                "none of the authorities is valid before \(start.timestampText), and this node's clock shows "
                    + "\(now.timestampText): ask for a file that also has the present one")
        }
    }

    /// The first time from `now` on at which none of these certificates is valid. They are in DER.
    package static func firstGap(in certificates: [[UInt8]], from now: Date) -> Date {
        let parsed = certificates.compactMap { try? Certificate(derEncoded: $0) }
        return parsed.sorted { $0.notValidBefore < $1.notValidBefore }.reduce(now) { end, next in
            next.notValidBefore <= end ? max(end, next.notValidAfter) : end
        }
    }

    /// The authorities that a partner is to trust: all but those that name another trust domain.
    package func shownToPartners(of trustDomain: String) -> TrustBundle {
        filter { $0.namedDomains.allSatisfy { $0 == trustDomain } }
    }
}

extension TrustBundle.Anchor {
    /// The certificate in DER.
    package func der() throws(LocatedError) -> [UInt8] {
        guard let bytes = try? certificate.serializeAsPEM().derBytes else {
            throw LocatedError("", "the authority \(self) cannot be encoded")
        }
        return bytes
    }
}
