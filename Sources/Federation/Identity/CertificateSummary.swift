package import Files
package import FoundationEssentials
package import Topology
package import X509

/// What a certificate says: who, and until when. Says nothing about whether it can be trusted.
package struct CertificateSummary: Sendable, Equatable {
    /// The one SPIFFE ID; `nil` if there is no URI name, or several. Names of other kinds may stand beside it
    /// (X509-SVID standard, section 2).
    package let identity: SPIFFEID?
    package let hostNames: HostNames
    package let notBefore: Date
    package let notAfter: Date
    package let isAuthority: Bool
    /// The fingerprint of its key.
    package let key: String

    /// Reads a PEM file; intermediates may follow the certificate.
    package init(path: String) throws(LocatedError) {
        try self.init(pem: try TextFile.read(path, limit: CertificateFile.limit), path: path)
    }

    /// Reads the first certificate in a PEM text; `path` names it in errors.
    package init(pem text: String, path: String) throws(LocatedError) {
        self.init(try CertificateFile.all(text, path: path)[0])
    }

    package init(_ certificate: Certificate) {
        notBefore = certificate.notValidBefore
        notAfter = certificate.notValidAfter
        isAuthority = certificate.isAuthority
        key = KeyFingerprint.of(certificate.publicKey)
        let names = certificate.alternativeNames
        hostNames = HostNames(among: names)
        let uris = names.compactMap { if case .uniformResourceIdentifier(let uri) = $0 { uri } else { nil } }
        identity = uris.count == 1 ? try? SPIFFEID(uris[0]) : nil
    }

    /// Why the certificate cannot be used at a time; nil within its term.
    package func problem(at now: Date = Date()) -> String? {
        let clock = "this machine's clock shows \(now.timestampText)"
        if now >= notAfter { return "the certificate expired on \(notAfter.timestampText); \(clock)" }
        guard now < notBefore else { return nil }
        return "the certificate is not valid before \(notBefore.timestampText); \(clock)"
    }

    /// Whether it is time to renew: two thirds of the term are over.
    package func isDue(at now: Date = Date()) -> Bool {
        notAfter.timeIntervalSince(now) <= notAfter.timeIntervalSince(notBefore) / 3
    }

    /// Whole days until the certificate expires, rounded down; negative when it has expired.
    package func daysLeft(at now: Date = Date()) -> Int {
        Int((notAfter.timeIntervalSince(now) / (24 * 3600)).rounded(.down))
    }
}

extension Certificate {
    func isSigned(by other: Certificate) -> Bool {
        other.subject == issuer && other.publicKey.isValidSignature(signature, for: self)
    }

    var alternativeNames: [GeneralName] { (try? extensions.subjectAlternativeNames).map(Array.init) ?? [] }

    /// Whether it may sign other certificates.
    var isAuthority: Bool {
        if case .isCertificateAuthority = try? extensions.basicConstraints { true } else { false }
    }
}
