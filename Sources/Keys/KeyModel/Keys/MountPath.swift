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

/// The names of keys in transit mounts.
extension MountPath {
    /// The mount in which a key has its own name.
    package static let defaultTransit = "transit"
    /// What `isKeyName` requires.
    package static let keyNameRule =
        "a key's name has 1 to \(longestKeyName) characters of printable ASCII, without spaces and slashes"
    /// So many digits of a path's SHA-256 end the name that the path produces.
    package static let digestDigits = 12
    private static let longestKeyName = 256
    /// With a hyphen and twelve digits, the third part of a key's name has 128 bytes.
    private static let longestStem = 115

    /// Whether a key can have this name in a mount.
    package static func isKeyName(_ name: String) -> Bool {
        NameRules.isPrintable(name, 1...longestKeyName) && !name.utf8.contains { " /".utf8.contains($0) }
    }

    /// What the third part of the name begins with for all keys of a mount.
    package static func beginningOfKeys(in mount: String) -> String {
        mount == defaultTransit ? "" : stem(of: "\(mount)/")
    }

    /// The text in lower case, with hyphens for the bytes that the third part of a key's name cannot have.
    package static func stem(of text: String) -> String {
        let bytes = text.utf8.map { byte -> UInt8 in
            switch Unicode.Scalar(byte) {
            case "A"..."Z": byte + 32
            case "a"..."z", "0"..."9", ".", "_": byte
            default: UInt8(ascii: "-")
            }
        }
        return String(decoding: bytes.drop { "-._".utf8.contains($0) }.prefix(longestStem), as: UTF8.self)
    }
}
