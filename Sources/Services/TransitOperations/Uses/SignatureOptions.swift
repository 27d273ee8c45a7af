package import KeyCrypto
import KeyModel
import SwiftASN1

/// How a caller wants to sign or verify. Clients send options of other key types too, and those are ignored.
package struct SignatureOptions: Sendable {
    /// The salt of RSA-PSS.
    package enum SaltLength: Hashable, Sendable {
        /// Signs with a salt as long as the hash, and verifies any.
        case automatic
        case ofHash
        case bytes(Int)
    }

    package var hash = DigestAlgorithm.sha256
    package var isPrehashed = false
    /// Nil for a word that names no padding, which only RSA keys refuse.
    package var padding: SignatureInput.Padding? = .pss
    package var saltLength = SaltLength.automatic
    /// Whether an ECDSA signature consists of r and s, as in a JWS.
    package var isRaw = false

    package init() {}

    /// What a key of this type signs or verifies.
    func input(_ bytes: [UInt8], for type: KeyType, isVerifying: Bool) throws(KMSError) -> SignatureInput {
        switch type {
        case .ellipticCurve:
            return SignatureInput(bytes, isDigest: isPrehashed, hash: try signatureHash(), format: isRaw ? .raw : .der)
        case .rsa:
            guard let padding else { throw KMSError(.invalidRequest, "signature_algorithm must be pss or pkcs1v15") }
            var input = SignatureInput(bytes, isDigest: isPrehashed, hash: try signatureHash(), padding: padding)
            if padding == .pss, case .bytes(let count) = saltLength { input.saltLength = .bytes(count) }
            if padding == .pss, saltLength == .automatic, isVerifying { input.saltLength = .any }
            return input
        case .postQuantum where isPrehashed:
            throw KMSError(.invalidRequest, "prehashed is not supported for ML-DSA, which signs the message itself")
        default:
            // Vault gives Ed25519 the input as it is, whatever the options say.
            return SignatureInput(bytes)
        }
    }

    /// A caller who has forgotten `marshaling_algorithm` must not be told that the signature is wrong.
    func requireForm(of signature: [UInt8], for type: KeyType) throws(KMSError) {
        guard case .ellipticCurve = type, !isRaw, (try? DER.parse(signature))?.identifier != .sequence else { return }
        throw KMSError(
            .invalidRequest,
            "supplied signature is invalid: it is not ASN.1; for r and s, set marshaling_algorithm to jws")
    }

    private func signatureHash() throws(KMSError) -> HashAlgorithm {
        guard let found = hash.signatureHash else {
            throw KMSError(.invalidRequest, "unsupported hash algorithm: signatures use sha2-256, sha2-384 or sha2-512")
        }
        return found
    }
}
