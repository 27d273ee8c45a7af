/// The commands of the transit engine. From feature level `transitKeys` on.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: TransitCommand, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try key(after: command, now: now, in: &table)
        guard let before = table.key(command.key) else {
            table.put(key)
            return .created(key)
        }
        if key == before.settled(at: now) { return .updated(key) }
        let outcome = try update(&key, in: &table)
        if key.isDeleted { removeApprovalRequests(about: before.name, in: &table) }
        return outcome
    }

    /// The key as the command leaves it. Changes nothing, so the gate asks it before anybody approves in vain.
    static func key<Table: KeyTable>(
        after command: TransitCommand, now: Int64, in table: inout Table
    ) throws(Refusal) -> Key {
        try FeatureLevel.validate(FeatureLevel.transitKeys, inForce: table.featureLevel())
        if case .create(let creation) = command.step { return try created(creation, command.key, now: now, in: &table) }
        guard var key = table.key(command.key)?.settled(at: now), !key.isDeleted else {
            throw Refusal(.transitKeyDeleted)
        }
        switch command.step {
        case .create: break
        case .configure(let change): try configure(&key, change, in: &table)
        case .rotate(let number, let wrapped): try rotate(&key, to: number, wrapped, now: now, in: &table)
        case .addVersions(let versions, let expected):
            try add(versions, to: &key, expected: expected, now: now, in: &table)
        case .trim(let number, let wait):
            try checkTrim(of: key, below: number)
            try scheduleDestruction(of: &key, below: number, wait: wait, now: now, in: &table)
        case .delete(let wait):
            guard key.transit.allowsDeletion else { throw Refusal(.deletionNotAllowed, .key(key.name)) }
            try scheduleDestruction(of: &key, below: KeyVersionNumber(.max), wait: wait, now: now, in: &table)
            key.name = key.name.deleted(key.id)
        }
        return key
    }

    // MARK: - Settings

    static func configure<Table: KeyTable>(
        _ key: inout Key, _ change: TransitCommand.Change, in table: inout Table
    ) throws(Refusal) {
        if change.floor != nil || change.minimumEncryptionVersion != nil {
            let floor = change.floor ?? key.floor
            let forEncryption = change.minimumEncryptionVersion ?? key.transit.minimumEncryptionVersion
            try checkMinimumVersions(floor: floor, forEncryption: KeyVersionNumber(forEncryption), of: key)
            try checkUnneeded(below: floor, of: key, overriding: [], in: &table)
            key.floor = floor
            key.transit.minimumEncryptionVersion = forEncryption
        }
        if let age = change.rotationAge {
            var policy = RotationPolicy(of: key, tenant: table.tenant(key.tenant))
            if policy.age != age {
                policy.age = age
                try policy.check()
                try checkRotatable(key)
                key.rotation = policy
            }
        }
        if let allowsDeletion = change.allowsDeletion { key.transit.allowsDeletion = allowsDeletion }
        if let origin = change.origin { key.transit.origin = origin }
        try key.transit.validate(for: key.specification)
    }

    private static func checkMinimumVersions(
        floor: KeyVersionNumber, forEncryption: KeyVersionNumber, of key: Key
    ) throws(Refusal) {
        guard max(floor, forEncryption) <= key.primary else {
            throw Refusal(.minimumAboveLatest, .version(max(floor, forEncryption)), .version(key.primary))
        }
        guard floor >= key.oldestAvailableVersion else {
            throw Refusal(.floorBelowAvailable, .version(key.oldestAvailableVersion))
        }
        guard forEncryption.rawValue == 0 || forEncryption >= floor else {
            throw Refusal(.encryptionBelowDecryption, .version(forEncryption), .version(floor))
        }
    }

    // MARK: - Trimming and deleting

    private static func checkTrim(of key: Key, below number: KeyVersionNumber) throws(Refusal) {
        guard number >= key.oldestAvailableVersion else {
            throw Refusal(.trimBelowAvailable, .version(key.oldestAvailableVersion))
        }
        guard number <= key.floor, number.rawValue <= key.transit.minimumEncryptionVersion else {
            throw Refusal(.trimAboveMinimumVersions, .version(number))
        }
    }

    /// A version that is scheduled already keeps its deadline.
    private static func scheduleDestruction<Table: KeyTable>(
        of key: inout Key, below end: KeyVersionNumber, wait: Int64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        guard (1...Destruction.waitingDays.upperBound * Milliseconds.day).contains(wait) else {
            throw Refusal(.waitingPeriodOutOfRange)
        }
        let record = table.lifecycle()
        let change = LifecycleCommand.StateChange.scheduleDestruction(wait: wait, evenIfUsed: true)
        let ending = key.versions.filter { $0.originalNumber < end && !$0.state.isEnding }.map(\.number)
        try checkUnneeded(ending, of: &key, for: change, overriding: [], in: &table)
        for (place, version) in key.versions.enumerated() where version.originalNumber < end {
            let isPrimary = version.number == key.primary
            key.versions[place] = version.after(change, isPrimary: isPrimary, now: now, in: record) ?? version
        }
    }

    /// A request names a key by its name, so its approval would also fit the next key of that name.
    private static func removeApprovalRequests<Table: KeyTable>(about name: KeyName, in table: inout Table) {
        let wanted = name.description.utf8
        for request in table.approvalRequests() {
            let words = request.summary.utf8.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ",") }
            if words.contains(where: { $0.elementsEqual(wanted) }) { table.remove(request) }
        }
    }

    // MARK: - Names that pass on

    /// Gives a deleted key its name back. Throws while another key or an alias has that name.
    static func returnName<Table: KeyTable>(to key: inout Key, in table: inout Table) throws(Refusal) {
        guard key.isDeleted else { return }
        let name = key.name.original
        guard table.key(named: name) == nil, (try? checkNameIsFree(name, in: &table)) != nil else {
            throw Refusal(.nameTakenSinceDeletion, .key(name))
        }
        key.name = name
    }

    /// Refuses a command whose name has passed to another key since the caller was authorized.
    static func checkExpectedKey<Table: KeyTable>(of command: KeyCommand, in table: inout Table) throws(Refusal) {
        guard let expected = command.header.expectedKey else { return }
        try FeatureLevel.validate(FeatureLevel.transitKeys, inForce: table.featureLevel())
        guard let name = command.body.keyName, let present = table.key(named: name) else { return }
        guard present.id == expected else { throw Refusal(.keyReplaced, .key(name)) }
    }
}
