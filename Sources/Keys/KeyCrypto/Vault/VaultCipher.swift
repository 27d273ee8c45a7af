import Crypto

/// Opens the ciphertexts of Vault's key type `aes256-gcm96`: a nonce, the encrypted bytes and a tag. Claviger never
/// writes this format.
package enum VaultCipher {
    /// `context` is nil unless the key is derived. Every reason to refuse the ciphertext is `ciphertextRejected`.
    package static func decrypt(
        _ ciphertext: [UInt8], key: SharedSecret, context: [UInt8]?, associatedData: [UInt8]
    ) throws(CryptoError) -> [UInt8] {
        let count = ciphertext.count - AES256GCM.nonceSize - AES256GCM.tagSize
        guard count >= 0, key.count == AES256GCM.keySize else { throw .ciphertextRejected }
        var messageKey = key
        if let context { messageKey = try derive(from: key, context: context) }
        var plaintext = [UInt8](repeating: 0, count: count)
        do throws(CryptoError) {
            try plaintext.withUnsafeMutableBufferPointer { (output) throws(CryptoError) in
                try open(
                    ciphertext, key: messageKey, associatedData: associatedData,
                    into: UnsafeMutableRawBufferPointer(output))
            }
        } catch {
            plaintext.wipe()
            throw error
        }
        return plaintext
    }

    private static func open(
        _ ciphertext: [UInt8], key: SharedSecret, associatedData: [UInt8], into output: UnsafeMutableRawBufferPointer
    ) throws(CryptoError) {
        let cipher = try AES256GCM()
        let body = AES256GCM.nonceSize..<AES256GCM.nonceSize + output.count
        try key.withUnsafeBytes { (key) throws(CryptoError) in
            try ciphertext.withRawBytes { (bytes) throws(CryptoError) in
                try associatedData.withRawBytes { (authenticated) throws(CryptoError) in
                    try cipher.open(
                        key: key, nonce: UnsafeRawBufferPointer(rebasing: bytes[..<body.lowerBound]),
                        authenticated: (authenticated, UnsafeRawBufferPointer(start: nil, count: 0)),
                        ciphertext: UnsafeRawBufferPointer(rebasing: bytes[body]),
                        tag: UnsafeRawBufferPointer(rebasing: bytes[body.upperBound...]), into: output)
                }
            }
        }
    }

    /// HKDF-SHA-256 (RFC 5869) without a salt, with the context as its info.
    private static func derive(from key: SharedSecret, context: [UInt8]) throws(CryptoError) -> SharedSecret {
        let input = key.withUnsafeBytes { SymmetricKey(data: $0) }
        let derived = HKDF<SHA256>.deriveKey(inputKeyMaterial: input, info: context, outputByteCount: key.count)
        let copy = try SecretBytes(count: key.count) { output in
            derived.withUnsafeBytes { output.copyMemory(from: $0) }
        }
        return SharedSecret(copy)
    }
}
