package import KeyCrypto

extension PrivateKeyInfo {
    /// The SHA-256 of the RSAPrivateKey of PKCS #1 inside stored material. A parser would copy the key out of locked
    /// memory, so this only checks and skips what stands before it.
    package static func digestOfRSAPrivateKey(in material: SharedSecret) throws(CryptoError) -> [UInt8] {
        let failure = CryptoError.libraryFailure("the digest of an RSA key")
        guard let algorithm = try? KeyAlgorithm.rsa().encoded() else { throw failure }
        let fields = DERElement.integer([0]) + algorithm
        // For every size of key, the sequence and the octet string each have a tag and a length of four bytes together.
        let keySize = material.count - fields.count - 8
        guard keySize > 0 else { throw failure }
        let inner = fields + DERElement.head(0x04, count: keySize)
        let head = DERElement.head(0x30, count: inner.count + keySize) + inner
        let digest = material.withUnsafeBytes { bytes -> [UInt8]? in
            guard bytes.starts(with: head) else { return nil }
            return try? SHA256Digest.hash(contentsOf: UnsafeRawBufferPointer(rebasing: bytes.dropFirst(head.count)))
        }
        guard let digest else { throw failure }
        return digest
    }
}
