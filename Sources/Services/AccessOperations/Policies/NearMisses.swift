package import KeyModel

/// Finds what a forbid misses only by its spelling. An allow that misses is noticed at once, and a forbid never is.
package enum NearMisses {
    /// A sentence for each principal that a forbid would name if case were ignored, or if users and roles were one.
    /// `known` are the SPIFFE ids that exist, and `suspects` those of them to look at.
    package static func warnings(
        about statement: PolicyStatement, for suspects: [String], among known: Set<String>
    ) -> [String] {
        guard statement.effect == .forbid else { return [] }
        let folded = statement.principals.map { (written: $0, lower: try? PrincipalPattern(parsing: $0.lowercase)) }
        return suspects.compactMap { principal in
            guard !statement.principals.contains(where: { $0.matches(principal) }) else { return nil }
            let lower = principal.lowercased()
            if let near = folded.first(where: { $0.lower?.matches(lower) == true }) {
                return "statement \(statement.id) forbids \(near.written), and not \(principal): \(caseMatters)"
            }
            guard let twin = twin(of: principal), !known.contains(twin),
                statement.principals.contains(where: { $0.text == twin })
            else { return nil }
            return "statement \(statement.id) forbids \(twin), and not \(principal): \(kindMatters)"
        }
    }

    /// A sentence for each known principal that the revocation of a name misses, as a forbid of that name would. The
    /// beginning of a name, such as a tenant's, revokes nobody either.
    package static func warnings(aboutRevoking name: String, among known: Set<String>) -> [String] {
        guard !known.contains(name) else { return [] }
        return known.sorted().compactMap { principal in
            let miss = "this revokes \(name), and not \(principal)"
            if isAlike(principal, name) { return "\(miss): \(caseMatters)" }
            if twin(of: principal).map({ isAlike($0, name) }) == true { return "\(miss): \(kindMatters)" }
            return principal.hasPrefix(name + "/") ? "\(miss): a revocation covers one whole name" : nil
        }
    }

    /// A sentence if the statement would select the key but for case, or by the name that the key has in its mount.
    package static func warning(about statement: PolicyStatement, forKey key: AccessTarget) -> String? {
        let keys = statement.keys
        guard !keys.matches(key), keys.tenant == nil || keys.tenant == key.tenant, let own = key.key else { return nil }
        let name = key.nameInMount ?? own
        let hasTags = keys.tags.allSatisfy { wanted in
            key.tags.contains { isAlike($0.key, wanted.key) && isAlike($0.value, wanted.value) }
        }
        guard hasTags, matches(keys.mount?.text, key.mount ?? "") else { return nil }
        let isNamed = keys.mount == nil ? matches(keys.name?.text, own) : matches(keys.name?.text, name)
        if isNamed { return "statement \(statement.id) does not select the key \(key.path): \(caseMatters)" }
        guard matches(keys.name?.text, name), let mount = key.mount else { return nil }
        return "statement \(statement.id) does not select \(mount)/keys/\(name), which is the key \(key.path): without "
            + "'mount', 'name' is the name in Claviger"
    }

    /// A sentence if the statement would select the secret but for case. It does not name the secret, because whoever
    /// may store a policy may have no right to list it.
    package static func warning(about statement: PolicyStatement, forSecret path: String) -> String? {
        guard let pattern = statement.secrets?.path, !pattern.covers(path), matches(pattern.text, path) else {
            return nil
        }
        return "statement \(statement.id) selects \(pattern), and not the secrets whose paths have other capitals"
    }

    private static let caseMatters = "capitals and small letters differ"
    private static let kindMatters = "a user is not a role of that name"

    /// The role with the name of this user, or the reverse.
    private static func twin(of principal: String) -> String? {
        var segments = principal.split(separator: "/", omittingEmptySubsequences: false)
        guard segments.count == 7, segments[3] == "tenant", ["user", "role"].contains(segments[5]) else { return nil }
        segments[5] = segments[5] == "user" ? "role" : "user"
        return segments.joined(separator: "/")
    }

    private static func isAlike(_ one: String, _ other: String) -> Bool { one.lowercased() == other.lowercased() }

    /// Ignores case. An absent pattern matches everything.
    private static func matches(_ pattern: String?, _ text: String) -> Bool {
        pattern.map { wildcardMatch(Array($0.lowercased().utf8), Array(text.lowercased().utf8)) } ?? true
    }
}

extension PrincipalPattern {
    fileprivate var lowercase: String { text.lowercased() }
}
