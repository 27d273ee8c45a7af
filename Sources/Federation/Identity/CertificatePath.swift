import FoundationEssentials
import X509

/// The path from a certificate over intermediates to a trusted authority, as a TLS peer builds it. An authority is
/// trusted as it is, whoever issued it.
struct CertificatePath {
    let leaf: Certificate
    let intermediates: [Certificate]
    let authorities: [Certificate]

    /// Why no peer would accept the certificate at a time; nil if one can. `authorityPath` names the file of the
    /// authorities.
    func problem(at now: Date, authorityPath: String) -> String? {
        Self.usageProblem(of: leaf) ?? issuerProblem(at: now, authorityPath: authorityPath)
    }

    /// The same, whatever the certificate may be used for.
    func issuerProblem(at now: Date, authorityPath: String) -> String? {
        if isComplete(where: { $0.isAuthority && Self.term($0).contains(now) }) { return nil }
        guard isComplete(where: \.isAuthority) else { return "was not issued by an authority in \(authorityPath)" }
        let outdated = (intermediates + authorities).filter { $0.isAuthority && !Self.term($0).contains(now) }
        let ends = outdated.map(\.notValidAfter).min() ?? leaf.notValidAfter
        return ends <= now
            ? "was issued by an authority that expired on \(ends.timestampText)"
            : "was issued by an authority that is not valid yet"
    }

    /// Whether each certificate is signed by one of the next ones, up to an authority. Only usable ones count.
    private func isComplete(where isUsable: (Certificate) -> Bool) -> Bool {
        var reached = [leaf]
        var rest = intermediates.filter(isUsable)
        let authorities = authorities.filter(isUsable)
        while let current = reached.popLast() {
            let isIssuer = current.isSigned
            if authorities.contains(where: isIssuer) { return true }
            reached += rest.filter(isIssuer)
            rest.removeAll(where: isIssuer)
        }
        return false
    }

    private static func term(_ certificate: Certificate) -> Range<Date> {
        certificate.notValidBefore..<max(certificate.notValidBefore, certificate.notValidAfter)
    }

    /// A node is a server to some peers and a client to others: what limits the use of its certificate must allow both.
    private static func usageProblem(of leaf: Certificate) -> String? {
        if let usage = try? leaf.extensions.keyUsage, !usage.digitalSignature {
            return "may not be used for TLS: its key usage lacks digitalSignature"
        }
        guard let usages = try? leaf.extensions.extendedKeyUsage else { return nil }
        guard usages.contains(.serverAuth), usages.contains(.clientAuth) else {
            return "may not be used by a node: its extended key usage must include both serverAuth and clientAuth"
        }
        return nil
    }
}
