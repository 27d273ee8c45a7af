import HTTPFormats
import KeyModel

/// A `KeySpec` with one `KeyUsage`, and the kind of key that it stands for.
struct KeySpec: Sendable {
    static let symmetric = "SYMMETRIC_DEFAULT"

    let name: String
    let algorithm: Algorithm
    let purpose: KeyPurpose
    /// The algorithms with which such a key can be used.
    let schemes: [String]

    private init(_ name: String, _ algorithm: Algorithm, _ purpose: KeyPurpose, _ schemes: [String]) {
        self.name = name
        self.algorithm = algorithm
        self.purpose = purpose
        self.schemes = schemes
    }

    /// Nil for a key that AWS has no spec for.
    init?(of key: Key) {
        guard let spec = Self.byAlgorithm[key.algorithm]?.first(where: { $0.purpose == key.purpose }) else {
            return nil
        }
        self = spec
    }

    /// Without a usage, the spec's first one counts.
    init(named name: String, usage: String?) throws(AWSError) {
        let candidates = Self.all.filter { $0.name == name }
        guard !candidates.isEmpty else {
            throw .notOffered("The spec \(name)", instead: "Use one of \(Self.offeredNames.joined(separator: ", ")).")
        }
        guard let spec = candidates.first(where: { $0.usage == usage ?? $0.usage }) else {
            throw AWSError(
                .validation, "KeyUsage must be \(candidates.map(\.usage).joined(separator: " or ")) for \(name).")
        }
        self = spec
    }

    var usage: String { Self.words(for: purpose).usage }
    /// The member of an answer that lists `schemes`.
    var schemesMember: String { Self.words(for: purpose).member }

    /// The words that requests can have, whether or not they are offered.
    static let names = offeredNames + ["HMAC_224", "ML_DSA_44", "ML_KEM_512", "SM2"]
    static let pairNames = names.filter { $0 != symmetric && !$0.hasPrefix("HMAC") }
    static let usages = Set(all.map(\.usage)).sorted()
    static let encryptionSchemes = schemes(for: .encryptDecrypt) + ["SM2PKE"]
    static let signingSchemes = schemes(for: .signVerify) + ["ED25519_PH_SHA_512", "SM2DSA"]
    static let macSchemes = schemes(for: .mac) + ["HMAC_SHA_224"]

    private static let offeredNames = Set(all.map(\.name)).sorted()
    private static let byAlgorithm = Dictionary(grouping: all, by: \.algorithm)
    private static let oaep = ["RSAES_OAEP_SHA_1", "RSAES_OAEP_SHA_256"]
    private static let rsaSigning = ["PKCS1_V1_5", "PSS"].flatMap { padding in
        [256, 384, 512].map { "RSASSA_\(padding)_SHA_\($0)" }
    }

    private static let all = [
        KeySpec(symmetric, .aes256, .encryptDecrypt, [symmetric]),
        KeySpec("HMAC_256", .hmacSHA256, .mac, ["HMAC_SHA_256"]),
        KeySpec("HMAC_384", .hmacSHA384, .mac, ["HMAC_SHA_384"]),
        KeySpec("HMAC_512", .hmacSHA512, .mac, ["HMAC_SHA_512"]),
        KeySpec("RSA_2048", .rsa2048, .signVerify, rsaSigning),
        KeySpec("RSA_2048", .rsa2048, .encryptDecrypt, oaep),
        KeySpec("RSA_3072", .rsa3072, .signVerify, rsaSigning),
        KeySpec("RSA_3072", .rsa3072, .encryptDecrypt, oaep),
        KeySpec("RSA_4096", .rsa4096, .signVerify, rsaSigning),
        KeySpec("RSA_4096", .rsa4096, .encryptDecrypt, oaep),
        KeySpec("ECC_NIST_P256", .ecdsaP256, .signVerify, ["ECDSA_SHA_256"]),
        KeySpec("ECC_NIST_P256", .ecdhP256, .keyAgreement, ["ECDH"]),
        KeySpec("ECC_NIST_P384", .ecdsaP384, .signVerify, ["ECDSA_SHA_384"]),
        KeySpec("ECC_NIST_P384", .ecdhP384, .keyAgreement, ["ECDH"]),
        KeySpec("ECC_NIST_P521", .ecdsaP521, .signVerify, ["ECDSA_SHA_512"]),
        KeySpec("ECC_NIST_P521", .ecdhP521, .keyAgreement, ["ECDH"]),
        KeySpec("ECC_SECG_P256K1", .ecdsaSecp256k1, .signVerify, ["ECDSA_SHA_256"]),
        KeySpec("ECC_NIST_EDWARDS25519", .ed25519, .signVerify, ["ED25519_SHA_512"]),
        KeySpec("ML_DSA_65", .mlDSA65, .signVerify, ["ML_DSA_SHAKE_256"]),
        KeySpec("ML_DSA_87", .mlDSA87, .signVerify, ["ML_DSA_SHAKE_256"]),
        KeySpec("ML_KEM_768", .mlKEM768, .encapsulation, ["ML_KEM"]),
        KeySpec("ML_KEM_1024", .mlKEM1024, .encapsulation, ["ML_KEM"]),
    ]

    private static func schemes(for purpose: KeyPurpose) -> [String] {
        Set(all.filter { $0.purpose == purpose }.flatMap(\.schemes)).sorted()
    }

    private static func words(for purpose: KeyPurpose) -> (usage: String, member: String) {
        switch purpose {
        case .encryptDecrypt, .keyImport, .storage: ("ENCRYPT_DECRYPT", "EncryptionAlgorithms")
        case .signVerify: ("SIGN_VERIFY", "SigningAlgorithms")
        case .mac: ("GENERATE_VERIFY_MAC", "MacAlgorithms")
        case .keyAgreement: ("KEY_AGREEMENT", "KeyAgreementAlgorithms")
        case .encapsulation: ("ENCAPSULATE_DECAPSULATE", "EncapsulationAlgorithms")
        }
    }
}

/// The state of a whole key, from the states of its versions.
enum AWSKeyState: String {
    case enabled = "Enabled"
    case disabled = "Disabled"
    case pendingDeletion = "PendingDeletion"

    init(of key: Key, at now: Int64) {
        if key.versions.allSatisfy(\.state.isEnding) {
            self = .pendingDeletion
        } else {
            let isActive = key.obstacle(to: .protect, version: key.primary, at: now) == nil
            self = isActive && !key.hasCome(.protectStop, at: now) ? .enabled : .disabled
        }
    }
}

extension Key {
    var materialOrigin: String { isImported ? "EXTERNAL" : "AWS_KMS" }

    /// Whether a KMIP client has set the date, and it has come.
    func hasCome(_ date: ObjectDates.Kind, at now: Int64) -> Bool { object?.dates.hasCome(date, at: now) ?? false }
}
