package import Files
import FoundationEssentials
import Identity
import SwiftASN1
package import Topology
package import X509

/// Shows that whoever has the key of a certificate wants one name for the key of one certificate request.
///
/// The proof is part of a message and not of the TLS handshake, so the signer's port trusts no further authority.
package struct MachineProof: Sendable {
    /// One for each type of key. A key accepts only its own.
    private static let algorithms: [Certificate.SignatureAlgorithm] = [
        .ecdsaWithSHA256, .sha256WithRSAEncryption, .ed25519,
    ]

    /// In DER.
    package let certificate: [UInt8]
    package let signature: [UInt8]

    package init(certificate: [UInt8], signature: [UInt8]) {
        self.certificate = certificate
        self.signature = signature
    }

    /// Signs a request in PEM with the key of a certificate. The two files may be the same.
    package init(signing request: String, for identity: SPIFFEID, certificateFile: String, keyFile: String)
        throws(LocatedError)
    {
        let text = try TextFile.read(certificateFile, limit: CertificateFile.limit, droppingMark: true)
        let document = (try? CertificateFile.documents(in: text))?.first { $0.discriminator == "CERTIFICATE" }
        guard let document, let parsed = try? Certificate(pemDocument: document) else {
            throw LocatedError(certificateFile, "this is not a certificate in PEM")
        }
        let keyText = try TextFile.read(keyFile, limit: CertificateFile.limit, droppingMark: true)
        let key = try CertificateFile.privateKey(keyText, path: keyFile) { try Certificate.PrivateKey(pemDocument: $0) }
        guard key.publicKey == parsed.publicKey else {
            throw LocatedError(keyFile, "the key does not belong to \(certificateFile)")
        }
        let message = Self.message(request, identity)
        let signatures = Self.algorithms.compactMap { try? key.sign(bytes: message, signatureAlgorithm: $0) }
        guard let signature = signatures.first else { throw LocatedError(keyFile, "the key cannot sign") }
        self.init(certificate: document.derBytes, signature: signature.rawRepresentation)
    }

    /// The certificate, if its key has signed this request for this name. Nobody has verified its issuer yet.
    package func signer(of request: String, for identity: SPIFFEID) -> Certificate? {
        guard let parsed = try? Certificate(derEncoded: certificate) else { return nil }
        let message = Self.message(request, identity)
        let isSigned = Self.algorithms.contains {
            parsed.publicKey.isValidSignature(signature, for: message, signatureAlgorithm: $0)
        }
        return isSigned ? parsed : nil
    }

    /// The key also signs in TLS, whose messages never begin like this. A SPIFFE ID has no zero byte.
    private static func message(_ request: String, _ identity: SPIFFEID) -> [UInt8] {
        Array("claviger-machine-proof-1\0\(identity.uri)\0\(request)".utf8)
    }
}
