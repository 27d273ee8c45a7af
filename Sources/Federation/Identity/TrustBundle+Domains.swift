package import Files
import Topology
import X509

/// Which trust domain a trusted authority is of. TLS lets every trusted authority issue every name, so the authority
/// of another domain could make itself an operator of ours.
extension TrustBundle {
    /// Each authority that names another trust domain, as `all/1f2e3d4c of partner.example`. One that names none, as
    /// a company's root, is not among them.
    package func foreignAuthorities(to trustDomain: String) -> [String] {
        anchors.compactMap { anchor in
            anchor.namedDomains.first { $0 != trustDomain }.map { "\(anchor) of \($0)" }
        }
    }

    /// Throws if these authorities would bring one of another trust domain into the present bundle.
    package func checkMayJoin(_ present: TrustBundle, of trustDomain: String, source: String) throws(LocatedError) {
        let unknown = filter { !present.contains(key: $0.key) }
        guard let foreign = unknown.foreignAuthorities(to: trustDomain).first else { return }
        throw LocatedError(
            source,
            "the authority \(foreign) does not belong to \(trustDomain), and could issue any identity here, including "
                + "an operator's; admit its callers with 'claviger partner add', or give them identities of this trust "
                + "domain with 'claviger ca issue' or 'claviger ca sign'")
    }
}

extension TrustBundle.Anchor {
    /// The trust domains of its SPIFFE URIs. Scheme and host have no case (RFC 3986, section 6.2.2.1).
    var namedDomains: [String] {
        let scheme = "spiffe://"
        return certificate.alternativeNames.compactMap { name in
            guard case .uniformResourceIdentifier(let uri) = name, uri.lowercased().hasPrefix(scheme) else {
                return nil
            }
            let domain = uri.lowercased().dropFirst(scheme.count).prefix { $0 != "/" }
            return SPIFFEID.isTrustDomain(String(domain)) ? String(domain) : "a malformed trust domain"
        }
    }
}
