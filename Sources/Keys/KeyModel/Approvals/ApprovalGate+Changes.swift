import Bytes

/// Which commands need approval, and how approvers read them. These texts are stored and signed: another wording needs
/// a new feature level.
extension ApprovalGate {
    /// What the command would change, with a summary as the first line; nil if it needs no approval. An approval holds
    /// only as long as these lines stay the same.
    func describeChange<Table: KeyTable>(in table: inout Table) throws(Refusal) -> [String]? {
        switch command.body {
        case .putPolicy(let policy):
            let stored = try KeyStateMachine.nextPolicy(policy, now: now, in: &table)
            let present = table.policy(named: policy.name)?.statements ?? []
            // Statements, not the document beside them: a proposer could make the two differ.
            return ["put policy \(policy.name) as generation \(stored.version)"]
                + present.filter { !policy.statements.contains($0) }.map { "- \(Self.describe($0))" }
                + policy.statements.map { "\(present.contains($0) ? "=" : "+") \(Self.describe($0))" }
        case .deletePolicy(let name):
            return table.policy(named: name).map { policy in
                ["delete policy \(policy.name)"] + policy.statements.map { "- \(Self.describe($0))" }
            }
        case .setTags(let name, let tags):
            return Self.describe(try KeyTag.validated(tags), on: try KeyStateMachine.key(name, in: &table), in: &table)
        case .changeTags(let name, let change):
            let tags = try KeyStateMachine.tags(of: name, after: change, in: &table)
            return Self.describe(tags, on: try KeyStateMachine.key(name, in: &table), in: &table)
        case .importVersion(let version): return try describe(importOf: version, in: &table)
        case .lifecycle(let change):
            guard change.lowersProtection(in: &table) else { return nil }
            let date = KeyStateMachine.date(of: command.header, clock: now, in: &table)
            let overrides = command.header.overriddenClusters
            try KeyStateMachine.check(change, overriding: overrides, now: date, in: &table)
            var lines = try Self.describe(change, in: &table)
            lines += overrides.map { "even if Kubernetes cluster \($0) needs it" }
            if command.header.evenIfCached { lines.append("even if callers' caches still seal under it") }
            return lines
        case .access(let change):
            try KeyStateMachine.check(change, self, in: &table)
            return try describe(change, in: &table)
        case .backup(let change): return try describe(change, in: &table)
        case .transit(let change): return try describe(change, in: &table)
        case .resources(let changes): return try describe(changes, in: &table)
        case .publication(let change): return try describe(change, in: &table)
        case .secret, .object: return nil
        case .initialize, .admitHolder, .removeHolder, .updatePlacement, .beginEpoch, .recordReceipt, .activateEpoch,
            .retireEpoch, .putTenantKey, .createKey, .rotateKey, .activateVersion, .disableKey, .enableKey,
            .raiseFeatureLevel, .assignReplicas, .close, .maintenance, .beginMode:
            return nil
        }
    }

