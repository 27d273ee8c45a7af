import Bytes
import KeyModel

extension TransitCommand {
    /// The values of the command that the effect of its call does not name.
    var auditNotes: [String] {
        switch step {
        case .create(let creation):
            let kind = creation.specification
            var words = "algorithm \(kind.algorithm.rawValue), purpose \(kind.purpose.rawValue), not exportable"
            if kind.isImported { words += ", imported" }
            if creation.settings.isDerived { words += ", derived" }
            let spelling = creation.settings.spelling
            return [words] + (spelling.isEmpty ? [] : ["named \(NoteText.quoted(spelling))"])
                + creation.change.auditNotes + Self.notes(on: creation.versions)
        case .configure(let change): return change.auditNotes
        case .rotate: return ["new version added"]
        case .addVersions(let versions, _): return Self.notes(on: versions)
        case .trim(_, let wait), .delete(let wait): return ["destruction after \(wait / Milliseconds.day) days"]
        }
    }

    /// A record has room for only the beginnings of so many fingerprints.
    private static func notes(on versions: [Version]) -> [String] {
        let imported = versions.filter { $0.createdInVaultAt != nil }
        let words = imported.map { "\($0.number):\(Hexadecimal.encode(Array($0.fingerprint.prefix(8))))" }
        return words.isEmpty ? [] : ["versions from Vault with fingerprints \(NoteText.list(words))"]
    }
}

extension TransitCommand.Change {
    fileprivate var auditNotes: [String] {
        let notes: [String?] = [
            floor.map { "floor \($0)" }, minimumEncryptionVersion.map { "minimum encryption version \($0)" },
            allowsDeletion.map { $0 ? "deletion allowed" : "deletion not allowed" },
            rotationAge.map { "rotation age \($0) ms" },
        ]
        return notes.compactMap(\.self)
    }
}
