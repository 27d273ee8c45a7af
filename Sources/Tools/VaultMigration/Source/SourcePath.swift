import Bytes

/// Handles paths whose parts the source has named. It works on bytes, because `String` takes a slash with a combining
/// mark for another character, and takes different spellings of one letter for equal.
enum SourcePath {
    private static let slash = UInt8(ascii: "/")

    /// Whether a request for the path reaches nothing else: no part is empty, `.` or `..`, or has a control character.
    static func isPlain(_ path: String) -> Bool {
        let parts = Array(path.utf8).split(separator: slash, omittingEmptySubsequences: false)
        return parts.allSatisfy { part in
            let isRelative = part.count <= 2 && part.allSatisfy { $0 == UInt8(ascii: ".") }
            return !isRelative && part.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
        }
    }

    /// Whether the name is plain and has one part.
    static func isPlainName(_ name: String) -> Bool { isPlain(name) && !name.utf8.contains(slash) }

    /// The name without the slash that marks a folder in a list; nil if it has no such slash.
    static func folder(_ name: String) -> String? {
        name.utf8.last == slash ? String(decoding: name.utf8.dropLast(), as: UTF8.self) : nil
    }

    /// The path for a URL. Only slashes and the unreserved characters of RFC 3986 stay as they are.
    static func encoded(_ path: String) -> String {
        path.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isKept = character.isASCII && (character.isLetter || character.isNumber || "-._~/".contains(character))
            return isKept ? String(character) : "%" + Hexadecimal.encode([byte]).uppercased()
        }.joined()
    }
}
