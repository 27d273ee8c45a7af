import COpenSSL
package import KeyCrypto

/// A private key under a passphrase, as the EncryptedPrivateKeyInfo of PKCS #8 (RFC 5958) in DER.
package enum EncryptedKeyFile {
    /// The label of its PEM form.
    package static let pemLabel = "ENCRYPTED PRIVATE KEY"

    /// Whether the bytes have this form.
    package static func isOne(_ der: [UInt8]) -> Bool {
        let file = parse(der)
        defer { X509_SIG_free(file) }
        return file != nil
    }

    /// Encrypts a key in PKCS #8 by PBES2, with scrypt and AES-256-CBC.
    package static func encrypt(_ key: SharedSecret, passphrase: SharedSecret) throws(BackupError) -> [UInt8] {
        let failure = BackupError("OpenSSL cannot encrypt the key")
        // OpenSSL reads no file that asks for 32 MiB, so passes raise the cost instead. Salt and IV are random.
        let scheme = PKCS5_pbe2_set_scrypt(EVP_aes_256_cbc(), nil, 16, nil, 1 << 14, 8, 8)
        let file = X509_SIG_new()
        defer {
            X509_ALGOR_free(scheme)
            X509_SIG_free(file)
            ERR_clear_error()
        }
        guard let scheme, let file,
            let ciphertext = key.withUnsafeBytes({ crypt($0, by: scheme, passphrase: passphrase, isEncrypting: true) })
        else { throw failure }
        var algorithm: UnsafeMutablePointer<X509_ALGOR>?
        var content: UnsafeMutablePointer<ASN1_OCTET_STRING>?
        X509_SIG_getm(file, &algorithm, &content)
        guard X509_ALGOR_copy(algorithm, scheme) == 1,
            ASN1_OCTET_STRING_set(content, ciphertext, Int32(ciphertext.count)) == 1
        else { throw failure }
        var der: UnsafeMutablePointer<UInt8>?
        let count = i2d_X509_SIG(file, &der)
        defer { CRYPTO_free(der, nil, 0) }
        guard count > 0 else { throw failure }
        return Array(UnsafeBufferPointer(start: der, count: Int(count)))
    }

    /// Nil for a wrong passphrase or a damaged file. The format has no tag, so the caller checks that it got a key.
    package static func decrypt(_ der: [UInt8], passphrase: SharedSecret) -> SharedSecret? {
        guard let file = parse(der) else { return nil }
        defer { X509_SIG_free(file) }
        var algorithm: UnsafePointer<X509_ALGOR>?
        var content: UnsafePointer<ASN1_OCTET_STRING>?
        X509_SIG_get0(file, &algorithm, &content)
        guard let algorithm, let content else { return nil }
        let ciphertext = UnsafeRawBufferPointer(start: content.pointee.data, count: Int(content.pointee.length))
        guard var key = crypt(ciphertext, by: algorithm, passphrase: passphrase, isEncrypting: false) else {
            return nil
        }
        defer { key.wipe() }
        return try? SharedSecret(copying: key)
    }

    /// The caller frees the result.
    private static func parse(_ der: [UInt8]) -> OpaquePointer? {
        defer { ERR_clear_error() }
        return der.withUnsafeBufferPointer { bytes in
            var cursor = bytes.baseAddress
            return bytes.isEmpty ? nil : d2i_X509_SIG(nil, &cursor, bytes.count)
        }
    }

    private static func crypt(
        _ input: UnsafeRawBufferPointer, by scheme: UnsafePointer<X509_ALGOR>, passphrase: SharedSecret,
        isEncrypting: Bool
    ) -> [UInt8]? {
        guard let context = EVP_CIPHER_CTX_new() else { return nil }
        defer {
            EVP_CIPHER_CTX_free(context)
            ERR_clear_error()
        }
        let begun = passphrase.withUnsafeBytes { text in
            EVP_PBE_CipherInit(
                scheme.pointee.algorithm, text.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(text.count),
                scheme.pointee.parameter, context, isEncrypting ? 1 : 0)
        }
        guard begun == 1 else { return nil }
        var output = [UInt8](repeating: 0, count: input.count + 2 * Int(EVP_MAX_BLOCK_LENGTH))
        defer { output.wipe() }
        var count: Int32 = 0
        var lastCount: Int32 = 0
        let isDone = output.withUnsafeMutableBufferPointer { buffer -> Bool in
            guard let start = buffer.baseAddress else { return false }
            let source = input.baseAddress?.assumingMemoryBound(to: UInt8.self)
            guard EVP_CipherUpdate(context, start, &count, source, Int32(input.count)) == 1 else { return false }
            return EVP_CipherFinal_ex(context, start + Int(count), &lastCount) == 1
        }
        return isDone ? Array(output.prefix(Int(count + lastCount))) : nil
    }
}
