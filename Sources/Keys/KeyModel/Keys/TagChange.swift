import Sovereignty

/// Sets and removes some tags of a key. Apply merges it, so it never undoes a change of other tags.
package struct TagChange: Hashable, Sendable {
    package let setting: [KeyTag]
    /// The names of the tags to remove. The key need not have them.
    package let removing: [String]

    package init(setting: [KeyTag] = [], removing: [String] = []) {
        self.setting = setting
        self.removing = removing
    }

    /// The tags after the change, which are neither sorted nor checked.
    package func applied(to tags: [KeyTag]) -> [KeyTag] {
        let dropped = removing + setting.map(\.key)
        return tags.filter { tag in !dropped.contains { NameRules.same($0, tag.key) } } + setting
    }
}
