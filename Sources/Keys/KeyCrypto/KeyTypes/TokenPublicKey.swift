import COpenSSL

/// The public half of an RSA key pair in a token. Unlike a key of the service it also encrypts by OAEP with SHA-1,
/// which is all that some tokens decrypt.
package struct TokenPublicKey: Sendable {
    /// The hash of OAEP and of its MGF1, by OpenSSL's names.
    package enum Digest: String, Sendable {
        case sha256, sha1
    }

    private let key: EVPKey

    /// Reads a SubjectPublicKeyInfo in DER. Throws `invalidInput` unless it is a sound RSA key of a supported size.
    package init(parsing der: [UInt8]) throws(CryptoError) {
        key = try EVPKey.parse(publicKey: der)
        guard case .rsa = key.type else { throw .unfitKey }
        try key.checkPublicHalf()
    }

    /// RSA-OAEP without a label.
    package func encrypt(_ plaintext: [UInt8], digest: Digest) throws(CryptoError) -> [UInt8] {
        let context = try key.makeContext(
            EVP_PKEY_encrypt_init,
            [("rsa_padding_mode", "oaep"), ("rsa_oaep_md", digest.rawValue), ("rsa_mgf1_md", digest.rawValue)])
        defer { EVP_PKEY_CTX_free(context) }
        var count = Int(key.withPointer { EVP_PKEY_get_size($0) })
        var output = [UInt8](repeating: 0, count: count)
        try require(EVP_PKEY_encrypt(context, &output, &count, plaintext, plaintext.count), "RSA-OAEP")
        return output
    }
}
