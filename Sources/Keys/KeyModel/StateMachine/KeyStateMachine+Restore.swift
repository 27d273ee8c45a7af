import Raft
import Sovereignty

extension KeyStateMachine {
    /// While a restore is under way its rows are incomplete: a turnover would drop tenant keys whose versions have not
    /// come yet, and a new key could take a name of the backup.
    static func checkNotRestoring<Table: KeyTable>(_ command: KeyCommand, in table: inout Table) throws(Refusal) {
        switch command.body {
        case .backup(.restoration(let step)) where !step.isPartial: return
        case .backup(.history(.noteRemnant)), .backup(.history(.forgetRemnant)), .backup(.history(.noteBackup)): return
        case .backup(.history(.redo)), .backup(.history(.awaitSources)), .backup(.history(.giveWay)),
            .backup(.history(.acknowledge)):
            guard let record = table.placement(), record.stage != .redoing else { return }
            if let refusal = record.restoreRefusal { throw refusal }
        case .initialize, .admitHolder, .removeHolder, .updatePlacement, .assignReplicas, .raiseFeatureLevel,
            .beginEpoch, .recordReceipt, .activateEpoch, .retireEpoch, .access(.vote), .beginMode,
            .backup(.beginRestore), .backup(.restore), .backup(.finishRestore), .maintenance(.confirmRewrap),
            .maintenance(.confirmWipe), .maintenance(.confirmDeparture), .maintenance(.anchorAudit):
            return
        default:
            guard let record = table.placement() else { return }
            if let refusal = record.restoreRefusal { throw refusal }
            if record.isHeld, command.isTimed { throw record.refusal(in: .held) }
        }
    }

    /// Keeps a held restore from being abandoned once it has key material that is in no backup.
    static func noteNewKeys<Table: KeyTable>(of body: KeyCommand.Body, in table: inout Table) {
        switch body {
        case .createKey, .rotateKey, .importVersion: noteNewData(in: &table)
        case .transit(let command) where command.addsMaterial: noteNewData(in: &table)
        default: break
        }
    }

    /// Notes in a held restore that the placement has data which is in no backup.
    static func noteNewData<Table: KeyTable>(in table: inout Table) {
        guard var record = table.placement(), record.restoration?.hasNewKeys == false else { return }
        record.restoration?.hasNewKeys = true
        table.setPlacement(record)
    }

    /// The name of a remnant begins with that of its node, and can be longer than that of a backup.
    static func isRestorableName<Table: KeyTable>(_ source: String, in table: inout Table) -> Bool {
        NameRules.isPrintable(source, 1...64)
            || table.featureLevel() >= FeatureLevel.markedHistories && SourceName(source) != nil
    }

    static func checkRestorable<Table: KeyTable>(_ backup: String, in table: inout Table) throws(Refusal) {
        let record = try placement(of: &table)
        guard isRestorableName(backup, in: &table) else { throw Refusal(.malformedBackupName) }
        guard record.restoring != backup else { return }
        guard record.restoring.isEmpty else {
            throw Refusal(.anotherRestoreUnfinished, .name(record.restoring))
        }
        guard !record.isClosed, !table.hasKeys(), table.epochsInUse().allSatisfy({ $0.tenantKeys == 0 }) else {
            throw Refusal(.placementNotEmpty, .placement(record.placement.name))
        }
        try checkNoResources(with: [], in: record.placement.name, &table)
    }

    static func beginRestore<Table: KeyTable>(of backup: String, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        var record = try placement(of: &table)
        guard record.restoring.isEmpty else { return .accepted }
        record.restoring = backup
        table.setPlacement(record)
        for policy in table.policies() { table.removePolicy(named: policy.name) }
        return .accepted
    }

