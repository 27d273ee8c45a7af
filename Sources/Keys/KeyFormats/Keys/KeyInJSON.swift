import KeyCrypto
import TextArmor

/// Reads a JSON Web Key (RFC 7518, RFC 8037), alone or as the only one of a set.
struct KeyInJSON {
    private static let curves: [String: NamedCurve] = [
        "P-256": .p256, "P-384": .p384, "P-521": .p521, "secp256k1": .secp256k1,
    ]
    private static let octetKeys: [String: KeyAlgorithm] = ["Ed25519": .ed25519, "X25519": .x25519]

    private let members: [String: JSONMember]

    /// Nil if the text is no JWK.
    static func read(_ text: String) throws(KeyFinding) -> ParsedKey? {
        guard let object = JSONMember.object(text) else { return nil }
        let keys = object["keys"]?.objects ?? [object]
        guard keys.count == 1 else { throw .keySet(keys.count) }
        let key = KeyInJSON(members: keys[0])
        guard let type = key.members["kty"]?.text else { return nil }
        switch type {
        case "RSA": return try key.rsa()
        case "EC": return try key.ellipticCurve()
        case "OKP": return try key.octetKeyPair()
        case "oct": throw .symmetricJWK
        default: throw .unsupported("a JWK type other than RSA, EC and OKP")
        }
    }

    private var isPrivate: Bool { members["d"] != nil }
    private var curveName: String { members["crv"]?.text ?? "" }

    private func rsa() throws(KeyFinding) -> ParsedKey {
        guard isPrivate else { return .publicKey(try PublicKeyInfo(modulus: bytes("n"), exponent: bytes("e"))) }
        guard members["p"] != nil else { throw .withoutPrimes }
        return .privateKey(
            try PrivateKeyInfo(
                modulus: bytes("n"), exponent: bytes("e"), d: bytes("d"), p: bytes("p"), q: bytes("q"),
                coefficient: bytes("qi")))
    }

    private func ellipticCurve() throws(KeyFinding) -> ParsedKey {
        guard let curve = Self.curves[curveName] else { throw .unsupported("another curve, in a JWK") }
        var point: [UInt8] = [0x04]
        for name in ["x", "y"] {
            // Some libraries leave leading zeros out.
            let coordinate = try bytes(name)
            guard coordinate.count <= curve.size else { throw .damaged }
            point += [UInt8](repeating: 0, count: curve.size - coordinate.count) + coordinate
        }
        guard isPrivate else { return .publicKey(try PublicKeyInfo(.ellipticCurve(curve), key: point)) }
        return .privateKey(try PrivateKeyInfo(curve: curve, scalar: bytes("d"), point: point))
    }

    private func octetKeyPair() throws(KeyFinding) -> ParsedKey {
        guard let algorithm = Self.octetKeys[curveName] else { throw .unsupported("another curve, in a JWK") }
        let point = try bytes("x")
        guard isPrivate else { return .publicKey(try PublicKeyInfo(algorithm, key: point)) }
        let key = DERElement.octets(try bytes("d"))
        return .privateKey(try PrivateKeyInfo(algorithm, key: key[...], publicKey: point[...]))
    }

    private func bytes(_ name: String) throws(KeyFinding) -> [UInt8] {
        guard let bytes = members[name]?.text.flatMap(Base64.decode) else { throw .damaged }
        return bytes
    }
}
