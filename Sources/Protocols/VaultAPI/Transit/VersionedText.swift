package import HTTPFormats
package import TransitOperations

/// The text of a ciphertext, a signature or an HMAC: `vault:v`, the key's version, a colon and base64.
package enum VersionedText {
    /// The spellings of the bytes.
    package enum Alphabet: Sendable {
        case standard
        /// URL-safe and without padding, as in a JWS.
        case url
    }

    private static let prefix = "vault:v"

    /// The text of a result.
    package static func text(of value: VersionedBytes, alphabet: Alphabet = .standard) -> String {
        var encoded = value.bytes.base64
        if alphabet == .url { encoded = swapping("+/", for: "-_", in: encoded.utf8.prefix { $0 != UInt8(ascii: "=") }) }
        return "\(prefix)\(value.version):\(encoded)"
    }

    /// `noun` says in the errors what the text is. No error quotes the text.
    package static func parse(_ text: String, as noun: String, alphabet: Alphabet = .standard) throws(VaultError)
        -> VersionedBytes
    {
        guard text.utf8.starts(with: prefix.utf8) else { throw .invalid("invalid \(noun): no prefix") }
        let rest = text.utf8.dropFirst(prefix.utf8.count)
        guard let colon = rest.firstIndex(of: UInt8(ascii: ":")) else {
            throw .invalid("invalid \(noun): wrong number of fields")
        }
        let digits = String(decoding: rest[..<colon], as: UTF8.self)
        guard let version = UInt32(digits), version > 0, String(version) == digits else {
            throw .invalid("invalid \(noun): version number could not be decoded")
        }
        var encoded = String(decoding: rest[colon...].dropFirst(), as: UTF8.self)
        if alphabet == .url {
            // The characters of the standard alphabet become those of the other one, which then do not decode.
            encoded = swapping("-_+/", for: "+/-_", in: encoded.utf8)
            encoded += String(repeating: "=", count: (4 - encoded.utf8.count % 4) % 4)
        }
        guard let bytes = [UInt8](base64: encoded) else { throw .invalid("invalid \(noun): could not decode base64") }
        return VersionedBytes(version: version, bytes: bytes)
    }

    private static func swapping(_ old: String, for new: String, in text: some Sequence<UInt8>) -> String {
        let replacements = Dictionary(uniqueKeysWithValues: zip(old.utf8, new.utf8))
        return String(decoding: text.map { replacements[$0] ?? $0 }, as: UTF8.self)
    }
}
