import KeyModel
import ProtobufWriting

// The numbers are those of `SecretCommandRow` and its parts in secret.proto. Only a write that adds a value and changes
// nothing else is frequent, so all other commands of secrets are left to the generated code.

/// The `kind` of a `SecretCommandRow` with an update.
private let updateKind: UInt32 = 1

extension FieldReader {
    mutating func secretWrite() -> SecretCommand? {
        guard let tenant = try? TenantName(string(1)) else { return nil }
        let mount = string(2)
        let path = string(3)
        let conditions = messages(4) { row in
            row.resourceID(1).map { SecretCommand.Condition($0, generation: row.uint64(2)) }
        }
        guard uint32(5) == updateKind, let update = message(6, { $0.update() }) else { return nil }
        return SecretCommand(.update(update), at: path, in: mount, of: tenant, if: conditions)
    }

    private mutating func update() -> SecretCommand.Update? {
        guard let secretID = id(1), let version = message(2, { $0.newVersion() }) else { return nil }
        var update = SecretCommand.Update(secretID: secretID)
        update.version = version
        update.cas = optionalUInt64(7)
        update.rights = SecretCommand.Rights(rawValue: uint32(11))
        return update.rights.isSubset(of: .all) ? update : nil
    }

    private mutating func newVersion() -> SecretCommand.NewVersion? {
        guard let versionID = id(1), let value = message(2, { $0.value() }) else { return nil }
        return SecretCommand.NewVersion(id: versionID, value: value, basis: id(3))
    }

    private mutating func value() -> SecretCommand.Value? {
        let dataKey = WrappedKeyMaterial(bytes: bytes(1), wrapping: .tenantKey(TenantKeyNumber(uint32(2))))
        let tag = bytes(3)
        return storedBody(4).map { SecretCommand.Value(dataKey: dataKey, tenantKeyTag: tag, body: $0, bytes: bytes(5)) }
    }
}

extension ProtobufWriter {
    /// False for a command that is left to the generated code.
    mutating func put(_ field: UInt64, secretWrite command: SecretCommand) -> Bool {
        guard case .update(let update) = command.change, update.changesOnlyVersions, let version = update.version,
            let value = version.value
        else { return false }
        message(field) { row in
            row.put(1, command.tenant.rawValue)
            row.put(2, command.mount)
            row.put(3, command.path)
            for condition in command.conditions {
                row.message(4) {
                    $0.put(1, condition.id)
                    $0.put(2, condition.generation)
                }
            }
            row.put(5, updateKind)
            row.message(6) { $0.write(update, version, value) }
        }
        return true
    }

    private mutating func write(
        _ update: SecretCommand.Update, _ version: SecretCommand.NewVersion, _ value: SecretCommand.Value
    ) {
        put(1, update.secretID)
        message(2) { row in
            row.put(1, version.id)
            row.message(2) { $0.write(value) }
            if let basis = version.basis { row.put(3, basis) }
        }
        if let cas = update.cas { put(7, present: cas) }
        put(11, update.rights.rawValue)
    }

    private mutating func write(_ value: SecretCommand.Value) {
        put(1, value.dataKey.bytes)
        if case .tenantKey(let number) = value.dataKey.wrapping { put(2, number.rawValue) }
        put(3, value.tenantKeyTag)
        put(4, value.body)
        put(5, value.bytes)
    }
}

extension SecretCommand.Update {
    /// It compares with a bare update, so that a field that is added later is never dropped here.
    fileprivate var changesOnlyVersions: Bool {
        var bare = SecretCommand.Update(secretID: secretID)
        bare.version = version
        bare.cas = cas
        bare.rights = rights
        return self == bare
    }
}