    /// Has every tenant key replaced: the custodians' shares lead to them, and must not lead to later versions.
    static func finishRestore<Table: KeyTable>(_ table: inout Table) throws(Refusal) -> CommandOutcome {
        var record = try placement(of: &table)
        guard !record.restoring.isEmpty else { return .accepted }
        record.restoring = ""
        if table.featureLevel() >= FeatureLevel.safeRestores { record.generation &+= 1 }
        table.setPlacement(record)
        replaceEpochAndTenantKeys(in: &table)
        return .accepted
    }

    /// A refusal keeps the items before it, as if they had come in an entry of their own.
    static func restore<Table: KeyTable>(_ items: [BackupItem], in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        let record = try placement(of: &table)
        guard !record.restoring.isEmpty, let epoch = table.epochStatus().current else {
            throw Refusal(.noRestoreUnderWay)
        }
        for item in items { try restore(item, of: record.placement, under: epoch, in: &table) }
        return .accepted
    }

    private static func restore<Table: KeyTable>(
        _ item: BackupItem, of placement: Placement, under epoch: EpochNumber, in table: inout Table
    ) throws(Refusal) {
        if item.needsMarkedHistories {
            try FeatureLevel.validate(FeatureLevel.markedHistories, inForce: table.featureLevel())
        }
        switch item {
        case .lifecycle(var settings, let elapsed):
            settings.auditRetention = auditRetention(restoring: settings.auditRetention, in: &table)
            if settings.formerStaleness != 0 {
                try FeatureLevel.validate(FeatureLevel.cachedDataKeys, inForce: table.featureLevel())
            }
            var record = table.lifecycle()
            if settings.formerStaleness != 0 {
                settings.formerStaleness = max(settings.formerStaleness, placement.maxStaleness)
            }
            settings.formerStaleness = max(settings.formerStaleness, record.settings.formerStaleness)
            record.settings = settings
            record.elapsed = max(record.elapsed, elapsed)
            table.setLifecycle(record)
        case .formerHolder(let former): restore(former, in: &table)
        case .settings(var settings):
            settings.destinations.removeAll { !placement.permits(jurisdictions: $0.jurisdictions) }
            table.setBackupSettings(settings)
        case .escrow(var escrow):
            escrow.isRestored = true
            table.put(escrow)
        case .tenant(let part): try restore(part, under: epoch, in: &table)
        case .key(let part):
            guard part.placement == placement.name else {
                throw Refusal(.otherPlacement, .placement(placement.name))
            }
            try restore(part, under: epoch, in: &table)
        case .usage(let part):
            let present = table.usage(of: part.key) ?? KeyUsage(key: part.key)
            let callers = present.callers + part.callers.filter { !present.callers.contains($0) }
            table.put(
                KeyUsage(key: part.key, callers: callers, totals: part.totals.isEmpty ? present.totals : part.totals))
        case .grant(let key, let grant):
            let present = table.grants(on: key)
            if !present.contains(grant), present.count < Grant.most { table.setGrants(present + [grant], on: key) }
        case .limit(let limit):
            try limit.validate(in: placement.name)
            table.setLimit(limit, limit.scope, subject: limit.subject)
        case .policy(let policy):
            _ = try nextPolicy(Policy(name: policy.name, statements: policy.statements), now: 0, in: &table)
            table.put(policy)
        case .approvers(let approvers): table.setApprovers(approvers)
        case .resourcePart(let part): try restore(part, in: &table)
        case .resource(let resource): try restore(resource, in: placement.name, &table)
        case .branch(let branch): changeLedger(in: &table) { $0.absorb(branch) }
        // A write with a place is on the trail that follows.
        case .write(let write) where write.place != nil: break
        case .write(let write): restore(write, in: &table)
        case .trail(let trail): takeOver(trail, in: &table)
        }
    }

    private static func restore<Table: KeyTable>(_ pending: LostWrite, in table: inout Table) {
        changeLedger(in: &table) { ledger in
            for step in pending.steps { ledger.keep(step) }
            ledger.warn(pending.warning)
        }
    }

