import TextArmor

/// What a JSON Web Key says of its use, beside the key (RFC 7517, section 4). An import keeps none of it.
package struct WebKeyLabels: Sendable {
    /// The purpose of an RSA key that `use` or `alg` asks for: `sign` or `encrypt`.
    package let rsaPurpose: String?
    /// The `alg` of an RSA key that signs; other keys have only one.
    package let rsaSignatureAlgorithm: String?
    package let hasID: Bool

    /// Nil if the file is no JWK, and no set of one.
    init?(_ file: [UInt8]) {
        let text = String(decoding: PEMText.ascii(of: file).drop { $0 <= 0x20 }, as: UTF8.self)
        guard let object = JSONMember.object(text), let key = (object["keys"]?.objects ?? [object]).first,
            let type = key["kty"]?.text
        else { return nil }
        let use = key["use"]?.text
        let algorithm = key["alg"]?.text ?? ""
        let signs = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"].contains(algorithm)
        let encrypts = use == "enc" || algorithm.hasPrefix("RSA")
        let purpose = encrypts ? "encrypt" : use == "sig" || signs ? "sign" : nil
        rsaPurpose = type == "RSA" ? purpose : nil
        rsaSignatureAlgorithm = type == "RSA" && signs ? algorithm : nil
        hasID = key["kid"] != nil
    }
}
