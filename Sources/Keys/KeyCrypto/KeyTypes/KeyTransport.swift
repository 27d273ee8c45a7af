import COpenSSL

/// Wraps material to a public key, for import and export: an AES key that only the recipient can recover, then the
/// material under that key by AES-KWP (RFC 5649). For RSA the first part is OAEP with SHA-256, which makes the whole
/// CKM_RSA_AES_KEY_WRAP of PKCS #11; for a KEM it is the ciphertext, and the shared secret is the AES key.
package enum KeyTransport {
    /// Throws `invalidInput` unless the recipient is a key of RSA or of a KEM.
    package static func wrap(_ material: SharedSecret, to recipient: any PublicKey) throws(CryptoError) -> [UInt8] {
        _ = try headSize(for: recipient.type)
        guard (1...KeyType.encodingLimit).contains(material.count) else {
            throw .invalidInput("the material of a key has 1 to \(KeyType.encodingLimit) bytes")
        }
        let key: SharedSecret
        let head: [UInt8]
        if case .rsa = recipient.type {
            key = try KeyType.aes256.generate()
            head = try recipient.encrypt(key, hash: .sha256)
        } else {
            (key, head) = try recipient.encapsulate()
        }
        return try head + kwp(material, key: key, isWrapping: true).revealed()
    }

    /// Every reason to refuse the wrap is `ciphertextRejected`.
    package static func unwrap(
        _ wrapped: [UInt8], with wrappingKey: SharedSecret, of type: KeyType
    ) throws(CryptoError) -> SharedSecret {
        let size = try headSize(for: type)
        guard (16...KeyType.encodingLimit + 8).contains(wrapped.count - size) else { throw .ciphertextRejected }
        let recipient = try type.privateKey(wrappingKey)
        let head = Array(wrapped[..<size])
        let key =
            if case .rsa = type { try recipient.decrypt(head, hash: .sha256) } else { try recipient.decapsulate(head) }
        guard [16, 24, 32].contains(key.count) else { throw .ciphertextRejected }
        return try kwp(SharedSecret(copying: Array(wrapped[size...])), key: key, isWrapping: false)
    }

    private static func headSize(for type: KeyType) throws(CryptoError) -> Int {
        if case .rsa(let bits) = type { return bits / 8 }
        if case .postQuantum(let scheme) = type, let size = scheme.sizes.ciphertext { return size }
        throw .invalidInput("keys are wrapped to a public key of RSA, ML-KEM or X-Wing")
    }

    private static func kwp(_ input: SharedSecret, key: SharedSecret, isWrapping: Bool) throws(CryptoError)
        -> SharedSecret
    {
        let cipher = EVP_CIPHER_fetch(nil, "AES-\(key.count * 8)-WRAP-PAD", nil)
        let context = EVP_CIPHER_CTX_new()
        defer {
            EVP_CIPHER_CTX_free(context)
            EVP_CIPHER_free(cipher)
        }
        guard cipher != nil, context != nil else { throw .libraryFailure("AES-KWP is missing") }
        try require(
            key.withUnsafeBytes { EVP_CipherInit_ex2(context, cipher, $0.baseAddress, nil, isWrapping ? 1 : 0, nil) },
            "AES-KWP")
        let failure: CryptoError = isWrapping ? .libraryFailure("AES-KWP") : .ciphertextRejected
        return try .written(capacity: input.count + 16, or: failure) { output, count in
            var written: Int32 = 0
            let status = input.withUnsafeBytes {
                EVP_CipherUpdate(context, output, &written, $0.baseAddress, Int32($0.count))
            }
            count = Int(written)
            return min(status, written)
        }
    }
}
