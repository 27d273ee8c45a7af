import Audit
import Bytes
package import KeyModel
import KeyReplication

/// What an audit record says of a command. Every holder derives it from the log entry, so a long text takes no second
/// place there.
extension KeyCommand.Body {
    /// The values of the command that the effect of its call does not name.
    var auditNotes: [AuditEffect] {
        switch self {
        case .createKey(let creation): return Self.notes(on: creation).map(AuditEffect.key)
        case .setTags(_, let tags): return [.key(.tags(tags.map(\.entry)))]
        case .changeTags(_, let change):
            return [.key(.tagsSet(change.setting.map(\.entry))), .key(.tagsRemoved(change.removing))]
        case .rotateKey: return [.key(.versionAdded)]
        case .transit(let command): return command.auditNotes.map(AuditEffect.key)
        case .publication(let command): return command.auditNotes
        case .object(.activate): return [.key(.activated)]
        case .object(.setAttributes(_, let isPublicHalf, let attributes)):
            return [.key(.attributes(attributes.map(\.entry), ofPublicHalf: isPublicHalf))]
        case .object(.setDate(_, let kind, let date)): return [.key(.date(kind, at: date))]
        case .importVersion(let version): return version.expiresAt.map { [.key(.expires(at: $0))] } ?? []
        case .lifecycle(.changeState(_, _, .scheduleDestruction(let wait, _))):
            let (days, rest) = wait.quotientAndRemainder(dividingBy: Milliseconds.day)
            return [.key(rest == 0 ? .destructionAfter(days: days) : .destructionAfterMilliseconds(wait))]
        case .access(.createGrant(_, let grant)): return Self.notes(on: grant).map(AuditEffect.access)
        case .access(.setApprovers(let approvers)):
            return approvers.members.map { Self.fingerprint(of: $0.publicKey, heldBy: $0.principal) }
        case .access(.loosenRule(let staleness, let jurisdictions)):
            return [.access(.maximumStaleness(milliseconds: staleness)), .access(.servesPlaintext(at: jurisdictions))]
        case .backup(.setCustodians(let custodians, _)):
            return custodians.map { Self.fingerprint(of: $0.publicKey, heldBy: $0.principal) }
        case .backup(.reportShares(_, let missing)) where !missing.isEmpty:
            return [.backup(.sharesMissing(checkValues: missing))]
        case .resources(let changes), .backup(.restoration(.addResources(let changes, _))),
            .backup(.merge(.resources(let changes), _)):
            let listed = changes.compactMap(Self.revocation(by:)) + changes
            let digest = { (bytes: [UInt8]) -> [UInt8] in (try? sha256(of: bytes)) ?? [] }
            return listed.compactMap { ResourceEffect($0, kinds: .shipped, digest: digest) }.map(AuditEffect.resource)
        default: return []
        }
    }

    /// Whether the effect of the command's record can end with the caller's own words.
    var mayHaveReason: Bool {
        switch self {
        case .lifecycle, .object(.revoke): true
        default: false
        }
    }

    private static func fingerprint(of publicKey: [UInt8], heldBy principal: String) -> AuditEffect {
        .access(.fingerprint(of: principal, digest: NoteText.digest(of: publicKey)))
    }

    /// New terms of a KMIP caller end its former ones, which may have allowed more. A redo repeats deletions and no
    /// puts, so the record lists this as a deletion.
    private static func revocation(by change: ResourceChange) -> ResourceChange? {
        guard case .put(let resource, let former) = change, resource.id.kind == .kmipCaller else { return nil }
        return .delete(resource.id, expectedGeneration: former)
    }

    /// Stands for `ChangeFacts` where a holder reads the entry back from its log, and so does not have them.
    var auditNotesWithoutFacts: [AuditEffect] {
        switch self {
        case .putPolicy, .deletePolicy: [.call(.generationAndApprovalUnknown)]
        case .lifecycle(.changeState(_, _, .destroy)), .access(.export), .access(.setApprovers),
            .access(.createGrant), .access(.loosenRule), .backup(.setCustodians), .importVersion, .resources,
            .transit, .publication(.publish), .publication(.attestWipe), .publication(.unsubscribe):
            [.call(.approvalUnknown)]
        default: []
        }
    }

    /// The text of a policy that the command stores, or its statements where the command does not have the text.
    var auditDetails: [AuditDetail] {
        guard case .putPolicy(let policy) = self else { return [] }
        guard policy.document.isEmpty else { return [AuditDetail(policyText: policy.document)] }
        return [AuditDetail("policy statements", text: policy.statements.map { $0.line + "\n" }.joined())]
    }

    private static func notes(on creation: KeyCommand.CreateKey) -> [KeyEffect] {
        let kind = creation.specification
        var key = KeyEffect.CreatedKey(algorithm: kind.algorithm, purpose: kind.purpose)
        key.isExportable = kind.isExportable
        key.isImported = kind.isImported
        key.isReleasable = kind.isReleasable
        key.awaitsActivation = creation.awaitsActivation
        key.expiresAt = creation.expiresAt
        var notes = [KeyEffect.created(key)]
        if let replaced = creation.replaced { notes.append(.replaces(replaced.name.description)) }
        for (kind, date) in creation.object?.dates.all ?? [] { notes.append(.date(kind, at: date)) }
        if !creation.tags.isEmpty { notes.append(.tags(creation.tags.map(\.entry))) }
        if let attributes = creation.object?.allAttributes, !attributes.isEmpty {
            notes.append(.attributes(attributes.map(\.entry), ofPublicHalf: false))
        }
        return notes
    }

    private static func notes(on grant: Grant) -> [AccessEffect] {
        var notes = [AccessEffect.grantEnds(at: grant.expiresAt)]
        if let label = grant.label {
            notes.append(.grantLabel(name: label.name, retiringPrincipal: label.retiringPrincipal))
        }
        if grant.isDelegated { notes.append(.grantDelegated) }
        let entries = grant.context.map { EffectEntry($0.key, value: $0.value) }
        return notes + [.grantContext(entries, isExact: grant.isContextExact)]
    }
}

extension KeyTag {
    fileprivate var entry: EffectEntry { EffectEntry(key, value: value) }
}

extension KeyAttribute {
    /// Of the values only Names, because clients store all kinds of things in the others.
    fileprivate var entry: EffectEntry { EffectEntry(name, value: isObjectName ? text ?? "" : nil) }
}

extension ChangeFacts {
    var auditNotes: [AuditEffect] {
        var notes: [AuditEffect] = []
        if let policyGeneration { notes.append(.access(.policyGeneration(policyGeneration))) }
        if !approval.isEmpty { notes.append(.call(.approved(request: approval, by: approvers))) }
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
        append(.access(.policyText(digest: NoteText.digest(of: Array(text.utf8)))))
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
}
