import Bytes
import KeyCrypto
package import KeyModel
import ServiceCore

/// A token as its holder has it: `clv.`, the name of its placement, a dot and 64 hexadecimal digits.
package struct TokenSecret: Sendable, Redacted {
    private static let prefix = "clv"
    private static let randomBytes = 32

    package let text: String
    package let placement: PlacementName

    /// Nil for a text that no node has issued.
    package init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: "."), maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0].elementsEqual(Self.prefix.utf8), parts[2].count == 2 * Self.randomBytes,
            parts[2].allSatisfy({ Hexadecimal.value(of: $0) != nil }),
            let placement = try? PlacementName(String(decoding: parts[1], as: UTF8.self))
        else { return nil }
        self.text = text
        self.placement = placement
    }

    init(digits: String, in placement: PlacementName) {
        text = "\(Self.prefix).\(placement).\(digits)"
        self.placement = placement
    }

    static func random(in placement: PlacementName, at core: NodeCore) throws(KMSError) -> TokenSecret {
        TokenSecret(digits: Hexadecimal.encode(try core.randomBytes(randomBytes)), in: placement)
    }
}

/// What is stored of a token or a secret id.
enum SecretDigest {
    static let accessorLength = 32

    /// SHA-256 in hexadecimal digits.
    static func of(_ secret: String) throws(KMSError) -> String {
        Hexadecimal.encode(try sha256(of: Array(secret.utf8)))
    }

    /// An accessor is the beginning of the digest, so it needs no index of its own.
    static func accessor(of digest: String) -> String { String(digest.prefix(accessorLength)) }
}
