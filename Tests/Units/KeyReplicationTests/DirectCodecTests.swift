import FoundationEssentials
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

/// The direct readers and writers against the generated code.
@Suite struct DirectCodecTests {
    @Test("Keys have the bytes of the generated code", arguments: 1...4 as ClosedRange<UInt64>)
    func keys(seed: UInt64) throws {
        var values = RandomValues(seed: seed)
        for _ in 0..<40 { try compare(try values.key(), &values) }
    }

    @Test("So have the frequent commands", arguments: 1...4 as ClosedRange<UInt64>)
    func commands(seed: UInt64) throws {
        var values = RandomValues(seed: seed)
        for _ in 0..<40 { try compare(try values.command(), &values) }
    }

    @Test("So have resources, and plain writes of secrets", arguments: 1...4 as ClosedRange<UInt64>)
    func resources(seed: UInt64) throws {
        var values = RandomValues(seed: seed)
        for _ in 0..<20 {
            let resource = try values.resource()
            try compare(resource, &values)
            #expect(resource.id.directBytes == resource.id.generatedBytes)
            #expect(resource.storedBody?.directBytes == resource.storedBody?.generatedBytes)
            try compare(ReplicaFixture.command(.secret(try values.secretWrite())), &values)
        }
    }

    @Test("A write of a secret that also changes a setting is left to the generated code")
    func secretWithSettings() throws {
        var values = RandomValues(seed: 1)
        var write = try values.secretWrite()
        guard case .update(var update) = write.change else { throw CodecError("the write is no update") }
        update.settings.requiresCAS = false
        write.change = .update(update)
        let command = ReplicaFixture.command(.secret(write))
        #expect(command.directBytes == nil)
        #expect(KeyCommand.direct(from: command.bytes) == nil)
        #expect(try KeyCommand(bytes: command.bytes) == command)
    }

    @Test("So have usage, idempotency records and counters")
    func records() throws {
        var values = RandomValues(seed: 1)
        for _ in 0..<30 {
            try compare(values.usage(), &values)
            try compare(try values.record(), &values)
            let counter = Counter(value: values.signed())
            #expect(counter.directBytes == counter.generatedBytes)
        }
    }

    @Test("Text that is not ASCII is written alike, and read by the generated code")
    func otherText() throws {
        let command = ReplicaFixture.command(.setTags(ReplicaFixture.name, [KeyTag(key: "é", value: "鍵")]))
        #expect(command.directBytes == command.generatedBytes)
        #expect(KeyCommand.direct(from: command.bytes) == nil)
        #expect(try KeyCommand(bytes: command.bytes) == command)
    }

