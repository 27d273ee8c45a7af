/// A node's key for what outsiders verify: Ed25519 and ML-DSA-65, both of which a forger has to break.
package final class HybridSigningKey: Sendable, Redacted {
    /// PKCS #8 of Ed25519 up to the seed (RFC 8410).
    private static let classicalPrefix: [UInt8] = [
        0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
    ]

    private let keys: [any PrivateKey]
    /// The two SubjectPublicKeyInfos, one behind the other.
    package let publicKeys: [UInt8]

    /// The same seed gives the same keys.
    package init(seed: borrowing SecretBytes) throws(CryptoError) {
        keys = [
            try Self.derive(.ed25519, prefix: Self.classicalPrefix, label: "ed25519", from: seed),
            try Self.derive(
                .postQuantum(.mlDSA65), prefix: PostQuantumScheme.mlDSA65.privatePrefix, label: "ml-dsa-65",
                from: seed),
        ]
        publicKeys = try keys[0].publicKey().encoded() + keys[1].publicKey().encoded()
    }

    /// The two signatures, one behind the other. `purpose` keeps them from counting for anything else.
    package func sign(_ message: [UInt8], purpose: String) throws(CryptoError) -> [UInt8] {
        let input = HybridSignature.input(message, purpose)
        return try keys[0].sign(input) + keys[1].sign(input)
    }

    private static func derive(
        _ type: KeyType, prefix: [UInt8], label: String, from seed: borrowing SecretBytes
    ) throws(CryptoError) -> any PrivateKey {
        let input = CounterKDF.fixedInput(label: "claviger/node signing/1/\(label)", context: [], count: 32)
        let derived = try DerivedSecret.make(seed, fixedInput: input, count: 32)
        let material = try derived.withUnsafeBytes { derived throws(CryptoError) in
            try SecretBytes(count: prefix.count + derived.count) { output throws(CryptoError) in
                output.copyBytes(from: prefix)
                UnsafeMutableRawBufferPointer(rebasing: output[prefix.count...]).copyMemory(from: derived)
            }
        }
        return try type.privateKey(SharedSecret(material))
    }
}

/// Verifies what a `HybridSigningKey` signed.
package enum HybridSignature {
    private static let classicalKeySize = 44
    private static let classicalSignatureSize = 64

    /// Whether both signatures hold.
    package static func isValid(
        _ signature: [UInt8], of message: [UInt8], purpose: String, by publicKeys: [UInt8]
    ) -> Bool {
        let parts = [
            (KeyType.ed25519, publicKeys.prefix(classicalKeySize), signature.prefix(classicalSignatureSize)),
            (
                .postQuantum(.mlDSA65), publicKeys.dropFirst(classicalKeySize),
                signature.dropFirst(classicalSignatureSize)
            ),
        ]
        return parts.allSatisfy { type, key, signature in
            (try? KeyType.publicKey(parsing: Array(key), as: type).isValid(
                Array(signature), of: input(message, purpose)))
                == true
        }
    }

    fileprivate static func input(_ message: [UInt8], _ purpose: String) -> SignatureInput {
        SignatureInput(Array(purpose.utf8) + [0] + message)
    }
}
