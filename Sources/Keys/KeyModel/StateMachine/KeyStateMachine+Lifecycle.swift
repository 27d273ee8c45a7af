import Sovereignty

extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: LifecycleCommand, overriding overrides: [String], now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try FeatureLevel.validate(FeatureLevel.keyLifecycle, inForce: table.featureLevel())
        switch command {
        case .changeState(let name, let version, let change):
            var next = try changed(name, version, change, overriding: overrides, now: now, in: &table)
            if case .destroy = change { return try destroy(next.versions, of: next.key, now: now, in: &table) }
            return try update(&next.key, in: &table)
        case .cancelAndDisable(let name): return try cancelAndDisable(name, now: now, in: &table)
        case .setFloor(let name, let floor):
            var key = try key(name, in: &table)
            try validateFloor(floor, of: key)
            try checkUnneeded(below: floor, of: key, overriding: overrides, in: &table)
            if key.floor == floor { return .updated(key) }
            key.floor = floor
            return try update(&key, in: &table)
        case .setRotation(let name, let policy):
            var key = try key(name, in: &table).settled(at: now)
            try policy?.check()
            try checkRotatable(key)
            if key.rotation == policy { return .updated(key) }
            key.rotation = policy
            return try update(&key, in: &table)
        case .setTenantRotation(let name, let policy):
            try policy.check()
            var tenant = table.tenant(name) ?? Tenant(name: name, keys: [])
            tenant.rotation = policy == RotationPolicy() ? nil : policy
            table.put(tenant)
        case .setCaching(let name, let policy): return try setCaching(policy, of: name, in: &table)
        case .setTenantCaching(let name, let policy): try setCaching(policy, ofTenant: name, in: &table)
        case .configure(let period, let retention, let audit):
            table.setLifecycle(try configured(period, retention, audit, in: &table))
        case .requestTurnover(let tenantKeys):
            guard table.epochStatus().current != nil else {
                throw Refusal(.noActiveEpoch)
            }
            var record = table.lifecycle()
            // A pending epoch too: its key was made before whatever led to the request.
            record.outgoingEpoch = table.epochStatus().last
            if tenantKeys { record.outgoingTenantKeys = record.outgoingEpoch }
            table.setLifecycle(record)
        case .attestWipe(let replica, let principal):
            guard NameRules.isPrintable(principal, 1...PrincipalPattern.longest), table.holder(replica) == nil,
                confirmDeparture(of: replica, attestedBy: principal, now: now, in: &table)
            else { throw Refusal(.noSuchFormerHolder) }
            forgetRemnants(of: replica, in: &table)
        }
        return .accepted
    }

    /// Throws unless the key can have this floor.
    static func validateFloor(_ floor: KeyVersionNumber, of key: Key) throws(Refusal) {
        guard floor >= .first, floor <= key.primary else {
            throw Refusal(.floorOutOfRange, .version(key.primary))
        }
    }

    /// Throws what `apply` would, and changes nothing. The gate asks, so that nobody approves in vain.
    static func check<Table: KeyTable>(
        _ command: LifecycleCommand, overriding overrides: [String], now: Int64, in table: inout Table
    ) throws(Refusal) {
        switch command {
        case .changeState(let name, let version, let change):
            _ = try changed(name, version, change, overriding: overrides, now: now, in: &table)
        case .setFloor(let name, let floor): try validateFloor(floor, of: key(name, in: &table))
        case .setRotation(let name, let policy):
            try policy?.check()
            try checkRotatable(key(name, in: &table).settled(at: now))
        case .setTenantRotation(_, let policy): try policy.check()
        case .setCaching(let name, let policy): try checkCaching(policy, of: name, in: &table)
        case .setTenantCaching(_, let policy): try checkCaching(policy, of: nil, in: &table)
        case .configure(let period, let retention, let audit): _ = try configured(period, retention, audit, in: &table)
        case .requestTurnover, .attestWipe, .cancelAndDisable: break
        }
    }

    private static func configured<Table: KeyTable>(
        _ period: Int64?, _ retention: Int64?, _ audit: Int64?, in table: inout Table
    ) throws(Refusal) -> LifecycleRecord {
        var record = table.lifecycle()
        if let period { record.settings.epochPeriod = period }
        if let retention { record.settings.backupRetention = retention }
        if let audit {
            try checkAuditRetention(audit, in: &table)
            record.settings.auditRetention = audit
        }
        guard (Milliseconds.hour...7 * Milliseconds.day).contains(record.settings.epochPeriod) else {
            throw Refusal(.epochPeriodOutOfRange)
        }
        guard (0...3650 * Milliseconds.day).contains(record.settings.backupRetention) else {
            throw Refusal(.backupRetentionOutOfRange)
        }
        return record
    }

    // MARK: - States

    /// The key as the change leaves it, and the versions that it concerns.
    static func changed<Table: KeyTable>(
        _ name: KeyName, _ number: KeyVersionNumber?, _ change: LifecycleCommand.StateChange,
        overriding overrides: [String] = [], now: Int64, in table: inout Table
    ) throws(Refusal) -> (key: Key, versions: [KeyVersionNumber]) {
        var key = try key(name, in: &table).settled(at: now)
        guard let named = key.version(number ?? key.primary) else {
            throw Refusal(.noSuchVersion, .key(name), .version(number ?? key.primary))
        }
        if case .scheduleDestruction(let wait, _) = change {
            guard (1...Destruction.waitingDays.upperBound * Milliseconds.day).contains(wait) else {
                throw Refusal(.waitingPeriodOutOfRange)
            }
            guard number == nil || named.state != .active else {
                throw Refusal(.versionStillActive, .version(named.number))
            }
        }
        let record = table.lifecycle()
        var changed: [KeyVersionNumber] = []
        for (place, version) in key.versions.enumerated() where version.number == number ?? version.number {
            guard let next = version.after(change, isPrimary: version.number == key.primary, now: now, in: record)
            else { continue }
            key.versions[place] = next
            changed.append(version.number)
        }
        guard !changed.isEmpty else {
            let state = named.state.detail
            guard let number else {
                throw Refusal(.keyStateForbidsChange, .key(name), .detail(state), .detail(change.requirement))
            }
            throw Refusal(
                .versionStateForbidsChange, .version(number), .key(name), .detail(state), .detail(change.requirement))
        }
        try checkUnneeded(changed, of: &key, for: change, overriding: overrides, in: &table)
        switch change {
        case .scheduleDestruction(_, false), .destroy(false): try checkUnused(changed, of: key, now: now, in: &table)
        case .cancelDestruction:
            try returnName(to: &key, in: &table)
            if key.object != nil { key.versions[0].awaitActivationIfUntouched() }
        default: break
        }
        return (key, changed)
    }

    /// A key with a version in use is refused, because the right to cancel is no right to disable.
    private static func cancelAndDisable<Table: KeyTable>(_ name: KeyName, now: Int64, in table: inout Table)
        throws(Refusal) -> CommandOutcome
    {
        try FeatureLevel.validate(FeatureLevel.partialKeyChanges, inForce: table.featureLevel())
        if let living = try key(name, in: &table).versions.last(where: { !$0.state.isEnding }) {
            throw Refusal(
                .keyStateForbidsChange, .key(name), .detail(living.state.detail), .detail(Refusal(.nothingToCancel)))
        }
        var key = try changed(name, nil, .cancelDestruction, now: now, in: &table).key
        key.isEnabled = false
        return try update(&key, in: &table)
    }

    static func checkUnused<Table: KeyTable>(
        _ versions: [KeyVersionNumber], of key: Key, now: Int64, in table: inout Table
    ) throws(Refusal) {
        if let last = table.usage(of: key.id)?.callers.first(where: { versions.contains($0.version) }),
            last.lastUsed > now - KeyUsage.recent
        {
            throw Refusal(.versionRecentlyUsed, .version(last.version), .key(key.name))
        }
        try key.checkPartnersReported(on: versions, now: now)
    }

    static func destroyDue<Table: KeyTable>(
        _ name: KeyName, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let key = try key(name, in: &table)
        let records = clusterRecords(of: key, in: &table)
        let due = key.dueVersions(now: now, elapsed: table.lifecycle().elapsed, heldBy: records)
        guard !due.isEmpty else { throw Refusal(.nothingDue) }
        return try destroy(due, of: key, now: now, in: &table)
    }

    /// Drops the wraps, and marks every key above them for replacement. The newest tenant key and epoch are among
    /// those even where they never wrapped the version in a row: a refused command may have done so in a log.
    static func destroy<Table: KeyTable>(
        _ numbers: [KeyVersionNumber], of key: Key, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        guard let epoch = table.epochStatus().current, table.tenant(key.tenant) != nil else {
            throw Refusal(.keyHierarchyBroken)
        }
        var key = key
        let record = table.lifecycle()
        let caches = cacheExposure(of: key, in: &table)
        for place in numbers.compactMap(key.position(of:)) {
            var destruction = key.versions[place].destruction ?? Destruction(unusableSince: now)
            destruction.unusableSince = min(destruction.unusableSince, key.versions[place].expiry?.date ?? now, now)
            destruction.destroyedAt = now
            destruction.overriddenClusters = []
            destruction.lastEpoch = epoch
            destruction.backupRetention = record.settings.backupRetention
            destruction.caches = caches
            key.settleExports(at: place, lifecycle: record)
            key.versions[place].destruction = destruction
            key.versions[place].state = .destroyed
            key.versions[place].wrapped = nil
        }
        let outcome = try update(&key, in: &table)
        removeAttachments(of: numbers, in: key, &table)
        replaceKeys(of: key.tenant, upTo: epoch, in: &table)
        return outcome
    }

    /// Marks the tenant's keys, and the epochs up to this one, for replacement.
    static func replaceKeys<Table: KeyTable>(of name: TenantName, upTo epoch: EpochNumber, in table: inout Table) {
        if var tenant = table.tenant(name) {
            for place in tenant.keys.indices { tenant.keys[place].isOutgoing = true }
            table.put(tenant)
        }
        var record = table.lifecycle()
        record.outgoingEpoch = max(record.outgoingEpoch, epoch)
        table.setLifecycle(record)
    }
}

