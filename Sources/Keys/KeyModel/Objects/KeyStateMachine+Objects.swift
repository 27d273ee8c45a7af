/// What only KMIP clients ask of a key. From feature level `managedObjects` on.
package enum ObjectCommand: Hashable, Sendable {
    /// Ends the pre-active state. An active key stays as it is.
    case activate(KeyName)
    /// Replaces the attributes of one object. The header has the generation of the key that the writer has read.
    case setAttributes(KeyName, isPublicHalf: Bool, [KeyAttribute])
    /// Sets one date. This and the next from feature level `objectProfiles` on.
    case setDate(KeyName, ObjectDates.Kind, Int64)
    /// Deactivates the key or marks it as compromised, and keeps the reason.
    case revoke(KeyName, isCompromised: Bool, ObjectRevocation)

    var keyName: KeyName {
        switch self {
        case .activate(let name), .setAttributes(let name, _, _), .setDate(let name, _, _), .revoke(let name, _, _):
            name
        }
    }

    /// The lowest feature level whose programs all know the command.
    package var featureLevel: UInt32 {
        switch self {
        case .activate, .setAttributes: FeatureLevel.managedObjects
        case .setDate, .revoke: FeatureLevel.objectProfiles
        }
    }
}

/// The key that a new key replaces. It gives up its Names in the entry that makes the new one.
package struct ReplacedObject: Hashable, Sendable {
    package let name: KeyName
    /// The generation from which the writer has copied the tags and attributes.
    package let generation: UInt64
    /// The attribute that leads from the key to its replacement.
    package let link: KeyAttribute

    package init(_ name: KeyName, generation: UInt64, link: KeyAttribute) {
        self.name = name
        self.generation = generation
        self.link = link
    }
}

/// Activates objects, and keeps their Names unique.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: ObjectCommand, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try FeatureLevel.validate(command.featureLevel, inForce: table.featureLevel())
        let before = try key(command.keyName, in: &table).settled(at: now)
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
            if version.state != .active { key.object?.dates.activation = nil }
        case .setAttributes(_, isPublicHalf: false, let attributes):
            key.object?.main.replaceAttributes(by: attributes, now: now)
        case .setAttributes(_, isPublicHalf: true, let attributes):
            guard key.object?.publicHalf != nil else { throw Refusal(.noSuchKey, .key(key.name)) }
            key.object?.publicHalf?.replaceAttributes(by: attributes, now: now)
        case .setDate(_, let kind, let date):
            let isOpen = version.state == .awaitingActivation || version.state == .active && kind != .activation
            guard isOpen, key.object?.dates.hasCome(kind, at: now) == false else {
                throw Refusal(.objectDateFixed, .name(kind.rawValue))
            }
            key.object?.dates[kind] = date
            key.object?.main.changedAt = now
            key.object?.publicHalf?.changedAt = now
        case .revoke(let name, let isCompromised, let revocation):
            key = try changed(name, nil, isCompromised ? .compromise : .deactivate, now: now, in: &table).key
            key.object?.revocation = revocation
        }
        try checkObject(of: key, in: &table)
        return key == before ? .updated(key) : try update(&key, in: &table)
    }

    /// Gives a new key the record and the state that its command asks for. Every raw key gets a record.
    /// Returns the key that it replaces, as that is to be stored.
    static func addObject<Table: KeyTable>(
        of command: KeyCommand.CreateKey, to key: inout Key, in table: inout Table
    ) throws(Refusal) -> Key? {
        guard command.isAboutObject || key.algorithm.isRaw else { return nil }
        let record = command.object ?? ObjectRecord(ofKeyNamed: key.name)
        try FeatureLevel.validate(record.featureLevel, inForce: table.featureLevel())
        key.object = record
        if command.awaitsActivation {
            key.versions[0].state = .awaitingActivation
            key.versions[0].activatedAt = nil
        }
        var predecessor: Key?
        if let replaced = command.replaced { predecessor = try retired(replaced, by: key, in: &table) }
        try checkObject(of: key, inheritingFrom: predecessor?.id, in: &table)
        return predecessor
    }

    /// The replaced key without its Names. Its replacement must not escape its policies or its custody.
    private static func retired<Table: KeyTable>(
        _ replaced: ReplacedObject, by successor: Key, in table: inout Table
    ) throws(Refusal) -> Key {
        try FeatureLevel.validate(FeatureLevel.objectProfiles, inForce: table.featureLevel())
        var key = try key(replaced.name, in: &table)
        guard key.generation == replaced.generation else {
            throw Refusal(.keyGenerationChanged, .number(key.generation))
        }
        guard var attributes = key.object?.main.attributes, key.isPresentObject else {
            throw Refusal(.noSuchKey, .key(key.name))
        }
        guard key.isEnabled else { throw Refusal(.keyDisabled, .key(key.name)) }
        let areAES = key.algorithm.rawAESBits != nil && successor.algorithm.rawAESBits != nil
        guard areAES, successor.tenant == key.tenant, successor.tags == key.tags, !replaced.link.isObjectName,
            key.isReleasable || !successor.isReleasable
        else { throw Refusal(.replacementDoesNotFit, .key(key.name)) }
        attributes.removeAll(where: \.isObjectName)
        attributes.add(replaced.link)
        key.object?.main.replaceAttributes(by: attributes, now: successor.createdAt)
        try key.object?.validate(for: key.specification)
        return key
    }

    /// Throws unless the key's record is sound, and no other object has one of its Names.
    private static func checkObject<Table: KeyTable>(
        of key: Key, inheritingFrom predecessor: KeyID? = nil, in table: inout Table
    ) throws(Refusal) {
        try key.object?.validate(for: key.specification)
        let names = key.heldNames
        for (place, name) in names.enumerated() {
            let holder = table.holder(of: name) ?? key.id
            guard !names[..<place].contains(name), holder == key.id || holder == predecessor else {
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
        try FeatureLevel.validate(object?.featureLevel ?? FeatureLevel.managedObjects, inForce: featureLevel)
        let hasOneVersion = versions.allSatisfy { $0.number == .first }
        guard let object, hasOneVersion || !algorithm.isRaw else {
            throw Refusal(.restoredVersionInvalid, .id(id.bytes))
        }
        try object.validate(for: specification)
    }

    /// Throws what apply would, before material is made for a new version.
    package func checkRotatable(at now: Int64) throws(KMSError) {
        do { try settled(at: now).checkTakesVersions() } catch { throw KMSError(error) }
    }

    /// Clients expect the same bytes under one id, and a rotation must not activate a key for them.
    func checkTakesVersions() throws(Refusal) {
        try validateIsOwn()
        guard !algorithm.isRaw else { throw Refusal(.keyNeverRotates, .key(name)) }
        guard primaryVersion?.state != .awaitingActivation else { throw Refusal(.preActiveKeyCannotRotate, .key(name)) }
    }
}
