package import KeyModel

/// The types of key that the transit engine has. The raw values are Vault's names.
package enum TransitKeyType: String, Hashable, Sendable, CaseIterable {
    case aes256 = "aes256-gcm96"
    case ed25519
    case ecdsaP256 = "ecdsa-p256"
    case ecdsaP384 = "ecdsa-p384"
    case ecdsaP521 = "ecdsa-p521"
    case rsa2048 = "rsa-2048"
    case rsa3072 = "rsa-3072"
    case rsa4096 = "rsa-4096"
    case hmac
    case mlDSA65 = "mldsa-65"
    case mlDSA87 = "mldsa-87"

    /// Vault has these types, and Claviger does not.
    private static let missing = [
        "aes128-gcm96", "chacha20-poly1305", "xchacha20-poly1305", "aes128-cbc", "aes256-cbc", "aes128-cmac",
        "aes192-cmac", "aes256-cmac", "managed_key", "hybrid", "slh-dsa", "mldsa-44",
    ]

    /// Reads the fields `type` and `parameter_set`.
    package init(named name: String, parameterSet: String?) throws(KMSError) {
        guard name != "ml-dsa" else {
            guard let type = Self(rawValue: "mldsa-\(parameterSet ?? "")") else {
                throw KMSError(.invalidRequest, "a key of type ml-dsa requires the parameter_set 65 or 87")
            }
            self = type
            return
        }
        guard let type = Self(rawValue: name) else {
            let problem = Self.missing.contains(name) ? "key type \(name) is not supported" : "unknown key type"
            let known = Self.allCases.map(\.rawValue).joined(separator: ", ")
            throw KMSError(.invalidRequest, "\(problem); the types are \(known)")
        }
        self = type
    }

    /// Nil for a key that the transit engine cannot use.
    package init?(of specification: KeySpecification) {
        let type = Self.allCases.first { $0.algorithm == specification.algorithm }
        guard let found = specification.purpose == .mac ? Self.hmac : type, specification.purpose != .keyImport
        else { return nil }
        self = found
    }

    /// The algorithm of a new key.
    var algorithm: Algorithm {
        switch self {
        case .aes256: .aes256
        case .ed25519: .ed25519
        case .ecdsaP256: .ecdsaP256
        case .ecdsaP384: .ecdsaP384
        case .ecdsaP521: .ecdsaP521
        case .rsa2048: .rsa2048
        case .rsa3072: .rsa3072
        case .rsa4096: .rsa4096
        case .hmac: .hmacSHA256
        case .mlDSA65: .mlDSA65
        case .mlDSA87: .mlDSA87
        }
    }
}

extension Key {
    /// The name of the key's type in refusals.
    var typeName: String { TransitKeyType(of: specification)?.rawValue ?? algorithm.rawValue }

    var isRSA: Bool { algorithm.rsaBits != nil }
}
