import Bytes
import KeyCrypto
import TextArmor

/// Reads the keys of OpenSSH: a sequence of strings, each behind a length of 32 bits.
struct OpenSSHKey {
    private static let curves: [String: NamedCurve] = [
        "ecdsa-sha2-nistp256": .p256, "ecdsa-sha2-nistp384": .p384, "ecdsa-sha2-nistp521": .p521,
    ]

    private var reader: ByteReader<[UInt8]>

    private init(_ bytes: [UInt8]) { reader = ByteReader(bytes) }

    /// The body of an `OPENSSH PRIVATE KEY`.
    static func privateKey(_ bytes: [UInt8]) throws(KeyFinding) -> PrivateKeyInfo {
        var file = OpenSSHKey(bytes)
        guard file.reader.expect(Array("openssh-key-v1\0".utf8)) else { throw .damaged }
        guard try file.text() == "none" else { throw .encryptedOpenSSH }
        // The name of the key derivation, and its options.
        _ = try file.strings(2)
        guard file.reader.integer(UInt32.self) == 1 else { throw .damaged }
        // The public key comes first, and again among the private numbers.
        var key = OpenSSHKey(try file.strings(2)[1])
        guard let check = key.reader.take(4), key.reader.expect(check) else { throw .damaged }
        let type = try key.text()
        if type == "ssh-rsa" {
            let numbers = try key.strings(6)
            return try PrivateKeyInfo(
                modulus: numbers[0], exponent: numbers[1], d: numbers[2], p: numbers[4], q: numbers[5],
                coefficient: numbers[3])
        }
        if type == "ssh-ed25519" {
            let halves = try key.strings(2)
            guard halves[1].count == 64 else { throw .damaged }
            let seed = DERElement.octets(Array(halves[1].prefix(32)))
            return try PrivateKeyInfo(.ed25519, key: seed[...], publicKey: halves[0][...])
        }
        guard let curve = curves[type] else { throw finding(ofType: type) }
        let fields = try key.strings(3)
        return try PrivateKeyInfo(curve: curve, scalar: fields[2], point: fields[1])
    }

    /// The keys in lines as `id_ecdsa.pub` has them. Nil if the text has no such line.
    static func publicKey(in text: String) throws(KeyFinding) -> PublicKeyInfo? {
        let words = text.split(whereSeparator: \.isWhitespace)
        let encoded = zip(words, words.dropFirst()).filter { name, body in
            ["ssh-", "ecdsa-sha2-", "sk-"].contains { name.hasPrefix($0) } && body.hasPrefix("AAAA")
        }
        guard let (_, body) = encoded.first else { return nil }
        guard encoded.count == 1 else { throw .several(encoded.count) }
        guard let bytes = Base64.decode(String(body)) else { throw .damaged }
        var key = OpenSSHKey(bytes)
        let type = try key.text()
        if type == "ssh-rsa" {
            let numbers = try key.strings(2)
            return try PublicKeyInfo(modulus: numbers[1], exponent: numbers[0])
        }
        if type == "ssh-ed25519" { return try PublicKeyInfo(.ed25519, key: key.strings(1)[0]) }
        guard let curve = curves[type] else { throw finding(ofType: type) }
        return try PublicKeyInfo(.ellipticCurve(curve), key: key.strings(2)[1])
    }

    private static func finding(ofType type: String) -> KeyFinding {
        if type.hasPrefix("sk-") { return .unsupported("a FIDO security key") }
        return .unsupported(type == "ssh-dss" ? "DSA" : "another type of OpenSSH")
    }

    private mutating func strings(_ count: Int) throws(KeyFinding) -> [[UInt8]] {
        var strings: [[UInt8]] = []
        for _ in 0..<count {
            guard let length = reader.integer(UInt32.self), let bytes = reader.take(Int(length)) else { throw .damaged }
            strings.append(bytes)
        }
        return strings
    }

    private mutating func text() throws(KeyFinding) -> String { String(decoding: try strings(1)[0], as: UTF8.self) }
}
