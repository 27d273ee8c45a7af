package import ClientAPI
import Crypto
import FoundationEssentials
import SwiftASN1

/// The public half of a version as a JSON Web Key (RFC 7517).
package struct WebKey: Hashable, Sendable, Encodable {
    private static let rsaAlgorithms = ["PS256", "PS384", "PS512", "RS256", "RS384", "RS512"]
    private static let curves: [String: (name: String, algorithm: String?)] = [
        "ecdsa-p256": ("P-256", "ES256"), "ecdsa-p384": ("P-384", "ES384"), "ecdsa-p521": ("P-521", "ES512"),
        "ecdsa-secp256k1": ("secp256k1", "ES256K"), "ecdh-p256": ("P-256", nil), "ecdh-p384": ("P-384", nil),
        "ecdh-p521": ("P-521", nil), "ed25519": ("Ed25519", "EdDSA"), "x25519": ("X25519", nil),
    ]

    /// The `kid`: the key's thumbprint (RFC 7638). Unlike a version's number, a restore cannot give it to another key.
    package let id: String
    /// The `alg`; nil for a key that does not sign.
    package let algorithm: String?
    package let version: UInt32
    private let members: [String: String]

    /// `wanted` chooses the `alg` of an RSA key, which is PS256 without it.
    package init(_ key: Claviger_V1_PublicKeyResponse, algorithm wanted: String? = nil) throws(ClientError) {
        var members = try Self.members(of: key)
        let thumbprint = members.sorted { $0.key < $1.key }.map { #""\#($0.key)":"\#($0.value)""# }
        id = Self.base64URL(SHA256.hash(data: Array("{\(thumbprint.joined(separator: ","))}".utf8)))
        version = key.keyVersion
        let signs = key.purpose == "sign"
        let possible = Self.curves[key.algorithm].map { [$0.algorithm].compactMap(\.self) } ?? Self.rsaAlgorithms
        algorithm = signs ? possible.first { wanted == nil || $0.lowercased() == wanted?.lowercased() } : nil
        guard wanted == nil || algorithm != nil else {
            let choice = signs ? "one of \(possible.joined(separator: ", "))" : "absent, since it does not sign"
            throw ClientError(.invalidRequest, "the alg of this key is \(choice)")
        }
        members["kid"] = id
        members["alg"] = algorithm
        members["use"] = signs ? "sig" : "enc"
        self.members = members
    }

    /// The keys of a JWK set. Material that was imported twice stands there once, since some readers refuse equal ids.
    package static func set(of keys: [Claviger_V1_PublicKeyResponse], algorithm: String?) throws(ClientError)
        -> [WebKey]
    {
        var ids = Set<String>()
        let all = try keys.map { key throws(ClientError) in try WebKey(key, algorithm: algorithm) }
        return all.filter { ids.insert($0.id).inserted }
    }

    /// `version` is no registered member, and other readers pass over it.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Member.self)
        for (name, value) in members { try container.encode(value, forKey: Member(stringValue: name)) }
        try container.encode(version, forKey: Member(stringValue: "version"))
    }

    private struct Member: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// The members that the thumbprint covers.
    private static func members(of key: Claviger_V1_PublicKeyResponse) throws(ClientError) -> [String: String] {
        let malformed = ClientError(.internalError, "the node's public key cannot be read")
        guard let bits = contents(of: Array(key.publicKey)[...]).last?.dropFirst() else { throw malformed }
        if key.algorithm.hasPrefix("rsa-") {
            let numbers = contents(of: bits).map { base64URL($0.drop { $0 == 0 }) }
            guard numbers.count == 2 else { throw malformed }
            return ["kty": "RSA", "n": numbers[0], "e": numbers[1]]
        }
        guard let curve = curves[key.algorithm]?.name else {
            throw ClientError(
                .invalidRequest, "keys of RSA and of elliptic curves are given as JWKs; use PEM for this one")
        }
        if curve.hasSuffix("25519") { return ["kty": "OKP", "crv": curve, "x": base64URL(bits)] }
        guard bits.first == 0x04 else { throw malformed }
        let size = bits.count / 2
        return [
            "kty": "EC", "crv": curve, "x": base64URL(bits.dropFirst().prefix(size)), "y": base64URL(bits.suffix(size)),
        ]
    }

    /// The contents of the primitive elements of a sequence in DER.
    private static func contents(of der: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        guard let root = try? DER.parse(der), case .constructed(let nodes) = root.content else { return [] }
        return nodes.compactMap { node in
            guard case .primitive(let bytes) = node.content else { return nil }
            return bytes
        }
    }

    private static func base64URL(_ bytes: some Sequence<UInt8>) -> String {
        let digits = Data(bytes).base64EncodedString().filter { $0 != "=" }
        return String(digits.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    }
}
