import AuditFormats
import Bytes
import KeyModel

/// Which lost writes `--redo` repeats, for records without a mark: those of 0.2 and 0.3, and of feature levels below 6.
///
/// This is frozen. A new command says what a redo must do in `Redo`.
enum RedoPlan {
    /// The changes that repeat each of the writes, which are in the order of their time.
    static func steps(for writes: [AuditLine]) -> [[RepeatedChange]] {
        var steps = [[RepeatedChange]](repeating: [], count: writes.count)
        var schedules: [KeyID: [Int]] = [:]
        for (place, line) in writes.enumerated() {
            if line.action == "restoreBackup", line.effect.hasPrefix(RepeatedChange.effectPrefix) {
                let texts = line.effect.dropFirst(RepeatedChange.effectPrefix.count).split(separator: ",")
                steps[place] = texts.compactMap { RepeatedChange(text: String($0)) }
            }
            if line.action == "destroySecret" {
                let change = RepeatedChange(text: String(line.effect.prefix { $0 != ";" }))
                if let change, case .destroySecret = change { steps[place] = [change] }
            }
            if line.changesResources {
                steps[place] = RepeatedChange.deletions(inEffect: line.effect, kinds: .shipped)
                continue
            }
            if let subscription = line.removedSubscription {
                // Each pull and each recovery gives the subscription a later generation.
                steps[place] = [.deleteResource(subscription, generation: .max)]
                continue
            }
            if line.action == "setCachePolicy" {
                steps[place] = cachePolicy(in: line).map { [$0] } ?? []
                continue
            }
            guard let key = KeyID(hexadecimal: line.keyID) else { continue }
            let change = { (number: UInt32, kind: RepeatedChange.VersionChange) in
                RepeatedChange.changeVersion(key, number == 0 ? nil : KeyVersionNumber(number), kind, at: line.time)
            }
            switch line.action {
            case "disableKey": steps[place] = [.disableKey(key)]
            case "deactivateKey": steps[place] = [change(line.keyVersion, .deactivated)]
            case "compromiseKey": steps[place] = [change(line.keyVersion, .compromised)]
            case "revokeGrant": steps[place] = revokedGrant(in: line, of: key).map { [$0] } ?? []
            case "exportKey" where line.outcome == "ok": steps[place] = export(in: line, of: key).map { [$0] } ?? []
            case "scheduleDestruction":
                steps[place] = scheduledVersions(in: line).map { change($0, .scheduledForDestruction) }
                schedules[key, default: []].append(place)
            case "cancelDestruction" where line.outcome == "ok":
                for earlier in schedules[key, default: []] {
                    if line.keyVersion != 0 { steps[earlier] = byVersion(steps[earlier], of: writes[earlier]) }
                    steps[earlier].removeAll { line.keyVersion == 0 || $0.version?.rawValue == line.keyVersion }
                }
                schedules[key]?.removeAll { steps[$0].isEmpty }
                if line.effect.hasPrefix(LifecycleCommand.disablingEffect) { steps[place] = [.disableKey(key)] }
            case "destroyKey":
                // Without a version the call destroyed what was scheduled, and left the others alone.
                let scheduled = schedules[key, default: []].flatMap { steps[$0] }.map { $0.version?.rawValue ?? 0 }
                let named = line.keyVersion != 0 ? [line.keyVersion] : versions(in: line.effect, that: "destroyed")
                steps[place] = (named ?? (scheduled.isEmpty ? [0] : scheduled)).map { change($0, .destroyed) }
            default: break
            }
        }
        return steps
    }

    /// Whether the write may have taken access away in a way that no step repeats.
    static func narrows(_ line: AuditLine) -> Bool {
        guard !line.changesOnlyLeases else { return false }
        if line.placement.isEmpty { return line.narrowsInDirectory }
        if line.changesResources {
            // A record does not tell a new resource from new terms.
            return line.typedEffect.clauses.contains { clause in
                switch clause {
                case .resource(.put(let put)): Self.kindsWithTerms.contains(put.kind)
                case .resource(.cutShort): true
                default: false
                }
            }
        }
        return switch line.action {
        case "cancelDestruction", "putPolicy", "setApprovers", "setKeyFloor", "tagKey", "setLimit", "publishKey",
            "pullKeys", "revokePublication", "deleteSecret":
            true
        case "manageEpochs", "destroyKey": note(on: line) != nil
        default: false
        }
    }

