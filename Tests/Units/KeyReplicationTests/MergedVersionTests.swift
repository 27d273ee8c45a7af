import KeyModel
import KeyReplication
import Testing

/// On a key whose version 3 is the primary one, and whose version 4 was made as version 2.
@Suite("Versions that a merge has given another number")
struct MergedVersionTests {
    private let group: RestoreFixture
    private let name = RestoreFixture.name
    private let two = KeyVersionNumber(2)
    private let four = KeyVersionNumber(4)
    private let schedule = LifecycleCommand.StateChange.scheduleDestruction(wait: Milliseconds.day, evenIfUsed: true)

    init() throws {
        group = try RestoreFixture(level: FeatureLevel.markedHistories)
        try group.restore([.key(Self.merged())])
    }

    private static func merged(as state: KeyState = .deactivated) throws -> Key {
        var key = try RestoreFixture.key(versions: 3)
        var version = KeyVersion(
            number: KeyVersionNumber(4), state: state, wrapped: ReplicaFixture.wrap(.tenantKey(.first)), createdAt: 7,
            activatedAt: 7)
        version.madeAs = KeyVersionNumber(2)
        key.versions.append(version)
        key.specification.isExportable = true
        return key
    }

    private var key: Key { get throws { try #require(group.key) } }

    private func candidates(_ key: Key, _ number: UInt32, at now: Int64 = 0) -> [UInt32] {
        key.candidates(for: KeyVersionNumber(number), at: now).map(\.number.rawValue)
    }

    private func record(found: [UInt32], from: UInt32) throws {
        var records = KubernetesRecords()
        let counts = found.map { KubernetesRecord.Count(resource: "", version: KeyVersionNumber($0), objects: 1) }
        records.put(
            KubernetesRecord(
                cluster: "prod", revision: 1, inspectedAt: 1, neededFrom: KeyVersionNumber(from), counts: counts))
        try group.put(Resource(KubernetesRecords.id(of: key), body: records.body))
    }

    @Test func `only the number that it was made as has candidates, and the named version comes first`() throws {
        let key = try key
        #expect((0...5).map { candidates(key, $0) } == [[], [], [2, 4], [], [], []])
    }

    @Test func `a version is a candidate in any state, as long as its material may be read`() throws {
        var key = try Self.merged(as: .compromised)
        key.isEnabled = false
        key.versions[3].expiry = Deadline(date: 50, elapsed: 50)
        #expect(candidates(key, 2, at: 49) == [2, 4])
        #expect(candidates(key, 2, at: 50) == [2])
        key.versions[1].state = .destroyed
        key.versions[1].wrapped = nil
        #expect(candidates(key, 2) == [4])
    }

    @Test func `a floor archives it with the version that it was made as`() throws {
        #expect(try key.versions(archivedBy: two) == [.first])
        #expect(try key.versions(archivedBy: KeyVersionNumber(3)) == [.first, two, four])
        try group.accept([.lifecycle(.setFloor(name, two))])
        #expect(try key.permits(.process, version: four))
        try group.accept([.lifecycle(.setFloor(name, KeyVersionNumber(3)))])
        let key = try key
        #expect(key.obstacle(to: .process, version: four, at: 0)?.reason == .versionBelowFloor)
        #expect(key.status(of: key.versions[3], at: 0) == .archived)
    }

    @Test func `a trim ends it with the version that it was made as`() throws {
        var change = TransitCommand.Change()
        change.floor = KeyVersionNumber(3)
        change.minimumEncryptionVersion = 3
        let id = try key.id
        try group.accept([.transit(TransitCommand(.configure(change), of: id))])
        try group.accept([KeyVersionNumber.first, two].map { .lifecycle(.changeState(name, version: $0, schedule)) })
        #expect(try key.oldestAvailableVersion == two)
        try group.accept([.transit(TransitCommand(.trim(below: KeyVersionNumber(3), wait: Milliseconds.day), of: id))])
        #expect(group.states?.map(\.isEnding) == [true, true, false, true])
        #expect(try key.oldestAvailableVersion == KeyVersionNumber(3))
    }

    @Test func `a cluster needs it only by the number in its ciphertexts`() throws {
        let ending = KeyCommand.Body.lifecycle(.changeState(name, version: four, schedule))
        try record(found: [2], from: 9)
        #expect(try group.refusal(of: ending) == .versionNeededByCluster)
        try record(found: [3], from: 3)
        try group.accept([ending])
        #expect(try !group.view.clusterRecords(of: key).hold(key.versions[3]))
        try record(found: [2], from: 9)
        #expect(try group.view.clusterRecords(of: key).hold(key.versions[3]))
    }

    @Test func `a change of one version leaves the other one`() throws {
        try group.accept([.lifecycle(.changeState(name, version: two, .compromise))])
        #expect(group.states == [.deactivated, .compromised, .active, .deactivated])
    }

    @Test(arguments: [KeyState.preActive, .suspended, .deactivated])
    func `it never becomes primary, and the next rotation passes it`(state: KeyState) throws {
        let group = try RestoreFixture(level: FeatureLevel.markedHistories)
        try group.restore([.key(Self.merged(as: state))])
        let before = try #require(group.key)
        #expect(before.pendingVersion == nil && before.newestOwnVersion?.number == before.primary)
        #expect(try group.refusal(of: .activateVersion(name, four)) == .versionCannotActivate)
        let five = KeyVersionNumber(5)
        let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
        try group.accept([
            .rotateKey(name, expected: before.generation, wrapped: wrapped), .activateVersion(name, five),
        ])
        #expect(group.key?.primary == five)
    }

    @Test func `a partner does not get it, and still gets later versions`() throws {
        let pair = try PartnerFixture(isPublished: false)
        pair.owner = group
        group.time = PartnerFixture.start
        try group.add(PartnerFixture.partner("bank"))
        try pair.publish()
        try pair.subscribe()
        try pair.pull(times: 2)
        try pair.rotateWithPartner()
        #expect(try pair.copy.heldVersions.map(\.rawValue) == [1, 2, 3, 5])
        #expect(try pair.copy.primary == KeyVersionNumber(5) && pair.subscription?.hasDiverged == false)
        #expect(try pair.key.versions[3].deliveries.isEmpty)
    }
}