    private func describe<Table: KeyTable>(
        _ change: AccessCommand, in table: inout Table
    ) throws(Refusal) -> [String]? {
        switch change {
        case .setApprovers(let next):
            if next.isEmpty { return ["remove all approvers"] }
            let verifier = try verifier
            let present = table.approvers().members
            let line = { (member: Approver) in
                "\(member.principal), fingerprint \(Hexadecimal.encode(verifier.digest(member.publicKey)))"
            }
            return ["require \(next.required) of \(next.members.count) approvers"]
                + present.filter { !next.members.contains($0) }.map { "- \(line($0))" }
                + next.members.map { "\(present.contains($0) ? "=" : "+") \(line($0))" }
        case .export(let name, let version, let recipient):
            return [
                "export version \(version) of \(name)",
                "to the public key with SHA-256 \(Hexadecimal.encode(recipient))",
            ]
        case .loosenRule(let staleness, let jurisdictions):
            let present = try KeyStateMachine.placement(of: &table).placement
            return [
                "loosen the rule of the placement",
                "maxStaleness: \(Self.duration(present.maxStaleness)) -> \(Self.duration(staleness))",
                "servePlaintextAt: \(Self.list(present.servePlaintextAt)) -> \(Self.list(jurisdictions))",
            ]
        case .createGrant(let name, let grant):
            _ = try KeyStateMachine.key(name, in: &table)
            let context = Self.list(grant.context.map { Self.pair($0.key, $0.value) })
            let exemption = grant.describesWithoutContext ? ["describeKey needs no context"] : []
            return [
                "grant \(Self.list(grant.actions.map(\.rawValue))) on \(name) to \(grant.principal)",
                "context: \(grant.isContextExact ? "exactly" : "at least") \(context)",
                "until: \(Self.date(grant.expiresAt))",
                "id: \(grant.id)\(grant.isDelegated ? ", within the requester's own rights" : "")",
            ] + (grant.label.map(Self.describe) ?? []) + exemption
        case .releaseAudit(let age):
            return [
                "prune audit records older than \(Self.duration(age))",
                "minimum audit retention: \(Self.duration(AuditRetention(in: &table).minimum))",
                "the age counts from this request, and every node may prune",
            ]
        case .vote, .revokeGrant, .setLimit, .removeLimit: return nil
        }
    }