    private static func restore<Table: KeyTable>(_ former: FormerHolder, in table: inout Table) {
        var wipe = former.wipe
        // A federation made anew gives the same ids to other disks, whose wipes say nothing of the lost ones.
        if table.holder(wipe.replica) != nil {
            let replica = ReplicaID(node: ReplicaID(wipe.replica).node, incarnation: UInt16.max)
            wipe = Wipe(replica: replica.rawValue, node: wipe.node, region: wipe.region)
            wipe.confirmedAt = former.wipe.confirmedAt
            wipe.attestedBy = former.wipe.attestedBy
        }
        var record = table.lifecycle()
        guard !record.formerHolders.contains(where: { $0.wipe == wipe }) else { return }
        record.formerHolders.append(FormerHolder(wipe, oldestEpoch: EpochNumber(0)))
        table.setLifecycle(record)
    }

    private static func restore<Table: KeyTable>(
        _ part: Tenant, under number: EpochNumber, in table: inout Table
    ) throws(Refusal) {
        try part.caching.checkRestored(featureLevel: table.featureLevel())
        var tenant = table.tenant(part.name) ?? Tenant(name: part.name, keys: [])
        let added = part.keys.filter { key in tenant.current.map { $0.number < key.number } ?? true }
        guard var epoch = table.epoch(number), added.allSatisfy({ $0.epoch == number }) else {
            throw Refusal(.epochChangedDuringRestore)
        }
        guard zip(added, added.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
            throw Refusal(.restoredTenantKeysUnordered)
        }
        tenant.keys += added
        tenant.rotation = part.rotation
        tenant.caching = part.caching
        epoch.tenantKeys &+= UInt64(added.count)
        table.put(tenant)
        if !added.isEmpty { table.put(epoch) }
    }

    private static func restore<Table: KeyTable>(
        _ part: Key, under epoch: EpochNumber, in table: inout Table
    ) throws(Refusal) {
        let present = table.key(part.id)
        guard present?.id == table.key(named: part.name)?.id, part.name.deletedKey ?? part.id == part.id else {
            throw Refusal(.restoredKeysCollide)
        }
        try checkNameIsFree(part.name, in: &table)
        try part.checkRestoredObject(featureLevel: table.featureLevel())
        try part.checkRestoredCaching(featureLevel: table.featureLevel())
        try part.checkRestoredPublications(featureLevel: table.featureLevel())
        var key = present ?? part
        key.versions = present?.versions ?? []
        let tenant = table.tenant(part.tenant)
        for var version in part.versions where version.number.rawValue > key.versions.count {
            guard version.number.rawValue == key.versions.count + 1, key.versions.count < Key.maximumVersions,
                version.wrapped == nil || version.tenantKey.flatMap({ tenant?.key($0) }) != nil
            else { throw Refusal(.restoredVersionInvalid, .id(part.id.bytes)) }
            // The tenant key that once led to the version may be under this epoch now.
            if version.state == .destroyed { version.destruction?.lastEpoch = epoch }
            version.exports = restoredExports(of: version, in: key, in: &table)
            key.versions.append(version)
        }
        dropTakenNames(of: &key, in: &table)
        let now = min(table.clock(), Milliseconds.latest)
        key.restorePublications(of: part, onto: present, now: now, in: table.lifecycle())
        if key != present, !key.versions.isEmpty { table.put(key) }
    }
}

extension RestoreStep {
    /// Whether the step is one of a restore into a running placement.
    fileprivate var isPartial: Bool {
        switch self {
        case .beginPartial, .add, .addResources, .finishPartial: true
        default: false
        }
    }
}

extension KeyCommand {
    /// Whether a node proposes the command because time has passed. A held placement takes none, since the write that
    /// cancelled a destruction may be among the lost ones.
    fileprivate var isTimed: Bool {
        switch body {
        case .maintenance(.tick), .maintenance(.destroyDue), .maintenance(.expireResources): true
        case .maintenance(.endLeases), .publication(.applyPull), .publication(.recordDelivery): true
        case .rotateKey: header.principal.hasPrefix("node/")
        case .secret: body.renewsSchedule
        default: false
        }
    }
}
