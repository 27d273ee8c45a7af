import KeyModel
import KeyReplication
import Testing

@Suite("Restoring one key or tenant into a running placement")
struct PartialRestoreTests {
    private let name = RestoreFixture.name
    private let begin = RestoreStep.beginPartial(
        PartialRestore(backup: "b", tenant: RestoreFixture.name.tenant, key: RestoreFixture.name))

    private func running(_ keys: Key...) throws -> RestoreFixture {
        let group = try RestoreFixture()
        try group.restore(keys.map(BackupItem.key))
        return group
    }

    private func add(_ key: Key, _ places: Range<Int>? = nil) -> RestoreStep {
        var part = key
        part.versions = Array(key.versions[places ?? key.versions.indices])
        return .add(part, grants: [], backup: "b")
    }

    private func destroy(_ version: KeyVersionNumber?, in group: RestoreFixture) throws {
        try group.accept([
            .lifecycle(.changeState(name, version: version, .scheduleDestruction(wait: 1, evenIfUsed: true))),
            .lifecycle(.changeState(name, version: version, .destroy(evenIfUsed: true))),
        ])
    }

    @Test func `the permission is for its keys, its requester and its hour`() throws {
        let group = try running()
        let key = try RestoreFixture.key()
        #expect(try group.refusal(ofStep: add(key)) == .partialRestoreNotBegun)
        try group.take(begin)
        #expect(try group.refusal(ofStep: add(RestoreFixture.key(2, named: "other"))) == .partialRestoreNotBegun)
        let requester = exchange(&group.principal, with: "spiffe://d/operator/bob")
        #expect(try group.refusal(ofStep: add(key)) == .partialRestoreNotBegun)
        group.principal = requester
        group.time += PartialRestore.lifetime
        #expect(try group.refusal(ofStep: add(key)) == .partialRestoreNotBegun)
        try group.take(begin, add(key), .finishPartial(backup: "b"))
        #expect(try group.refusal(ofStep: add(key)) == .partialRestoreNotBegun)
    }

    @Test func `a key that comes in parts is sound after each of them`() throws {
        let group = try running()
        let key = try RestoreFixture.key(versions: 3)
        try group.take(begin, add(key, 0..<2))
        #expect(group.key?.primaryVersion?.state == .deactivated)
        try group.take(add(key, 0..<2), add(key, 2..<3))
        #expect(group.key?.versions == key.versions && group.key?.primary == key.primary)
        group.expectViewOfRows()
    }

    @Test func `a key that no command can have made is refused`() throws {
        let group = try running()
        try group.take(begin)
        var key = try RestoreFixture.key()
        let grant = Grant(principal: "spiffe://d/*", actions: [.putPolicy], expiresAt: 5000)
        #expect(try group.refusal(ofStep: .add(key, grants: [grant], backup: "b")) != nil)
        key.versions[0].activatedAt = .min
        #expect(try group.refusal(ofStep: add(key)) == .restoredVersionInvalid)
        #expect(group.key == nil)
    }

    @Test func `what the placement has stays as it is`() throws {
        let live = try RestoreFixture.key(versions: 2, createdAt: 5)
        let group = try running(live)
        try group.take(begin, add(RestoreFixture.key(versions: 3)))
        #expect(group.key?.versions.dropLast() == live.versions[...] && group.key?.primary == live.primary)
        #expect(group.states?.last == .deactivated)
        #expect(try group.refusal(ofStep: add(RestoreFixture.key(7))) == .keyExists)
    }

    @Test func `a destroyed version returns, unless it was destroyed after the approval`() throws {
        let key = try RestoreFixture.key(versions: 2)
        let group = try running(key)
        try group.take(begin)
        group.time = 2000
        try destroy(nil, in: group)
        #expect(try group.refusal(ofStep: add(key)) == .partialRestoreNotBegun)
        group.time = 3000
        try group.take(begin, add(key))
        #expect(group.states == [.deactivated, .active])
        #expect(group.key?.versions[0].returned == VersionReturn(destroyedAt: 2000, restoredAt: 3000))
    }

    @Test func `a version whose receipt is complete never returns`() throws {
        let key = try RestoreFixture.key(versions: 2)
        let group = try running(key)
        try destroy(.first, in: group)
        let next = EpochNumber(2)
        let holders = group.view.holders.map(\.replica)
        let tenantKey = KeyCommand.PutTenantKey(
            tenant: name.tenant, number: TenantKeyNumber(2), wrapped: ReplicaFixture.wrap(.epoch(next)))
        let wrap = ReplicaFixture.wrap(.tenantKey(tenantKey.number))
        let move: [Rewrap] = [
            .tenantKey(tenantKey), .versions(key.id, [.init(number: key.primary, wrapped: wrap)]),
            .dropTenantKey(name.tenant, .first),
        ]
        try group.accept([.beginEpoch(next, keyCheckValue: [8])])
        try group.accept(holders.map { .recordReceipt(next, replica: $0, digest: [1]) })
        try group.accept([.activateEpoch(next), .maintenance(.rewrap(move))])
        try group.accept(holders.map { .maintenance(.confirmRewrap(.first, replica: $0)) })
        try group.accept([.retireEpoch(.first)])
        try group.accept(holders.map { .maintenance(.confirmWipe(.first, replica: $0)) })
        var saved = key
        saved.versions[0].wrapped = wrap
        try group.take(begin, add(saved, 0..<1))
        #expect(group.states == [.destroyed, .active])
    }
}
