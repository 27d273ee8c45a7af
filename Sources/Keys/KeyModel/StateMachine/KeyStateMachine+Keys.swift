extension KeyStateMachine {
    static func createKey<Table: KeyTable>(
        _ command: KeyCommand.CreateKey, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try checkTakesNewKey(command.name, in: &table)
        let tags = try KeyTag.validated(command.tags)
        try checkIsUnused(command.name, command.id, in: &table)
        try command.specification.validate(featureLevel: table.featureLevel())
        let algorithm = command.specification.algorithm
        try check(command.wrapped, of: algorithm, tenant: command.name.tenant, in: &table)
        var version = KeyVersion(
            number: .first, state: .active, wrapped: command.wrapped, createdAt: now, activatedAt: now)
        version.exports = newExportHistory(for: command.specification, in: &table)
        if let end = command.expiresAt {
            guard command.specification.isImported, end > now, end < Milliseconds.latest else {
                throw Refusal(.invalidExpiry)
            }
            version.expiry = Deadline(after: end - now, now: now, in: table.lifecycle())
        }
        var key = Key(
            id: command.id, name: command.name, algorithm: algorithm, createdAt: now, versions: [version], tags: tags)
        key.specification = command.specification
        key.skipEarlierCaching(of: table.tenant(key.tenant))
        let predecessor = try addObject(of: command, to: &key, in: &table)
        try writeAttachments(of: command, now: now, in: &table)
        if var predecessor { _ = try update(&predecessor, in: &table) }
        if key.object != nil { key.object?.ordinal = nextResourceGeneration(now: now, in: &table) }
        table.put(key)
        return .created(key)
    }

    static func checkTakesNewKey<Table: KeyTable>(_ name: KeyName, in table: inout Table) throws(Refusal) {
        try checkPlacement(of: name, in: &table)
        guard try !placement(of: &table).isClosed else {
            throw Refusal(.placementBeingRemoved, .placement(name.placement))
        }
        guard name.deletedKey == nil else { throw Refusal(.malformedKeyPart) }
    }

    static func checkIsUnused<Table: KeyTable>(_ name: KeyName, _ id: KeyID, in table: inout Table) throws(Refusal) {
        guard table.key(named: name) == nil else {
            throw Refusal(.keyExists, .key(name))
        }
        try checkNameIsFree(name, in: &table)
        guard table.key(id) == nil else { throw Refusal(.keyIDReused) }
    }

    static func rotateKey<Table: KeyTable>(
        _ name: KeyName, expected: UInt64, wrapped: WrappedKeyMaterial, cause: RotationCause, now: Int64,
        in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        if cause != .request { try FeatureLevel.validate(cause.featureLevel, inForce: table.featureLevel()) }
        var key = try self.key(name, in: &table).settled(at: now)
        guard key.generation == expected else {
            throw Refusal(.keyGenerationChanged, .number(key.generation))
        }
        guard key.isEnabled else { throw Refusal(.keyDisabled, .key(name)) }
        try checkRotatable(key)
        if let refusal = key.refusalWhileHalfMoved { throw refusal }
        // A version that nothing was protected with yet is as new as another one would be.
        if key.pendingVersion != nil { return .updated(key) }
        guard key.versions.count < Key.maximumVersions else {
            throw Refusal(.tooManyVersions, .count(Key.maximumVersions))
        }
        try check(wrapped, of: key.algorithm, tenant: name.tenant, in: &table)
        key.versions.append(
            KeyVersion(
                number: KeyVersionNumber(UInt32(key.versions.count) + 1), state: .preActive, wrapped: wrapped,
                createdAt: now))
        key.versions[key.versions.count - 1].cause = cause
        key.versions[key.versions.count - 1].exports = newExportHistory(for: key.specification, in: &table)
        return try update(&key, in: &table)
    }

    static func activateVersion<Table: KeyTable>(
        _ name: KeyName, _ number: KeyVersionNumber, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try self.key(name, in: &table)
        guard let position = key.position(of: number) else {
            throw Refusal(.noSuchVersion, .key(name), .version(number))
        }
        if key.primary == number, key.versions[position].state == .active { return .updated(key) }
        guard key.isEnabled else { throw Refusal(.keyDisabled, .key(name)) }
        guard key.versions[position].madeAs == nil, let state = key.versions[position].state.after(.activate) else {
            throw Refusal(.versionCannotActivate, .version(number), .key(name))
        }
        guard number > key.primary else {
            throw Refusal(.laterVersionIsPrimary, .key(name), .version(key.primary))
        }
        if key.pendingVersion?.number == number, !key.awaitedPartners.isEmpty {
            throw Refusal(.versionAwaitsPartners, .version(number), .key(name), .names(key.awaitedPartners))
        }
        key.versions[position].state = state
        key.versions[position].activatedAt = now
        // What protected before only opens from here on, unless a redo has disabled it.
        if let before = key.position(of: key.primary), key.versions[before].state != .suspended,
            let rest = key.versions[before].state.after(.deactivate)
        {
            key.versions[before].state = rest
            if table.featureLevel() >= FeatureLevel.keyLifecycle { key.versions[before].deactivatedAt = now }
        }
        key.primary = number
        return try update(&key, in: &table)
    }

    static func setEnabled<Table: KeyTable>(
        _ isEnabled: Bool, key name: KeyName, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try self.key(name, in: &table)
        if key.origin != nil { try setCopyEnabled(isEnabled, key, now: now, in: &table) }
        if key.isEnabled == isEnabled { return .updated(key) }
        key.isEnabled = isEnabled
        return try update(&key, in: &table)
    }

    static func setTags<Table: KeyTable>(
        _ name: KeyName, _ tags: [KeyTag], in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try self.key(name, in: &table)
        let tags = try KeyTag.validated(tags)
        if key.tags == tags { return .updated(key) }
        key.tags = tags
        return try update(&key, in: &table)
    }

    /// The tags that a key has after the change.
    static func tags<Table: KeyTable>(of name: KeyName, after change: TagChange, in table: inout Table) throws(Refusal)
        -> [KeyTag]
    {
        try FeatureLevel.validate(FeatureLevel.partialKeyChanges, inForce: table.featureLevel())
        return try KeyTag.validated(change.applied(to: key(name, in: &table).tags))
    }

    static func checkRotatable(_ key: Key) throws(Refusal) {
        try key.checkTakesVersions()
        guard !key.isImported || key.isFromVault else {
            throw Refusal(.importedKeyCannotRotate, .key(key.name))
        }
        guard !key.versions.allSatisfy(\.state.isEnding) else {
            throw Refusal(.endingKeyCannotRotate, .key(key.name))
        }
    }

    static func update<Table: KeyTable>(_ key: inout Key, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        let (generation, isFull) = key.generation.addingReportingOverflow(1)
        guard !isFull else { throw Refusal(.keyGenerationExhausted) }
        key.generation = generation
        dropTakenNames(of: &key, in: &table)
        key.settleDeliveries()
        table.put(key)
        return .updated(key)
    }

    static func key<Table: KeyTable>(_ name: KeyName, in table: inout Table) throws(Refusal) -> Key {
        try checkPlacement(of: name, in: &table)
        guard let key = table.key(named: name) else { throw Refusal(.noSuchKey, .key(name)) }
        return key
    }

    private static func checkPlacement<Table: KeyTable>(of name: KeyName, in table: inout Table) throws(Refusal) {
        let record = try placement(of: &table)
        guard name.placement == record.placement.name else {
            throw Refusal(.otherPlacement, .placement(record.placement.name))
        }
    }

    /// New material comes under the tenant's newest key: an older one may be on its way out.
    static func check<Table: KeyTable>(
        _ wrapped: WrappedKeyMaterial, of algorithm: Algorithm, tenant name: TenantName, in table: inout Table
    ) throws(Refusal) {
        let largest =
            switch algorithm {
            case .aes256: WrappedKeyMaterial.largest
            case .secret: WrappedKeyMaterial.largestSecret
            default: WrappedKeyMaterial.largestPrivateKey
            }
        guard (1...largest).contains(wrapped.bytes.count) else {
            throw Refusal(.wrapLength, .count(largest))
        }
        guard case .tenantKey(let number) = wrapped.wrapping else {
            throw Refusal(.versionNotUnderTenantKey)
        }
        guard let tenant = table.tenant(name), let current = tenant.current else {
            throw Refusal(.tenantHasNoKey, .tenant(name))
        }
        guard current.number == number else {
            if table.featureLevel() >= FeatureLevel.keyLifecycle {
                throw Refusal(.tenantKeyReplaced, .tenant(name), .tenantKey(current.number))
            }
            throw Refusal(.tenantKeyConflict, .tenant(name), .tenantKey(current.number))
        }
        guard let epoch = current.epoch, table.epoch(epoch)?.state == .active else {
            throw Refusal(.tenantEpochNotActive)
        }
    }
}
