package import KeyModel

/// Says for people why resources were written. Programs go by the puts and deletions that follow it.
package enum ResourceSummary: Hashable, Sendable {
    /// The summaries that have no values.
    package enum Event: String, Hashable, Sendable, CaseIterable {
        case unspecified = ""
        case retry = "retry of a change that was made before"
        case credentialCreated = "credential created"
        case credentialRevoked = "credential revoked"
        case partnerPresent = "partner was added already"
        case loginMethodRemoved = "login method removed"
        case loginRoleRemoved = "login role removed"
        case tokenRenewed = "token renewed"
        case tokenRevoked = "token revoked"
        case tokenUseCounted = "use of the token counted"
        case tokenUsedUp = "last use of the token"
        case wrappingTokenMisused = "wrapping token misused"
        case childTokenCreated = "child token created"
        case scheduleStopped = "schedule stopped"
        case mountDefaultsRemoved = "defaults of the mount removed"
        /// A call about the record of a cluster was refused before the cluster's name was checked.
        case clusterRecord = "record of a cluster"
    }

    /// What can happen to a thing with a name. In a raw value, `*` stands for that name.
    package enum NamedEvent: String, Hashable, Sendable, CaseIterable {
        case aliasCreated = "alias * created"
        case aliasUnchanged = "alias * unchanged"
        case aliasRemoved = "alias * removed"
        case clusterRecord = "record of cluster *"
        case kmipCallerPresent = "KMIP caller * was bound already"
        case kmipCallerUnbound = "KMIP caller * unbound"
        case partnerRemoved = "partner removed: *"
        case nameRevoked = "name * revoked"
        case nameRevokedBefore = "name * was revoked already"
        case nameUnrevoked = "name * taken off the revocations"
        case nameNotRevoked = "name * was not on the list"
        case loginKeysReplaced = "keys of login method * replaced"
        case loginKeysUnchanged = "keys of login method * unchanged"
        case loginMethodStored = "login method * stored"
        case loginMethodUnchanged = "login method * unchanged"
        case credentialTokenStored = "token of credential * stored"
        case answerWrapped = "answer wrapped behind token *"
        case answerUnwrapped = "answer behind token * unwrapped"
        case mountTuned = "mount * tuned"
        case mountClosed = "mount * closed for its removal"
        case mountReopened = "mount * opened again"
        case mountRemoved = "mount * removed"
        case databasePresent = "database * is registered already"
        case databaseRemoved = "database * removed"
        case databaseRemovedWithMount = "database * removed with its mount"
        case databaseAbsent = "no database * to remove"
        case leaseRequested = "lease of account * requested"
        case addedFromBackup = "added from backup *"
    }

    /// What one log entry has done to its leases.
    package enum LeaseOutcome: Hashable, Sendable {
        case confirmed
        case deletedByForce
        case ended(AccountLease.Cause)
    }

    /// What a Kubernetes cluster needs of a key.
    package struct ClusterNeeds: Hashable, Sendable {
        /// Nil for a snapshot, which nothing writes to.
        package let writesFrom: KeyVersionNumber?
        package let versionsWithObjects: [KeyVersionNumber]

        package init(writesFrom: KeyVersionNumber?, versionsWithObjects: [KeyVersionNumber]) {
            self.writesFrom = writesFrom
            self.versionsWithObjects = versionsWithObjects
        }
    }

    case event(Event)
    case named(NamedEvent, String)
    case aliasMoved(String, from: KeyID)
    /// `kind` is the name of the resource's kind, such as `description`.
    case annotation(kind: String, isSet: Bool)
    case certificate(of: KeyVersionNumber, isSet: Bool)
    case clusterRecorded(String, ClusterNeeds, isRepetition: Bool)
    case clusterForgotten(String, ClusterNeeds)
    case kmipCallerBound(String, subject: String, tenant: String, isReleasable: Bool, jurisdictions: [String])
    case partnerStored(trustDomain: String, fingerprint: String, isNew: Bool)
    case login(AccessEffect.Login, accessor: String)
    case secretIDCreated(accessor: String, method: String, role: String)
    case mountAdded(path: String, type: String)
    case mountDefaults(SecretSettings.Change)
    case secretRuleStored(SecretEffect.Rule, tenant: String, isNew: Bool)
    case secretRuleRemoved(String, tenant: String)
    case databaseRegistered(path: String, engine: String)
    case leaseRenewed(account: String, seconds: Int64)
    case leases(count: Int, LeaseOutcome)
    /// A summary that this release does not know, or one that was cut.
    case unparsed(UnparsedText)
}

extension ResourceSummary: EffectArea {
    /// A summary keeps no semicolon, so that no name in it can pass for a put or a deletion.
    var text: String {
        if case .unparsed(let unparsed) = self { return unparsed.text }
        return String(decoding: words.utf8.map { $0 == UInt8(ascii: ";") ? UInt8(ascii: ",") : $0 }, as: UTF8.self)
    }

