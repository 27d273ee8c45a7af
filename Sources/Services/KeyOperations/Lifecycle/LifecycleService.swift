import Audit
package import Compliance
package import KeyModel
import KeyReplication
package import ServiceCore

/// The uses of a key, after every holder was asked for its latest.
package struct UsageSurvey: Sendable {
    package let key: Key
    package let usage: KeyUsage
    /// Holders that did not answer, or whose clock is far behind: their latest uses may be missing.
    package let silent: [String]
    /// Partners that may be using the key, and have not pulled lately.
    package let silentPartners: [String]
    /// The Kubernetes clusters that need versions of the key, whether or not they have used them lately.
    package let clusters: [RecordedCluster]
}

/// Deactivates and destroys versions, sets floors and rotation policies, and reports usage and receipts.
package struct LifecycleService: Sendable {
    let core: NodeCore

    /// Changes the state of a version, or of all versions that allow it. `reason` goes into the audit record.
    /// A destruction disregards the records of the Kubernetes clusters in `overriding`, and with `evenIfCached` the
    /// caches that may still seal.
    package func changeState(
        of text: String, version: KeyVersionNumber?, _ change: LifecycleCommand.StateChange, reason: String = "",
        overriding clusters: [String] = [], evenIfCached: Bool = false, expected: UInt64 = 0, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await core.serve(change.action, in: context) { call in
            let (runtime, key) = try await core.admitToChange(of: text, expecting: expected, call: &call)
            call.record.keyVersion = version?.rawValue ?? 0
            try await core.requireFeatureLevel(FeatureLevel.keyLifecycle, at: runtime, in: context)
            let overrides = try Self.overrides(clusters)
            var notes = Self.notes(on: overrides, evenIfCached: evenIfCached)
            if !reason.isEmpty { notes.append(.call(.reason(reason))) }
            switch change {
            case .scheduleDestruction(_, true), .destroy(true): notes.insert(.key(.evenIfUsed), at: 0)
            case .scheduleDestruction, .destroy:
                try await requireUsage(
                    of: key, version, isDestroying: change.action == .destroyKey, at: runtime, in: context)
            default: break
            }
            return try await changeState(
                of: key, version: version, change, notes: notes, overriding: overrides, evenIfCached: evenIfCached,
                expected: expected, idempotencyKey: idempotencyKey, call: &call)
        }
    }

    /// As above for a call that has been admitted. The `notes` go into its record.
    func changeState(
        of key: Key, version: KeyVersionNumber?, _ change: LifecycleCommand.StateChange, notes: [AuditEffect],
        overriding clusters: [String] = [], evenIfCached: Bool = false, expected: UInt64, idempotencyKey: [UInt8],
        call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        call.record.effect = AuditEffect(notes)
        let written = try await write(
            .changeState(key.name, version: version, change), overriding: clusters, evenIfCached: evenIfCached,
            expected: expected, idempotencyKey: idempotencyKey, call: &call)
        core.materials.forget(key.id)
        let changes = KeyEffect.VersionChanges(from: key, to: written.value)
        core.amend(&call, effect: AuditEffect([.key(.versionsChanged(changes, atDeadline: false))] + notes))
        return written
    }

    /// Cancels the destruction of a whole key, which stays unusable until somebody enables it.
    package func cancelAndDisable(_ text: String, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> Written<Key>
    {
        try await core.serve(.cancelDestruction, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            try await core.requireFeatureLevel(FeatureLevel.partialKeyChanges, at: runtime, in: context)
            call.record.effect = .key(.disabled)
            return try await write(.cancelAndDisable(key.name), idempotencyKey: idempotencyKey, call: &call)
        }
    }

    /// Sets the oldest version that may be used. The survey has the callers and the clusters of older ones; a dry run
    /// ends with it.
    package func setFloor(
        _ floor: KeyVersionNumber, of text: String, isDryRun: Bool, overriding clusters: [String] = [],
        evenIfCached: Bool = false, expected: UInt64 = 0, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> (written: Written<Key>?, survey: UsageSurvey) {
        try await core.serve(.setKeyFloor, in: context) { call in
            let (runtime, seen) = try await core.admitToChange(of: text, expecting: expected, call: &call)
            let all = try await self.survey(seen, at: runtime, in: context)
            try KeyStateMachine.checkFloor(floor, of: all.key)
            let hit = all.usage.callers.filter { caller in
                let number = all.key.originalNumber(of: caller.version)
                return number < floor && number >= all.key.floor
            }
            let archived = all.key.versions(archivedBy: floor).map(all.key.originalNumber)
            let survey = UsageSurvey(
                key: all.key, usage: KeyUsage(key: seen.id, callers: hit), silent: all.silent,
                silentPartners: all.silentPartners,
                clusters: all.clusters.filter { archived.contains(where: $0.record.needs) })
            let overrides = try Self.overrides(clusters)
            call.record.effect = .key(.floorMoved(from: all.key.floor, to: floor, isDryRun: isDryRun))
            call.record.append(AuditEffect(Self.notes(on: overrides, evenIfCached: evenIfCached)))
            if isDryRun {
                try runtime.view.clusterRecords(of: all.key).check(overrides: overrides, of: all.key)
                return (nil, survey)
            }
            let command = LifecycleCommand.setFloor(seen.name, floor)
            let written = try await write(
                command, overriding: overrides, evenIfCached: evenIfCached, expected: expected,
                idempotencyKey: idempotencyKey, call: &call)
            return (written, survey)
        }
    }

    /// Gives a key a rotation policy of its own, or with nil its tenant's.
    package func setRotation(
        _ policy: RotationPolicy?, of text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<RotationPolicy> {
        try await core.serve(.setRotation, in: context) { call in
            call.record.effect = .key(policy.map(KeyEffect.rotationPolicy) ?? .inherited)
            if let (_, tenant) = try await admitToTenant(text, call: &call) {
                guard let policy else { throw KMSError(.invalidRequest, "a tenant has no default to inherit") }
                let command = LifecycleCommand.setTenantRotation(tenant, policy)
                let written = try await core.proposer.propose(
                    .lifecycle(command), idempotencyKey: idempotencyKey, call: &call)
                return Written(policy, token: written.token)
            }
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            let written = try await write(
                .setRotation(key.name, policy), idempotencyKey: idempotencyKey, call: &call)
            return Written(
                RotationPolicy(of: written.value, tenant: runtime.view.tenant(key.tenant)), token: written.token)
        }
    }

    /// The policy in force for a key, or the default of `placement/tenant`.
    package func rotation(of text: String, in context: RequestContext) async throws(KMSError)
        -> (policy: RotationPolicy, isInherited: Bool)
    {
        try await core.serve(.describeKey, in: context) { call in
            if let (runtime, tenant) = try await admitToTenant(text, call: &call) {
                return (runtime.view.tenant(tenant)?.rotation ?? RotationPolicy(), false)
            }
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            return (RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant)), key.rotation == nil)
        }
    }

    /// Who used which version last.
    package func usage(of text: String, in context: RequestContext) async throws(KMSError) -> UsageSurvey {
        try await core.serve(.getKeyUsage, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            return try await survey(key, at: runtime, in: context)
        }
    }

    /// How far a version is gone, as a quorum confirms it. Nil stands for the primary one.
    package func receipt(for text: String, version number: KeyVersionNumber?, in context: RequestContext)
        async throws(KMSError) -> VersionReceipt
    {
        try await core.serve(.describeKey, in: context) { call in
            try await receipt(for: text, version: number, call: &call)
        }
    }

    /// As above, inside a call that another service has begun.
    package func receipt(
        for text: String, version number: KeyVersionNumber?, call: inout Call
    ) async throws(KMSError) -> VersionReceipt {
        let context = call.context
        let (runtime, seen) = try await core.admitToKey(text, reading: .localForChange, call: &call)
        try await core.quorumRead(of: runtime, in: context)
        let key = runtime.view.key(seen.id)?.key ?? seen
        let number = number ?? key.primary
        guard let version = key.version(number) else {
            throw KMSError(reason: .notFound(.version), "the key \(key.name) has no version \(number)")
        }
        // A version that a restore has brought back is gone from nowhere.
        let void = DestructionReceipt(Destruction(unusableSince: 0), epoch: nil, holders: [], formerHolders: [])
        guard let progress = runtime.view.receipt(for: version) ?? (version.returned == nil ? nil : void) else {
            guard version.state != .destroyed || !version.isFromVault else {
                throw KMSError(
                    reason: .notDestroyed,
                    "Vault did not give out version \(number), so Claviger never had it and has no receipt for it")
            }
            let status = key.status(of: version, at: core.wallClock())
            throw KMSError(
                reason: .notDestroyed, "version \(number) is \(status.text), so it has no destruction receipt")
        }
        var receipt = VersionReceipt(of: version, in: key, progress: progress, lifecycle: runtime.view.lifecycle)
        receipt.releases = await core.releases(of: key, at: runtime, in: context)
        if let destruction = version.destruction {
            receipt.caches = version.state == .destroyed ? destruction.caches : core.cacheExposure(of: key)
        }
        return receipt
    }

    /// Admits a call about a tenant. Returns nil, and checks nothing, unless the text is `placement/tenant`.
    func admitToTenant(
        _ text: String, call: inout Call
    ) async throws(KMSError) -> (runtime: PlacementRuntime, tenant: TenantName)? {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else { return nil }
        let placement = try PlacementName(parts[0])
        let tenant = try TenantName(parts[1])
        let runtime = try await core.admit(to: .tenant(placement, tenant), call: &call)
        return (runtime, tenant)
    }

    private func survey(
        _ key: Key, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> UsageSurvey {
        try await core.requireFeatureLevel(FeatureLevel.keyLifecycle, at: runtime, in: context)
        let patience = min(.seconds(2), context.remaining / 2)
        async let asked = core.silentPartners(of: key, at: runtime, within: patience)
        let silent = await UsageReporter(core: core, runtime: runtime).collect(key.id, within: patience)
        let silentPartners = await asked
        try await core.quorumRead(of: runtime, in: context)
        let present = runtime.view.key(key.id)?.key ?? key
        return UsageSurvey(
            key: present, usage: runtime.view.usage(of: key.id) ?? KeyUsage(key: key.id), silent: silent,
            silentPartners: silentPartners,
            clusters: runtime.view.clusterRecords(of: key).all.map { RecordedCluster(record: $0, key: present) })
    }

    /// Brings all uses into the log, where apply judges them. A silent holder or partner counts as a use of what
    /// would change.
    private func requireUsage(
        of key: Key, _ version: KeyVersionNumber?, isDestroying: Bool, at runtime: PlacementRuntime,
        in context: RequestContext
    ) async throws(KMSError) {
        let survey = try await self.survey(key, at: runtime, in: context)
        let changing = survey.key.versions.filter { candidate in
            let isSelected = version == nil || candidate.number == version
            let wouldChange = candidate.state != .destroyed && candidate.state.isEnding == isDestroying
            return isSelected && wouldChange
        }
        guard !changing.isEmpty else { return }
        guard survey.silent.isEmpty else { throw KMSError.usageUnknown(atHolders: survey.silent) }
        for partner in survey.silentPartners {
            guard let used = changing.first(where: { survey.key.mayBeUsed($0, by: partner) }) else { continue }
            throw KMSError(Refusal(.partnerSilent, .name(partner), .version(used.number), .key(key.name)))
        }
    }

    /// Sorts the names, so that one approval fits every order. They are checked before the log gets them.
    private static func overrides(_ clusters: [String]) throws(KMSError) -> [String] {
        let names = Set(clusters).sorted()
        guard names.count <= KubernetesRecords.maximumOverrides else {
            throw KMSError(Refusal(.unexpectedOverride, .count(KubernetesRecords.maximumOverrides)))
        }
        for name in names { try KubernetesRecord.check(name: name) }
        return names
    }

    private static func notes(on overrides: [String], evenIfCached: Bool) -> [AuditEffect] {
        let clusters: [AuditEffect] = overrides.isEmpty ? [] : [.key(.overridesClusters(overrides))]
        return evenIfCached ? clusters + [.key(.evenIfCached)] : clusters
    }

    func write(
        _ command: LifecycleCommand, overriding clusters: [String] = [], evenIfCached: Bool = false,
        expected: UInt64 = 0, idempotencyKey: [UInt8], call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        let written = try await core.proposer.propose(
            .lifecycle(command), idempotencyKey: idempotencyKey, expectedGeneration: expected, overriding: clusters,
            evenIfCached: evenIfCached, call: &call)
        guard let key = written.value.key else { throw KMSError(.internalError, "the write had an unexpected outcome") }
        return Written(key, token: written.token)
    }
}

extension KMSError {
    static func usageUnknown(atHolders nodes: [String]) -> KMSError {
        KMSError(
            reason: .usageUnknown,
            "\(nodes.joined(separator: ", ")) did not report whether the key was used, or the clocks differ")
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
