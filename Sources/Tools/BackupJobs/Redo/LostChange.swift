import Administration
package import KeyModel

/// A change that was acknowledged, and that a restore or a recovery does not bring back.
package struct LostChange: Encodable, Sendable {
    private enum CodingKeys: CodingKey {
        case index, time, action, key, principal, effect, uncertain, repeatable, note, narrows, placement
    }

    private static let doubt = "MAY HAVE BEEN REFUSED "
    private static let longestRedoText = 80

    /// Zero where the record names no log entry.
    let index: UInt64
    let time: String
    package let action: String
    package let key: String
    let principal: String
    let effect: String
    /// Whether the write may have been refused, or may be in the state that is kept.
    var uncertain: Bool
    /// Whether `--redo` takes care of it.
    package var repeatable = false
    /// What needs a person's attention.
    @Nullable var note: String?
    /// Whether the write may have taken access away in a way that no redo repeats.
    package var narrows = false
    /// Empty for a write of the directory.
    package let placement: String
    /// Describes the write in one line.
    let warning: String
    /// Whether a trail has told that the write is lost. The placement then remembers its redo.
    var isOffTrail = false
    package var redo: [RepeatedChange] = [] { didSet { repeatable = !redo.isEmpty } }
    /// The subject of a certificate's revocation.
    package var revokes: String? { didSet { repeatable = revokes != nil } }

    var makesVersion: Bool { ["createKey", "rotateKey", "importKey"].contains(action) }
    package var changesSecret: Bool {
        ["createSecret", "updateSecret", "deleteSecret", "configureSecret"].contains(action)
    }

    /// The effect for a table. The digests and ids that only a redo reads would push the note off the screen.
    private var briefEffect: String {
        let doubt = effect.hasPrefix(Self.doubt) ? Self.doubt : ""
        let text = effect.dropFirst(doubt.count)
        if text.hasPrefix(ResourceChange.effectPrefix) {
            return doubt + text.dropFirst(ResourceChange.effectPrefix.count).prefix { $0 != ";" }
        }
        if text.hasPrefix(RepeatedChange.effectPrefix), text.count > Self.longestRedoText {
            return doubt + text.prefix(Self.longestRedoText) + "..."
        }
        guard action == "destroySecret", case .destroySecret(_, _, let versions, _)? = redo.first else { return effect }
        return doubt + (versions.map { "destroyed versions \($0)" } ?? "removed the secret")
    }

    init(_ line: AuditLine, isUncertain: Bool) {
        var name = [line.placement, line.tenant, line.keyName]
        if line.action == "setCachePolicy", line.keyName.isEmpty { name.removeLast() }
        index = line.change?.index ?? 0
        time = line.timeText
        action = line.action
        key = name.contains("") ? "" : name.joined(separator: "/")
        principal = line.principal
        effect = (line.outcome == "ok" ? "" : Self.doubt) + line.effect
        uncertain = isUncertain || line.outcome != "ok"
        placement = line.mark?.directory == nil ? line.placement : ""
        warning = line.warning
        _note = Nullable(wrappedValue: nil)
    }

    /// The change of a record with a mark. Its note is only advice for a person.
    init(_ loss: AuditEvidence.MarkedLoss, isUncertain: Bool) {
        self.init(loss.line, isUncertain: isUncertain)
        let changes = loss.redo.steps.map(\.change)
        redo = changes
        repeatable = !changes.isEmpty
        narrows = loss.redo.narrows
        note = RedoPlan.note(on: loss.line) ?? (narrows ? Self.narrowingNote : nil)
    }

    static let narrowingNote = "MAY HAVE TIGHTENED ACCESS"

    /// A table that says when each change was made and what it did.
    package static func briefTable(_ changes: [LostChange]) -> String {
        Output.table([timeColumn, actionColumn, keyColumn, effectColumn], of: changes)
    }

    /// A table that also shows the log entry and the principal of each change, and what `note` says about it.
    static func fullTable(_ changes: [LostChange], note: @escaping @Sendable (LostChange) -> String) -> String {
        let entry = Column<LostChange>("entry") { $0.index == 0 ? "-" : "\($0.index)" }
        let principal = Column<LostChange>("principal") { $0.principal }
        let columns = [entry, timeColumn, actionColumn, keyColumn, principal, effectColumn, Column("note", note)]
        return Output.table(columns, of: changes)
    }

    private static let timeColumn = Column<LostChange>("time") { $0.time }
    private static let actionColumn = Column<LostChange>("action") { $0.action }
    private static let keyColumn = Column<LostChange>("key") { $0.key }
    private static let effectColumn = Column<LostChange>("effect") { $0.briefEffect }
}
