import COpenSSL

extension EVPKey: PrivateKey, PublicKey {
    private typealias Options = [(name: String, value: String)]

    /// Longest result of any operation, in bytes.
    private var outputSize: Int { Int(withPointer { EVP_PKEY_get_size($0) }) }

    func publicKey() -> any PublicKey { self }

    // MARK: Signatures

    func sign(_ input: SignatureInput) throws(CryptoError) -> [UInt8] {
        var count = outputSize
        var signature = [UInt8](repeating: 0, count: count)
        if type == .ed25519 {
            let message = try input.wholeMessage()
            guard let context = EVP_MD_CTX_new() else { throw .libraryFailure("EVP_MD_CTX_new") }
            defer { EVP_MD_CTX_free(context) }
            try require(withPointer { EVP_DigestSignInit(context, nil, nil, nil, $0) }, "Ed25519")
            try require(EVP_DigestSign(context, &signature, &count, message, message.count), "Ed25519")
        } else {
            guard input.saltLength != .any else {
                throw .invalidInput("the salt length auto is for verifying; to sign, give a number of bytes")
            }
            let (digest, options) = try prepare(input)
            let context = try makeContext(EVP_PKEY_sign_init, options)
            defer { EVP_PKEY_CTX_free(context) }
            try require(EVP_PKEY_sign(context, &signature, &count, digest, digest.count), "signature")
        }
        signature.removeLast(signature.count - count)
        guard case .ellipticCurve(let curve) = type, curve == .secp256k1 || input.format == .raw else {
            return signature
        }
        let numbers = try ECDSASignature(der: signature)
        if curve == .secp256k1 { try numbers.lowerS(for: self) }
        return input.format == .raw ? try numbers.raw(size: curve.size) : try numbers.der()
    }

    func isValid(_ signature: [UInt8], of input: SignatureInput) throws(CryptoError) -> Bool {
        if type == .ed25519 {
            let message = try input.wholeMessage()
            guard let context = EVP_MD_CTX_new() else { throw .libraryFailure("EVP_MD_CTX_new") }
            defer { EVP_MD_CTX_free(context) }
            try require(withPointer { EVP_DigestVerifyInit(context, nil, nil, nil, $0) }, "Ed25519")
            return succeeds(EVP_DigestVerify(context, signature, signature.count, message, message.count))
        }
        let (digest, options) = try prepare(input)
        // OpenSSL takes a PSS signature without its leading zeros, which RFC 8017 does not.
        if case .rsa = type, signature.count != outputSize { return false }
        var signature = signature
        if case .ellipticCurve(let curve) = type, input.format == .raw {
            guard signature.count == 2 * curve.size else { return false }
            signature = try ECDSASignature(raw: signature).der()
        }
        let context = try makeContext(EVP_PKEY_verify_init, options)
        defer { EVP_PKEY_CTX_free(context) }
        return succeeds(EVP_PKEY_verify(context, signature, signature.count, digest, digest.count))
    }

    private func prepare(_ input: SignatureInput) throws(CryptoError) -> (digest: [UInt8], options: Options) {
        let hash =
            input.hash ?? (type == .ellipticCurve(.p521) ? .sha512 : type == .ellipticCurve(.p384) ? .sha384 : .sha256)
        if case .rsa = type { try input.requireRawFormat() }
        let padding: Options =
            switch (type, input.padding) {
            case (.rsa, .pkcs1): [("rsa_padding_mode", "pkcs1")]
            case (.rsa, _): [("rsa_padding_mode", "pss"), ("rsa_pss_saltlen", try salt(input.saltLength, for: hash))]
            case (.ellipticCurve, nil): []
            case (.ellipticCurve, _): throw .invalidInput("only RSA signatures have a padding")
            default: throw .unfitKey
            }
        let isPSS = padding.contains { $0.value == "pss" }
        guard isPSS || input.saltLength == nil else { throw .invalidInput("only signatures of RSA-PSS have a salt") }
        guard !input.isDigest || input.bytes.count == hash.size else {
            throw .invalidInput("a digest of \(hash.rawValue) has \(hash.size) raw bytes, not \(input.bytes.count)")
        }
        return (input.isDigest ? input.bytes : try hash.digest(of: input.bytes), [("digest", hash.rawValue)] + padding)
    }

    /// The length of the salt of PSS, in OpenSSL's words.
    private func salt(_ length: SignatureInput.SaltLength?, for hash: HashAlgorithm) throws(CryptoError) -> String {
        guard case .bytes(let count) = length ?? .bytes(hash.size) else { return "auto" }
        let longest = outputSize - hash.size - 2
        guard (0...longest).contains(count) else {
            throw .invalidInput("with this key and \(hash.rawValue), a salt has 0 to \(longest) bytes")
        }
        return "\(count)"
    }

    // MARK: RSA-OAEP

    func encrypt(_ plaintext: SharedSecret, hash: OAEPHash) throws(CryptoError) -> [UInt8] {
        let context = try makeContext(EVP_PKEY_encrypt_init, try oaep(hash))
        defer { EVP_PKEY_CTX_free(context) }
        var count = outputSize
        let limit = count - 2 * hash.size - 2
        guard plaintext.count > 0 else { throw .plaintextEmpty }
        guard plaintext.count <= limit else { throw .plaintextTooLarge(limit: limit) }
        var output = [UInt8](repeating: 0, count: count)
        let status = plaintext.withUnsafeBytes { EVP_PKEY_encrypt(context, &output, &count, $0.baseAddress, $0.count) }
        try require(status, "RSA-OAEP")
        return output
    }

    func decrypt(_ ciphertext: [UInt8], hash: OAEPHash) throws(CryptoError) -> SharedSecret {
        let context = try makeContext(EVP_PKEY_decrypt_init, try oaep(hash))
        defer { EVP_PKEY_CTX_free(context) }
        guard ciphertext.count == outputSize else { throw .ciphertextRejected }
        return try .written(capacity: outputSize, or: .ciphertextRejected) {
            EVP_PKEY_decrypt(context, $0, &$1, ciphertext, ciphertext.count)
        }
    }

    private func oaep(_ hash: OAEPHash) throws(CryptoError) -> Options {
        guard case .rsa = type else { throw .unfitKey }
        return [("rsa_padding_mode", "oaep"), ("rsa_oaep_md", hash.rawValue), ("rsa_mgf1_md", hash.rawValue)]
    }

    // MARK: Shared secrets

    func agree(with peer: any PublicKey) throws(CryptoError) -> SharedSecret {
        guard let peer = peer as? EVPKey, peer.type == type else { throw .unfitKey }
        let context = try makeContext(EVP_PKEY_derive_init)
        defer { EVP_PKEY_CTX_free(context) }
        let unsound = CryptoError.invalidInput("the peer's public key is not sound")
        guard succeeds(peer.withPointer { EVP_PKEY_derive_set_peer(context, $0) }) else { throw unsound }
        return try .written(capacity: outputSize, or: unsound) { EVP_PKEY_derive(context, $0, &$1) }
    }

    func encapsulate() throws(CryptoError) -> (secret: SharedSecret, ciphertext: [UInt8]) { throw .unfitKey }

    func decapsulate(_ ciphertext: [UInt8]) throws(CryptoError) -> SharedSecret { throw .unfitKey }
}
