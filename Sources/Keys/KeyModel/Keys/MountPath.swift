import Sovereignty

/// The name under which a tenant's secrets or keys appear in the Vault API, such as `secret` or `teams/shop`.
package struct MountPath: Hashable, Sendable, CustomStringConvertible {
    /// In bytes.
    package static let longest = 128
    /// Clients expect Vault's own routes there.
    private static let reserved = ["sys", "auth", "cubbyhole", "identity"]

    /// Without a slash at either end.
    package let text: String

    /// Accepts a slash at either end. Throws `invalidRequest` with the rule that the text breaks.
    package init(parsing written: String) throws(KMSError) {
        var segments = written.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        if segments.first == "" { segments.removeFirst() }
        if segments.last == "" { segments.removeLast() }
        let text = segments.joined(separator: "/")
        guard (1...Self.longest).contains(text.utf8.count), segments.allSatisfy(Self.isSegment) else {
            throw KMSError(
                .invalidRequest,
                "the path of a mount has 1 to \(Self.longest) letters, digits, '-', '.', '_' and '/', and no segment "
                    + "is empty, '.' or '..'")
        }
        guard !Self.reserved.contains(segments[0]) else {
            throw KMSError(.invalidRequest, "cannot mount at \(text)/, because \(segments[0])/ is reserved")
        }
        guard segments.count == 1 || segments.last != "tune" else {
            throw KMSError(
                .invalidRequest, "cannot mount at \(text)/, because /tune names the settings of another mount")
        }
        self.text = text
    }

    package var description: String { text }

    private static func isSegment(_ segment: String) -> Bool {
        !["", ".", ".."].contains(segment)
            && segment.utf8.allSatisfy {
                NameRules.isLowercaseOrDigit($0) || NameRules.isCapital($0) || "-._".utf8.contains($0)
            }
    }
}
