import KeyModel

/// Turns a record with notes, details or a long effect into records of the one format that all releases read.
extension AuditRecord {
    /// The most bytes of an effect that details carry. No change that a node accepts has more.
    private static let longestEffect = 256 * 1024
    /// The actions whose effect can end with the caller's own words.
    private static let actionsWithReason: Set<String> = [
        "deactivateKey", "compromiseKey", "scheduleDestruction", "cancelDestruction", "destroyKey",
    ]
    /// The actions among whose records an exporter of 0.2 knows a deletion by the last words of its effect.
    private static let actionsWithDeletion: Set<String> = [
        "putPolicy", "setLimit", "manageEpochs", "applyTopology", "manageBackups",
    ]

    /// Whether the codec alone would lose something of the record.
    package var needsExpansion: Bool {
        !notes.isEmpty || !details.isEmpty || effectText.utf8.count > AuditRecordCodec.textLimit
            || rules.count > AuditRecordCodec.ruleLimit
    }

    /// The effect with the notes, separated by semicolons.
    package var effectWithNotes: String {
        guard !notes.isEmpty else { return effectText }
        let noted = AuditEffect(notes).text
        if Self.actionsWithReason.contains(action), let (start, reason) = effect.splitAtReason {
            // The caller's words stay last, so that they cannot pass for a note.
            return Self.joined([start.text, noted, reason.text])
        }
        let notesComeFirst = Self.actionsWithDeletion.contains(action) && effect.endsWithDeletion
        return Self.joined(notesComeFirst ? [noted, effectText] : [effectText, noted])
    }

    /// The record as it is stored, followed by the parts of its details. A refused call has changed nothing, so it gets
    /// no details, and its effect says how much was left out.
    package var expanded: [AuditRecord] {
        guard needsExpansion else { return [self] }
        var main = self
        main.effectText = effectWithNotes
        main.notes = []
        main.details = []
        let mayHaveHappened = outcome == .done || outcome == AuditOutcome(.outcomeUnknown)
        var following = mayHaveHappened ? details : []
        if main.effectText.utf8.count > AuditRecordCodec.textLimit {
            if mayHaveHappened {
                let whole = Self.shortened(main.effectText, to: Self.longestEffect)
                following.insert(AuditDetail("effect", text: whole), at: 0)
            }
            main.effectText = Self.shortened(main.effectText, continues: mayHaveHappened)
        }
        if rules.count > AuditRecordCodec.ruleLimit {
            let further = rules.count - AuditRecordCodec.ruleLimit
            following.append(AuditDetail("rules", text: "\(further) further rules decided alike"))
            main.rules.removeLast(further)
        }
        return [main] + following.flatMap(\.effects).map(main.detailRecord)
    }

    /// The text, or its start and the mark of a cut where it has more than `limit` bytes. `continues` says that a
    /// detail has the whole text.
    package static func shortened(_ text: String, to limit: Int = AuditRecordCodec.textLimit, continues: Bool = false)
        -> String
    {
        guard text.utf8.count > limit else { return text }
        let mark = CallEffect.cut(continues ? .continued : .dropped(bytesInAll: text.utf8.count)).text
        let start = Array(text.utf8)[...].prefix(wholeScalarsWithin: limit - mark.utf8.count)
        return String(decoding: start, as: UTF8.self) + mark
    }

    /// A part names no log entry, because readers take every record that names one for a write.
    private func detailRecord(effect: AuditEffect) -> AuditRecord {
        var part = self
        part.action = AuditDetail.action
        part.effect = effect
        part.rules = []
        part.change = nil
        part.mark = nil
        part.bytesIn = 0
        part.bytesOut = 0
        return part
    }
}

extension AuditEffect {
    /// The clauses before the caller's reason, and those from there on. Nil without a reason.
    fileprivate var splitAtReason: (start: AuditEffect, reason: AuditEffect)? {
        let place = clauses.firstIndex { clause in
            guard case .call(.reason) = clause else { return false }
            return true
        }
        guard let place else { return nil }
        var start = Array(clauses[..<place])
        if case .call(.awaiting(let wait, _))? = start.last {
            start[place - 1] = .call(.awaiting(wait, leadsIn: false))
        }
        return (AuditEffect(start), AuditEffect(Array(clauses[place...])))
    }

    /// Whether notes stand before this effect. The list is part of the stored format, so no new effect joins it.
    fileprivate var endsWithDeletion: Bool {
        guard resourceSummary == nil else { return onlyDeletesResources }
        return switch clauses.last {
        case .access(.policyDeleted)?, .access(.limitRemoved)?, .epoch(.keyWiped)?, .federation(.nodeRemoved)?,
            .backup(.destinationRemoved)?, .backup(.shareWiped)?:
            true
        default: false
        }
    }
}
