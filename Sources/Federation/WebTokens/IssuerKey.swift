import FoundationEssentials
import JWTKit
import StrictJSON
import TextArmor

/// Why a text is no key of an issuer. It never quotes the text, which may be a private key.
package struct IssuerKeyError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    static let isPrivate = IssuerKeyError("this is a private or symmetric key; give the issuer's public key")
}

/// A public key of an issuer of JWTs, with the one algorithm that it verifies. A JWT never chooses the algorithm.
package struct IssuerKey: Sendable {
    /// The names of RFC 7518 and RFC 8037.
    package enum Algorithm: String, CaseIterable, Sendable {
        case rs256 = "RS256"
        case rs384 = "RS384"
        case rs512 = "RS512"
        case ps256 = "PS256"
        case ps384 = "PS384"
        case ps512 = "PS512"
        case es256 = "ES256"
        case es384 = "ES384"
        case es512 = "ES512"
        case eddsa = "EdDSA"
    }

    private enum Material: Sendable {
        case rsa(Insecure.RSA.PublicKey)
        case p256(ES256PublicKey)
        case p384(ES384PublicKey)
        case p521(ES512PublicKey)
        case ed25519(EdDSA.PublicKey)

        /// The first is the default.
        var algorithms: [Algorithm] {
            switch self {
            case .rsa: [.rs256, .rs384, .rs512, .ps256, .ps384, .ps512]
            case .p256: [.es256]
            case .p384: [.es384]
            case .p521: [.es512]
            case .ed25519: [.eddsa]
            }
        }
    }

    private static let unsupported = IssuerKeyError(
        "this is no public key of RSA with at least 2048 bits, P-256, P-384, P-521 or Ed25519")

    /// The `kid`; nil for a key that is tried for every JWT.
    package let id: String?
    package let algorithm: Algorithm
    private let material: Material

    private init(_ material: Material?, id: String?, algorithm: Algorithm?) throws(IssuerKeyError) {
        guard let material else { throw Self.unsupported }
        self.id = id
        self.material = material
        self.algorithm = algorithm ?? material.algorithms[0]
        guard material.algorithms.contains(self.algorithm) else {
            let names = material.algorithms.map(\.rawValue).joined(separator: ", ")
            throw IssuerKeyError("the algorithm does not fit the key, which verifies \(names)")
        }
    }

    /// All keys of a text in PEM.
    package static func all(inPEM text: String, algorithm: Algorithm?) throws(IssuerKeyError) -> [IssuerKey] {
        let blocks = PEMText(repairing: Array(text.utf8)).blocks
        guard !blocks.isEmpty else {
            throw IssuerKeyError("expected a key that begins with -----BEGIN PUBLIC KEY-----")
        }
        return try blocks.map { block throws(IssuerKeyError) in
            guard !block.label.split(separator: " ").contains("PRIVATE") else { throw IssuerKeyError.isPrivate }
            guard block.label != "CERTIFICATE" else {
                throw IssuerKeyError("this is a certificate; `openssl x509 -pubkey -noout` prints its key")
            }
            guard let bytes = block.bytes else { throw IssuerKeyError("the PEM is incomplete or is not base64") }
            let pem = PEMBlock.text(label: block.label, bytes: bytes)
            return try IssuerKey(material(ofPEM: pem), id: nil, algorithm: algorithm)
        }
    }

    /// Reads a JSON Web Key.
    init(webKey: JSON) throws(IssuerKeyError) {
        var algorithm: Algorithm?
        if let name = webKey["alg"] {
            algorithm = name.text.flatMap(Algorithm.init(rawValue:))
            guard algorithm != nil else { throw IssuerKeyError("the key's alg is no supported signature algorithm") }
        }
        try self.init(try? Self.material(ofWebKey: webKey), id: webKey["kid"]?.text, algorithm: algorithm)
    }

    /// The key in PEM, which is the same for one key under any ID or algorithm.
    package var pem: String {
        switch material {
        case .rsa(let key): key.pemRepresentation
        case .p256(let key): key.pemRepresentation
        case .p384(let key): key.pemRepresentation
        case .p521(let key): key.pemRepresentation
        case .ed25519(let key): key.pemRepresentation
        }
    }

    func isValid(_ signature: [UInt8], of message: [UInt8]) async -> Bool {
        let keys = JWTKeyCollection()
        switch material {
        case .rsa(let key):
            if [.ps256, .ps384, .ps512].contains(algorithm) {
                await keys.add(pss: key, digestAlgorithm: digest)
            } else {
                await keys.add(rsa: key, digestAlgorithm: digest)
            }
        case .p256(let key): await keys.add(ecdsa: key)
        case .p384(let key): await keys.add(ecdsa: key)
        case .p521(let key): await keys.add(ecdsa: key)
        case .ed25519(let key): await keys.add(eddsa: key)
        }
        guard let verifier = try? await keys.getKey() else { return false }
        return (try? verifier.verify(signature, signs: message)) ?? false
    }

    private var digest: JWTKit.DigestAlgorithm {
        switch algorithm {
        case .rs384, .ps384: .sha384
        case .rs512, .ps512: .sha512
        default: .sha256
        }
    }

    private static func material(ofPEM pem: String) -> Material? {
        if let key = try? ES256PublicKey(pem: pem) { return .p256(key) }
        if let key = try? ES384PublicKey(pem: pem) { return .p384(key) }
        if let key = try? ES512PublicKey(pem: pem) { return .p521(key) }
        if let key = try? EdDSA.PublicKey(pem: pem) { return .ed25519(key) }
        if let key = try? Insecure.RSA.PublicKey(pem: pem) { return .rsa(key) }
        return nil
    }

    private static func material(ofWebKey key: JSON) throws -> Material? {
        let point = (x: key["x"]?.text ?? "", y: key["y"]?.text ?? "")
        switch (key["kty"]?.text, key["crv"]?.text) {
        case ("RSA", _):
            guard let modulus = key["n"]?.text, let exponent = key["e"]?.text, !modulus.isEmpty, !exponent.isEmpty
            else { return nil }
            return .rsa(try Insecure.RSA.PublicKey(modulus: modulus, exponent: exponent))
        case ("EC", "P-256"): return .p256(try ES256PublicKey(parameters: point))
        case ("EC", "P-384"): return .p384(try ES384PublicKey(parameters: point))
        case ("EC", "P-521"): return .p521(try ES512PublicKey(parameters: point))
        case ("OKP", "Ed25519"): return .ed25519(try EdDSA.PublicKey(x: point.x, curve: .ed25519))
        default: return nil
        }
    }
}
