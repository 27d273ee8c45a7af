import InMemoryTables
import KeyModel
import Testing

/// On `eu/acme/orders` with versions 1 and 2.
@Suite struct DestructionTests {
    private static let week = 7 * Milliseconds.day
    private let name = KeyFixture.orders
    private let id = KeyID(high: 0, low: 1)
    private let schedule = LifecycleCommand.StateChange.scheduleDestruction(wait: week, evenIfUsed: false)
    private var group = KeyFixture.withKey()

    init() {
        group.now = 1000 * Milliseconds.day
        _ = group.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        _ = group.apply(KeyFixture.rotation(expected: 1))
        _ = group.apply(.activateVersion(name, KeyVersionNumber(2)))
    }

    private var versions: [KeyVersion] { group.table.key(id)?.versions ?? [] }
    private var receipt: DestructionReceipt? {
        versions[0].destruction.map {
            DestructionReceipt(
                $0, epoch: group.table.epoch($0.lastEpoch), holders: group.table.holders(),
                formerHolders: group.table.lifecycle().formerHolders)
        }
    }

    @discardableResult
    private mutating func change(_ change: LifecycleCommand.StateChange, _ version: UInt32? = nil) -> KMSError.Code? {
        group.apply(.lifecycle(.changeState(name, version: version.map { KeyVersionNumber($0) }, change))).code
    }

    @discardableResult
    private mutating func maintain(_ command: MaintenanceCommand) -> KMSError.Code? {
        group.apply(.maintenance(command)).code
    }

    private mutating func count(to elapsed: Int64) {
        for next in stride(from: Deadline.longestTick, through: elapsed, by: Int(Deadline.longestTick)) {
            maintain(.tick(next))
        }
    }

    /// Destroys version 1, and leaves nothing under epoch 1.
    private mutating func destroyAndRewrap() {
        change(schedule, 1)
        change(.destroy(evenIfUsed: false), 1)
        group.activateEpoch(2)
        #expect(group.apply(.putTenantKey(KeyFixture.tenantKey(1, epoch: 2, replacing: 1))).code == .generationConflict)
        let drop = Rewrap.dropTenantKey(name.tenant, .first)
        maintain(.rewrap([.tenantKey(KeyFixture.tenantKey(2, epoch: 2)), drop]))
        #expect(group.table.tenant(name.tenant)?.keys.count == 2)
        #expect(maintain(.confirmRewrap(.first, replica: KeyFixture.replica(1))) == .invalidKeyState)
        maintain(
            .rewrap([
                .versions(id, [1, 2].map { .init(number: KeyVersionNumber($0), wrapped: KeyFixture.wrap(2)) }), drop,
            ]))
        #expect(versions.map(\.wrapped) == [nil, KeyFixture.wrap(2)])
        #expect(group.table.tenant(name.tenant)?.keys.count == 1)
    }

    @Test("Cancelling brings back the states from before, but for a compromise")
    mutating func cancelling() {
        #expect(change(schedule, 2) == .invalidKeyState)
        #expect(change(.destroy(evenIfUsed: true)) == .invalidKeyState)
        #expect(change(schedule, 0) == .keyNotFound)
        change(schedule)
        #expect(group.apply(KeyFixture.rotation(expected: 4)).code == .invalidKeyState)
        change(.cancelDestruction)
        #expect(versions.map(\.state) == [.deactivated, .active])
        change(schedule)
        change(.compromise, 2)
        change(.cancelDestruction)
        #expect(versions.map(\.state) == [.deactivated, .compromised])
        #expect(receipt == nil)
    }

    @Test("A deadline needs both clocks, also after one of them has jumped")
    mutating func bothClocks() {
        let start = group.now
        change(schedule, 1)
        group.now = .max
        #expect(maintain(.tick(2 * Self.week)) == .invalidRequest)
        count(to: Self.week)
        #expect(maintain(.destroyDue(name)) == .invalidKeyState)
        group.now = start + Self.week - 1
        count(to: Self.week + Deadline.longestTick)
        #expect(maintain(.destroyDue(name)) == .invalidKeyState)
        group.now += 1
        #expect(maintain(.destroyDue(name)) == nil)
        #expect(versions.map(\.state) == [.destroyed, .active])
        #expect(receipt?.destruction.unusableSince == start && receipt?.destruction.destroyedAt == group.now)
        #expect(change(.cancelDestruction, 1) == .invalidKeyState)
    }

    @Test("Imported material is refused from its end date, and destroyed")
    mutating func expiry() throws {
        let (name, end) = (try KeyName(parsing: "eu/acme/lent"), group.now + Milliseconds.hour)
        var command = KeyCommand.CreateKey(
            id: KeyID(high: 1, low: 1), name: name, algorithm: .aes256, wrapped: KeyFixture.wrap())
        (command.specification.isImported, command.expiresAt) = (true, end)
        let key = try #require(group.apply(.createKey(command)).key)
        #expect(key.obstacle(to: .process, version: .first, at: end - 1) == nil)
        #expect(key.obstacle(to: .process, version: .first, at: end) != nil)
        group.now = end + 5
        #expect(maintain(.destroyDue(name)) == .invalidKeyState)
        count(to: 2 * Milliseconds.hour)
        let version = group.apply(.maintenance(.destroyDue(name))).key?.versions[0]
        #expect(version?.state == .destroyed && version?.destruction?.unusableSince == end)
    }