    static func describe<Table: KeyTable>(
        _ change: LifecycleCommand, in table: inout Table
    ) throws(Refusal) -> [String] {
        switch change {
        case .changeState(let name, let number, let change):
            let key = try KeyStateMachine.key(name, in: &table)
            let versions = key.versions.filter { $0.number == number ?? $0.number }
            let subject = number.map { "version \($0) of \(name)" } ?? "\(name)"
            switch change {
            case .destroy(let evenIfUsed):
                let doomed = versions.filter { $0.state.after(.destroy) != nil }.map { "\($0.number)" }
                return ["destroy \(subject) now\(evenIfUsed ? ", even if used" : "")", "versions: \(list(doomed))"]
            case .scheduleDestruction(let wait, let evenIfUsed):
                return [
                    "destroy \(subject) after \(duration(wait))\(evenIfUsed ? ", even if used" : "")",
                    "versions: \(list(versions.map { "\($0.number)" }))",
                ]
            case .deactivate: return ["deactivate \(subject)"]
            case .compromise: return ["mark \(subject) as compromised"]
            case .cancelDestruction: return ["cancel the destruction of \(subject)"]
            }
        case .cancelAndDisable(let name): return ["cancel the destruction of \(name), and disable it"]
        case .setFloor(let name, let floor):
            return ["lower the floor of \(name) from \(try KeyStateMachine.key(name, in: &table).floor) to \(floor)"]
        case .setRotation(let name, let policy):
            return ["rotate \(name) \(policy.map(describe) ?? "by its tenant's default")"]
        case .setTenantRotation(let name, let policy): return ["rotate keys of tenant \(name) \(describe(policy))"]
        case .setCaching(let name, let policy):
            let key = try KeyStateMachine.key(name, in: &table)
            return describe(caching: policy, of: key, tenant: table.tenant(name.tenant))
        case .setTenantCaching(let name, let policy):
            return describe(caching: policy, ofTenant: name, tenant: table.tenant(name))
        case .configure(let period, let retention, let audit):
            let present = table.lifecycle().settings
            let minimum = AuditRetention(in: &table).minimum
            let auditLines = audit.map { ["minimum audit retention: \(duration(minimum)) -> \(duration($0))"] } ?? []
            return [
                "configure the placement",
                "epoch period: \(duration(present.epochPeriod)) -> \(period.map(duration) ?? "the same")",
                "backup retention: \(duration(present.backupRetention)) -> \(retention.map(duration) ?? "the same")",
            ] + auditLines
        case .requestTurnover(let tenantKeys): return ["turn the epoch over\(tenantKeys ? ", with tenant keys" : "")"]
        case .attestWipe(let replica, let principal):
            let node = table.lifecycle().formerHolders.first { $0.wipe.replica == replica }?.wipe.node
            guard let node else { throw Refusal(.noSuchFormerHolder) }
            return ["attest the wipe of node \(node), replica \(replica)", "in the name of \(quoted(principal))"]
        }
    }

    /// Custodians can open every key, and a destination takes them to another place.
    private func describe<Table: KeyTable>(
        _ change: BackupCommand, in table: inout Table
    ) throws(Refusal) -> [String]? {
        try KeyStateMachine.check(change, in: &table)
        switch change {
        case .setCustodians(let next, let required):
            let verifier = try verifier
            let present = table.backupSettings().custodians
            let line = { (member: Custodian) in
                "\(member.principal), fingerprint \(Hexadecimal.encode(verifier.digest(member.publicKey)))"
            }
            return ["let \(required) of \(next.count) custodians open backups"]
                + present.filter { !next.contains($0) }.map { "- \(line($0))" }
                + next.map { "\(present.contains($0) ? "=" : "+") \(line($0))" }
        case .setDestination(let location, let jurisdictions) where !jurisdictions.isEmpty:
            return ["write backups to \(Self.quoted(location))", "under: \(Self.list(jurisdictions))"]
        case .confirmWipe(let checkValue, let custodian) where custodian != command.header.principal:
            return ["attest that \(custodian) has no share of epoch key \(Hexadecimal.encode(checkValue))"]
        case .beginRestore(let backup) where table.placement()?.restoring != backup:
            return ["restore backup \(Self.quoted(backup)), with its policies and approvers"]
        case .restoration(let step):
            let lines = Self.describe(step, of: try KeyStateMachine.placement(of: &table))
            guard case .beginPartial(let partial) = step else { return lines }
            return (lines ?? []) + Self.describeResources(of: partial, in: &table)
        case .history(let command): return Self.describe(command)
        default: return nil
        }
    }

    private static func describe(_ step: RestoreStep, of record: PlacementRecord) -> [String]? {
        switch step {
        case .begin(let origin, _, _, _) where record.restoring != origin.backup:
            return ["restore backup \(quoted(origin.backup)), with its policies and approvers"]
        case .abandon(_, let next?) where record.needsApproval(toBeReplacedBy: next.backup):
            return ["remove all keys, and restore backup \(quoted(next.backup)), with its policies and approvers"]
        case .beginPartial(let partial):
            let subject = partial.key.map { "key \($0)" } ?? "the keys of tenant \(partial.tenant)"
            return [
                "restore \(subject) from backup \(quoted(partial.backup))",
                "missing keys return with their grants, and so do destroyed versions whose receipt is open",
            ]
        default: return nil
        }
    }

    /// Tags raise rights where an allowing statement begins to speak of the key, or a forbidding one ceases to.
    private static func describe<Table: KeyTable>(_ tags: [KeyTag], on key: Key, in table: inout Table) -> [String]? {
        let before = AccessTarget(key)
        let after = before.tagged(tags)
        var lines: [String] = []
        for policy in table.policies() {
            for statement in policy.statements {
                let allows = statement.effect == .allow
                guard statement.keys.matches(after) == allows, statement.keys.matches(before) != allows else {
                    continue
                }
                lines.append("\(allows ? "+" : "-") \(policy.name)/\(describe(statement))")
            }
        }
        return lines.isEmpty
            ? nil : ["set the tags of \(key.name)", "\(describe(key.tags)) -> \(describe(tags))"] + lines
    }

    // MARK: - Parts

    fileprivate static func describe(_ statement: PolicyStatement) -> String {
        let keys = statement.keys
        var text = "\(statement.id): \(statement.effect.rawValue) \(list(statement.actions.map(\.rawValue)))"
        text += " to \(list(statement.principals.map(\.text)))"
        let selectors = [
            keys.tenant.map { "tenant \($0)" }, keys.mount.map { "mount \($0)" },
            keys.name.map { "name \(keys.mount == nil ? $0.text : quoted($0.text))" },
            keys.tags.isEmpty ? nil : "tags \(describe(keys.tags))",
        ].compactMap(\.self)
        var places = selectors.isEmpty ? [] : ["on keys with \(selectors.joined(separator: ", "))"]
        let secretSelectors = [
            statement.tenant.map { "tenant \($0)" }, statement.secrets?.path.map { "path \(quoted($0.text))" },
        ].compactMap(\.self)
        if statement.isAboutSecrets || statement.secrets != nil, !secretSelectors.isEmpty {
            places.append("on secrets with \(secretSelectors.joined(separator: ", "))")
        }
        text += places.isEmpty ? " in the whole placement" : " \(places.joined(separator: " and "))"
        let conditions = statement.conditions.map { condition in
            switch condition.test {
            case .present: "\(quoted(condition.key)) is present"
            case .equals(let value): pair(condition.key, value)
            case .prefix(let value): "\(quoted(condition.key)) begins with \(quoted(value))"
            }
        }
        return conditions.isEmpty ? text : "\(text) when \(list(conditions))"
    }

    private static func describe(_ label: Grant.Label) -> [String] {
        ["name: \(quoted(label.name)), retiring principal: \(quoted(label.retiringPrincipal))"]
    }

    private static func describe(_ policy: RotationPolicy) -> String {
        let bounds = [
            (policy.age, duration(Int64(clamping: policy.age))), (policy.uses, "\(policy.uses) uses"),
            (policy.bytes, "\(policy.bytes) bytes"),
        ].filter { $0.0 != 0 }.map(\.1)
        return bounds.isEmpty ? "never" : "after \(bounds.joined(separator: " or "))"
    }

    private static func describe(_ tags: [KeyTag]) -> String { list(tags.map { pair($0.key, $0.value) }) }
    static func list(_ items: [String]) -> String { "[\(items.joined(separator: ", "))]" }
    private static func pair(_ key: String, _ value: String) -> String { "\(quoted(key))=\(quoted(value))" }

    /// Escapes all but printable ASCII, so that a value cannot pass for another value or line.
    static func quoted(_ text: String) -> String {
        let bytes = text.utf8.flatMap { byte in
            let isPlain = (0x20...0x7e).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
            return isPlain ? [byte] : Array("\\x\(Hexadecimal.encode([byte]))".utf8)
        }
        return "\"\(String(decoding: bytes, as: UTF8.self))\""
    }

    static func duration(_ milliseconds: Int64) -> String {
        let units = [(Milliseconds.day, "d"), (Milliseconds.hour, "h"), (Milliseconds.minute, "m"), (1000, "s")]
        let (length, unit) = units.first { milliseconds.isMultiple(of: $0.0) } ?? (1, "ms")
        return "\(milliseconds / length)\(unit)"
    }

    /// ISO 8601 in UTC, without a library whose answer could differ between replicas.
    static func date(_ milliseconds: Int64) -> String {
        let (allDays, second) = (max(milliseconds, 0) / 1000).quotientAndRemainder(dividingBy: 86_400)
        // The calendar repeats every 400 years, which are 146,097 days.
        var year = 1970 + allDays / 146_097 * 400
        var month = Int64(1)
        var day = allDays % 146_097
        while true {
            let isLeap = year.isMultiple(of: year.isMultiple(of: 100) ? 400 : 4)
            let length: Int64 = month == 2 ? (isLeap ? 29 : 28) : [4, 6, 9, 11].contains(month) ? 30 : 31
            if day < length { break }
            year += month / 12
            month = month % 12 + 1
            day -= length
        }
        let two = { (number: Int64) in number < 10 ? "0\(number)" : "\(number)" }
        let time = [second / 3600, second / 60 % 60, second % 60].map(two).joined(separator: ":")
        return "\(year)-\(two(month))-\(two(day + 1))T\(time)Z"
    }
}

extension PolicyStatement {
    /// The statement in one line, as approvers read it.
    package var line: String { ApprovalGate.describe(self) }
}
