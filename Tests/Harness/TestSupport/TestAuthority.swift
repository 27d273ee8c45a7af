import Crypto
package import FoundationEssentials
import SwiftASN1
package import Transport
import X509

/// A certificate authority for tests only.
package struct TestAuthority: Sendable {
    private let key = P256.Signing.PrivateKey()
    private let certificate: Certificate

    package init() throws {
        let name = try DistinguishedName { CommonName("test authority") }
        certificate = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: .init(key.publicKey),
            notValidBefore: Date() - 3600, notValidAfter: Date() + 86_400, issuer: name, subject: name,
            signatureAlgorithm: .ecdsaWithSHA256,
            extensions: try Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: nil))
                Critical(KeyUsage(keyCertSign: true))
            }, issuerPrivateKey: .init(key))
    }

    /// PEM texts of a leaf with these URI names, valid between two times that are counted in seconds from now.
    package func pem(
        _ uris: [String], from begin: TimeInterval = -3600, until end: TimeInterval = 86_400
    ) throws -> (ca: String, certificate: String, key: String) {
        let leafKey = P256.Signing.PrivateKey()
        let leaf = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: .init(leafKey.publicKey),
            notValidBefore: Date() + begin, notValidAfter: Date() + end, issuer: certificate.subject,
            subject: try DistinguishedName { CommonName("leaf") }, signatureAlgorithm: .ecdsaWithSHA256,
            extensions: try Certificate.Extensions {
                Critical(BasicConstraints.notCertificateAuthority)
                SubjectAlternativeNames(uris.map { .uniformResourceIdentifier($0) } + [.dnsName("localhost")])
            }, issuerPrivateKey: .init(key))
        return (
            try certificate.serializeAsPEM().pemString, try leaf.serializeAsPEM().pemString, leafKey.pemRepresentation
        )
    }

    /// The same as credentials of a client or server.
    package func issue(
        _ uris: String..., from begin: TimeInterval = -3600, until end: TimeInterval = 86_400
    ) throws -> TLSCredentials {
        let pem = try pem(uris, from: begin, until: end)
        return try TLSCredentials(
            caPEM: Array(pem.ca.utf8), certificatePEM: Array(pem.certificate.utf8), keyPEM: Array(pem.key.utf8))
    }
}