    private static let kindsWithTerms = [
        "login-method", "login-role", "login-keys", "kmip-binding", "partner", "cluster-records", "kv-rule",
    ]

    /// What a person must see to, since no redo does.
    static func note(on line: AuditLine) -> String? {
        // Without its lease, an account is removed like that of an ended one.
        guard !line.changesOnlyLeases else { return nil }
        guard !line.changesResources else { return note(onResources: line.effect) }
        return switch line.action {
        case "cancelDestruction": "CANCEL AGAIN if the version is still scheduled, or it will be destroyed"
        case "putPolicy", "setApprovers", "setKeyFloor", "tagKey", "setLimit": "MAY HAVE TIGHTENED ACCESS"
        case "manageEpochs" where line.effect.contains("audit retention "): "MAY HAVE RAISED THE AUDIT RETENTION"
        case "publishKey", "pullKeys": "THE PARTNER MAY HAVE A COPY: publish the key again, so that receipts show it"
        case "revokePublication": "REVOKE AGAIN, so that the partner wipes its copy and the key is rotated"
        case "destroyKey" where line.removedSubscription != nil:
            "a copy that has survived is only disabled: REMOVE IT AGAIN"
        case "enableKey": "--redo never enables a key"
        case "setCachePolicy" where !line.effect.hasPrefix(CachePolicy.off.effect):
            "--redo only lowers bounds: raise them again if they are needed"
        case "createSecret", "updateSecret": "no record has the value: write it again"
        case "deleteSecret", "configureSecret": "a redo does not repeat this: make this change again"
        default: nil
        }
    }

    private static func cachePolicy(in line: AuditLine) -> RepeatedChange? {
        let text = String(line.effect.prefix { $0 != ";" })
        let policy = CachePolicy(effect: text)
        if let key = KeyID(hexadecimal: line.keyID) {
            return policy != nil || text == CachePolicy.inheritedEffect ? .limitCaching(key, policy) : nil
        }
        guard line.keyName.isEmpty, let policy, let tenant = try? TenantName(line.tenant) else { return nil }
        return .limitTenantCaching(tenant, policy)
    }

    /// A record has only the digest of what was put, and the end of a long one is cut off.
    private static func note(onResources effect: String) -> String? {
        let summary = effect.prefix { $0 != ";" }
        // These are steps of the removal of a mount, which nobody has asked for on their own.
        if summary.hasSuffix(" closed for its removal") || summary.hasSuffix(" opened again") { return nil }
        let notes = effect.split(separator: ";").dropFirst()
        if notes.contains(where: { $0.hasPrefix(" put cluster-records ") }), summary.contains(" recorded") {
            return "RECORD THE CLUSTER AGAIN, or versions that it needs can be destroyed"
        }
        let hasPuts = notes.contains { $0.hasPrefix(" put ") }
        if effect.hasSuffix("]"), !hasPuts { return "MAY HAVE DELETED MORE than this record lists" }
        return hasPuts ? "a redo repeats no put: make this change again" : nil
    }

    /// Reads the digests behind `SHA-256` and `approved in request`. Records of 0.2 lack the approval.
    private static func export(in line: AuditLine, of key: KeyID) -> RepeatedChange? {
        let words = line.effect.split { " ,;:=".contains($0) }
        let digest = { (label: Substring) -> [UInt8]? in
            let values = zip(words, words.dropFirst()).filter { $0.0 == label }
            return values.compactMap { Hexadecimal.decode(String($0.1)) }.first { $0.count == 32 }
        }
        guard let recipient = digest("SHA-256") else { return nil }
        let export = KeyExport(
            exportedAt: line.time, requester: line.principal, recipient: recipient, approval: digest("request") ?? [])
        return RepeatedChange(text: RepeatedChange.recordExport(key, KeyVersionNumber(line.keyVersion), export).text)
    }

