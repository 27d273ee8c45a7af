import SwiftASN1
import X509

extension TrustBundle {
    /// The key of the authority that vouches for a TLS client's certificate now (RFC 5280, section 6), or nil.
    /// It is for a port at which the TLS library verifies nothing. The certificates are in DER.
    package func authority(ofClient leaf: [UInt8], through intermediates: [[UInt8]]) async -> String? {
        await path(ofClient: leaf, through: intermediates)?.key
    }

    /// As above, with the keys of the intermediates on the path, and the scope that they and the authority leave.
    package func path(ofClient leaf: [UInt8], through intermediates: [[UInt8]]) async
        -> (key: String, intermediates: [String], scope: AuthorityScope)?
    {
        guard let leaf = try? Certificate(derEncoded: leaf) else { return nil }
        var verifier = Verifier(rootCertificates: CertificateStore(certificates)) {
            RFC5280Policy()
            ClientUsePolicy()
        }
        let others = CertificateStore(intermediates.compactMap { try? Certificate(derEncoded: $0) })
        let result = await verifier.validate(leaf: leaf, intermediates: others)
        guard case .validCertificate(let path) = result else { return nil }
        let key = KeyFingerprint.of(path.root.publicKey)
        let scopes = anchors.filter { $0.key == key }.map(\.scope) + path.dropFirst().map(AuthorityScope.init)
        let between = path.dropFirst().dropLast().map { KeyFingerprint.of($0.publicKey) }
        return (key, between, scopes.reduce(.federation) { $0.narrowed(by: $1) })
    }
}

extension TrustBundle.Anchor {
    /// Why `path(ofClient:through:)` finds no path to this authority at any time; nil if it can find one.
    package var obstacleToClients: String? {
        let known = RFC5280Policy().verifyingCriticalExtensions + ClientUsePolicy().verifyingCriticalExtensions
        if let unknown = certificate.extensions.first(where: { $0.critical && !known.contains($0.oid) }) {
            return "its critical extension \(unknown.oid) is not supported"
        }
        guard (try? ClientUsePolicy.maySignCertificates(certificate)) == true else {
            return "it may not sign certificates"
        }
        guard let constraints = try? certificate.extensions.nameConstraints else { return nil }
        let isSupported = (constraints.permittedSubtrees + constraints.excludedSubtrees).allSatisfy { name in
            switch name {
            case .dnsName, .ipAddress, .uniformResourceIdentifier: true
            default: false
            }
        }
        return isSupported ? nil : "only name constraints on URIs, DNS names and IP addresses are supported"
    }
}

/// What the TLS library requires of a client's path at the other ports, and `RFC5280Policy` leaves out.
private struct ClientUsePolicy: VerifierPolicy {
    let verifyingCriticalExtensions: [ASN1ObjectIdentifier] = [
        .X509ExtensionID.extendedKeyUsage, .X509ExtensionID.subjectAlternativeName,
    ]

    func chainMeetsPolicyRequirements(chain: UnverifiedCertificateChain) -> PolicyEvaluationResult {
        // An authority of the bundle is trusted for clients whatever its extended key usage says.
        let isForClients = (try? chain.dropLast().allSatisfy(Self.allowsClients)) == true
        let isIssuedRightly = (try? chain.dropFirst().allSatisfy(Self.maySignCertificates)) == true
        return isForClients && isIssuedRightly ? .meetsPolicy : .failsToMeetPolicy(reason: "not made for this use")
    }

    private static func allowsClients(_ certificate: Certificate) throws -> Bool {
        try certificate.extensions.extendedKeyUsage?.contains(.clientAuth) ?? true
    }

    static func maySignCertificates(_ certificate: Certificate) throws -> Bool {
        try certificate.isAuthority && certificate.extensions.keyUsage?.keyCertSign ?? true
    }
}
