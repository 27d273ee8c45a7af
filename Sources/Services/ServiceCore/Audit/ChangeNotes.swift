import Audit
import Bytes
package import KeyModel
import KeyReplication
import Telemetry

/// What an audit record says of a command. Every holder derives it from the log entry, so a long text takes no second
/// place there.
extension KeyCommand.Body {
    /// The values of the command that the effect of its call does not name.
    var auditNotes: [String] {
        switch self {
        case .createKey(let creation): return Self.notes(on: creation)
        case .setTags(_, let tags): return [NoteText.tags(tags)]
        case .changeTags(_, let change):
            return [
                "set \(NoteText.tags(change.setting))",
                "removed \(NoteText.list(change.removing.map(NoteText.quoted)))",
            ]
        case .rotateKey: return ["new version added"]
        case .transit(let command): return command.auditNotes
        case .publication(let command): return command.auditNotes
        case .object(.activate): return ["activated"]
        case .object(.setAttributes(_, let isPublicHalf, let attributes)):
            return [NoteText.attributes(attributes) + (isPublicHalf ? " of the public half" : "")]
        case .importVersion(let version): return version.expiresAt.map { ["expires \(NoteText.date($0))"] } ?? []
        case .lifecycle(.changeState(_, _, .scheduleDestruction(let wait, _))):
            let isWholeDays = wait.isMultiple(of: Milliseconds.day)
            return ["destruction after " + (isWholeDays ? "\(wait / Milliseconds.day) days" : "\(wait) ms")]
        case .access(.createGrant(_, let grant)): return Self.notes(on: grant)
        case .access(.setApprovers(let approvers)):
            return approvers.members.map { NoteText.fingerprint(of: $0.publicKey, heldBy: $0.principal) }
        case .access(.loosenRule(let staleness, let jurisdictions)):
            return ["maxStaleness \(staleness) ms", "servePlaintextAt \(NoteText.list(jurisdictions))"]
        case .backup(.setCustodians(let custodians, _)):
            return custodians.map { NoteText.fingerprint(of: $0.publicKey, heldBy: $0.principal) }
        case .backup(.reportShares(_, let missing)) where !missing.isEmpty:
            return ["missing \(NoteText.list(missing.map { Hexadecimal.encode($0) }))"]
        case .resources(let changes), .backup(.restoration(.addResources(let changes, _))):
            let listed = changes.compactMap(Self.revocation(by:)) + changes
            return listed.compactMap { $0.auditNote(kinds: .shipped) { (try? sha256(of: $0)) ?? [] } }
        default: return []
        }
    }

    /// New terms of a KMIP caller end its former ones, which may have allowed more. A redo repeats deletions and no
    /// puts, so the record lists this as a deletion.
    private static func revocation(by change: ResourceChange) -> ResourceChange? {
        guard case .put(let resource, let former) = change, resource.id.kind == .kmipCaller else { return nil }
        return .delete(resource.id, expectedGeneration: former)
    }

    /// Stands for `ChangeFacts` where a holder reads the entry back from its log, and so does not have them.
    var auditNotesWithoutFacts: [String] {
        switch self {
        case .putPolicy, .deletePolicy: ["generation and approval, if any, not known at this holder"]
        case .lifecycle(.changeState(_, _, .destroy)), .access(.export), .access(.setApprovers),
            .access(.createGrant), .access(.loosenRule), .backup(.setCustodians), .importVersion, .resources,
            .transit, .publication(.publish), .publication(.attestWipe), .publication(.unsubscribe):
            ["approval, if any, not known at this holder"]
        default: []
        }
    }

    /// The text of a policy that the command stores, or its statements where the command does not have the text.
    var auditDetails: [AuditDetail] {
        guard case .putPolicy(let policy) = self else { return [] }
        guard policy.document.isEmpty else { return [AuditDetail(policyText: policy.document)] }
        return [AuditDetail("policy statements", text: policy.statements.map { $0.line + "\n" }.joined())]
    }

