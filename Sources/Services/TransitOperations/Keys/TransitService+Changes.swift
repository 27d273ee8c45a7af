import Audit
package import KeyModel
import KeyOperations
import KeyReplication
package import ServiceCore

/// Configures, rotates, trims and deletes keys.
extension TransitService {
    /// How long a rotation waits for the holders. Vault's clients would rather be told that the version is pending.
    static let rotationPatience = Duration.seconds(2)
    /// The waiting period of a trimmed or deleted version. It is the shortest one that needs no approval.
    private static let destructionWait = Destruction.waitingDays.lowerBound * Milliseconds.day

    /// Changes the settings together or not at all. It requires `tagKey`, and the action of each thing that changes.
    package func configure(
        _ name: TransitKeyName, _ asked: TransitCommand.Change, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> TransitKey {
        try await core.serve(.tagKey, in: context) { call in
            let absence = "no existing key named \(name.name) could be found"
            let (runtime, key) = try await admit(to: name, reading: .quorum, absence: absence, call: &call)
            let change = try authorized(asked, of: key, at: runtime, call: &call)
            let written = try await propose(
                .configure(change), of: key.id, request: "configure\0\(name.key)\0\(asked.requestText)",
                idempotencyKey: idempotencyKey, at: runtime, call: &call)
            return await description(afterChange: written.value, at: runtime, call: call)
        }
    }

    /// The part of a change that differs from the key's settings, if the caller has the rights for it.
    func authorized(
        _ asked: TransitCommand.Change, of key: Key, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> TransitCommand.Change {
        var change = asked
        if change.floor == key.floor { change.floor = nil }
        if change.minimumEncryptionVersion == key.transit.minimumEncryptionVersion {
            change.minimumEncryptionVersion = nil
        }
        if change.allowsDeletion == key.transit.allowsDeletion { change.allowsDeletion = nil }
        if change.rotationAge == TransitKey(key, at: runtime).rotation.age { change.rotationAge = nil }
        let target = AccessTarget(key)
        if change != TransitCommand.Change(origin: change.origin) {
            try core.authorizeAlso(target, as: .tagKey, call: &call)
        }
        if change.floor != nil { try core.authorizeAlso(target, as: .setKeyFloor, call: &call) }
        if change.rotationAge != nil { try core.authorizeAlso(target, as: .setRotation, call: &call) }
        return change
    }

    /// Adds a version of its own, or fails without a change. The version may still be pending in the answer.
    package func rotate(_ name: TransitKeyName, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> TransitKey
    {
        let algorithm = core.placements[name.key.placement].flatMap { key(name, at: $0) }?.algorithm
        return try await core.serve(.rotateKey, in: Self.context(context, toGenerate: algorithm)) { call in
            let (runtime, key) = try await admit(to: name, reading: .quorum, absence: "key not found", call: &call)
            let number = KeyVersionNumber(UInt32(key.versions.count) + 1)
            call.record.keyVersion = number.rawValue
            try key.checkRotatable(at: call.time)
            let material = try await KeyMaterial.generate(key.algorithm, for: key.name, settings: key.transit)
            let added = try await write(
                [NewVersion(number, secret: material)], of: key.id, named: key.name, request: "rotate\0\(name.key)",
                idempotencyKey: idempotencyKey, at: runtime, call: &call
            ) { .rotate(number, $0[0].wrapped) }
            let rotated = try await activateNewest(of: added, at: runtime, patience: Self.rotationPatience, call: &call)
            return await description(afterChange: rotated.value, at: runtime, call: call)
        }
    }

    /// A retry gets the outcome of its first attempt, so the number is taken from the outcome.
    func activateNewest(
        of added: Written<Key>, at runtime: PlacementRuntime, patience: Duration?, call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        let number = KeyVersionNumber(UInt32(added.value.versions.count))
        call.record.keyVersion = number.rawValue
        return try await keys.rotations.complete(number, of: added, at: runtime, patience: patience, call: &call)
    }

    /// Schedules the destruction of the versions below `number`, even if they were used.
    package func trim(
        _ name: TransitKeyName, below number: KeyVersionNumber, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> TransitKey {
        try await core.serve(.scheduleDestruction, in: context) { call in
            let (runtime, key) = try await admit(
                to: name, reading: .localForChange, absence: "key not found", call: &call)
            call.record.effect = AuditEffect([.key(.trimmed(below: number)), .key(.evenIfUsed)])
            let written = try await propose(
                .trim(below: number, wait: Self.destructionWait), of: key.id, request: "trim\0\(name.key)\0\(number)",
                idempotencyKey: idempotencyKey, at: runtime, call: &call)
            core.materials.forget(key.id)
            return await description(afterChange: written.value, at: runtime, call: call)
        }
    }

    /// Schedules the destruction of all versions, even if they were used, and frees the name.
    package func delete(_ name: TransitKeyName, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError)
    {
        try await core.serve(.scheduleDestruction, in: context) { call -> Void in
            let runtime = try await core.enter(.key(.name(name.key)), reading: .quorum, call: &call)
            let key = try keyToDelete(name, isRetry: !idempotencyKey.isEmpty, at: runtime, call: &call)
            call.record.keyID = key.id.bytes
            call.record.effect = AuditEffect([.key(.deleted(newName: key.name.deleted(key.id).key)), .key(.evenIfUsed)])
            _ = try await propose(
                .delete(wait: Self.destructionWait), of: key.id, request: "delete\0\(name.key)",
                idempotencyKey: idempotencyKey, at: runtime, call: &call)
            core.materials.forget(key.id)
        }
    }

    /// A retry may find that its first attempt has deleted the key. It then proposes the deletion of a deleted key,
    /// which only the first attempt's idempotency record lets succeed.
    private func keyToDelete(
        _ name: TransitKeyName, isRetry: Bool, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> Key {
        if isRetry, key(name, at: runtime) == nil,
            let deleted = deletedKeys(name, at: runtime).max(by: { $0.createdAt < $1.createdAt }),
            (try? core.authorize(AccessTarget(deleted), call: &call)) != nil
        {
            return deleted
        }
        guard let key = try authorize(name, call: &call).key else {
            throw KMSError(reason: .notFound(.key), "could not delete the key: not found")
        }
        if let mismatch = name.mismatch(with: key) { throw mismatch }
        guard key.name == name.key else {
            throw KMSError(.invalidRequest, "\(name.key) is an alias: remove it, or delete the key by its own name")
        }
        return key
    }
}

extension TransitCommand.Change {
    /// A change of nothing but the origin.
    init(origin: [UInt8]?) {
        self.init()
        self.origin = origin
    }

    /// The change as a part of what an idempotency key stands for.
    fileprivate var requestText: String {
        let values: [(any CustomStringConvertible)?] = [floor, minimumEncryptionVersion, allowsDeletion, rotationAge]
        return values.map { $0?.description ?? "" }.joined(separator: " ")
    }
}
