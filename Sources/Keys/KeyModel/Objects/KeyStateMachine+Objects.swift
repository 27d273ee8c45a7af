/// What only KMIP clients ask of a key. From feature level `managedObjects` on.
package enum ObjectCommand: Hashable, Sendable {
    /// Ends the pre-active state. An active key stays as it is.
    case activate(KeyName)
    /// Replaces the attributes of one object. The header has the generation of the key that the writer has read.
    case setAttributes(KeyName, isPublicHalf: Bool, [KeyAttribute])

    var keyName: KeyName {
        switch self {
        case .activate(let name), .setAttributes(let name, _, _): name
        }
    }
}

/// Activates objects, and keeps their Names unique.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: ObjectCommand, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try FeatureLevel.validate(FeatureLevel.managedObjects, inForce: table.featureLevel())
        let before = try key(command.keyName, in: &table)
        guard let version = before.objectVersion, let place = before.position(of: version.number) else {
            throw Refusal(.noSuchKey, .key(before.name))
        }
        var key = before
        switch command {
        case .activate:
            guard key.isEnabled else { throw Refusal(.keyDisabled, .key(key.name)) }
            guard version.state == .awaitingActivation || version.state == .active else {
                throw Refusal(
                    .keyStateForbidsChange, .key(key.name), .detail(version.state.detail),
                    .detail(Refusal(.nothingToActivate)))
            }
            key.versions[place].state = .active
            key.versions[place].activatedAt = version.activatedAt ?? now
        case .setAttributes(_, isPublicHalf: false, let attributes):
            key.object?.main.replaceAttributes(by: attributes, now: now)
        case .setAttributes(_, isPublicHalf: true, let attributes):
            guard key.object?.publicHalf != nil else { throw Refusal(.noSuchKey, .key(key.name)) }
            key.object?.publicHalf?.replaceAttributes(by: attributes, now: now)
        }
        try checkObject(of: key, in: &table)
        return key == before ? .updated(key) : try update(&key, in: &table)
    }

    /// Gives a new key the record and the state that its command asks for. Every raw key gets a record.
    static func addObject<Table: KeyTable>(
        of command: KeyCommand.CreateKey, to key: inout Key, in table: inout Table
    ) throws(Refusal) {
        guard command.object != nil || command.awaitsActivation || key.algorithm.isRaw else { return }
        try FeatureLevel.validate(FeatureLevel.managedObjects, inForce: table.featureLevel())
        key.object = command.object ?? ObjectRecord(ofKeyNamed: key.name)
        if command.awaitsActivation {
            key.versions[0].state = .awaitingActivation
            key.versions[0].activatedAt = nil
        }
        try checkObject(of: key, in: &table)
    }

    /// Throws unless the key's record is sound, and no other object has one of its Names.
    private static func checkObject<Table: KeyTable>(of key: Key, in table: inout Table) throws(Refusal) {
        try key.object?.validate(for: key.specification)
        let names = key.heldNames
        for (place, name) in names.enumerated() {
            guard !names[..<place].contains(name), table.holder(of: name) ?? key.id == key.id else {
                throw Refusal(.objectNameTaken, .tenant(key.tenant))
            }
        }
    }

    /// A key that comes back after a destruction, or from a backup, loses the Names that others have taken since.
    static func dropTakenNames<Table: KeyTable>(of key: inout Key, in table: inout Table) {
        guard key.object != nil else { return }
        let taken = key.heldNames.filter { table.holder(of: $0) ?? key.id != key.id }.map(\.bytes)
        let isTaken = { (attribute: KeyAttribute) in attribute.isObjectName && taken.contains(attribute.value) }
        key.object?.main.attributes.removeAll(where: isTaken)
        key.object?.publicHalf?.attributes.removeAll(where: isTaken)
    }
}

extension Key {
    /// Throws unless commands can have given a key of a backup its record.
    func checkRestoredObject(featureLevel: UInt32) throws(Refusal) {
        guard object != nil || algorithm.isRaw else { return }
        try FeatureLevel.validate(FeatureLevel.managedObjects, inForce: featureLevel)
        let hasOneVersion = versions.allSatisfy { $0.number == .first }
        guard let object, hasOneVersion || !algorithm.isRaw else {
            throw Refusal(.restoredVersionInvalid, .id(id.bytes))
        }
        try object.validate(for: specification)
    }

    /// Throws what apply would, before material is made for a new version.
    package func checkRotatable() throws(KMSError) {
        do { try checkTakesVersions() } catch { throw KMSError(error) }
    }

    /// Clients expect the same bytes under one id, and a rotation must not activate a key for them.
    func checkTakesVersions() throws(Refusal) {
        try validateIsOwn()
        guard !algorithm.isRaw else { throw Refusal(.keyNeverRotates, .key(name)) }
        guard primaryVersion?.state != .awaitingActivation else { throw Refusal(.preActiveKeyCannotRotate, .key(name)) }
    }
}