    private static func notes(on creation: KeyCommand.CreateKey) -> [String] {
        let kind = creation.specification
        var words = "algorithm \(kind.algorithm.rawValue), purpose \(kind.purpose.rawValue), "
        words += kind.isExportable ? "exportable" : "not exportable"
        if kind.isImported { words += ", imported" }
        if kind.isReleasable { words += ", releasable" }
        if creation.awaitsActivation { words += ", pre-active" }
        if let end = creation.expiresAt { words += ", expires \(NoteText.date(end))" }
        var notes = [words]
        if !creation.tags.isEmpty { notes.append(NoteText.tags(creation.tags)) }
        if let attributes = creation.object?.allAttributes, !attributes.isEmpty {
            notes.append(NoteText.attributes(attributes))
        }
        return notes
    }

    private static func notes(on grant: Grant) -> [String] {
        let entries = NoteText.list(grant.context.map { NoteText.pair($0.key, $0.value) })
        var notes = ["until \(NoteText.date(grant.expiresAt))"]
        if let label = grant.label {
            notes.append(
                "name \(NoteText.quoted(label.name)), retiring principal \(NoteText.quoted(label.retiringPrincipal))")
        }
        if grant.isDelegated { notes.append("within the issuer's own rights") }
        return notes + ["context \(grant.isContextExact ? "exactly" : "at least") \(entries)"]
    }
}

extension ChangeFacts {
    var auditNotes: [String] {
        var notes = policyGeneration.map { ["generation \($0)"] } ?? []
        if !approval.isEmpty {
            notes.append("approved in request \(Hexadecimal.encode(approval)) by \(NoteText.list(approvers))")
        }
        return notes
    }
}

extension AuditRecord {
    /// Adds the digest of a policy's text to the effect, and the text to the details. `text` may be empty where the
    /// policy has it as its document.
    package mutating func attachText(of policy: Policy, text: String = "") {
        let text = text.isEmpty ? policy.document : text
        guard !text.isEmpty else {
            details = KeyCommand.Body.putPolicy(policy).auditDetails
            return
        }
        effect += "; SHA-256 \(NoteText.digest(of: Array(text.utf8)))"
        details = [AuditDetail(policyText: text)]
    }
}

extension AuditDetail {
    /// A policy's text, under the label by which its digest finds it.
    init(policyText text: String) {
        self.init(Self.labelOfPolicyText(digest: NoteText.digest(of: Array(text.utf8))), text: text)
    }
}

/// How notes write values.
package enum NoteText {
    /// SHA-256 in hexadecimal digits.
    package static func digest(of bytes: [UInt8]) -> String {
        (try? sha256(of: bytes)).map { Hexadecimal.encode($0) } ?? "unavailable"
    }

    static func fingerprint(of publicKey: [UInt8], heldBy principal: String) -> String {
        "\(quoted(principal)) has fingerprint \(digest(of: publicKey))"
    }

    static func tags(_ tags: [KeyTag]) -> String { "tags " + list(tags.map { pair($0.key, $0.value) }) }

    /// Of the values only Names, because clients store all kinds of things in the others.
    static func attributes(_ attributes: [KeyAttribute]) -> String {
        "attributes " + list(attributes.map { $0.isObjectName ? pair($0.name, $0.text ?? "") : quoted($0.name) })
    }

    /// The items in brackets.
    package static func list(_ items: [String]) -> String { "[\(items.joined(separator: ", "))]" }
    static func pair(_ key: String, _ value: String) -> String { "\(quoted(key))=\(quoted(value))" }

    /// RFC 3339 with milliseconds. A date that the state machine will refuse stays a number.
    static func date(_ milliseconds: Int64) -> String {
        guard (0...Milliseconds.latest).contains(milliseconds) else { return "\(milliseconds) ms since 1970" }
        return Timestamp.text(seconds: milliseconds / 1000, milliseconds: milliseconds % 1000)
    }

    /// Puts all but plain words into quotes, so that a value cannot pass for another value or note.
    static func quoted(_ text: String) -> String {
        guard text.isEmpty || !text.utf8.allSatisfy(isPlain) else { return text }
        var quoted = "\""
        for scalar in text.unicodeScalars {
            if scalar == "\"" || scalar == "\\" { quoted += "\\" }
            quoted.unicodeScalars.append(scalar)
        }
        return quoted + "\""
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
        case UInt8(ascii: "0")...UInt8(ascii: "9"): true
        default: "-_./:@+".utf8.contains(byte)
        }
    }
}
