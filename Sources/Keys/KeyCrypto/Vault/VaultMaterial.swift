import Bytes

/// The material of a version from Vault together with its HMAC key. They are wrapped as one secret, so that turnover,
/// destruction, backup and restore cannot part them. Byte layout: `docs/reference/formats.md`.
package enum VaultMaterial {
    /// The lengths in bytes that Vault's HMAC keys have.
    package static let macKeySizes = 32...512

    private static let format: UInt8 = 1
    private static let headerSize = 3

    /// `macKey` is nil for a version whose material is an HMAC key itself.
    package static func join(_ material: SharedSecret, macKey: SharedSecret?) throws(CryptoError) -> SharedSecret {
        guard let length = UInt16(exactly: material.count), length > 0 else {
            throw .invalidInput("the length of the material")
        }
        let header = [format] + [UInt8](bigEndian: length)
        let end = headerSize + material.count
        let joined = try SecretBytes(count: end + (macKey?.count ?? 0)) { (output) throws(CryptoError) in
            output.copyBytes(from: header)
            material.withUnsafeBytes {
                UnsafeMutableRawBufferPointer(rebasing: output[headerSize..<end]).copyMemory(from: $0)
            }
            macKey?.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: output[end...]).copyMemory(from: $0) }
        }
        return SharedSecret(joined)
    }

    /// The HMAC key is the material itself where the secret has no other one. Throws `wrapRejected`.
    package static func split(_ joined: SharedSecret) throws(CryptoError) -> (
        material: SharedSecret, macKey: SharedSecret
    ) {
        try joined.withUnsafeBytes { (bytes) throws(CryptoError) -> (material: SharedSecret, macKey: SharedSecret) in
            var reader = ByteReader(bytes)
            guard reader.integer(UInt8.self) == format, let length = reader.integer(UInt16.self), length > 0,
                let first = reader.raw(Int(length))
            else { throw .wrapRejected }
            let material = SharedSecret(try SecretBytes(copying: first))
            guard !reader.isAtEnd else { return (material, material) }
            let rest = UnsafeRawBufferPointer(rebasing: bytes[reader.offset...])
            return (material, SharedSecret(try SecretBytes(copying: rest)))
        }
    }

    /// The HMAC key of a version that was generated here and is no HMAC key itself.
    package static func derivedMACKey(from material: SharedSecret) throws(CryptoError) -> SharedSecret {
        let input = CounterKDF.fixedInput(label: "claviger/transit hmac/1", context: [], count: HMACSHA256.size)
        return SharedSecret(try DerivedSecret.make(material.bytes, fixedInput: input, count: HMACSHA256.size))
    }
}
