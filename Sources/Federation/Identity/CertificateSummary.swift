package import Files
package import FoundationEssentials
package import Topology
package import X509

/// What a certificate says: who, and until when. Says nothing about whether it can be trusted.
package struct CertificateSummary: Sendable, Equatable {
    /// The one SPIFFE ID; `nil` if there is no URI name, or several. Names of other kinds may stand beside it
    /// (X509-SVID standard, section 2).
    package let identity: SPIFFEID?
    /// All URI names, whether they are SPIFFE IDs or not.
    private let uris: [String]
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
        self.uris = uris
        identity = uris.count == 1 ? try? SPIFFEID(uris[0]) : nil
    }

    /// The one SPIFFE ID. Throws the rule that the certificate's names break; `path` names it in errors.
    package func requireIdentity(path: String) throws(LocatedError) -> SPIFFEID {
        if let identity { return identity }
        let cause = uris.isEmpty ? ": it has no URI name, such as spiffe://keys.example/workload/till" : remarkOnURIs
        throw LocatedError(path, "the certificate has no SPIFFE ID" + cause)
    }

    /// Ends a message with the reason why the URI names give no `identity`. Empty if they do, or if there are none.
    package var remarkOnURIs: String {
        guard let first = uris.first else { return "" }
        guard uris.count == 1 else {
            let shown = uris.prefix(4).map { "'\($0.prefix(256))'" }.joined(separator: ", ")
            return ": a SPIFFE ID counts only as the one URI name, and there are \(uris.count): \(shown)"
        }
        do throws(LocatedError) {
            _ = try SPIFFEID(first)
            return ""
        } catch {
            return ": \(error.problem)"
        }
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
