/// Transit mounts that a selector speaks of. `*` stands for any run of bytes, also none, and also for slashes.
package struct MountPattern: Hashable, Sendable, CustomStringConvertible {
    /// Without a slash at either end.
    package let text: String

    /// Accepts a slash at either end. Throws `invalidRequest` for a text that can match no mount.
    package init(parsing written: String) throws(KMSError) {
        let star = UInt8(ascii: "*")
        let example = String(decoding: written.utf8.map { $0 == star ? UInt8(ascii: "X") : $0 }, as: UTF8.self)
        _ = try MountPath(parsing: example)
        text = written.split(separator: "/").joined(separator: "/")
    }

    /// Whether the pattern matches the whole path of a mount.
    package func matches(_ mount: String) -> Bool { wildcardMatch(Array(text.utf8), Array(mount.utf8)) }

    package var description: String { text }
}