    @Test("A new key's name stands in the bucket that the generated code writes")
    func nameBucket() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        let bucket = try Bucket(generated: try #require(fixture.table.rows.first { $0.key.first == 0x14 }).value)
        let row = try NamedKey(generated: try #require(bucket.rows.first)).proto
        #expect(bucket.rows.count == 1 && row.name == "orders" && row.id.last == 1)
    }

    /// The same bytes, the same value, and of changed bytes nothing that the generated code reads otherwise or refuses.
    private func compare<Row: StoredRow & Equatable>(_ row: Row, _ values: inout RandomValues) throws {
        let bytes = row.generatedBytes
        #expect(row.directBytes == bytes)
        #expect(Row.direct(from: bytes) == row)
        for _ in 0..<100 {
            let changed = values.change(bytes)
            if let read = Row.direct(from: changed) { #expect(try Row(generated: changed) == read) }
        }
    }
}

/// Values with every field, mostly at the edges of its encoding.
private struct RandomValues {
    private var random: Randomness

    init(seed: UInt64) { random = Randomness(seed: seed) }

    mutating func change(_ good: [UInt8]) -> [UInt8] {
        var bytes = good
        // Short distances from either end, where long wraps and tags do not hide the fields.
        let distance = random.draw(below: min(bytes.count, pick([40, 200, 100_000])))
        let place = flag() ? distance : bytes.count - 1 - distance
        switch random.draw(below: 6) {
        case 0: bytes[place] = pick([0, 1, 2, 0x7f, 0x80, 0xff])
        case 1: bytes[place] ^= 1 << UInt8(random.draw(below: 8))
        case 2: bytes.replaceSubrange(place...place, with: [bytes[place] | 0x80, 0])
        case 3:
            bytes.insert(contentsOf: [UInt8(random.draw(below: 16)) << 3 | pick([0, 2]), pick([0, 1])], at: place)
        case 4: bytes.removeSubrange(place..<min(bytes.count, place + 2))
        default: bytes.removeLast(bytes.count - place)
        }
        return bytes
    }

    mutating func key() throws -> Key {
        var key = Key(
            id: id(), name: try name(), algorithm: .aes256, createdAt: signed(), generation: number(),
            primary: .init(small()), versions: several { $0.version() }, tags: tags(), isEnabled: flag())
        key.specification = specification()
        key.floor = .init(max(1, small()))
        key.rotation = maybe { RotationPolicy(age: $0.number(), uses: $0.number(), bytes: $0.number()) }
        key.transit = transitSettings()
        return key
    }

    mutating func command() throws -> KeyCommand {
        var header = CommandHeader(
            proposedAt: signed(), principal: text(),
            idempotency: maybe { Idempotency(key: $0.bytes(), requestDigest: $0.bytes()) },
            expectedGeneration: number())
        header.auditRecord = bytes()
        header.expectedKey = maybe { $0.id() }
        header.overriddenClusters = maybe { [$0.text(), $0.text()] } ?? []
        header.evenIfCached = flag()
        let name = try name()
        var create = KeyCommand.CreateKey(id: id(), name: name, algorithm: .aes256, wrapped: wrapped(), tags: tags())
        (create.specification, create.expiresAt) = (specification(), maybe { $0.signed() })
        let bodies: [KeyCommand.Body] = [
            .createKey(create), .rotateKey(name, expected: number(), wrapped: wrapped()),
            .activateVersion(name, .init(small())), .disableKey(name), .enableKey(name), .setTags(name, tags()),
        ]
        return KeyCommand(pick(bodies), header: header)
    }

    mutating func resource() throws -> Resource {
        var resource = Resource(
            try resourceID(), body: bytes(), storedBody: maybe { $0.storedBody() }, dataKey: maybe { $0.wrapped() },
            expiresAt: maybe { $0.signed() })
        resource.generation = number()
        resource.expiryElapsed = signed()
        return resource
    }

    mutating func secretWrite() throws -> SecretCommand {
        let dataKey = WrappedKeyMaterial(bytes: bytes(), wrapping: .tenantKey(.init(small())))
        let value = SecretCommand.Value(dataKey: dataKey, tenantKeyTag: bytes(), body: storedBody(), bytes: bytes())
        var update = SecretCommand.Update(secretID: id())
        update.version = SecretCommand.NewVersion(id: id(), value: value, basis: maybe { $0.id() })
        update.cas = maybe { $0.number() }
        update.rights = pick([[], .create, .all])
        let mount = try resourceID()
        let conditions = several { SecretCommand.Condition(mount, generation: $0.number()) }
        return SecretCommand(.update(update), at: text(), in: text(), of: try name().tenant, if: conditions)
    }

    mutating func usage() -> KeyUsage {
        KeyUsage(
            key: id(),
            callers: several {
                .init(
                    version: .init($0.small()), principal: $0.text(), region: $0.text(), lastUsed: $0.signed(),
                    lastReleased: $0.signed())
            }, totals: several { .init(version: .init($0.small()), uses: $0.number(), bytes: $0.number()) })
    }

    mutating func record() throws -> IdempotencyRecord {
        IdempotencyRecord(
            principal: text(), key: bytes(), requestDigest: bytes(),
            outcome: try flag() ? .created(key()) : .updated(key()), index: number(), at: signed())
    }

    mutating func signed() -> Int64 { Int64(bitPattern: number()) }

    private mutating func version() -> KeyVersion {
        let states: [KeyState] = [
            .preActive, .active, .suspended, .deactivated, .compromised, .destroyed, .awaitingActivation,
            .pendingDestruction(deadline: signed(), compromised: flag()),
        ]
        var version = KeyVersion(
            number: .init(small()), state: pick(states), wrapped: maybe { $0.wrapped() }, createdAt: signed(),
            activatedAt: maybe { $0.signed() })
        (version.deactivatedAt, version.compromisedAt) = (maybe { $0.signed() }, maybe { $0.signed() })
        version.expiry = maybe { Deadline(date: $0.signed(), elapsed: $0.signed()) }
        version.destruction = maybe { $0.destruction() }
        version.createdInVaultAt = maybe { $0.signed() }
        return version
    }

    private mutating func transitSettings() -> TransitSettings {
        var settings = TransitSettings()
        if flag() { return settings }
        settings.spelling = text()
        settings.isDerived = flag()
        settings.macKeySize = small()
        settings.allowsDeletion = flag()
        settings.minimumEncryptionVersion = small()
        settings.origin = bytes()
        settings.awaitedVersion = small()
        return settings
    }

    private mutating func destruction() -> Destruction {
        var destruction = Destruction(unusableSince: signed())
        (destruction.dueElapsed, destruction.wasActive, destruction.lastEpoch) = (signed(), flag(), .init(small()))
        destruction.overriddenClusters = maybe { [$0.text(), $0.text()] } ?? []
        destruction.destroyedAt = pick([nil, 0, Milliseconds.latest])
        destruction.backupRetention = pick([0, 1, Milliseconds.latest])
        destruction.caches = CacheExposure(longestAge: pick([0, 1000]), staleness: pick([0, Milliseconds.day]))
        return destruction
    }

    private mutating func specification() -> KeySpecification {
        let algorithm = pick(Algorithm.allCases)
        if flag() { return KeySpecification(algorithm) }
        return KeySpecification(
            algorithm, purpose: pick(KeyPurpose.allCases), isExportable: flag(), isImported: flag(),
            isReleasable: flag())
    }

    private mutating func wrapped() -> WrappedKeyMaterial {
        WrappedKeyMaterial(bytes: bytes(), wrapping: flag() ? .epoch(.init(small())) : .tenantKey(.init(small())))
    }

    private mutating func name() throws -> KeyName {
        let (tenant, key) = (String(repeating: "t", count: pick([1, 63])), pick([1, 20, 127, 128]))
        return try KeyName(parsing: "eu/\(tenant)/" + String(repeating: "k", count: key))
    }

    private mutating func resourceID() throws -> ResourceID {
        ResourceID(kind: ResourceKindNumber(small()), tenant: flag() ? try name().tenant : nil, name: text())
    }

    private mutating func storedBody() -> StoredBody { StoredBody(size: small(), digest: bytes()) }
    private mutating func tags() -> [KeyTag] { several { KeyTag(key: $0.text(), value: $0.text()) } }
    private mutating func id() -> KeyID { KeyID(high: number(), low: random.next()) }
    private mutating func text() -> String { String(repeating: "x", count: pick([0, 1, 3, 16, 127, 128])) }
    private mutating func bytes() -> [UInt8] {
        .init(repeating: 0xa5, count: pick([0, 1, 2, 3, 60, 124, 900, 16_384]))
    }
    private mutating func number() -> UInt64 { pick([0, 0, 1, 127, 128, 1 << 32, 1 << 63, .max]) }
    private mutating func small() -> UInt32 { pick([0, 1, 2, 128, .max]) }
    private mutating func flag() -> Bool { random.draw(below: 2) == 0 }
    private mutating func pick<Value>(_ values: [Value]) -> Value { values[random.draw(below: values.count)] }
    private mutating func maybe<Value>(_ make: (inout Self) -> Value) -> Value? { flag() ? make(&self) : nil }

    private mutating func several<Value>(_ make: (inout Self) -> Value) -> [Value] {
        (0..<random.draw(below: 4)).map { _ in make(&self) }
    }
}
