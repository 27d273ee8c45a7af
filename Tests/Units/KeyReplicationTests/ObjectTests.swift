import KeyModel
import KeyReplication
import Testing

@Suite("The keys of KMIP clients")
struct ObjectTests {
    private let group: RestoreFixture
    private let tenant = RestoreFixture.name.tenant

    init() throws {
        group = try RestoreFixture()
        try group.restore([])
    }

    private func name(_ number: UInt64) throws -> KeyName { try KeyName(parsing: "eu/acme/k\(number)") }
    private func key(_ number: UInt64) throws -> Key { try #require(group.view.key(named: name(number))).key }

    /// Without a Name it is a key of the command line.
    private func create(
        _ number: UInt64, named text: String? = nil, as specification: KeySpecification = KeySpecification(.rawAES256)
    ) throws -> KeyCommand.Body {
        var creation = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: number), name: try name(number), algorithm: specification.algorithm,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        creation.specification = specification
        creation.awaitsActivation = text != nil
        creation.object = text.map { ObjectRecord(.init(usageMask: .encrypt, attributes: [.init(objectName: $0)])) }
        return .createKey(creation)
    }

    private func change(_ number: UInt64, _ change: LifecycleCommand.StateChange) throws -> KeyCommand.Body {
        .lifecycle(.changeState(try name(number), version: nil, change))
    }

    private func schedule(_ number: UInt64) throws -> KeyCommand.Body {
        try change(number, .scheduleDestruction(wait: 1, evenIfUsed: true))
    }

    private func holder(of text: String) -> UInt64? {
        group.view.holder(of: ObjectName(Array(text.utf8), of: tenant))?.low
    }

    private var order: [UInt64] { group.view.objects(of: tenant, after: nil, limit: 99).map(\.key.id.low) }

