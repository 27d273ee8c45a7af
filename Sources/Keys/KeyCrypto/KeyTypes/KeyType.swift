import COpenSSL
import Synchronization

/// What a version's material is: the raw bytes of a symmetric key, or a private key as PKCS #8 in DER.
package enum KeyType: Hashable, Sendable {
    case aes256
    case hmac(HashAlgorithm)
    case rsa(bits: Int)
    case ellipticCurve(NamedCurve)
    case ed25519, x25519
    case postQuantum(PostQuantumScheme)
    /// The key of a standard mode of AES. That of `aes256` is the input of a KDF.
    case rawAES(bits: Int)
    /// Bytes that are only kept.
    case secret

    /// Longest encoding of a key that is parsed, in bytes.
    package static let encodingLimit = 8192

    package var isSymmetric: Bool { symmetricSizes != nil }

    /// The lengths of a symmetric key in bytes; a generated key has the shortest.
    private var symmetricSizes: ClosedRange<Int>? {
        switch self {
        case .aes256: 32...32
        case .rawAES(let bits): bits / 8...bits / 8
        case .secret: 1...4096
        case .hmac(let hash): hash.size...128
        case .rsa, .ellipticCurve, .ed25519, .x25519, .postQuantum: nil
        }
    }

    /// New material. RSA takes up to seconds.
    package func generate() throws(CryptoError) -> SharedSecret {
        guard self != .secret else { throw .unfitKey }
        if let symmetricSizes { return SharedSecret(try SystemRandom().secret(symmetricSizes.lowerBound)) }
        if case .postQuantum(let scheme) = self { return try scheme.generate() }
        return try EVPKey.generate(self).privateKeyInfo()
    }

    /// Material from elsewhere as it is stored. Throws `invalidInput` unless it is a sound key of this type.
    package func validated(_ material: SharedSecret) throws(CryptoError) -> SharedSecret {
        if let sizes = symmetricSizes {
            guard !sizes.contains(material.count) else { return material }
            let wanted = sizes.count == 1 ? "\(sizes.lowerBound)" : "\(sizes.lowerBound) to \(sizes.upperBound)"
            throw .invalidInput("the material has \(material.count) bytes, and the algorithm takes \(wanted) raw bytes")
        }
        guard let key = try privateKey(material) as? EVPKey else { return material }
        try key.checkPair()
        return try key.privateKeyInfo()
    }

    /// 32 bytes that tell one material from another and do not reveal it: the SHA-256 of the SubjectPublicKeyInfo, or
    /// for a symmetric key its HMAC-SHA-256 of a fixed text.
    package func fingerprint(of material: SharedSecret) throws(CryptoError) -> [UInt8] {
        if isSymmetric { return try HashAlgorithm.sha256.mac(of: Array("claviger fingerprint".utf8), key: material) }
        return try HashAlgorithm.sha256.digest(of: privateKey(material).publicKey().encoded())
    }

    /// The hash of an HMAC key.
    package func macHash() throws(CryptoError) -> HashAlgorithm {
        guard case .hmac(let hash) = self else { throw .unfitKey }
        return hash
    }

    /// The private key that the material encodes.
    package func privateKey(_ material: SharedSecret) throws(CryptoError) -> any PrivateKey {
        guard !isSymmetric else { throw .invalidInput("a symmetric key is no key pair") }
        if case .postQuantum(let scheme) = self { return try PostQuantumPrivateKey(scheme, material: material) }
        if let parsed = material.parsed.withLock({ $0 }), parsed.type == self { return parsed }
        let parsed = try EVPKey.parse(privateKey: material, as: self)
        material.parsed.withLock { $0 = parsed }
        return parsed
    }

    /// The public half of an RSA key, as the RSAPublicKey of PKCS #1 in DER.
    package func rsaPublicKey(of material: SharedSecret) throws(CryptoError) -> [UInt8] {
        guard case .rsa = self, let key = try privateKey(material) as? EVPKey else { throw .unfitKey }
        return try key.encoded(as: "RSAPublicKey") { i2d_PublicKey($0, &$1) }
    }

    /// Reads a SubjectPublicKeyInfo in DER. Throws `invalidInput` for a key of an unknown or unexpected type.
    package static func publicKey(parsing der: [UInt8], as expected: KeyType? = nil) throws(CryptoError)
        -> any PublicKey
    {
        let key: any PublicKey =
            if let key = PostQuantumPublicKey(der: der) { key } else { try EVPKey.parse(publicKey: der) }
        guard key.type == expected ?? key.type else {
            throw .invalidInput("the public key is of another algorithm or curve")
        }
        try (key as? EVPKey)?.checkPublicHalf()
        return key
    }
}

/// The curves of ECDSA and ECDH, by OpenSSL's names.
package enum NamedCurve: String, Hashable, Sendable, CaseIterable {
    case p256 = "prime256v1"
    case p384 = "secp384r1"
    case p521 = "secp521r1"
    case secp256k1

    /// Length of a coordinate, and of a scalar, in bytes.
    package var size: Int {
        switch self {
        case .p256, .secp256k1: 32
        case .p384: 48
        case .p521: 66
        }
    }
}