extension Key {
    /// The versions that have reached a deadline. A record holds back a scheduled destruction, but not the end date of
    /// imported material, which its owner has set.
    package func dueVersions(now: Int64, elapsed: Int64, heldBy records: KubernetesRecords) -> [KeyVersionNumber] {
        versions.filter { version in
            guard version.deadlines.contains(where: { $0.isReached(now: now, elapsed: elapsed) }) else { return false }
            return version.expiry?.isReached(now: now, elapsed: elapsed) == true || !records.hold(version)
        }.map(\.number)
    }
}

extension KeyVersion {
    /// Nil where the state does not allow the change.
    func after(
        _ change: LifecycleCommand.StateChange, isPrimary: Bool, now: Int64, in record: LifecycleRecord
    ) -> KeyVersion? {
        var next = self
        var reached: KeyState?
        switch change {
        case .deactivate:
            reached = state.after(.deactivate)
            next.deactivatedAt = now
        case .compromise:
            reached = state.after(.compromise)
            next.compromisedAt = now
        case .scheduleDestruction(let wait, _):
            let deadline = Deadline(after: wait, now: now, in: record)
            reached = (state.after(.deactivate) ?? state).after(.scheduleDestruction(deadline: deadline.date))
            next.destruction = Destruction(unusableSince: now)
            next.destruction?.dueElapsed = deadline.elapsed
            next.destruction?.wasActive = state == .active
        case .cancelDestruction:
            reached = state.after(.cancelDestruction)
            next.destruction = nil
            if reached == .deactivated, isPrimary, destruction?.wasActive == true { reached = .active }
        case .destroy: reached = state.after(.destroy)
        }
        guard let reached else { return nil }
        next.state = reached
        // Only a restore disables a version, and that must not make it forget a compromise.
        if state == .suspended, compromisedAt != nil { next.state = reached.after(.compromise) ?? reached }
        return next
    }

    /// A cancelled destruction must not take away the activation that a client has yet to make.
    fileprivate mutating func awaitActivationIfUntouched() {
        if state == .deactivated, activatedAt == nil, deactivatedAt == nil { state = .awaitingActivation }
    }
}

extension LifecycleCommand.StateChange {
    /// Why a version in another state is refused.
    fileprivate var requirement: Refusal {
        switch self {
        case .deactivate: Refusal(.nothingToDeactivate)
        case .compromise: Refusal(.nothingToCompromise)
        case .scheduleDestruction: Refusal(.nothingToSchedule)
        case .cancelDestruction: Refusal(.nothingToCancel)
        case .destroy: Refusal(.nothingToDestroy)
        }
    }
}