    @Test(arguments: Algorithm.allCases)
    func `only a raw key can be releasable, and it is never exportable`(algorithm: Algorithm) throws {
        var specification = KeySpecification(algorithm, isImported: true, isReleasable: true)
        let expected: Refusal.Reason? = algorithm.isRaw ? nil : .algorithmNotReleasable
        let isAccepted = (try? specification.check(featureLevel: FeatureLevel.highest)) != nil
        #expect(isAccepted == algorithm.isRaw)
        if algorithm != .secret { #expect(try group.refusal(of: create(1, as: specification)) == expected) }
        specification.isExportable = true
        #expect(try group.refusal(of: create(2, as: specification)) == expected ?? .algorithmNotExportable)
    }

    @Test func `nothing new is accepted below its feature level`() throws {
        let older = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        let bodies = [try create(1), try create(1, named: "a"), .object(.activate(try name(1)))]
        #expect(try older.apply(bodies) == [.upgradeNotFinished, .upgradeNotFinished, .upgradeNotFinished])
    }

    @Test func `a key of the command line is active, and has its own name as its Name`() throws {
        try group.accept([create(1), create(2, named: "k3")])
        #expect(try key(1).status(at: 0) == .active && key(2).status(at: 0) == .preActive && holder(of: "k1") == 1)
        #expect(try group.apply([create(3), create(4, named: "k1")]) == [.objectNameTaken, .objectNameTaken])
        #expect(try group.refusal(of: create(5, as: KeySpecification(.secret))) == .secretNotRegistered)
    }

    @Test func `an aes-256 key cannot become an object`() throws {
        #expect(try group.refusal(of: create(1, named: "a", as: KeySpecification(.aes256))) == .objectDoesNotFitKey)
        try group.accept([create(1, as: KeySpecification(.aes256))])
        #expect(try group.refusal(of: .object(.setAttributes(name(1), isPublicHalf: false, []))) == .noSuchKey)
        #expect(order.isEmpty)
    }

    @Test func `a raw key gets no second version in any way`() throws {
        try group.accept([create(1, as: KeySpecification(.rawAES128, isImported: true))])
        let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
        let refusals = try group.apply([
            .rotateKey(name(1), expected: 1, wrapped: wrapped),
            .importVersion(.init(name: name(1), expected: 1, wrapped: wrapped, fingerprint: [])),
            .transit(TransitCommand(.rotate(KeyVersionNumber(2), wrapped), of: key(1).id)),
            .lifecycle(.setRotation(name(1), RotationPolicy(uses: 1))),
        ])
        #expect(Set(refusals) == [.keyNeverRotates])
        try group.accept([create(2), .lifecycle(.setTenantRotation(tenant, RotationPolicy(uses: 1)))])
        #expect(try RotationPolicy(of: key(2), tenant: group.view.tenant(tenant)) == RotationPolicy())
    }

    @Test func `a Name passes on within one commit, and its former key returns without it`() throws {
        try group.accept([create(9, named: "a"), create(5, named: "b")])
        let refusals = try group.apply([
            create(1, named: "a"), schedule(9), create(1, named: "a"), change(9, .cancelDestruction), schedule(5),
            change(5, .cancelDestruction),
        ])
        #expect(refusals == [.objectNameTaken, nil, nil, nil, nil, nil])
        for _ in 0..<2 {
            #expect(holder(of: "a") == 1 && holder(of: "b") == 5 && order == [9, 5, 1])
            #expect(try key(9).object?.allAttributes == [] && key(9).status(at: 0) == .preActive)
            group.restart()
        }
    }

    @Test func `Names are compared as bytes`() throws {
        try group.accept([create(1, named: "\u{e9}"), create(2, named: "e\u{301}"), create(3, named: "\u{c9}\0\n")])
        #expect(holder(of: "\u{e9}") == 1 && holder(of: "e\u{301}") == 2 && holder(of: "\u{c9}\0\n") == 3)
    }

    @Test func `attributes have limits, and a writer names the generation that it has read`() throws {
        try group.accept([create(1)])
        let set = { (attributes: [KeyAttribute]) in
            KeyCommand.Body.object(.setAttributes(try name(1), isPublicHalf: false, attributes))
        }
        let many = (0..<65).map {
            KeyAttribute(name: "x", index: $0, type: 8, value: [UInt8](repeating: 0, count: 255))
        }
        let large = KeyAttribute(name: "x", type: 8, value: [UInt8](repeating: 0, count: 16 << 10))
        let refusals = try group.apply([
            set(many.map { KeyAttribute(name: "x", index: $0.index, type: 8, value: []) }), set([large]),
            set([many[0], many[0]]), set([KeyAttribute(name: "Name", type: 1, value: [0xff])]), set(many.dropLast()),
        ])
        #expect(refusals == [.tooManyAttributes, .tooManyAttributes, .malformedAttributes, .malformedAttributes, nil])
        #expect(try group.apply([set([])], expected: 1) == [.keyGenerationChanged])
        #expect(try key(1).tags.isEmpty && holder(of: "k1") == nil)
    }

    @Test func `only a pre-active key that is enabled becomes active`() throws {
        try group.accept([create(1, named: "a"), create(2, named: "b"), .disableKey(name(1)), change(2, .deactivate)])
        let activate = { KeyCommand.Body.object(.activate(try name($0))) }
        let refusals = try group.apply([
            activate(1), .enableKey(name(1)), .activateVersion(name(1), .first), activate(1), activate(1), activate(2),
            schedule(2), change(2, .cancelDestruction), activate(2),
        ])
        let forbidden = Refusal.Reason.keyStateForbidsChange
        #expect(refusals == [.keyDisabled, nil, .versionCannotActivate, nil, nil, forbidden, nil, nil, forbidden])
    }

    @Test func `a restored key keeps its attributes and its place, but no Name that is taken`() throws {
        try group.accept([create(1, named: "a"), create(2, named: "b"), create(3, named: "c")])
        let saved = try [key(1), key(2)]
        let other = try RestoreFixture()
        try other.restore([.key(key(3))])
        other.time += 1
        try other.accept([create(4, named: "a")])
        try other.take(.beginPartial(PartialRestore(backup: "b", tenant: tenant, key: nil)))
        for key in saved { try other.take(.add(key, grants: [], backup: "b")) }
        let objects = other.view.objects(of: tenant, after: nil, limit: 9).map(\.key)
        #expect(objects.map(\.id.low) == [1, 2, 3, 4] && objects.allSatisfy { $0.status(at: 0) == .preActive })
        #expect(objects.map { $0.object?.allAttributes.first?.text } == [nil, "b", "c", "a"])
        var stripped = saved[0]
        stripped.object = nil
        #expect(try other.refusal(ofStep: .add(stripped, grants: [], backup: "b")) == .restoredVersionInvalid)
    }

    private func replacement(_ number: UInt64, of old: Key, isReleasable: Bool = false) throws -> KeyCommand.CreateKey {
        var creation = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: number), name: try name(number), algorithm: .rawAES256,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)), tags: old.tags)
        creation.specification.isReleasable = isReleasable
        creation.object = old.object
        let link = KeyAttribute(name: "Link", type: 8, value: [1])
        creation.replaced = ReplacedObject(old.name, generation: old.generation, link: link)
        return creation
    }

    @Test func `a replacement takes the Names in one entry, and escapes neither tags nor custody`() throws {
        try group.accept([.raiseFeatureLevel(FeatureLevel.objectProfiles)])
        try group.accept([create(1, named: "a"), .setTags(name(1), [KeyTag(key: "tier", value: "1")])])
        let old = try key(1)
        var untagged = try replacement(2, of: old)
        untagged.tags = []
        let attempts = try [
            untagged, replacement(2, of: old, isReleasable: true), replacement(2, of: old), replacement(3, of: old),
        ]
        let refusals = try group.apply(attempts.map { .createKey($0) })
        #expect(refusals == [.replacementDoesNotFit, .replacementDoesNotFit, nil, .keyGenerationChanged])
        for _ in 0..<2 {
            #expect(try holder(of: "a") == 2 && key(1).object?.allAttributes.map(\.name) == ["Link"])
            group.restart()
        }
        try group.accept([.disableKey(name(2))])
        #expect(try group.refusal(of: .createKey(replacement(3, of: key(2)))) == .keyDisabled)
    }

    @Test func `dates change the state without a command, and one that has come is fixed`() throws {
        try group.accept([.raiseFeatureLevel(FeatureLevel.objectProfiles)])
        let start = group.time + 1000
        let set = { (kind: ObjectDates.Kind, date: Int64) in KeyCommand.Body.object(.setDate(try name(1), kind, date)) }
        try group.accept([
            create(1, named: "a"), set(.activation, start), set(.protectStop, start + 1000),
            set(.deactivation, start + 2000),
        ])
        group.restart()
        let key = try key(1)
        let times = [start - 1, start, start + 1000, start + 2000]
        #expect(times.map { key.status(at: $0) } == [.preActive, .active, .active, .deactivated])
        #expect(times.map { key.obstacle(to: .protect, version: .first, at: $0) == nil } == [false, true, true, false])
        let stops = times.map { key.obstacleInAttributes(to: .encrypt, at: $0)?.reason }
        #expect(stops == [nil, nil, .protectionStopped, .protectionStopped])
        #expect(key.obstacleInAttributes(to: .decrypt, at: start)?.reason == .usageMaskForbids)

        group.time = start + 1000
        let later = start + 9000
        let refusals = try group.apply([
            set(.activation, later), set(.protectStop, later), set(.deactivation, -1), set(.deactivation, later),
        ])
        #expect(refusals == [.objectDateFixed, .objectDateFixed, .objectDateOutOfRange, nil])
        group.time = later
        #expect(try group.apply([set(.deactivation, later + 1), schedule(1)]) == [.objectDateFixed, nil])
        try group.accept([change(1, .cancelDestruction)])
        #expect(try self.key(1).status(at: 0) == .deactivated)
    }

    @Test func `what release 0.3 cannot read is refused at its feature level`() throws {
        let older = try RestoreFixture(level: FeatureLevel.managedObjects)
        try older.restore([])
        try group.accept([create(1, named: "a")])
        var dated = try replacement(2, of: key(1))
        let replacing = dated
        dated.replaced = nil
        dated.object?.dates.protectStop = 1
        let refusals = try older.apply([
            .object(.setDate(name(1), .deactivation, 1)),
            .object(.revoke(name(1), isCompromised: true, ObjectRevocation(code: 2))), .createKey(dated),
            .createKey(replacing),
        ])
        #expect(refusals == [.upgradeNotFinished, .upgradeNotFinished, .upgradeNotFinished, .upgradeNotFinished])
    }

    @Test func `a release stays on record behind later callers`() throws {
        try group.accept([create(1, as: KeySpecification(.rawAES256, isReleasable: true))])
        let id = try key(1).id
        let report = { (number: Int64, released: Int64) in
            let caller = KeyUsage.Caller(
                version: .first, principal: "p\(number % 200)", region: "eu-west", lastUsed: number,
                lastReleased: released)
            return KeyCommand.Body.maintenance(.recordUsage([KeyUsage(key: id, callers: [caller])]))
        }
        try group.accept([report(1, 1)] + (2..<200).map { report($0, 0) })
        #expect(group.view.usage(of: id)?.releases.map(\.principal) == ["p1"])
        try group.accept([report(201, 0)])
        #expect(group.view.usage(of: id)?.releases.map { [$0.lastUsed, $0.lastReleased] } == [[201, 1]])
    }
}