    @Test("A use counts for seven days, however many callers other versions have")
    mutating func usedLately() {
        let callers = (0..<300).map {
            KeyUsage.Caller(
                version: KeyVersionNumber($0 == 0 ? 1 : 2), principal: "p\($0)", region: "r",
                lastUsed: group.now + Int64($0))
        }
        maintain(.recordUsage([KeyUsage(key: id, callers: callers)]))
        #expect(group.table.usage(of: id)?.callers.count == KeyUsage.maximumCallers + 1)
        group.now += Self.week - 1
        #expect(change(schedule, 1) == .invalidKeyState)
        group.now += 1
        #expect(change(schedule, 1) == nil)
        #expect(change(schedule) == .invalidKeyState)
        #expect(change(.scheduleDestruction(wait: Self.week, evenIfUsed: true)) == nil)
    }

    @Test("An epoch is retired after every holder's word, and the receipt closes with the last wipe")
    mutating func order() {
        destroyAndRewrap()
        for replica in KeyFixture.replicas(1, 2, 3) {
            #expect(group.apply(.retireEpoch(.first)).code == .invalidKeyState)
            #expect(maintain(.confirmWipe(.first, replica: replica)) == .invalidKeyState)
            maintain(.confirmRewrap(.first, replica: replica))
        }
        #expect(group.apply(.retireEpoch(.first)).code == nil)
        for replica in KeyFixture.replicas(1, 2, 3) {
            #expect(receipt?.goneFromStores == nil)
            group.now += 10
            maintain(.confirmWipe(.first, replica: replica))
        }
        #expect(receipt?.goneFromStores == group.now)
        #expect(receipt?.goneFromBackups == group.now + 30 * Milliseconds.day)
    }

    @Test("A holder that left keeps the receipt open until somebody vouches for its disk")
    mutating func formerHolder() {
        destroyAndRewrap()
        let attest = KeyCommand.Body.lifecycle(.attestWipe(replica: KeyFixture.replica(3), by: "ann"))
        #expect(group.apply(attest).code == .keyNotFound)
        // Only 1 and 2 have the new epoch key.
        #expect(group.apply(.removeHolder(replica: KeyFixture.replica(2))).code == .invalidKeyState)
        #expect(group.apply(.removeHolder(replica: KeyFixture.replica(3))).code == nil)
        for replica in KeyFixture.replicas(1, 2) { maintain(.confirmRewrap(.first, replica: replica)) }
        _ = group.apply(.retireEpoch(.first))
        for replica in KeyFixture.replicas(1, 2) { maintain(.confirmWipe(.first, replica: replica)) }
        #expect(receipt?.holders.filter { $0.confirmedAt == nil }.map(\.node) == ["n3"])
        #expect(receipt?.goneFromStores == nil)
        group.now += 10
        _ = group.apply(attest)
        #expect(receipt?.goneFromStores == group.now && receipt?.holders.last?.attestedBy == "ann")
    }

    @Test("A key that was wrapped for a replaced tenant key can be repeated under its idempotency key")
    mutating func replacedTenantKey() {
        destroyAndRewrap()
        for (tenantKey, code) in [(1 as UInt32, KMSError.Code.stale), (2, nil)] {
            let command = KeyFixture.createKey("eu/acme/new", id: 2, wrapped: KeyFixture.wrap(tenantKey))
            #expect(group.apply(command, idempotency: Idempotency(key: [1], requestDigest: [1])).code == code)
        }
    }

    @Test("What loosens is told from what tightens")
    mutating func protection() {
        _ = group.apply(.lifecycle(.setFloor(name, KeyVersionNumber(2))))
        _ = group.apply(.lifecycle(.setTenantRotation(name.tenant, RotationPolicy(uses: 10))))
        let lowering: [LifecycleCommand] = [
            .setFloor(name, .first), .setRotation(name, .init(uses: 11)), .setRotation(name, .init(bytes: 1)),
            .setTenantRotation(name.tenant, .init()), .configure(epochPeriod: Self.week, backupRetention: nil),
            .configure(epochPeriod: nil, backupRetention: 0),
            .changeState(name, version: nil, .scheduleDestruction(wait: Self.week - 1, evenIfUsed: false)),
        ]
        let others: [LifecycleCommand] = [
            .setFloor(name, KeyVersionNumber(2)), .setRotation(name, .init(uses: 9)), .setRotation(name, nil),
            .configure(epochPeriod: Milliseconds.hour, backupRetention: nil),
            .changeState(name, version: nil, schedule),
        ]
        var table = group.table
        let found = (lowering + others).filter { $0.lowersProtection(in: &table) }
        #expect(found == lowering)
    }
}
