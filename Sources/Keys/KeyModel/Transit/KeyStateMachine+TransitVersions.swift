/// The commands of the transit engine that bring material. Each changes a key, and leaves it to its caller to store it.
extension KeyStateMachine {
    static func created<Table: KeyTable>(
        _ creation: TransitCommand.Creation, _ id: KeyID, now: Int64, in table: inout Table
    ) throws(Refusal) -> Key {
        let specification = creation.specification
        try checkTakesNewKey(creation.name, in: &table)
        try checkIsUnused(creation.name, id, in: &table)
        try specification.validate(featureLevel: table.featureLevel())
        guard !specification.isExportable, !specification.algorithm.isRaw else {
            throw Refusal(.malformedTransitSettings)
        }
        if let requirement = creation.requirement {
            guard case .require = requirement else { throw Refusal(.malformedTransitSettings) }
            _ = try ResourceBatch([requirement], now: now, in: &table)
        }
        var key = Key(id: id, name: creation.name, algorithm: specification.algorithm, createdAt: now, versions: [])
        key.specification = specification
        key.transit = creation.settings
        try append(creation.versions, to: &key, now: now, in: &table)
        key.primary = KeyVersionNumber(UInt32(key.versions.count))
        key.versions[key.versions.count - 1].state = .active
        key.versions[key.versions.count - 1].activatedAt = now

        let tenant = table.tenant(key.tenant)
        key.skipEarlierCaching(of: tenant)
        let inherited = RotationPolicy(of: key, tenant: tenant)
        try configure(&key, creation.change, in: &table)
        // No approval can fit a creation, because each attempt has another id.
        if !table.approvers().isEmpty, RotationPolicy(of: key, tenant: tenant).isLooser(than: inherited) {
            throw Refusal(.rotationLooserThanTenant, .tenant(key.tenant))
        }
        return key
    }

    static func rotate<Table: KeyTable>(
        _ key: inout Key, to number: KeyVersionNumber, _ wrapped: WrappedKeyMaterial, now: Int64, in table: inout Table
    ) throws(Refusal) {
        if let refusal = key.refusalWhileHalfMoved { throw refusal }
        try checkTakesVersion(key)
        guard number.rawValue == key.versions.count + 1 else { throw Refusal(.rotationUnderWay, .key(key.name)) }
        guard key.versions.count < Key.maximumVersions else {
            throw Refusal(.tooManyVersions, .count(Key.maximumVersions))
        }
        try check(wrapped, of: key.algorithm, tenant: key.tenant, in: &table)
        var version = KeyVersion(number: number, state: .preActive, wrapped: wrapped, createdAt: now)
        version.exports = newExportHistory(for: key.specification, in: &table)
        key.versions.append(version)
    }

    static func add<Table: KeyTable>(
        _ versions: [TransitCommand.Version], to key: inout Key, expected: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        // After a rotation here, the same number stands for other material in Vault.
        guard key.versions.last?.isNumberedAsInVault == true else {
            throw Refusal(.latestVersionNotFromVault, .key(key.name))
        }
        guard key.generation == expected else { throw Refusal(.keyGenerationChanged, .number(key.generation)) }
        try checkTakesVersion(key)
        try append(versions, to: &key, now: now, in: &table)
    }

    private static func checkTakesVersion(_ key: Key) throws(Refusal) {
        guard key.isEnabled else { throw Refusal(.keyDisabled, .key(key.name)) }
        try checkRotatable(key)
        guard key.pendingVersion == nil else { throw Refusal(.rotationUnderWay, .key(key.name)) }
    }

    /// The last version is pending afterwards, and those before it only process.
    private static func append<Table: KeyTable>(
        _ versions: [TransitCommand.Version], to key: inout Key, now: Int64, in table: inout Table
    ) throws(Refusal) {
        let invalid = Refusal(.malformedTransitVersions, .count(TransitCommand.maximumVersions))
        guard (1...TransitCommand.maximumVersions).contains(versions.count) else { throw invalid }
        for given in versions {
            guard given.number.rawValue > key.versions.count, given.fits(key) else { throw invalid }
            guard given.number.rawValue <= Key.maximumVersions else {
                throw Refusal(.tooManyVersions, .count(Key.maximumVersions))
            }
            try check(given.wrapped, of: key.algorithm, tenant: key.tenant, in: &table)
            // The placement never had the material of these, so they get no destruction and no receipt.
            for missing in UInt32(key.versions.count) + 1..<given.number.rawValue {
                var version = KeyVersion(
                    number: KeyVersionNumber(missing), state: .destroyed, wrapped: nil, createdAt: now)
                version.createdInVaultAt = 0
                key.versions.append(version)
            }
            var version = KeyVersion(number: given.number, state: .preActive, wrapped: given.wrapped, createdAt: now)
            version.createdInVaultAt = given.createdInVaultAt
            if given.number != versions.last?.number {
                version.state = .deactivated
                version.deactivatedAt = now
            }
            key.versions.append(version)
        }
    }
}

extension TransitCommand.Version {
    fileprivate func fits(_ key: Key) -> Bool {
        guard let createdInVaultAt else { return !key.isImported && number == .first }
        return key.isImported && (0..<Milliseconds.latest).contains(createdInVaultAt)
            && fingerprint.count == KeyCommand.ImportVersion.fingerprintSize
    }
}