    private var words: String {
        switch self {
        case .event(let event): event.rawValue
        case .named(let event, let name): EffectText.items(of: event.rawValue, separator: "*").joined(separator: name)
        case .aliasMoved(let name, let key): "alias \(name) moved here from the key with id \(key)"
        case .annotation(let kind, let isSet): "\(kind) \(isSet ? "set" : "removed")"
        case .certificate(let version, let isSet): "certificate of version \(version) \(isSet ? "set" : "removed")"
        case .clusterRecorded(let cluster, let needs, let isRepetition):
            "cluster \(cluster) recorded\(isRepetition ? " again" : ""): \(needs.text)"
        case .clusterForgotten(let cluster, let needs): "cluster \(cluster) forgotten: \(needs.text)"
        case .kmipCallerBound(let name, let subject, let tenant, let isReleasable, let jurisdictions):
            EffectText.present([
                "KMIP caller \(name) bound for \(subject)", "tenant \(tenant)",
                isReleasable ? "releasable" : "not releasable",
                jurisdictions.isEmpty ? nil : "in \(jurisdictions.joined(separator: " and "))",
            ])
        case .partnerStored(let domain, let fingerprint, let isNew):
            "partner \(isNew ? "added" : "renewed") for \(domain), \(fingerprint)"
        case .login(let login, let accessor): "\(login.text), token \(accessor)"
        case .secretIDCreated(let accessor, let method, let role): "secret id \(accessor) of \(method)/\(role) created"
        case .mountAdded(let path, let type): "mount \(path) of type \(type) added"
        case .mountDefaults(let change): EffectText.commas(["defaults of the mount"] + change.storedItems)
        case .secretRuleStored(let rule, let tenant, let isNew):
            "rule \(rule.name) of \(tenant) \(isNew ? "added" : "replaced") with \(rule.strength)"
        case .secretRuleRemoved(let name, let tenant): "rule \(name) of \(tenant) removed"
        case .databaseRegistered(let path, let engine): "database \(path) of engine \(engine) registered"
        case .leaseRenewed(let account, let seconds): "lease of account \(account) renewed for \(seconds) s"
        case .leases(let count, let outcome): "\(EffectText.counted(count, "lease")) \(outcome.text)"
        case .unparsed(let unparsed): unparsed.text
        }
    }

    static let forms: [Form] = fixed(Event.allCases.map(Self.event)) + withValues + withNames + [anyText]

    private static let withNames: [Form] = NamedEvent.allCases.map { event in
        Form(event.rawValue) { .named(event, $0[0]) }
    }

    private static let anyText = Form("*", ending: .mayBeCut) { .unparsed(UnparsedText($0[0])) }

    private static let withValues: [Form] = [
        Form("alias % moved here from the key with id %") { fields in
            KeyID(hexadecimal: fields[1]).map { .aliasMoved(fields[0], from: $0) }
        },
        Form("% %") { .annotation(kind: $0[0], isSet: $0[1] == "set") },
        Form("certificate of version # %") { .certificate(of: $0.version(0), isSet: $0[1] == "set") },
        Form("cluster % recorded*: *") {
            .clusterRecorded($0[0], ClusterNeeds(text: $0[2]), isRepetition: !$0[1].isEmpty)
        },
        Form("cluster % forgotten: *") { .clusterForgotten($0[0], ClusterNeeds(text: $0[1])) },
        Form("KMIP caller % bound for *, tenant %, *releasable") { kmipCaller(in: $0, jurisdictions: []) },
        Form("KMIP caller % bound for *, tenant %, *releasable, in *") {
            kmipCaller(in: $0, jurisdictions: $0.list(4, separator: " and "))
        },
        Form("partner % for %, %") { .partnerStored(trustDomain: $0[1], fingerprint: $0[2], isNew: $0[0] == "added") },
        Form("login by % % as *, token %") {
            .login(AccessEffect.Login(kind: $0[0], method: $0[1], subject: $0[2]), accessor: $0[3])
        },
        Form("secret id % of */* created") { .secretIDCreated(accessor: $0[0], method: $0[1], role: $0[2]) },
        Form("mount * of type % added") { .mountAdded(path: $0[0], type: $0[1]) },
        Form("defaults of the mount*") { .mountDefaults(SecretSettings.Change(stored: $0.items)) },
        Form("rule % of % % with length # and # bits") { fields in
            let rule = SecretEffect.Rule(name: fields[0], length: fields.number(3), bits: fields.number(4))
            return .secretRuleStored(rule, tenant: fields[1], isNew: fields[2] == "added")
        },
        Form("rule % of % removed") { .secretRuleRemoved($0[0], tenant: $0[1]) },
        Form("database * of engine % registered") { .databaseRegistered(path: $0[0], engine: $0[1]) },
        Form("lease of account % renewed for # s") { .leaseRenewed(account: $0[0], seconds: $0.number(1)) },
        Form("# % *") { fields in
            LeaseOutcome.all.first { $0.text == fields[2] }.map { .leases(count: fields.number(0), $0) }
        },
    ]

    private static func kmipCaller(in fields: ClauseFields, jurisdictions: [String]) -> Self {
        .kmipCallerBound(
            fields[0], subject: fields[1], tenant: fields[2], isReleasable: fields[3].isEmpty,
            jurisdictions: jurisdictions)
    }
}

extension ResourceSummary.LeaseOutcome {
    fileprivate static let all: [Self] = [.confirmed, .deletedByForce] + AccountLease.Cause.allCases.map(Self.ended)

    fileprivate var text: String {
        switch self {
        case .confirmed: "confirmed by the database"
        case .deletedByForce: "deleted by force"
        case .ended(let cause): "ended: \(cause.rawValue)"
        }
    }
}

extension ResourceSummary.ClusterNeeds {
    fileprivate var text: String {
        let versions = versionsWithObjects.map(\.description).joined(separator: " ")
        let found = versions.isEmpty ? "no objects" : "objects under versions \(versions)"
        return writesFrom.map { "live, writes from version \($0) on, \(found)" } ?? "snapshot, \(found)"
    }

    fileprivate init(text: String) {
        let items = ClauseItems(all: EffectText.items(of: text, separator: ", "))
        let first: UInt32? = items.number(after: "writes from version")
        let versions = (items.all.last ?? "").split(separator: " ").compactMap { UInt32($0) }
        self.init(
            writesFrom: first.map { KeyVersionNumber($0) }, versionsWithObjects: versions.map { KeyVersionNumber($0) })
    }
}
