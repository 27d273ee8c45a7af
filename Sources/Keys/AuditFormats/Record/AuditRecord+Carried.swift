/// A call's record as a log entry carries it: one record of the released format, which holders of 0.2 copy as it is.
extension AuditRecord {
    /// Ends an effect whose notes did not fit. Newer holders put the notes in its place.
    private static let markOfMissingNotes = AuditEffect.separator + CallEffect.notesLeftOut.text
    private static let longestCarriedEffect = AuditRecordCodec.textLimit - markOfMissingNotes.utf8.count

    /// Whether a log entry has room for all of the effect and the rules, though perhaps not for the notes.
    package var fitsLogEntry: Bool {
        effectText.utf8.count <= Self.longestCarriedEffect && rules.count <= AuditRecordCodec.ruleLimit
    }

    /// The bytes for a log entry.
    package var carried: [UInt8] {
        var carried = self
        carried.effectText = effectWithNotes
        if carried.effectText.utf8.count > AuditRecordCodec.textLimit {
            let mark = notes.isEmpty ? "" : Self.markOfMissingNotes
            carried.effectText = Self.shortened(effectText, to: Self.longestCarriedEffect) + mark
        }
        return AuditRecordCodec.encode(carried, sequence: 0)
    }

    /// Whether the bytes of a carried record end with the mark of missing notes. The effect is their last field.
    package static func mayLackNotes(carried bytes: [UInt8]) -> Bool {
        bytes.suffix(markOfMissingNotes.utf8.count).elementsEqual(markOfMissingNotes.utf8)
    }

    /// Puts the notes in the place of that mark, if the effect has it.
    package mutating func restoreNotes(_ missing: [AuditEffect]) {
        let text = Array(effectText.utf8)
        guard Self.mayLackNotes(carried: text), !missing.isEmpty else { return }
        effectText = String(decoding: text.dropLast(Self.markOfMissingNotes.utf8.count), as: UTF8.self)
        notes = missing
    }
}
