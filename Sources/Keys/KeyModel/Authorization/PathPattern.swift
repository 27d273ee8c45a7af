/// Paths of secrets that a selector speaks of. `*` stands for any run of bytes, also none, and also for slashes.
///
/// A path begins with its mount, and is compared as bytes. A path that ends in a slash is a folder.
package struct PathPattern: Hashable, Sendable, CustomStringConvertible {
    private static let star = UInt8(ascii: "*")
    private static let slash = UInt8(ascii: "/")

    private let bytes: [UInt8]

    /// Throws `invalidRequest` for a text that can match no secret, since a forbid with it would have no effect.
    package init(parsing text: String) throws(KMSError) {
        let bytes = Array(text.utf8)
        let longest = ResourceLimits.nameBytes
        guard (1...longest).contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
            throw KMSError(.invalidRequest, "a path has 1 to \(longest) bytes, without control characters")
        }
        guard bytes.last != Self.slash, bytes.contains(Self.slash) || bytes.contains(Self.star) else {
            throw KMSError(.invalidRequest, "this is a folder: to select the secrets in it, end the path with /*")
        }
        let segments = bytes.split(separator: Self.slash, omittingEmptySubsequences: false)
        guard !segments.contains(where: { $0.count <= 2 && $0.allSatisfy { $0 == UInt8(ascii: ".") } }) else {
            throw KMSError(.invalidRequest, "a path begins with its mount, and no segment is empty, '.' or '..'")
        }
        self.bytes = bytes
    }

    package var text: String { String(decoding: bytes, as: UTF8.self) }
    package var description: String { text }

    /// Whether the path names a folder.
    package static func isFolder(_ path: String) -> Bool { path.utf8.last == slash }

    /// Whether the pattern matches this secret, or every secret that this folder can have.
    package func covers(_ path: String) -> Bool {
        let needsFinalStar = Self.isFolder(path)
        return (!needsFinalStar || bytes.last == Self.star) && wildcardMatch(bytes, Array(path.utf8))
    }

    /// Paths that stand for all that the pattern matches below a folder. Stars stay in them, since only a star matches
    /// a star. The list is empty if the pattern matches nothing there.
    func samples(below folder: String) -> [String] {
        positions(after: folder).filter { $0 < bytes.count }.map {
            String(decoding: Array(folder.utf8) + bytes[$0...], as: UTF8.self)
        }
    }

    /// The positions in the pattern that a match can have reached after these bytes, in ascending order.
    private func positions(after prefix: String) -> [Int] {
        var reached: [Int] = []
        var next: [Int] = []
        func add(_ position: Int) {
            var position = position
            guard position > (next.last ?? -1) else { return }
            next.append(position)
            while position < bytes.count, bytes[position] == Self.star {
                position += 1
                next.append(position)
            }
        }
        add(0)
        for byte in prefix.utf8 {
            reached = next
            next = []
            for position in reached where position < bytes.count {
                if bytes[position] == Self.star {
                    add(position)
                } else if bytes[position] == byte {
                    add(position + 1)
                }
            }
        }
        return next
    }
}
