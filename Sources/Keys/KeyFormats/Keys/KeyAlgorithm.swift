package import KeyCrypto
import SwiftASN1

/// What the AlgorithmIdentifier of a key says.
enum KeyAlgorithm: Hashable {
    /// `isPSS` keys are meant for PSS signatures only. Their parameters, if they have any, fix a hash and a salt.
    case rsa(isPSS: Bool = false, hasParameters: Bool = false)
    case ellipticCurve(NamedCurve)
    case ed25519, x25519
    case postQuantum(PostQuantumScheme)

    private static let curves: [ASN1ObjectIdentifier: NamedCurve] = [
        "1.2.840.10045.3.1.7": .p256, "1.3.132.0.34": .p384, "1.3.132.0.35": .p521, "1.3.132.0.10": .secp256k1,
    ]

    /// The algorithms that need no parameters.
    private static let plain: [ASN1ObjectIdentifier: KeyAlgorithm] = [
        "1.3.101.112": .ed25519, "1.3.101.110": .x25519, "1.3.6.1.4.1.62253.25722": .postQuantum(.xWing),
        "2.16.840.1.101.3.4.3.18": .postQuantum(.mlDSA65), "2.16.840.1.101.3.4.3.19": .postQuantum(.mlDSA87),
        "2.16.840.1.101.3.4.4.2": .postQuantum(.mlKEM768), "2.16.840.1.101.3.4.4.3": .postQuantum(.mlKEM1024),
    ]

    /// For refusals.
    private static let foreign: [ASN1ObjectIdentifier: String] = [
        "1.2.840.10040.4.1": "DSA", "1.2.840.113549.1.3.1": "Diffie-Hellman", "1.3.101.113": "Ed448",
        "1.3.101.111": "X448", "2.16.840.1.101.3.4.3.17": "ML-DSA-44", "2.16.840.1.101.3.4.4.1": "ML-KEM-512",
        "1.2.840.10045.3.1.1": "P-192", "1.3.132.0.33": "P-224", "1.3.36.3.3.2.8.1.1.7": "brainpoolP256r1",
        "1.3.36.3.3.2.8.1.1.11": "brainpoolP384r1", "1.3.36.3.3.2.8.1.1.13": "brainpoolP512r1",
        "1.2.156.10197.1.301": "SM2",
    ]

    init(_ node: ASN1Node) throws(KeyFinding) {
        let parts = node.children
        guard let identifier = parts.first?.objectIdentifier else { throw .damaged }
        if identifier == ASN1ObjectIdentifier.AlgorithmIdentifier.rsaEncryption {
            self = .rsa()
        } else if identifier == ASN1ObjectIdentifier.AlgorithmIdentifier.rsaPSS {
            self = .rsa(isPSS: true, hasParameters: parts.count > 1 && parts[1].identifier == .sequence)
        } else if identifier == ASN1ObjectIdentifier.AlgorithmIdentifier.idEcPublicKey {
            try self.init(curve: parts.dropFirst().first)
        } else {
            guard let known = Self.plain[identifier] else { throw .unsupported(Self.name(of: identifier)) }
            self = known
        }
    }

    /// From the parameters of a key on an elliptic curve.
    init(curve parameters: ASN1Node?) throws(KeyFinding) {
        if parameters?.identifier == .sequence { throw .explicitCurve }
        guard let identifier = parameters?.objectIdentifier else { throw .damaged }
        guard let curve = Self.curves[identifier] else { throw .unsupported("the curve \(Self.name(of: identifier))") }
        self = .ellipticCurve(curve)
    }

    private static func name(of identifier: ASN1ObjectIdentifier) -> String {
        foreign[identifier] ?? "OID \(identifier.description.prefix(64))"
    }

    /// The AlgorithmIdentifier that nodes read. It has no restriction to PSS.
    func encoded() throws(KeyFinding) -> [UInt8] {
        switch self {
        case .rsa:
            let identifier = try DERElement.identifier(ASN1ObjectIdentifier.AlgorithmIdentifier.rsaEncryption)
            return DERElement.sequence(identifier, DERElement.null)
        case .ellipticCurve(let curve):
            guard let named = Self.curves.first(where: { $0.value == curve })?.key else { throw .damaged }
            let identifier = try DERElement.identifier(ASN1ObjectIdentifier.AlgorithmIdentifier.idEcPublicKey)
            return DERElement.sequence(identifier, try DERElement.identifier(named))
        case .ed25519, .x25519, .postQuantum:
            guard let identifier = Self.plain.first(where: { $0.value == self })?.key else { throw .damaged }
            return DERElement.sequence(try DERElement.identifier(identifier))
        }
    }

    /// The type of a key of this algorithm. For RSA, the modulus is the element at `position` of the key's sequence.
    func type(of key: ArraySlice<UInt8>, modulusAt position: Int) throws(KeyFinding) -> KeyType {
        switch self {
        case .rsa:
            guard let modulus = (try? BER.parse(key))?.children.dropFirst(position).first else { throw .damaged }
            let bits = modulus.bitCount
            guard [2048, 3072, 4096].contains(bits) else { throw .unsupportedSize(bits) }
            return .rsa(bits: bits)
        case .ellipticCurve(let curve): return .ellipticCurve(curve)
        case .ed25519: return .ed25519
        case .x25519: return .x25519
        case .postQuantum(let scheme): return .postQuantum(scheme)
        }
    }
}

extension KeyType {
    /// The algorithms that have material of this type, by the names that callers use.
    package var algorithmNames: [String] {
        switch self {
        case .aes256: ["aes-256"]
        case .rawAES(let bits): ["raw-aes-\(bits)"]
        case .secret: ["secret"]
        case .hmac(let hash): ["hmac-\(hash.rawValue)"]
        case .rsa(let bits): ["rsa-\(bits)"]
        case .ellipticCurve(.p256): ["ecdsa-p256", "ecdh-p256"]
        case .ellipticCurve(.p384): ["ecdsa-p384", "ecdh-p384"]
        case .ellipticCurve(.p521): ["ecdsa-p521", "ecdh-p521"]
        case .ellipticCurve(.secp256k1): ["ecdsa-secp256k1"]
        case .ed25519: ["ed25519"]
        case .x25519: ["x25519"]
        case .postQuantum(.mlDSA65): ["ml-dsa-65"]
        case .postQuantum(.mlDSA87): ["ml-dsa-87"]
        case .postQuantum(.mlKEM768): ["ml-kem-768"]
        case .postQuantum(.mlKEM1024): ["ml-kem-1024"]
        case .postQuantum(.xWing): ["x-wing"]
        }
    }
}
