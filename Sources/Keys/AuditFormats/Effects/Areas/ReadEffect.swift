import KeyModel

/// A call that shows something and changes nothing, whichever permission it needs.
package enum ReadEffect: Hashable, Sendable {
    /// What can be listed.
    package enum Listing: String, Hashable, Sendable, CaseIterable {
        case aliases, publications, subscriptions, receipts
        case clusterRecords = "records of clusters"
        case credentials = "list"
        case databases = "databases listed"
        case kmipBindings = "list of KMIP bindings"
        case leases = "leases listed"
        case loginMethods = "list login methods"
        case mounts = "mounts listed"
        case partners = "list of partners"
        case reportKeys = "public keys"
        case revokedNames = "list of revoked names"
        case secretRules = "rules listed"
        case secretSchedules = "schedules listed"
        case visibleMounts = "visible mounts listed"
    }

    /// What can be shown without the record saying more of it.
    package enum Subject: String, Hashable, Sendable, CaseIterable {
        case backupRetention = "retention of backups read"
        case capabilities = "capabilities looked up"
        case descriptionForPartners = "description for partners"
        case freshHead = "a fresh head"
        case keyMaterial = "released in the clear"
        case loginMethod = "show login method"
        case reach = "what may still serve"
        case restoreState = "state of the restore read"
        case unknownLease = "unknown lease looked up"
        case unknownMount = "unknown mount looked up"
    }

    case listed(Listing)
    case shown(Subject)
    case mount(path: String)
    case lease(account: String)
    case token(accessor: String)
    case roleID(method: String, role: String)
    case accounts(count: Int)
    case databaseWork(accounts: Int)
    case signedReceipt(digest: [UInt8])
    case secretWithoutValue(isDestroyed: Bool)
    /// `sequences` is nil for an empty page.
    case auditRecords(count: Int, sequences: ClosedRange<Int64>?, jurisdictions: [String], isPartial: Bool)
    /// The caller wanted records for jurisdictions that the placement does not allow.
    case auditRecordsRefused(jurisdictions: [String])
    case reportPending(id: [UInt8])
    case reportPage(id: [UInt8], offset: UInt64, digest: [UInt8])
    case backupChunks(backup: String, count: Int)
    case backupChunk(Int)
    case exportRefused
}

extension ReadEffect: EffectArea {
    var text: String {
        switch self {
        case .listed(let listing): listing.rawValue
        case .shown(let subject): subject.rawValue
        case .mount(let path): "mount \(path) looked up"
        case .lease(let account): "lease of account \(account) looked up"
        case .token(let accessor): "token \(accessor) looked up"
        case .roleID(let method, let role): "role id of \(method)/\(role) read"
        case .accounts(let count): "\(EffectText.counted(count, "account")) listed"
        case .databaseWork(let accounts): "work for \(EffectText.counted(accounts, "account")) given out"
        case .signedReceipt(let digest): "signed receipt, SHA-256 \(EffectText.hex(digest))"
        case .secretWithoutValue(let isDestroyed): "no value: the version is \(isDestroyed ? "destroyed" : "deleted")"
        case .auditRecords(let count, let sequences, let jurisdictions, let isPartial):
            Self.text(ofRecords: count, sequences, for: jurisdictions) + (isPartial ? ", partial" : "")
        case .auditRecordsRefused(let jurisdictions): "to \(jurisdictions.joined(separator: ","))"
        case .reportPending(let id): "report \(EffectText.hex(id)): waiting"
        case .reportPage(let id, let offset, let digest):
            "report \(EffectText.hex(id)): from byte \(offset), SHA-256 \(EffectText.hex(digest))"
        case .backupChunks(let backup, let count): "backup \(backup): \(count) chunks listed"
        case .backupChunk(let number): "chunk \(number)"
        case .exportRefused: "export refused"
        }
    }

    static let forms: [Form] = fixed(withoutValues) + withValues

    private static let withoutValues: [Self] =
        Listing.allCases.map(Self.listed) + Subject.allCases.map(Self.shown) + [.exportRefused]

    private static let withValues: [Form] = [
        Form("mount * looked up") { .mount(path: $0[0]) },
        Form("lease of account % looked up") { .lease(account: $0[0]) },
        Form("token % looked up") { .token(accessor: $0[0]) },
        Form("role id of */* read") { .roleID(method: $0[0], role: $0[1]) },
        Form("# % listed") { .accounts(count: $0.number(0)) },
        Form("work for # % given out") { .databaseWork(accounts: $0.number(0)) },
        Form("signed receipt, SHA-256 %") { .signedReceipt(digest: $0.bytes(0)) },
        Form("no value: the version is %") { .secretWithoutValue(isDestroyed: $0[0] == "destroyed") },
        Form("# records*", of: [Action.readAudit.rawValue], auditRecords(in:)),
        Form("to ~", of: [Action.readAudit.rawValue], ending: .mayBeCut) {
            .auditRecordsRefused(jurisdictions: $0.list(0, separator: ","))
        },
        Form("report %: waiting") { .reportPending(id: $0.bytes(0)) },
        Form("report %: from byte #, SHA-256 %") {
            .reportPage(id: $0.bytes(0), offset: $0.number(1), digest: $0.bytes(2))
        },
        Form("backup %: # chunks listed") { .backupChunks(backup: $0[0], count: $0.number(1)) },
        Form("chunk #") { .backupChunk($0.number(0)) },
    ]

    private static func text(ofRecords count: Int, _ sequences: ClosedRange<Int64>?, for jurisdictions: [String])
        -> String
    {
        let range = sequences.map { " from \($0.lowerBound) to \($0.upperBound)" } ?? ""
        let destination = jurisdictions.isEmpty ? "" : " for \(jurisdictions.joined(separator: ","))"
        return "\(count) records\(range)\(destination)"
    }

    private static func auditRecords(in fields: ClauseFields) -> Self? {
        let words = EffectText.items(of: fields.items.all[0], separator: " ")
        let after = { (label: String) in zip(words, words.dropFirst()).first { $0.0 == label }?.1 }
        var sequences: ClosedRange<Int64>?
        if let first = Int64(after("from") ?? ""), let last = Int64(after("to") ?? ""), first <= last {
            sequences = first...last
        }
        return .auditRecords(
            count: fields.number(0), sequences: sequences,
            jurisdictions: EffectText.items(of: after("for") ?? "", separator: ","),
            isPartial: fields.items.has("partial"))
    }
}