    /// The one version of the record, where 0 stands for all, or the versions that a trim has ended.
    private static func scheduledVersions(in line: AuditLine) -> [UInt32] {
        guard line.effect.hasPrefix(TransitCommand.trimmingEffect) else { return [line.keyVersion] }
        let digits = line.effect.dropFirst(TransitCommand.trimmingEffect.count).prefix(while: \.isNumber)
        guard let end = UInt32(digits), (1...Key.maximumVersions).contains(Int(end)) else { return [] }
        return Array(1..<end)
    }

    /// Splits the schedule of a whole key, so that one version can be cancelled. It stays whole if its record does not
    /// name the versions.
    private static func byVersion(_ schedule: [RepeatedChange], of line: AuditLine) -> [RepeatedChange] {
        guard case .changeVersion(let key, nil, let kind, let time)? = schedule.first else { return schedule }
        // Versions that a range leaves out were scheduled before, so only later cancellations spare them.
        guard let numbers = versions(in: line.effect, that: "scheduled", allowsGaps: true) else { return schedule }
        return numbers.map { .changeVersion(key, KeyVersionNumber($0), kind, at: time) }
    }

    private static func revokedGrant(in line: AuditLine, of key: KeyID) -> RepeatedChange? {
        guard case .access(.grantRevoked(let id))? = line.typedEffect.clauses.first else { return nil }
        return RepeatedChange(text: RepeatedChange.revokeGrant(key, id: id).text)
    }

    /// Reads `version 1 destroyed, version 3 destroyed` and `7 versions from 1 to 7 destroyed`. Nil where the effect
    /// does not name the versions. What follows a semicolon is the caller's own text.
    private static func versions(in effect: String, that state: Substring, allowsGaps: Bool = false) -> [UInt32]? {
        let parts = effect.prefix { $0 != ";" }.split(separator: ",").map { $0.split(separator: " ") }
        if let words = parts.first, words.count >= 7, words[1] == "versions", words[6] == state,
            let count = UInt32(words[0]), let first = UInt32(words[3]), let last = UInt32(words[5])
        {
            guard first >= 1, first <= last, last <= Key.maximumVersions else { return nil }
            return allowsGaps || last - first + 1 == count ? Array(first...last) : nil
        }
        guard parts.allSatisfy({ $0.count >= 3 && $0[0] == "version" }) else { return nil }
        let numbers = parts.filter { $0[2] == state }.compactMap { UInt32($0[1]) }
        return numbers.isEmpty ? nil : numbers
    }
}

extension AuditLine {
    /// Whether the record is that of a write to resources.
    var changesResources: Bool { effect.hasPrefix(ResourceChange.effectPrefix) }

    /// The policies of the federation that the record stores or deletes.
    var changedPolicies: [String] {
        switch typedEffect.clauses.last(where: \.isAboutPolicy) {
        case .access(.policyStored(let name))?, .access(.policyDeleted(let name))?: [name]
        default: []
        }
    }

    /// A topology can change the operators, and the rule of a placement.
    fileprivate var narrowsInDirectory: Bool {
        if !changedPolicies.isEmpty { return true }
        return switch typedEffect.clauses.first {
        case .federation(.nodeRemoved)?: true
        case .federation(.topologyApplied(let changes))?: changes > 0
        default: false
        }
    }

    /// Nil unless the record is that of `subscription remove`.
    fileprivate var removedSubscription: ResourceID? {
        guard action == "destroyKey", effect.hasPrefix(KeyModel.PublicationCommand.removalEffect) else { return nil }
        return (try? KeyName(parsing: "\(placement)/\(tenant)/\(keyName)")).map(Subscription.id(of:))
    }
}

extension AuditEffect {
    fileprivate var isAboutPolicy: Bool {
        switch self {
        case .access(.policyStored), .access(.policyDeleted): true
        default: false
        }
    }
}
