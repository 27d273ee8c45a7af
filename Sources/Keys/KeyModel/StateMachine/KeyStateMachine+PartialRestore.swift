/// Adds keys and versions of a backup to a running placement. Nothing that is there is changed or removed.
extension KeyStateMachine {
    static func add<Table: KeyTable>(
        _ part: Key, grants: [Grant], of backup: String, by principal: String, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let record = try placement(of: &table)
        guard let permission = record.partialRestore, permission.isInForce(for: backup, by: principal, at: now),
            permission.covers(part.name)
        else { throw Refusal(.partialRestoreNotBegun) }
        guard part.placement == record.placement.name else {
            throw Refusal(.otherPlacement, .placement(record.placement.name))
        }
        guard !record.isClosed else { throw Refusal(.placementBeingRemoved, .placement(part.placement)) }
        try part.checkAddable(grants: grants, featureLevel: table.featureLevel())
        let present = table.key(part.id)
        guard part.fits(present, holderOfName: table.key(named: part.name)?.id) else {
            throw Refusal(.keyExists, .key(part.name))
        }
        try checkNameIsFree(part.name, in: &table)
        var key = present ?? part
        key.versions = present?.versions ?? []
        for version in part.versions {
            if let wrapped = version.wrapped { try check(wrapped, of: key.algorithm, tenant: key.tenant, in: &table) }
            try add(version, to: &key, approvedAt: permission.grantedAt, now: now, in: &table)
        }
        guard let last = key.versions.last, key != present else { return .accepted }
        // The versions were cached under the policies of their backup, whose tenant counted its own changes.
        key.caching.note(age: part.caching.longestAge)
        if present == nil { key.caching.tenantRevision = 0 }
        // A key that was deleted before the backup stays so, because its successor may still follow.
        let undoesDeletion = !part.isDeleted && key.versions.contains { !$0.state.isEnding }
        if undoesDeletion { try returnName(to: &key, in: &table) }
        key.restorePublications(of: part, onto: present, now: now, in: table.lifecycle())
        // The primary version may come in a later part, or never.
        key.primary = min(key.primary, last.number)
        if present == nil, !grants.isEmpty { table.setGrants(Array(grants.prefix(Grant.most)), on: key.id) }
        _ = try update(&key, in: &table)
        noteStaleness(for: key.caching, in: &table)
        return .accepted
    }

    private static func add<Table: KeyTable>(
        _ version: KeyVersion, to key: inout Key, approvedAt: Int64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        guard let place = key.position(of: version.number) else {
            if version.state == .active, key.primaryVersion?.state == .deactivated { key.primary = version.number }
            key.versions.append(try nextVersion(version, of: key, in: &table))
            return
        }
        let present = key.versions[place]
        guard let destruction = present.destruction else { return }
        let receipt = Self.receipt(of: present, destruction, in: &table)
        guard present.comparison(with: version, receipt: receipt, now: now) == .returns else { return }
        // Nobody has approved to undo a later destruction.
        guard destruction.destroyedAt ?? 0 <= approvedAt else { throw Refusal(.partialRestoreNotBegun) }
        key.versions[place].wrapped = version.wrapped
        key.versions[place].destruction = nil
        key.versions[place].returned = VersionReturn(
            destroyedAt: destruction.destroyedAt ?? 0, restoredAt: now)
        let protects = version.number == key.primary && destruction.wasActive
        key.versions[place].state = present.compromisedAt != nil ? .compromised : protects ? .active : .deactivated
    }

    /// A version of a backup or a remnant as it follows the last one of the key.
    static func nextVersion<Table: KeyTable>(_ version: KeyVersion, of key: Key, in table: inout Table)
        throws(Refusal) -> KeyVersion
    {
        guard version.number.rawValue == key.versions.count + 1, key.versions.count < Key.maximumVersions,
            (version.wrapped == nil) == (version.state == .destroyed), let epoch = table.epochStatus().current
        else { throw Refusal(.restoredVersionInvalid, .id(key.id.bytes)) }
        var appended = version.appended(to: key, under: epoch)
        appended.exports = restoredExports(of: version, in: key, in: &table)
        return appended
    }

