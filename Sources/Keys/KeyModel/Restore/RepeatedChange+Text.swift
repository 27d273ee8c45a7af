import Bytes
import Sovereignty

/// The one text of a repeated change. Requests carry it, and so do audit records, from which a later restore reads it.
extension RepeatedChange {
    /// What the effect of such a record begins with. The changes follow, with `separator` between them.
    package static let effectPrefix = "repeated after a loss: "
    /// Stands between two changes in an effect.
    package static let separator = ", "
    /// The most bytes of changes in one call, so that its audit record has them all.
    package static let longestList = 960

    /// As `disable KEYID`, `revoke KEYID GRANT` or `destroyed KEYID VERSION TIME`, where version 0 stands for all.
    /// An export is `exported KEYID VERSION TIME RECIPIENT APPROVAL REQUESTER`, with `-` for an unknown approval.
    /// The deletion of a resource is `delete KIND PATH GENERATION`, with the number of the kind. The destruction of a
    /// secret is `destroy-secret PATH ID VERSIONS FROM UNTIL`, with `all` for a removal.
    /// A cache policy is `cache KEYID AGE MESSAGES`, `cache KEYID inherit` or `cache-tenant TENANT AGE MESSAGES`.
    /// The revocation of a name is `revoke-name NAME TIME`.
    package var text: String {
        switch self {
        case .disableKey(let key): "disable \(key)"
        case .changeVersion(let key, let number, let change, let time):
            "\(change.word) \(key) \(number?.rawValue ?? 0) \(time)"
        case .revokeGrant(let key, let id): "revoke \(key) \(id)"
        case .recordExport(let key, let number, let export):
            "exported \(key) \(number) \(export.exportedAt) \(Hexadecimal.encode(export.recipient)) "
                + "\(export.approval.isEmpty ? "-" : Hexadecimal.encode(export.approval)) \(export.requester)"
        case .deleteResource(let id, let generation): "delete \(id.kind) \(id.path) \(generation)"
        case .destroySecret(let id, let secret, let versions, let period):
            "destroy-secret \(id.path) \(secret) \(versions?.text ?? "all") \(period.lowerBound) \(period.upperBound)"
        case .limitCaching(let key, let policy): "cache \(key) \(policy?.words ?? "inherit")"
        case .limitTenantCaching(let tenant, let policy): "cache-tenant \(tenant) \(policy.words)"
        case .revokeName(let name, let time): "revoke-name \(name) \(time)"
        }
    }

    /// Nil unless `text` can have made it.
    package init?(text: String) {
        let words = text.utf8.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
        if words.count == 4, words[0] == "delete" {
            guard let kind = UInt32(words[1]), let id = ResourceID(kind: ResourceKindNumber(kind), path: words[2]),
                let generation = UInt64(words[3])
            else { return nil }
            self = .deleteResource(id, generation: generation)
            return
        }
        if words.count == 6, words[0] == "destroy-secret" {
            let versions = VersionSet(text: words[3])
            guard let id = ResourceID(kind: .secret, path: words[1]), let secret = SecretID(hexadecimal: words[2]),
                versions != nil || words[3] == "all", let start = Int64(words[4]), let end = Int64(words[5]),
                start <= end
            else { return nil }
            self = .destroySecret(id, secret, versions, writtenIn: start...end)
            return
        }
        if words.count == 4, words[0] == "cache-tenant" {
            guard let tenant = try? TenantName(words[1]), let policy = CachePolicy(age: words[2], messages: words[3])
            else { return nil }
            self = .limitTenantCaching(tenant, policy)
            return
        }
        if words.count == 3, words[0] == "revoke-name" {
            guard Revocation.isName(words[1]), let time = Int64(words[2]), Milliseconds.isDate(time) else { return nil }
            self = .revokeName(words[1], at: time)
            return
        }
        guard words.count >= 2, let key = KeyID(hexadecimal: words[1]) else { return nil }
        if words[0] == "disable", words.count == 2 {
            self = .disableKey(key)
        } else if words[0] == "cache", words.count == 3, words[2] == "inherit" {
            self = .limitCaching(key, nil)
        } else if words[0] == "cache", words.count == 4, let policy = CachePolicy(age: words[2], messages: words[3]) {
            self = .limitCaching(key, policy)
        } else if words[0] == "revoke", words.count == 3, NameRules.isName(words[2]) {
            self = .revokeGrant(key, id: words[2])
        } else if words[0] == "exported", words.count == 7, let number = UInt32(words[2]),
            let export = KeyExport(time: words[3], recipient: words[4], approval: words[5], requester: words[6])
        {
            self = .recordExport(key, KeyVersionNumber(number), export)
        } else if let change = VersionChange.allCases.first(where: { $0.word == words[0] }), words.count == 4,
            let number = UInt32(words[2]), let time = Int64(words[3])
        {
            self = .changeVersion(key, number == 0 ? nil : KeyVersionNumber(number), change, at: time)
        } else {
            return nil
        }
    }
}

extension RepeatedChange.VersionChange {
    fileprivate var word: String {
        switch self {
        case .deactivated: "deactivated"
        case .compromised: "compromised"
        case .scheduledForDestruction: "scheduled"
        case .destroyed: "destroyed"
        }
    }
}

extension CachePolicy {
    fileprivate var words: String { "\(maxAge) \(maxMessages)" }

    fileprivate init?(age: String, messages: String) {
        guard let age = Int64(age), let messages = UInt64(messages) else { return nil }
        self.init(maxAge: age, maxMessages: messages)
        guard isWellFormed else { return nil }
    }
}

extension KeyExport {
    fileprivate init?(time: String, recipient: String, approval: String, requester: String) {
        let isOneWord =
            NameRules.isPrintable(requester, 1...Self.longestRequester)
            && !requester.utf8.contains(UInt8(ascii: ","))
        guard isOneWord, let time = Int64(time), let recipient = Hexadecimal.decode(recipient), recipient.count == 32,
            let approval = Hexadecimal.decode(approval == "-" ? "" : approval), [0, 32].contains(approval.count)
        else { return nil }
        self.init(exportedAt: time, requester: requester, recipient: recipient, approval: approval)
    }
}
