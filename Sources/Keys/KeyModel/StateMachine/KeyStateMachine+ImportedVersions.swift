import Bytes

extension KeyStateMachine {
    static func importVersion<Table: KeyTable>(
        _ command: KeyCommand.ImportVersion, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try keyAfter(command, now: now, in: &table)
        return try update(&key, in: &table)
    }

    /// The key with the new version. Changes nothing, so the gate asks it before anybody approves in vain.
    fileprivate static func keyAfter<Table: KeyTable>(
        _ command: KeyCommand.ImportVersion, now: Int64, in table: inout Table
    ) throws(Refusal) -> Key {
        try FeatureLevel.validate(FeatureLevel.importedVersions, inForce: table.featureLevel())
        var key = try key(command.name, in: &table)
        try key.checkTakesVersions()
        guard key.isImported else { throw Refusal(.keyNotImported, .key(key.name)) }
        guard !key.isFromVault else { throw Refusal(.keyFromVault, .key(key.name)) }
        guard key.generation == command.expected else {
            throw Refusal(.keyGenerationChanged, .number(key.generation))
        }
        guard key.isEnabled else { throw Refusal(.keyDisabled, .key(key.name)) }
        guard !key.versions.allSatisfy(\.state.isEnding) else {
            throw Refusal(.endingKeyCannotRotate, .key(key.name))
        }
        // A rotation is content with the version that waits. An import would lose its material by that.
        if let pending = key.pendingVersion {
            throw Refusal(.versionStillPending, .version(pending.number), .key(key.name))
        }
        guard key.versions.count < Key.maximumVersions else {
            throw Refusal(.tooManyVersions, .count(Key.maximumVersions))
        }
        guard command.fingerprint.count == KeyCommand.ImportVersion.fingerprintSize else {
            throw Refusal(.malformedFingerprint)
        }
        try check(command.wrapped, of: key.algorithm, tenant: key.tenant, in: &table)
        var version = KeyVersion(
            number: KeyVersionNumber(UInt32(key.versions.count) + 1), state: .preActive, wrapped: command.wrapped,
            createdAt: now)
        if let end = command.expiresAt {
            guard end > now, end < Milliseconds.latest else { throw Refusal(.invalidExpiry) }
            version.expiry = Deadline(after: end - now, now: now, in: table.lifecycle())
        }
        version.exports = newExportHistory(for: key.specification, in: &table)
        key.versions.append(version)
        return key
    }
}

extension Key {
    /// Throws unless the key can get imported versions. A command must not reach replicas that cannot read it.
    package func checkTakesImportedVersion(featureLevel: UInt32) throws(KMSError) {
        do throws(Refusal) {
            try FeatureLevel.validate(FeatureLevel.importedVersions, inForce: featureLevel)
            try checkTakesVersions()
            guard isImported else { throw Refusal(.keyNotImported, .key(name)) }
            guard !isFromVault else { throw Refusal(.keyFromVault, .key(name)) }
        } catch {
            throw KMSError(error)
        }
    }
}

extension ApprovalGate {
    /// Whoever chooses a key's material can decrypt and sign without the key, as after an export. These lines are
    /// stored and signed.
    func describe<Table: KeyTable>(
        importOf version: KeyCommand.ImportVersion, in table: inout Table
    ) throws(Refusal) -> [String] {
        let date = KeyStateMachine.date(of: command.header, clock: now, in: &table)
        let key = try KeyStateMachine.keyAfter(version, now: date, in: &table)
        return [
            "import version \(key.versions.count) of \(key.name)",
            "material with fingerprint \(Hexadecimal.encode(version.fingerprint))",
            "material expires: \(version.expiresAt.map { Self.date($0) } ?? "never")",
        ]
    }
}