    private static func receipt<Table: KeyTable>(
        of version: KeyVersion, _ destruction: Destruction, in table: inout Table
    ) -> DestructionReceipt {
        var receipt = DestructionReceipt(
            destruction, epoch: table.epoch(destruction.lastEpoch), holders: table.holders(),
            formerHolders: table.lifecycle().formerHolders)
        for escrow in table.escrows() where escrow.mayOpen(version) { receipt.add(escrow) }
        receipt.partners = version.deliveries
        return receipt
    }
}

extension Key {
    /// Whether this key of a backup can be added. `present` is the placement's key with the same id, which may have
    /// been deleted since, or have got its name back.
    package func fits(_ present: Key?, holderOfName: KeyID?) -> Bool {
        holderOfName ?? id == id && present?.origin == nil && present?.name.original ?? name.original == name.original
    }

    /// Throws unless commands can have made this key and its grants. The right on one tenant is enough to bring a
    /// backup, so its rows get the checks of a request.
    package func checkAddable(grants: [Grant], featureLevel: UInt32) throws(Refusal) {
        if BackupItem.items(of: self, grants: grants).contains(where: \.needsMarkedHistories) {
            try FeatureLevel.validate(FeatureLevel.markedHistories, inForce: featureLevel)
        }
        try specification.validate(featureLevel: featureLevel)
        try rotation?.check()
        try checkRestoredCaching(featureLevel: featureLevel)
        try transit.validate(for: specification)
        try checkRestoredObject(featureLevel: featureLevel)
        try checkRestoredPublications(featureLevel: featureLevel)
        for grant in grants { try grant.validate(at: 0) }
        let dates = [createdAt] + versions.flatMap(\.dates)
        let hasSoundDates = dates.allSatisfy { (0...2 * Milliseconds.latest).contains($0) }
        guard try KeyTag.validated(tags) == tags, hasSoundDates, primary >= .first, name.deletedKey ?? id == id
        else {
            throw Refusal(.restoredVersionInvalid, .id(id.bytes))
        }
    }
}

extension KeyVersion {
    fileprivate var dates: [Int64] {
        let optional: [Int64?] = [
            activatedAt, deactivatedAt, compromisedAt, expiry?.date, expiry?.elapsed, destruction?.unusableSince,
            destruction?.dueElapsed, returned?.destroyedAt, returned?.restoredAt, createdInVaultAt,
        ]
        return [createdAt] + optional.compactMap(\.self)
    }

    /// What a partial restore does with a version that both the placement and the backup have.
    package enum Comparison: Hashable, Sendable {
        /// The placement has the material, or the backup lacks it too.
        case same
        /// It was destroyed, and the backup brings it back.
        case returns
        /// The number was given to other material after a restore or a recovery.
        case differs
        /// Its receipt is complete, or its imported material has expired.
        case goneForGood
    }

    /// Compares this version of a running placement with that of a backup. `now` is in milliseconds since 1970.
    package func comparison(with saved: KeyVersion, receipt: DestructionReceipt?, now: Int64) -> Comparison {
        guard createdAt == saved.createdAt else { return .differs }
        guard state == .destroyed, saved.wrapped != nil else { return .same }
        let hasExpired = expiry.map { now >= $0.date } ?? false
        return hasExpired || receipt?.goneFromBackups != nil ? .goneForGood : .returns
    }

    /// This version of a backup as the next one of a key.
    fileprivate func appended(to key: Key, under epoch: EpochNumber) -> KeyVersion {
        var version = self
        switch state {
        case .destroyed: version.destruction?.lastEpoch = epoch
        case .pendingDestruction:
            // Its deadline may have passed, and it would be destroyed before anybody could cancel that.
            version.state = .suspended
            version.destruction = nil
        case .active where number != key.primary, .preActive: version.state = .deactivated
        default: break
        }
        return version
    }
}
