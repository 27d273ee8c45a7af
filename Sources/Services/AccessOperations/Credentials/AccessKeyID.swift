/// The public half of a credential: a prefix and 16 random characters. It tells nothing about its tenant or user.
package struct AccessKeyID: Hashable, Sendable, CustomStringConvertible {
    /// The protocol that a credential is for. The raw value is the prefix, so approvers see the kind in the id.
    package enum Kind: String, Sendable {
        case accessKey = "CLVK"
        case token = "CLVT"
    }

    static let randomLength = 16
    private static let prefixLength = 4
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    package let kind: Kind
    package let description: String

    /// Nil for a text that no node has issued.
    package init?(_ text: String) {
        guard text.utf8.count == Self.prefixLength + Self.randomLength, text.utf8.allSatisfy(Self.alphabet.contains),
            let kind = Kind(rawValue: String(text.prefix(Self.prefixLength)))
        else { return nil }
        self.kind = kind
        description = text
    }

    init(_ kind: Kind, random bytes: [UInt8]) {
        let characters = bytes.map { Self.alphabet[Int($0) % Self.alphabet.count] }
        self.kind = kind
        description = kind.rawValue + String(decoding: characters, as: UTF8.self)
    }
}
