import Audit
package import Compliance
package import KeyModel
import KeyReplication

/// The uses of a key, after every holder was asked for its latest.
package struct UsageSurvey: Sendable {
    package let key: Key
    package let usage: KeyUsage
    /// Holders that did not answer, or whose clock is far behind: their latest uses may be missing.
    package let silent: [String]
}

extension KeyService {
    /// Changes the state of a version, or of all versions that allow it. `reason` goes into the audit record.
    package func changeState(
        of text: String, version: KeyVersionNumber?, _ change: LifecycleCommand.StateChange, reason: String = "",
        expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await audited(change.action, in: context) { record in
            let (runtime, key) = try await self.changeable(text, change.action, in: context, record: &record)
            record.keyVersion = version?.rawValue ?? 0
            try await self.requireLifecycle(at: runtime, in: context)
            var notes = reason.isEmpty ? "" : "; reason: \(reason)"
            switch change {
            case .scheduleDestruction(_, true), .destroy(true): notes = "; even if used" + notes
            case .scheduleDestruction, .destroy:
                try await self.requireUsage(
                    of: key, version, isDestroying: change.action == .destroyKey, at: runtime, in: context)
            default: break
            }
            record.effect = String(notes.dropFirst(2))
            let written = try await self.write(
                .changeState(key.name, version: version, change), at: runtime, expected, idempotencyKey, context,
                &record)
            self.materials.forget(key.id)
            self.amend(&record, effect: written.value.changes(since: key) + notes)
            return written
        }
    }

    /// Sets the oldest version that may be used. The survey has the callers of older ones; a dry run ends with it.
    package func setFloor(
        _ floor: KeyVersionNumber, of text: String, isDryRun: Bool, expected: UInt64 = 0, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> (written: Written<Key>?, survey: UsageSurvey) {
        try await audited(.setKeyFloor, in: context) { record in
            let (runtime, seen) = try await self.changeable(text, .setKeyFloor, in: context, record: &record)
            let all = try await self.survey(seen, at: runtime, in: context)
            try KeyStateMachine.checkFloor(floor, of: all.key)
            let hit = all.usage.callers.filter { $0.version < floor && $0.version >= all.key.floor }
            let survey = UsageSurvey(key: all.key, usage: KeyUsage(key: seen.id, callers: hit), silent: all.silent)
            record.effect = "floor \(all.key.floor) -> \(floor)" + (isDryRun ? ", dry run" : "")
            if isDryRun { return (nil, survey) }
            let command = LifecycleCommand.setFloor(seen.name, floor)
            return (try await self.write(command, at: runtime, expected, idempotencyKey, context, &record), survey)
        }
    }

    /// Gives a key a rotation policy of its own, or with nil its tenant's.
    package func setRotation(
        _ policy: RotationPolicy?, of text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<RotationPolicy> {
        try await audited(.setRotation, in: context) { record in
            record.effect = policy.map { "age \($0.age) ms, uses \($0.uses), bytes \($0.bytes)" } ?? "inherited"
            if let (runtime, tenant) = try await self.tenant(text, .setRotation, in: context, record: &record) {
                guard let policy else { throw KMSError(.invalidRequest, "a tenant has no default to inherit") }
                let command = LifecycleCommand.setTenantRotation(tenant, policy)
                let token = try await self.change(.lifecycle(command), at: runtime, idempotencyKey, context, &record)
                    .token
                return Written(policy, token: token)
            }
            let (runtime, key) = try await self.changeable(text, .setRotation, in: context, record: &record)
            let written = try await self.write(
                .setRotation(key.name, policy), at: runtime, 0, idempotencyKey, context, &record)
            return Written(
                RotationPolicy(of: written.value, tenant: runtime.view.tenant(key.tenant)), token: written.token)
        }
    }

    /// The policy in force for a key, or the default of `placement/tenant`.
    package func rotation(of text: String, in context: RequestContext) async throws(KMSError)
        -> (policy: RotationPolicy, isInherited: Bool)
    {
        try await audited(.describeKey, in: context) { record in
            if let (runtime, tenant) = try await self.tenant(text, .describeKey, in: context, record: &record) {
                return (runtime.view.tenant(tenant)?.rotation ?? RotationPolicy(), false)
            }
            let (runtime, key) = try await self.changeable(text, .describeKey, in: context, record: &record)
            return (RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant)), key.rotation == nil)
        }
    }

    /// Who used which version last.
    package func usage(of text: String, in context: RequestContext) async throws(KMSError) -> UsageSurvey {
        try await audited(.getKeyUsage, in: context) { record in
            let (runtime, key) = try await self.changeable(text, .getKeyUsage, in: context, record: &record)
            return try await self.survey(key, at: runtime, in: context)
        }
    }

