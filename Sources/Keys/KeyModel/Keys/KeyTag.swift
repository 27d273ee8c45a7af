import Sovereignty

/// A label on a key, matched by policies. Not secret.
package struct KeyTag: Hashable, Comparable, Sendable {
    package let key: String
    package let value: String

    package init(key: String, value: String) {
        self.key = key
        self.value = value
    }

    package static func < (a: KeyTag, b: KeyTag) -> Bool {
        NameRules.same(a.key, b.key) ? NameRules.precedes(a.value, b.value) : NameRules.precedes(a.key, b.key)
    }

    /// Most tags on one key.
    package static let most = 50

    /// The tags in order of their keys. Throws `invalidRequest` for too many, too long, unprintable or repeated ones.
    static func validated(_ tags: [KeyTag]) throws(Refusal) -> [KeyTag] {
        guard tags.count <= most else { throw Refusal(.tooManyTags, .count(most)) }
        for tag in tags {
            guard NameRules.isPrintable(tag.key, 1...128), NameRules.isPrintable(tag.value, 0...256) else {
                throw Refusal(.malformedTag)
            }
        }
        let sorted = tags.sorted()
        for (tag, next) in zip(sorted, sorted.dropFirst()) where NameRules.same(tag.key, next.key) {
            throw Refusal(.duplicateTag)
        }
        return sorted
    }
}
