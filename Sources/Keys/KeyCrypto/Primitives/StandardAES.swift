import COpenSSL

/// AES-CBC and AES-GCM as other products do them: with the key as it is, and without a header.
package enum StandardAES: Sendable {
    /// With the padding of PKCS #5. It does not detect changes.
    case cbc
    /// The ciphertext ends with a tag of 16 bytes.
    case gcm(associatedData: [UInt8])

    /// The most bytes of a plaintext, and of associated data.
    package static let maximumBytes = 1 << 20
    private static let blockSize = 16

    package var ivSize: Int { isGCM ? AES256GCM.nonceSize : Self.blockSize }

    /// The key has 16, 24 or 32 bytes.
    package func encrypt(_ plaintext: [UInt8], key: SharedSecret, iv: [UInt8]) throws(CryptoError) -> [UInt8] {
        guard iv.count == ivSize else { throw .invalidInput("the IV must have \(ivSize) bytes") }
        guard plaintext.count <= Self.maximumBytes else { throw .plaintextTooLarge(limit: Self.maximumBytes) }
        let context = try makeContext(key: key, iv: iv, encrypts: true)
        defer { EVP_CIPHER_CTX_free(context) }
        guard let ciphertext = Self.process(plaintext, in: context) else { throw .libraryFailure("AES encryption") }
        guard isGCM else { return ciphertext }
        var tag = [UInt8](repeating: 0, count: AES256GCM.tagSize)
        try require(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(AES256GCM.tagSize), &tag), "GCM tag")
        return ciphertext + tag
    }

    /// Every fault of the ciphertext or the IV is `ciphertextRejected`.
    package func decrypt(_ ciphertext: [UInt8], key: SharedSecret, iv: [UInt8]) throws(CryptoError) -> [UInt8] {
        guard iv.count == ivSize, (Self.blockSize...Self.maximumBytes + Self.blockSize).contains(ciphertext.count)
        else { throw .ciphertextRejected }
        let context = try makeContext(key: key, iv: iv, encrypts: false)
        defer { EVP_CIPHER_CTX_free(context) }
        var body = ciphertext
        if isGCM {
            var tag = Array(body.suffix(AES256GCM.tagSize))
            body.removeLast(AES256GCM.tagSize)
            try require(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(AES256GCM.tagSize), &tag), "GCM tag")
        }
        guard let plaintext = Self.process(body, in: context) else { throw .ciphertextRejected }
        return plaintext
    }

    private var isGCM: Bool { if case .gcm = self { true } else { false } }

    /// A context that has taken in the associated data. The caller frees it.
    private func makeContext(key: SharedSecret, iv: [UInt8], encrypts: Bool) throws(CryptoError) -> OpaquePointer {
        let associatedData: [UInt8] = if case .gcm(let bytes) = self { bytes } else { [] }
        guard associatedData.count <= Self.maximumBytes else {
            throw .invalidInput("the associated data exceeds \(Self.maximumBytes) bytes")
        }
        let name = "AES-\(key.count * 8)-\(isGCM ? "GCM" : "CBC")"
        guard let algorithm = try Algorithms.standardAES[name]?.handle(name) else { throw .unfitKey }
        guard let context = EVP_CIPHER_CTX_new() else { throw .libraryFailure("EVP_CIPHER_CTX_new") }
        var count: Int32 = 0
        let status = key.withUnsafeBytes {
            EVP_CipherInit_ex2(context, algorithm, $0.octets, iv, encrypts ? 1 : 0, nil)
        }
        guard succeeds(status),
            associatedData.isEmpty
                || succeeds(EVP_CipherUpdate(context, nil, &count, associatedData, Int32(associatedData.count)))
        else {
            EVP_CIPHER_CTX_free(context)
            throw .libraryFailure(name)
        }
        return context
    }

    /// Nil if the library refuses the input. What it has written until then is wiped.
    private static func process(_ input: [UInt8], in context: OpaquePointer) -> [UInt8]? {
        var output = [UInt8](repeating: 0, count: input.count + 2 * blockSize)
        var written: Int32 = 0
        var rest: Int32 = 0
        let isDone = output.withUnsafeMutableBytes { bytes in
            (input.isEmpty || succeeds(EVP_CipherUpdate(context, bytes.octets, &written, input, Int32(input.count))))
                && succeeds(EVP_CipherFinal_ex(context, bytes.octets?.advanced(by: Int(written)), &rest))
        }
        guard isDone else {
            output.wipe()
            return nil
        }
        output.removeLast(output.count - Int(written + rest))
        return output
    }
}