    /// How far a version is gone, as a quorum confirms it. Nil stands for the primary one.
    package func receipt(for text: String, version number: KeyVersionNumber?, in context: RequestContext)
        async throws(KMSError) -> VersionReceipt
    {
        try await audited(.describeKey, in: context) { record in
            try await self.receipt(for: text, version: number, in: context, record: &record)
        }
    }

    // MARK: Steps

    func receipt(
        for text: String, version number: KeyVersionNumber?, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> VersionReceipt {
        let (runtime, seen) = try await changeable(text, .describeKey, in: context, record: &record)
        try await confirm(runtime, in: context)
        let key = runtime.view.key(seen.id)?.key ?? seen
        let number = number ?? key.primary
        guard let version = key.version(number) else {
            throw KMSError(.keyNotFound, "the key \(key.name) has no version \(number)")
        }
        // A version that a restore has brought back is gone from nowhere.
        let void = DestructionReceipt(Destruction(unusableSince: 0), epoch: nil, holders: [], formerHolders: [])
        guard let progress = runtime.view.receipt(for: version) ?? (version.returned == nil ? nil : void) else {
            let status = key.status(of: version, at: self.wallClock())
            throw KMSError(.invalidKeyState, "version \(number) is \(status.text), and so has no receipt")
        }
        return VersionReceipt(of: version, in: key, progress: progress, lifecycle: runtime.view.lifecycle)
    }

    /// A holder may lag behind an upgrade that the caller has seen.
    func requireLifecycle(at runtime: PlacementRuntime, in context: RequestContext) async throws(KMSError) {
        if runtime.view.featureLevel < FeatureLevel.keyLifecycle { try await confirm(runtime, in: context) }
        try FeatureLevel.require(FeatureLevel.keyLifecycle, inForce: runtime.view.featureLevel)
    }

    /// Nil unless the text is `placement/tenant`.
    private func tenant(
        _ text: String, _ action: Action, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> (PlacementRuntime, TenantName)? {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else { return nil }
        let (name, tenant) = (try PlacementName(parts[0]), try TenantName(parts[1]))
        record.placement = name.rawValue
        let runtime = try runtime(of: name)
        record.tenant = tenant.rawValue
        try await waitUntilCurrent(context)
        try authorize(action, AccessTarget(placement: name, tenant: tenant), at: runtime, in: context, record: &record)
        return (runtime, tenant)
    }

    private func survey(
        _ key: Key, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> UsageSurvey {
        try await requireLifecycle(at: runtime, in: context)
        let silent = await UsageReporter(service: self, runtime: runtime)
            .collect(key.id, within: min(.seconds(2), context.remaining / 2))
        try await confirm(runtime, in: context)
        return UsageSurvey(
            key: runtime.view.key(key.id)?.key ?? key, usage: runtime.view.usage(of: key.id) ?? KeyUsage(key: key.id),
            silent: silent)
    }

    /// Brings all uses into the log, where apply judges them. A silent holder counts as a use of what would change.
    private func requireUsage(
        of key: Key, _ version: KeyVersionNumber?, isDestroying: Bool, at runtime: PlacementRuntime,
        in context: RequestContext
    ) async throws(KMSError) {
        let survey = try await survey(key, at: runtime, in: context)
        let changes = survey.key.versions.contains {
            $0.number == version ?? $0.number && $0.state.isEnding == isDestroying && $0.state != .destroyed
        }
        guard changes, !survey.silent.isEmpty else { return }
        throw KMSError(
            .invalidKeyState,
            "\(survey.silent.joined(separator: ", ")) did not say whether the key was used, or the clocks differ: "
                + "see `claviger doctor`, or repeat with --even-if-used")
    }

    private func write(
        _ command: LifecycleCommand, at runtime: PlacementRuntime, _ expected: UInt64, _ idempotencyKey: [UInt8],
        _ context: RequestContext, _ record: inout AuditRecord
    ) async throws(KMSError) -> Written<Key> {
        let written = try await change(
            .lifecycle(command), at: runtime, expected: expected, idempotencyKey, context, &record)
        guard let key = written.value.key else { throw KMSError(.internalError, "the write had an unexpected outcome") }
        return Written(key, token: written.token)
    }
}

extension LifecycleCommand.StateChange {
    fileprivate var action: Action {
        switch self {
        case .deactivate: .deactivateKey
        case .compromise: .compromiseKey
        case .scheduleDestruction: .scheduleDestruction
        case .cancelDestruction: .cancelDestruction
        case .destroy: .destroyKey
        }
    }
}

extension Key {
    /// The versions whose state differs, for an audit record.
    func changes(since before: Key) -> String {
        let changed = versions.filter { $0.state != before.version($0.number)?.state }
        guard let first = changed.first, let last = changed.last else { return "unchanged" }
        guard changed.count > 4 else {
            return changed.map { "version \($0.number) \($0.state.text)" }.joined(separator: ", ")
        }
        return "\(changed.count) versions from \(first.number) to \(last.number) \(first.state.text)"
    }
}
