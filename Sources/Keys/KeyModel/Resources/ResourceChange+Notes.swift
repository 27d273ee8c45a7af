import Bytes

/// What audit records say of changes to resources. A redo reads the deletions back from these notes.
extension ResourceChange {
    /// What the effect of such a record begins with. No text of a caller can stand there in another record.
    package static let effectPrefix = "resource change: "

    /// The effect of a record. `summary` is for people, and cannot pass for a note because it keeps no semicolon.
    package static func effect(summary: String) -> String {
        let bytes = summary.utf8.map { $0 == UInt8(ascii: ";") ? UInt8(ascii: ",") : $0 }
        return effectPrefix + String(decoding: bytes, as: UTF8.self)
    }

    /// As `put KIND PATH` or `delete KIND PATH at generation N`; nil for a change that readers cannot see.
    /// `digest` is SHA-256.
    package func auditNote(kinds catalog: ResourceCatalog, digest: ([UInt8]) -> [UInt8]) -> String? {
        let subject = "\(catalog.kind(id.kind)?.name ?? id.kind.description) \(id.path)"
        switch self {
        case .put(let resource, _): return (["put \(subject)"] + resource.facts(digest: digest)).joined(separator: ", ")
        case .delete(_, let generation) where generation != 0: return "delete \(subject) at generation \(generation)"
        case .delete, .require, .putPart: return nil
        }
    }
}

extension Resource {
    /// What approvers sign and audit records say of a resource besides its name. The wording is frozen.
    func facts(digest: ([UInt8]) -> [UInt8]) -> [String] {
        var facts = ["body with SHA-256 \(Hexadecimal.encode(digest(body)))"]
        if let storedBody { facts.append("stored body with SHA-256 \(Hexadecimal.encode(storedBody.digest))") }
        if dataKey != nil { facts.append("with a data key") }
        if let expiresAt { facts.append("expires \(ApprovalGate.date(expiresAt))") }
        return facts
    }
}

extension RepeatedChange {
    /// The deletions that the effect of an audit record lists. Those of unknown kinds are left out.
    package static func deletions(inEffect effect: String, kinds catalog: ResourceCatalog) -> [RepeatedChange] {
        guard effect.utf8.starts(with: ResourceChange.effectPrefix.utf8) else { return [] }
        return effect.utf8.split(separator: UInt8(ascii: ";")).dropFirst().compactMap { note in
            let words = note.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
            guard words.count == 6, words[0] == "delete", let kind = catalog.kind(named: words[1]),
                let id = ResourceID(kind: kind.number, path: words[2]), let generation = UInt64(words[5])
            else { return nil }
            return .deleteResource(id, generation: generation)
        }
    }
}
