import Audit
import KeyModel

extension TransitCommand {
    /// The values of the command that the effect of its call does not name.
    var auditNotes: [KeyEffect] {
        switch step {
        case .create(let creation):
            let kind = creation.specification
            var key = KeyEffect.CreatedKey(algorithm: kind.algorithm, purpose: kind.purpose)
            key.isImported = kind.isImported
            key.isDerived = creation.settings.isDerived
            var notes = [KeyEffect.created(key)]
            if !creation.settings.spelling.isEmpty { notes.append(.named(spelling: creation.settings.spelling)) }
            return notes + creation.change.auditNotes + Self.notes(on: creation.versions)
        case .configure(let change): return change.auditNotes
        case .rotate: return [.versionAdded]
        case .addVersions(let versions, _): return Self.notes(on: versions)
        case .trim(_, let wait), .delete(let wait): return [.destructionAfter(days: wait / Milliseconds.day)]
        }
    }

    private static func notes(on versions: [Version]) -> [KeyEffect] {
        let imported = versions.filter { $0.createdInVaultAt != nil }.map { version in
            KeyEffect.ImportedVersion(number: version.number, fingerprint: version.fingerprint)
        }
        return imported.isEmpty ? [] : [.versionsFromVault(imported)]
    }
}

extension TransitCommand.Change {
    fileprivate var auditNotes: [KeyEffect] {
        let notes: [KeyEffect?] = [
            floor.map(KeyEffect.floor), minimumEncryptionVersion.map(KeyEffect.minimumEncryptionVersion),
            allowsDeletion.map(KeyEffect.allowsDeletion), rotationAge.map(KeyEffect.rotationAge),
        ]
        return notes.compactMap(\.self)
    }
}
