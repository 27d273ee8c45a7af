import Bytes
import Crypto
package import Files
package import FoundationEssentials
import SwiftASN1
package import X509

/// The authorities that somebody trusts, and which of them stands behind a certificate.
package struct TrustBundle: Sendable, Equatable {
    /// One trusted authority.
    package struct Anchor: Sendable, Equatable, CustomStringConvertible {
        package let certificate: Certificate
        /// Its own, narrowed by those above it in the bundle.
        package let scope: AuthorityScope
        /// The fingerprint of its key.
        package let key: String

        package var ends: Date { certificate.notValidAfter }
        /// As `EU/1f2e3d4c`.
        package var description: String { "\(scope)/\(key.dropFirst(KeyFingerprint.prefix.count).prefix(8))" }
    }

    /// In the order of the file, each once.
    package let anchors: [Anchor]

    package init(_ certificates: [Certificate]) {
        var seen: Set<Certificate> = []
        let all = certificates.filter { seen.insert($0).inserted }
        anchors = all.map { certificate in
            var reached = [certificate]
            var rest = all.filter { $0 != certificate }
            var scope = AuthorityScope.federation
            while let current = reached.popLast() {
                scope = scope.narrowed(by: AuthorityScope(current))
                reached += rest.filter(current.isSigned)
                rest.removeAll(where: reached.contains)
            }
            return Anchor(certificate: certificate, scope: scope, key: KeyFingerprint.of(certificate.publicKey))
        }
    }

    /// Reads a PEM text; `path` names it in errors.
    package init(pem: String, path: String) throws(LocatedError) { self.init(try CertificateFile.all(pem, path: path)) }

    package init(path: String) throws(LocatedError) { self.init(try CertificateFile.read(path)) }

    package var certificates: [Certificate] { anchors.map(\.certificate) }

    /// The text of `ca.pem`.
    package func pem() throws(LocatedError) -> String { try CertificateFile.pem(certificates) }

    /// These authorities, then the others.
    package func adding(_ other: TrustBundle) -> TrustBundle { TrustBundle(certificates + other.certificates) }

    /// Only some of the authorities.
    package func filter(_ isKept: (Anchor) -> Bool) -> TrustBundle {
        TrustBundle(anchors.filter(isKept).map(\.certificate))
    }

    /// Whether an authority with this key is among them.
    package func contains(key: String) -> Bool { anchors.contains { $0.key == key } }

    /// The authority whose signature a certificate bears. Names and key ids, which an issuer chooses, prove nothing.
    package func issuer(of leaf: Certificate) -> Anchor? {
        let issuers = anchors.filter { leaf.isSigned(by: $0.certificate) }
        return issuers.first { $0.scope != .federation } ?? issuers.first
    }

    /// The same for a certificate in DER.
    package func issuer(ofDER bytes: [UInt8]) -> Anchor? { (try? Certificate(derEncoded: bytes)).flatMap(issuer) }

    /// The scope behind a certificate that TLS has verified against this bundle. Without an issuer here it came by
    /// intermediates, from any of the authorities: that is enough only if none of them is confined.
    package func scope(behind issuer: Anchor?) -> AuthorityScope {
        issuer?.scope ?? (anchors.allSatisfy { $0.scope == .federation } ? .federation : .nobody)
    }
}

/// The name of a public key: `sha256:` and the hash of its SubjectPublicKeyInfo (RFC 7469, section 2.4). The hash of a
/// certificate would not do: its holder can change an ECDSA signature into another valid one.
package enum KeyFingerprint {
    package static let prefix = "sha256:"

    /// Of a SubjectPublicKeyInfo in DER.
    package static func of(der: [UInt8]) -> String { prefix + Hexadecimal.encode(SHA256.hash(data: der)) }

    /// Of a key that was parsed, and so can be written.
    package static func of(_ key: Certificate.PublicKey) -> String {
        of(der: (try? key.serializeAsPEM().derBytes) ?? [])
    }
}
