package import Files
package import FoundationEssentials
import SwiftASN1
import X509

/// The authorities of a partner, which count for its trust domain alone.
extension TrustBundle {
    /// Reads certificates in DER.
    package init(der certificates: [[UInt8]]) throws(LocatedError) {
        guard let parsed = try? certificates.map({ try Certificate(derEncoded: $0) }) else {
            throw LocatedError("", "the certificate of an authority cannot be read")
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
                    "the authority \(anchor) is in this node's ca.pem, or was issued by one there, so it can issue any "
                        + "identity of this federation: a partner requires authorities of its own")
            }
        }
        if let other = foreignAuthorities(to: trustDomain).first {
            throw LocatedError("", "the authority \(other) does not belong to the trust domain \(trustDomain)")
        }
        if let end = anchors.map(\.ends).max(), end <= now {
            throw LocatedError("", "the last of the authorities expired on \(end.timestampText): ask for current ones")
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
