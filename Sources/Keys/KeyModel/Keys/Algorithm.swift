/// What a key is made of. The raw values are shown to callers; rows hold the position in this list, so it only grows at
/// its end.
package enum Algorithm: String, Hashable, Sendable, CaseIterable {
    case aes256 = "aes-256"
    case ed25519
    case ecdsaP256 = "ecdsa-p256"
    case ecdsaP384 = "ecdsa-p384"
    case ecdsaP521 = "ecdsa-p521"
    case ecdsaSecp256k1 = "ecdsa-secp256k1"
    case rsa2048 = "rsa-2048"
    case rsa3072 = "rsa-3072"
    case rsa4096 = "rsa-4096"
    case mlDSA65 = "ml-dsa-65"
    case mlDSA87 = "ml-dsa-87"
    case hmacSHA256 = "hmac-sha256"
    case hmacSHA384 = "hmac-sha384"
    case hmacSHA512 = "hmac-sha512"
    case ecdhP256 = "ecdh-p256"
    case ecdhP384 = "ecdh-p384"
    case ecdhP521 = "ecdh-p521"
    case x25519
    case mlKEM768 = "ml-kem-768"
    case mlKEM1024 = "ml-kem-1024"
    case xWing = "x-wing"
    case rawAES128 = "raw-aes-128"
    case rawAES192 = "raw-aes-192"
    case rawAES256 = "raw-aes-256"
    case secret

    /// Whether the material is bytes that only KMIP clients use, as they are. That of `aes256` is the input of a KDF.
    package var isRaw: Bool { self == .secret || rawAESBits != nil }

    /// Nil unless the material is the key of a standard AES mode.
    package var rawAESBits: Int? {
        switch self {
        case .rawAES128: 128
        case .rawAES192: 192
        case .rawAES256: 256
        default: nil
        }
    }

    /// The length of the modulus; nil for other algorithms than RSA.
    package var rsaBits: Int? {
        switch self {
        case .rsa2048: 2048
        case .rsa3072: 3072
        case .rsa4096: 4096
        default: nil
        }
    }

    /// What a key of this algorithm can be made for; the first unless its maker names another.
    package var purposes: [KeyPurpose] {
        switch self {
        case .aes256, .rawAES128, .rawAES192, .rawAES256: [.encryptDecrypt]
        case .secret: [.storage]
        case .ed25519, .ecdsaP256, .ecdsaP384, .ecdsaP521, .ecdsaSecp256k1, .mlDSA65, .mlDSA87: [.signVerify]
        case .rsa2048, .rsa3072, .rsa4096: [.signVerify, .encryptDecrypt, .keyImport]
        case .hmacSHA256, .hmacSHA384, .hmacSHA512: [.mac]
        case .ecdhP256, .ecdhP384, .ecdhP521, .x25519: [.keyAgreement]
        case .mlKEM768, .mlKEM1024: [.encapsulation, .keyImport]
        case .xWing: [.encapsulation]
        }
    }
}

/// What a key may be used for: one thing, for ever. The raw values are shown to callers and stand in rows.
package enum KeyPurpose: String, Hashable, Sendable, CaseIterable {
    case encryptDecrypt = "encrypt"
    case signVerify = "sign"
    case mac
    case keyAgreement = "agree"
    case encapsulation = "encapsulate"
    /// Opens keys that were wrapped for the placement, and gives callers nothing.
    case keyImport = "import"
    /// The material is only kept.
    case storage = "store"
}

/// What is fixed when a key is made.
package struct KeySpecification: Hashable, Sendable {
    package var algorithm: Algorithm
    package var purpose: KeyPurpose
    package var isExportable: Bool
    package var isImported: Bool
    /// Whether KMIP clients can fetch the material in the clear.
    package var isReleasable: Bool

    package init(
        _ algorithm: Algorithm, purpose: KeyPurpose? = nil, isExportable: Bool = false, isImported: Bool = false,
        isReleasable: Bool = false
    ) {
        self.algorithm = algorithm
        self.purpose = purpose ?? algorithm.purposes[0]
        self.isExportable = isExportable
        self.isImported = isImported
        self.isReleasable = isReleasable
    }

    /// Throws unless a group at this feature level can have such a key.
    func validate(featureLevel: UInt32) throws(Refusal) {
        if self == KeySpecification(.aes256) { return }
        try FeatureLevel.validate(FeatureLevel.keyLifecycle, inForce: featureLevel)
        guard algorithm.purposes.contains(purpose) else {
            let known = algorithm.purposes.map(\.rawValue)
            throw Refusal(.wrongPurpose, .name(algorithm.rawValue), .alternatives(known))
        }
        // Whoever has its private half opens all that is imported with it.
        guard purpose != .keyImport || !isExportable && !isImported else {
            throw Refusal(.importKeyNotConfined)
        }
        guard algorithm.isRaw || isReleasable else { return }
        try FeatureLevel.validate(FeatureLevel.managedObjects, inForce: featureLevel)
        guard algorithm.isRaw else { throw Refusal(.algorithmNotReleasable, .name(algorithm.rawValue)) }
        guard !isExportable else { throw Refusal(.algorithmNotExportable, .name(algorithm.rawValue)) }
        guard algorithm != .secret || isImported && isReleasable else { throw Refusal(.secretNotRegistered) }
    }
}
