import KeyCrypto
package import KeyModel

extension KMSError {
    /// The one error for every reason to refuse a ciphertext itself.
    package static let ciphertextRejected = KMSError(.ciphertextRejected, "the ciphertext is refused")

    /// What a caller is told of an error of the primitives. A `KMSError` stays as it is.
    package init(fromCrypto error: any Error) {
        self =
            switch error as? CryptoError {
            case .plaintextEmpty: KMSError(.invalidRequest, "the plaintext is empty")
            case .plaintextTooLarge(let limit): KMSError(.invalidRequest, "the plaintext exceeds \(limit) bytes")
            case .invalidInput(let what): KMSError(.invalidRequest, what)
            case .ciphertextRejected: KMSError.ciphertextRejected
            default: error as? KMSError ?? KMSError(.internalError, "the cryptographic library failed", cause: error)
            }
    }
}

/// SHA-256, with the error that a caller gets if the library fails.
package func sha256(of bytes: [UInt8]) throws(KMSError) -> [UInt8] {
    do {
        return try SHA256Digest.hash(bytes)
    } catch {
        throw KMSError(.internalError, "the cryptographic library failed", cause: error)
    }
}
