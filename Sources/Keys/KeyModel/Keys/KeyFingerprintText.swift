/// The name of a public key, as rows and requests write it: `sha256:` and 64 hexadecimal digits in lower case.
enum KeyFingerprintText {
    static let prefix = "sha256:"

    static func isWellFormed(_ text: String) -> Bool {
        let digits = text.utf8.dropFirst(prefix.utf8.count)
        return text.utf8.starts(with: prefix.utf8) && digits.count == 64
            && digits.allSatisfy("0123456789abcdef".utf8.contains)
    }
}
