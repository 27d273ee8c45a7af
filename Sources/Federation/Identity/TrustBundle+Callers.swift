import SwiftASN1
import X509

extension TrustBundle {
    /// The key of the authority that vouches for a TLS client's certificate now (RFC 5280, section 6), or nil.
    /// It is for a port at which the TLS library verifies nothing. The certificates are in DER.
    package func authority(ofClient leaf: [UInt8], through intermediates: [[UInt8]]) async -> String? {
        await path(ofClient: leaf, through: intermediates)?.key
    }

    /// As above, with the scope that the authority and the intermediates leave.
    package func path(ofClient leaf: [UInt8], through intermediates: [[UInt8]]) async
        -> (key: String, scope: AuthorityScope)?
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
        return (key, scopes.reduce(.federation) { $0.narrowed(by: $1) })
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

    private static func maySignCertificates(_ certificate: Certificate) throws -> Bool {
        try certificate.isAuthority && certificate.extensions.keyUsage?.keyCertSign ?? true
    }
}
