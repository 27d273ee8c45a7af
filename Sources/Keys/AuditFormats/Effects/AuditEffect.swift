/// What a call has done, as its audit record says it.
///
/// A record stores `text`, and every release keeps the sentences that it has written. Never change one: readers of
/// older and newer releases take them apart. The text is a series of clauses, and each clause is a case of one area.
package indirect enum AuditEffect: Hashable, Sendable {
    /// The record's action says it all.
    case empty
    case read(ReadEffect)
    case use(UseEffect)
    case key(KeyEffect)
    case partner(PartnerEffect)
    case secret(SecretEffect)
    case resource(ResourceEffect)
    case access(AccessEffect)
    case epoch(EpochEffect)
    case backup(BackupEffect)
    case restore(RestoreEffect)
    case federation(FederationEffect)
    case node(NodeEffect)
    case call(CallEffect)
    /// Two or more clauses, of which none is empty or a series itself. `init(_:)` makes sure of that.
    case series([AuditEffect])
    /// A clause that this release does not know, or the start of one that was cut.
    case unparsed(UnparsedText)

    /// The clauses of all the effects, in their order.
    package init(_ effects: [AuditEffect]) {
        let clauses = effects.flatMap(\.clauses)
        self = clauses.count > 1 ? .series(clauses) : clauses.first ?? .empty
    }

    /// The single clauses, in the order of the text.
    package var clauses: [AuditEffect] {
        switch self {
        case .empty: []
        case .series(let clauses): clauses
        default: [self]
        }
    }

    /// The first clause. It says what was done, and the others add to it.
    package var lead: AuditEffect { clauses.first ?? .empty }

    /// The sentence that a record stores.
    package var text: String {
        switch self {
        case .empty: ""
        case .read(let effect): effect.text
        case .use(let effect): effect.text
        case .key(let effect): effect.text
        case .partner(let effect): effect.text
        case .secret(let effect): effect.text
        case .resource(let effect): effect.text
        case .access(let effect): effect.text
        case .epoch(let effect): effect.text
        case .backup(let effect): effect.text
        case .restore(let effect): effect.text
        case .federation(let effect): effect.text
        case .node(let effect): effect.text
        case .call(let effect): effect.text
        case .series(let clauses): Self.joined(clauses)
        case .unparsed(let unparsed): unparsed.text
        }
    }

    /// Stands between two clauses.
    static let separator = "; "

    /// Whether the clause ends with a colon, so that the next one follows it directly.
    var leadsIn: Bool {
        guard case .call(.awaiting(_, let leadsIn)) = self else { return false }
        return leadsIn
    }

    /// Whether the clause is the mark of a cut, which follows the remaining text directly.
    package var isCutMark: Bool {
        guard case .call(.cut) = self else { return false }
        return true
    }

    private static func joined(_ clauses: [AuditEffect]) -> String {
        var text = clauses.first?.text ?? ""
        for (previous, clause) in zip(clauses, clauses.dropFirst()) {
            if !previous.leadsIn, !clause.isCutMark { text += separator }
            text += clause.text
        }
        return text
    }
}

/// Stored text that no case stands for. Only the parser makes one, so that no writer can hand in a sentence.
package struct UnparsedText: Hashable, Sendable {
    package let text: String

    init(_ text: String) { self.text = text }
}
