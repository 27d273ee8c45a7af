package import Files
package import FoundationEssentials
package import Identity
package import Topology
package import X509

/// Whom an authority's identities trust, and which certificates it renews.
extension CertificateAuthority {
    /// The file with the federation's other authorities.
    static func trustedPath(in directory: String) -> String { "\(directory)/trusted.pem" }

    static func trusted(in directory: String) throws(LocatedError) -> TrustBundle {
        let path = trustedPath(in: directory)
        return TextFile.exists(path) ? try TrustBundle(path: path) : TrustBundle([])
    }

    /// The authorities that the one in a directory hands out. Needs no private key.
    package static func bundle(in directory: String) throws(LocatedError) -> TrustBundle {
        try TrustBundle(path: "\(directory)/ca.pem").adding(trusted(in: directory))
    }

    /// Changes which authorities the one in a directory hands out. Needs no private key.
    package static func changeTrust(
        in directory: String, _ change: (TrustBundle) -> TrustBundle
    ) throws(LocatedError) -> TrustBundle {
        try DirectoryMutex.hold(directory) { () throws(LocatedError) in
            let own = try TrustBundle(path: "\(directory)/ca.pem")
            let former = own.adding(try trusted(in: directory))
            let bundle = change(former)
            guard bundle != former else { return bundle }
            guard own.anchors.allSatisfy({ bundle.contains(key: $0.key) }) else {
                throw LocatedError(directory, "an authority cannot stop trusting itself")
            }
            try PrivateFile.write(try bundle.pem(), to: trustedPath(in: directory), mode: 0o644, replacing: true)
            return bundle
        }
    }

    /// What an identity gets as `ca.pem`, this authority first. A workload of one jurisdiction does not get those of
    /// the others: it cannot know regions but from nodes, and would take whatever they certify for a node of its own.
    package func bundle(for identity: SPIFFEID) -> TrustBundle {
        let callsAllNodes = identity.nodeName != nil || identity.isSigner || identity.segments.first == "operator"
        guard scope.jurisdiction != nil, !callsAllNodes else { return bundle }
        return bundle.filter { $0.scope == scope || $0.scope == .federation }
    }

    /// A new certificate with the name and key of one that this authority issued, or a trusted one of no smaller scope.
    /// Else an authority could have any name of its invention confirmed by another jurisdiction.
    ///
    /// - Parameters:
    ///   - hostNames: nil for those of the former certificate.
    ///   - days: nil for as many as the former certificate had, but at most `longest`.
    package func renew(
        _ former: Certificate, hostNames: HostNames? = nil, days: Int? = nil, longest: Int = 3650, now: Date = Date()
    ) throws(LocatedError) -> Certificate {
        let summary = CertificateSummary(former)
        guard let identity = summary.identity, !summary.isAuthority, !identity.isSigner else {
            throw LocatedError("", "the certificate belongs to neither a node nor a caller" + summary.remarkOnURIs)
        }
        guard let issuer = bundle.issuer(of: former) else {
            throw LocatedError(
                "", "\(identity) was not issued by an authority that this authority trusts; see 'claviger ca trust'")
        }
        guard issuer.scope == scope || issuer.scope == .federation else {
            throw LocatedError(
                "", "\(identity) was issued by the authority for \(issuer.scope), but this authority is for \(scope)")
        }
        let term = Int((summary.notAfter.timeIntervalSince(summary.notBefore) / 86_400).rounded())
        // A term that the end of its authority has cut says nothing of what was wanted.
        let usual = summary.notAfter < issuer.ends ? max(1, term) : max(365, term)
        return try sign(
            former.publicKey, as: identity, hostNames: hostNames ?? summary.hostNames,
            days: days ?? min(usual, longest), now: now)
    }
}
