/// The public half of a credential: `CLVK` and 16 random characters. It tells nothing about its tenant or user.
package struct AccessKeyID: Hashable, Sendable, CustomStringConvertible {
    static let randomLength = 16
    private static let prefix = "CLVK"
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    package let description: String

    /// Nil for a text that no node has issued.
    package init?(_ text: String) {
        guard text.utf8.count == Self.prefix.utf8.count + Self.randomLength, text.utf8.starts(with: Self.prefix.utf8),
            text.utf8.allSatisfy(Self.alphabet.contains)
        else { return nil }
        description = text
    }

    init(random bytes: [UInt8]) {
        description =
            Self.prefix + String(decoding: bytes.map { Self.alphabet[Int($0) % Self.alphabet.count] }, as: UTF8.self)
    }
}
