/// Which secrets of one tenant a caller may list. It holds only the paths of the statements that apply to the caller,
/// so a long list does not ask all policies for each entry.
package struct SecretVisibility: Sendable {
    /// How much of a folder is shown. This follows from the statements alone, and tells nothing about what exists.
    package enum Coverage: Hashable, Sendable { case whole, part, nothing }

    /// Nil stands for a statement without a path.
    let allowed: [PathPattern?]
    let forbidden: [PathPattern?]

    /// Whether the secret is shown. Its path begins with the mount.
    package func shows(_ path: String) -> Bool { Self.cover(allowed, path) && !Self.cover(forbidden, path) }

    /// The folder ends in a slash.
    package func coverage(ofFolder folder: String) -> Coverage {
        if Self.cover(allowed, folder), Self.samples(of: forbidden, below: folder).isEmpty { return .whole }
        return Self.samples(of: allowed, below: folder).contains(where: shows) ? .part : .nothing
    }

    private static func cover(_ patterns: [PathPattern?], _ path: String) -> Bool {
        patterns.contains { $0?.covers(path) ?? true }
    }

    private static func samples(of patterns: [PathPattern?], below folder: String) -> [String] {
        patterns.flatMap { $0?.samples(below: folder) ?? [folder + "*"] }
    }
}
