/// The rules of versions: numbers, check-and-set, the limit of kept versions, and soft deletion.
extension SecretEdit {
    /// Returns the new version, if the update has one.
    mutating func update<Table: KeyTable>(
        _ update: SecretCommand.Update, defaults: SecretSettings, in table: inout Table
    ) throws(Refusal) -> SecretVersion? {
        try update.validate()
        if let earlier = update.version.flatMap(earlierAttempt(at:)) { return earlier }
        let nanoseconds = Milliseconds.nanoseconds(now)
        var changed = secret ?? Secret(id: update.secretID, createdAt: nanoseconds)
        try checkConditions(of: update, on: changed, defaults: defaults)
        changed.settings = try settings(of: changed, after: update, defaults: defaults)
        if let change = update.metadata { changed.hasMetadata = try changeMetadata(by: change, in: &table) }
        changed.updatedAt = nanoseconds
        if let imported = update.imported {
            changed.origin = imported.origin
            if imported.createdAt != 0 { changed.createdAt = imported.createdAt }
            if imported.updatedAt != 0 { changed.updatedAt = imported.updatedAt }
        }
        if let new = update.version {
            if let value = new.value { try add(value, as: new.id, in: &table) }
            let settings = changed.settings.combined(with: defaults)
            append(try version(new, after: changed, imported: update.imported, settings: settings), to: &changed)
            let surplus = max(0, changed.versions.count - settings.keptVersions)
            removeValues(of: changed.versions.prefix(surplus))
            changed.versions.removeFirst(surplus)
        }
        if let step = update.schedule {
            guard update.version != nil, update.imported == nil, let added = changed.versions.last else {
                throw malformed
            }
            try beginPeriod(by: step, with: added, in: &table)
            changed.hasSchedule = true
        }
        secret = changed
        try checkQuotas(in: &table)
        return update.version == nil ? nil : changed.versions.last
    }

    /// A busy placement forgets idempotency records within seconds, and a kept version still tells of its write.
    private func earlierAttempt(at new: SecretCommand.NewVersion) -> SecretVersion? {
        let oldest = Milliseconds.nanoseconds(now - KeyStateMachine.idempotencyRetention)
        return secret?.versions.last { $0.id.high == new.id.high && !$0.isImported && $0.createdAt > oldest }
    }

    private func checkConditions(
        of update: SecretCommand.Update, on present: Secret, defaults: SecretSettings
    ) throws(Refusal) {
        let current = present.versions.last
        if let new = update.version {
            guard update.rights.contains(current == nil ? .create : .update) else {
                throw Refusal(current == nil ? .secretCreationDenied : .secretUpdateDenied)
            }
            let isChecked = update.cas != nil || !present.settings.combined(with: defaults).requiresCAS
            guard isChecked || update.renewsSchedule else { throw Refusal(.secretCASRequired) }
            guard new.value != nil || update.imported != nil else { throw malformed }
        }
        guard update.cas ?? present.currentVersion == present.currentVersion else { throw Refusal(.secretCASMismatch) }
        guard update.expectedGeneration ?? generation == generation else { throw Refusal(.secretChanged) }
        guard secret != nil || !update.requiresSecret else { throw Refusal(.noSuchSecret) }
        if let basis = update.version?.basis {
            guard let current, current.id == basis, !current.wasDeleted, !current.isDestroyed else { throw overtaken }
        }
    }

    private func settings(
        of present: Secret, after update: SecretCommand.Update, defaults: SecretSettings
    ) throws(Refusal) -> SecretSettings {
        let earlier = present.settings
        let next = earlier.after(update.settings)
        let keepsFewer =
            next.keptVersions < earlier.keptVersions
            || next.combined(with: defaults).keptVersions < earlier.combined(with: defaults).keptVersions
        guard !keepsFewer || update.rights.contains(.keepFewerVersions) else {
            throw Refusal(.secretVersionsProtected)
        }
        guard !next.mayDeleteSooner(than: earlier) || update.rights.contains(.deleteSooner) else {
            throw Refusal(.secretDeletionProtected)
        }
        return next
    }

    private func version(
        _ new: SecretCommand.NewVersion, after present: Secret, imported: SecretCommand.Import?,
        settings: SecretSettings
    ) throws(Refusal) -> SecretVersion {
        let nanoseconds = Milliseconds.nanoseconds(now)
        guard let imported else {
            guard present.currentVersion < UInt64(Int64.max) else { throw malformed }
            var version = SecretVersion(number: present.currentVersion + 1, id: new.id, createdAt: nanoseconds)
            version.deletionTime = settings.deletionTime(from: now)
            return version
        }
        let createdAt = imported.versionCreatedAt == 0 ? nanoseconds : imported.versionCreatedAt
        var version = SecretVersion(number: imported.number, id: new.id, createdAt: createdAt)
        version.deletionTime = imported.deletionTime
        version.isDestroyed = new.value == nil
        version.importedAt = now
        return version
    }

    /// The numbers that an import skips become destroyed versions, as far as any limit could keep them.
    private mutating func append(_ version: SecretVersion, to changed: inout Secret) {
        if version.number - changed.currentVersion > SecretLimits.versions {
            removeValues(of: changed.versions)
            changed.versions = []
        }
        while !changed.versions.isEmpty, changed.currentVersion + 1 < version.number {
            var skipped = SecretVersion(
                number: changed.currentVersion + 1, id: SecretID(high: 0, low: 0), createdAt: version.createdAt)
            skipped.isDestroyed = true
            skipped.importedAt = now
            changed.versions.append(skipped)
        }
        changed.versions.append(version)
    }

    // MARK: - Soft deletion

    /// Nil stands for the current version, which is returned then.
    mutating func delete(_ numbers: VersionSet?) -> SecretVersion? {
        let now = now
        changeVersions(numbers ?? VersionSet([secret?.currentVersion ?? 0])) { version in
            if !version.isDeleted(at: now) { version.deletionTime = Milliseconds.nanoseconds(now) }
            version.wasDeleted = true
        }
        return numbers == nil ? secret?.versions.last : nil
    }

    /// The time until an automatic deletion begins again.
    mutating func undelete(_ numbers: VersionSet, defaults: SecretSettings) {
        let deletionTime = secret?.settings.combined(with: defaults).deletionTime(from: now) ?? 0
        changeVersions(numbers) { version in
            version.deletionTime = deletionTime
            version.wasDeleted = false
        }
    }

    private mutating func changeVersions(_ numbers: VersionSet, by change: (inout SecretVersion) -> Void) {
        guard var changed = secret else { return }
        for (place, version) in changed.versions.enumerated() where !version.isDestroyed {
            if numbers.contains(version.number) { change(&changed.versions[place]) }
        }
        secret = changed
    }
}
