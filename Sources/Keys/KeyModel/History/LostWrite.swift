/// A change that a redo makes again. Two histories can give one number to different versions, so a step about a version
/// also has its date of creation.
package struct RedoStep: Hashable, Sendable {
    package var change: RepeatedChange
    /// Milliseconds since 1970. Nil if the change is about no single version, or its record does not tell.
    package var versionCreatedAt: Int64?

    package init(_ change: RepeatedChange, versionCreatedAt: Int64? = nil) {
        self.change = change
        self.versionCreatedAt = versionCreatedAt
    }

    /// The text of the change, after `made DATE` if it has a date.
    package var text: String { (versionCreatedAt.map { "made \($0) " } ?? "") + change.text }

    /// Nil unless `text` can have made it.
    package init?(text: String) {
        let words = text.split(separator: " ", maxSplits: 2)
        let date = words.count == 3 && words[0] == "made" ? Int64(words[1]) : nil
        guard let change = RepeatedChange(text: date == nil ? text : String(words[2])),
            date == nil || change.version != nil
        else { return nil }
        self.init(change, versionCreatedAt: date)
    }

    /// What the step does to this key. Nil if the key lacks the version.
    func changes(in key: Key) -> [RepeatedChange]? {
        guard case .changeVersion(let id, nil, let kind, let time) = change, kind != .destroyed else {
            return change(in: key).map { [$0] }
        }
        // A change of the whole key has not meant the versions that were made after it.
        return key.versions.filter { $0.createdAt <= time }.map { .changeVersion(id, $0.number, kind, at: time) }
    }

    /// The change with the number that its version has in this key. Nil if the key lacks the version.
    package func change(in key: Key) -> RepeatedChange? {
        guard let named = change.version else { return change }
        guard let date = versionCreatedAt else { return key.version(named) == nil ? nil : change }
        // The history that wrote the step may have merged the version too, and given it yet another number.
        let dated = key.versions.filter { $0.createdAt == date }
        let exact = dated.first { $0.number == named || $0.madeAs == named }
        guard let number = (exact ?? (dated.count == 1 ? dated.first : nil))?.number else { return nil }
        switch change {
        case .changeVersion(let id, _, let kind, let time): return .changeVersion(id, number, kind, at: time)
        case .recordExport(let id, _, let export): return .recordExport(id, number, export)
        default: return change
        }
    }
}

/// A write that is not on a placement's trail, with what a redo can do about it.
package struct LostWrite: Hashable, Sendable {
    package static let longestWarning = 400

    /// Nil if it has no mark. The placement cannot remember that it has repeated such a write.
    package var place: TrailPlace?
    package var steps: [RedoStep]
    /// Empty unless the write may have taken access away in a way that no step repeats. Then it describes the write.
    package var warning: String { didSet { warning = Self.fitted(warning) } }

    package init(at place: TrailPlace?, steps: [RedoStep] = [], warning: String = "") {
        self.place = place
        self.steps = steps
        self.warning = Self.fitted(warning)
    }

    /// Whether there is nothing to repeat, and nothing to warn of.
    package var isHarmless: Bool { steps.isEmpty && warning.isEmpty }

    /// At least the bytes that it takes in a request or in a log entry.
    package var size: Int { steps.reduce(64 + warning.utf8.count) { $0 + $1.text.utf8.count + 4 } }

    /// A warning comes from a file that nobody has authenticated, and ends on a terminal.
    private static func fitted(_ text: String) -> String {
        let bytes = text.utf8.prefix(longestWarning).map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: "?") }
        return String(decoding: bytes, as: UTF8.self)
    }
}
