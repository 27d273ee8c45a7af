import Raft

/// Adds the keys and secrets of a source to a running placement.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ step: MergeStep, of source: SourceName, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try permittedSource(source, for: gate.command.header.principal, now: now, in: &table)
        switch step {
        case .key(let part):
            try merge(part, now: now, in: &table)
            try redoPendingSteps(index: gate.index, now: now, in: &table) { $0.key == part.id }
        case .resources(let changes):
            let outcome = try addMissing(changes, index: gate.index, now: now, in: &table) { _, kind in kind.isMerged }
            noteNewData(in: &table)
            return outcome
        case .facts(let items): for item in items { record(fact: item, now: now, in: &table) }
        case .branches(let branches):
            // What the source has repeated or discarded says nothing of this placement's rows.
            changeLedger(in: &table) { ledger in
                for theirs in branches where theirs.mergedThrough > 0 {
                    var branch = Branch(mark: theirs.mark)
                    branch.mergedThrough = theirs.mergedThrough
                    ledger.absorb(branch)
                }
            }
        }
        return .accepted
    }

    private static func merge<Table: KeyTable>(_ part: Key, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        let record = try placement(of: &table)
        guard part.placement == record.placement.name else {
            throw Refusal(.otherPlacement, .placement(record.placement.name))
        }
        guard !record.isClosed else { throw Refusal(.placementBeingRemoved, .placement(part.placement)) }
        try part.checkAddable(grants: [], featureLevel: table.featureLevel())
        let present = table.key(part.id)
        var key = if let present { present } else { try beginning(of: part, in: &table) }
        guard key.isSameKey(as: part) else { throw Refusal(.mergeOvertaken, .key(part.name)) }
        let known = key.versions.count
        // The primary version of a new key may come in a later part, or from a later merge.
        let isArriving = present.map(table.ledger().isArriving) ?? true
        let takesPrimary = isArriving && key.primaryVersion?.state != .active && part.primary.rawValue > known
        if takesPrimary { key.primary = part.primary }
        for version in part.versions {
            guard let own = key.version(version.number) else {
                guard present?.canFinishRotation != true else { throw Refusal(.mergeOvertaken, .key(part.name)) }
                key.callOffRotation(now: now)
                try append(version, to: &key, now: now, in: &table)
                continue
            }
            guard own.createdAt == version.createdAt, own.madeAs == version.madeAs else {
                throw Refusal(.mergeOvertaken, .key(part.name))
            }
            key.absorbFacts(of: version, now: now)
        }
        guard let last = key.versions.last else { throw Refusal(.restoredVersionInvalid, .id(part.id.bytes)) }
        key.primary = min(key.primary, last.number)
        key.recordPublications(of: part, addedAfter: known, now: now, in: table.lifecycle())
        guard key.hasRoomForPublications else { throw Refusal(.mergeOvertaken, .key(part.name)) }
        let staleness = max(record.placement.maxStaleness, table.lifecycle().settings.formerStaleness)
        key.absorbCacheAge(part.caching.longestAge, tenant: table.tenant(key.tenant), staleness: staleness)
        guard key != present else { return }
        _ = try update(&key, in: &table)
        let isStillArriving = isArriving && !(takesPrimary && key.primary == part.primary)
        if isStillArriving || present != nil {
            changeLedger(in: &table) { $0.note(key, isArriving: isStillArriving) }
        }
        noteStaleness(for: key.caching, in: &table)
        // The source is erased once it is merged, so these rows must not be abandoned.
        noteNewData(in: &table)
    }

    /// A key that the placement lacks, before its first version.
    private static func beginning<Table: KeyTable>(of part: Key, in table: inout Table) throws(Refusal) -> Key {
        guard table.key(named: part.name) == nil, (try? checkNameIsFree(part.name, in: &table)) != nil else {
            throw Refusal(.mergeOvertaken, .key(part.name))
        }
        var key = part
        key.versions = []
        key.publications = []
        // The source's tenant counted its own changes.
        key.caching.tenantRevision = 0
        return key
    }

    private static func append<Table: KeyTable>(
        _ version: KeyVersion, to key: inout Key, now: Int64, in table: inout Table
    ) throws(Refusal) {
        guard version.madeAs.map({ $0 >= .first && $0 != version.number }) ?? true else {
            throw Refusal(.restoredVersionInvalid, .id(key.id.bytes))
        }
        if let wrapped = version.wrapped { try check(wrapped, of: key.algorithm, tenant: key.tenant, in: &table) }
        var added = try nextVersion(version, of: key, in: &table)
        // Caches of the source's callers may have sealed under it until now.
        if version.state == .active, added.state == .deactivated { added.deactivatedAt = now }
        key.versions.append(added)
    }

    private static func record<Table: KeyTable>(fact: BackupItem, now: Int64, in table: inout Table) {
        switch fact {
        case .formerHolder(let former) where former.wipe.confirmedAt == nil:
            let incarnation = ReplicaID(former.wipe.replica).incarnation
            // The placement records remnants itself. The highest incarnation stands for any disk of a lost federation.
            let isKnown = table.lifecycle().formerHolders.contains { $0.wipe.replica == former.wipe.replica }
            guard incarnation != MergeSource.remnantIncarnation, !isKnown || incarnation == .max else { return }
            addFormerHolders([former.wipe], in: &table)
        case .escrow(let escrow):
            let custodians = escrow.shares.filter { $0.confirmedAt == nil }.map(\.custodian)
            guard (1...BackupSettings.maximumCustodians).contains(custodians.count), escrow.checkValue.count == 16,
                Milliseconds.isDate(escrow.lastBackupAt)
            else { return }
            let key = MergeSource.EpochKey(number: escrow.epoch, checkValue: escrow.checkValue)
            awaitShares(of: key, at: custodians, issuedAt: escrow.lastBackupAt, now: now, in: &table)
        case .usage(let usage): record(KeyUsage(key: usage.key, callers: usage.releases), in: &table)
        case .lifecycle(let settings, _) where Milliseconds.isDate(settings.formerStaleness):
            keepStaleness(settings.formerStaleness, in: &table)
        default: break
        }
    }
}
