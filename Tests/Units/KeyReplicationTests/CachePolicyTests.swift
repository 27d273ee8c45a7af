import KeyModel
import KeyReplication
import Testing

@Suite("Cache policies")
struct CachePolicyTests {
    private let name = RestoreFixture.name
    private let id = KeyID(high: 0, low: 1)
    private let minute = CachePolicy(maxAge: Milliseconds.minute, maxMessages: 1000)
    private let hour = CachePolicy(maxAge: Milliseconds.hour)

    private func withKey() throws -> RestoreFixture {
        let group = try RestoreFixture.withTenant()
        try group.accept([PartnerFixture.creation(of: name, id: 1)])
        return group
    }

    private func own(_ policy: CachePolicy?) -> KeyCommand.Body { .lifecycle(.setCaching(name, policy)) }
    private func byDefault(_ policy: CachePolicy) -> KeyCommand.Body {
        .lifecycle(.setTenantCaching(name.tenant, policy))
    }

    private func policy(in group: RestoreFixture) throws -> CachePolicy {
        CachePolicy(of: try #require(group.key), tenant: group.view.tenant(name.tenant))
    }

    private func longestAge(in group: RestoreFixture) throws -> Int64 {
        try #require(group.key).longestCacheAge(tenant: group.view.tenant(name.tenant))
    }

    @Test func `caching is off until the key or its tenant has a policy, and survives a restart`() throws {
        let group = try withKey()
        #expect(try policy(in: group) == .off && longestAge(in: group) == 0)
        try group.accept([byDefault(hour)])
        #expect(try policy(in: group) == hour)
        try group.accept([own(minute)])
        group.expectViewOfRows()
        group.restart()
        #expect(try policy(in: group) == minute)
        try group.accept([own(nil)])
        #expect(try policy(in: group) == hour)
    }

    @Test func `the longest age never falls, and counts a default only if the key has inherited it`() throws {
        let inherited = try withKey()
        try inherited.accept([byDefault(hour), byDefault(.off), own(minute), own(.off)])
        #expect(try longestAge(in: inherited) == Milliseconds.hour)
        let exempt = try withKey()
        try exempt.accept([own(.off), byDefault(hour)])
        #expect(try longestAge(in: exempt) == 0)
    }

    @Test func `a default that ended before a key was created does not count for it`() throws {
        let group = try RestoreFixture.withTenant()
        try group.accept([byDefault(hour), byDefault(.off), PartnerFixture.creation(of: name, id: 1)])
        group.restart()
        #expect(try longestAge(in: group) == 0)
        try group.accept([byDefault(minute), byDefault(.off)])
        #expect(try longestAge(in: group) >= Milliseconds.minute)
    }

    @Test func `bounds out of range, keys without data keys and a lower feature level are refused`() throws {
        let group = try withKey()
        let wrong = [
            CachePolicy(maxAge: 999), .init(maxAge: Milliseconds.day + 1), .init(maxAge: -1), .init(maxMessages: 1),
        ]
        for policy in wrong {
            #expect(try group.apply([own(policy), byDefault(policy)]) == [.cacheAgeOutOfRange, .cacheAgeOutOfRange])
        }
        let other = try KeyName(parsing: "eu/acme/signing")
        let creation = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: 2), name: other, algorithm: .ed25519,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        try group.accept([.createKey(creation)])
        #expect(try group.refusal(of: .lifecycle(.setCaching(other, minute))) == .keyNotCacheable)
        let older = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        #expect(try older.apply([own(minute), byDefault(minute)]) == [.upgradeNotFinished, .upgradeNotFinished])
    }

    @Test func `raising either bound waits for approval, also by way of a default, and lowering does not`() throws {
        let group = try withKey()
        let text = try group.approve(own(minute))
        #expect(text.contains("eu/acme/orders for 1m with at most 1000 messages\n"))
        #expect(text.hasSuffix("\n  max age: off -> 1m\n  max messages: off -> 1000\n"))
        try group.accept([byDefault(hour), ResourceApprovalTests.setApprovers])
        let raising = [
            own(CachePolicy(maxAge: Milliseconds.minute)), own(CachePolicy(maxAge: 60_001, maxMessages: 1)), own(nil),
            byDefault(CachePolicy(maxAge: Milliseconds.day)),
        ]
        for command in raising { #expect(try group.refusal(of: command) == .approvalPending) }
        try group.accept([own(CachePolicy(maxAge: 1000, maxMessages: 1)), own(.off), byDefault(.off), own(nil)])
    }

    @Test func `no cache outlasts the end of imported material, and a compromised version is not cached`() throws {
        var key = try RestoreFixture.key()
        key.caching = CacheRecord(policy: hour, longestAge: hour.maxAge)
        key.versions[0].expiry = Deadline(date: 5000, elapsed: 0)
        #expect(key.cacheBounds(of: .first, tenant: nil, now: 2000).maxAge == 3000)
        #expect(key.cacheBounds(of: .first, tenant: nil, now: 5000) == .off)
        key.versions[0].state = .compromised
        #expect(key.cacheBounds(of: .first, tenant: nil, now: 2000) == .off)
    }

    @Test func `a receipt counts with a staleness that was lowered since`() throws {
        let group = try withKey()
        let present = try #require(group.view.placement)
        var lowered = present.placement
        lowered.version += 1
        lowered.maxStaleness = 5000
        try group.accept([own(minute), .updatePlacement(lowered, regions: present.regions)])
        let exposure = CacheExposure(
            of: try #require(group.key), tenant: nil, placement: lowered, settings: group.view.lifecycle.settings)
        #expect(present.placement.maxStaleness > 5000)
        #expect(exposure?.end(after: 7) == 7 + present.placement.maxStaleness + Milliseconds.minute)
    }

    // MARK: Restores

    private func restored(policy: CachePolicy?, byDefault: CachePolicy?, redoing changes: [RepeatedChange]) throws
        -> RestoreFixture
    {
        var key = try RestoreFixture.key()
        key.caching = CacheRecord(policy: policy, longestAge: policy?.maxAge ?? 0)
        var tenant = Tenant(name: name.tenant, keys: [])
        tenant.caching = CacheRecord(policy: byDefault, longestAge: byDefault?.maxAge ?? 0)
        let group = try RestoreFixture()
        try group.restore([.tenant(tenant), .key(key)], then: .init(redoes: true))
        try group.take(.redo(changes, attempt: group.attempt), .finishRedo(attempt: group.attempt))
        return group
    }

    @Test func `a restore brings both policies back`() throws {
        let group = try restored(policy: minute, byDefault: hour, redoing: [])
        #expect(try policy(in: group) == minute && group.view.tenant(name.tenant)?.caching.policy == hour)
    }

    @Test func `a restore keeps the staleness of the placement that made the backup`() throws {
        let lost = try withKey()
        try lost.accept([own(minute)])
        let staleness = try #require(lost.view.placement).placement.maxStaleness
        let group = try RestoreFixture()
        let present = try #require(group.view.placement)
        var settings = lost.view.lifecycle.settings
        #expect(settings.formerStaleness == staleness)
        var lowered = present.placement
        lowered.version += 1
        lowered.maxStaleness = 5000
        try group.accept([.updatePlacement(lowered, regions: present.regions)])
        settings.formerStaleness = 6000
        try group.restore([.lifecycle(settings, elapsed: 0)])
        #expect(group.view.lifecycle.settings.formerStaleness == staleness)
    }

    @Test func `a version that is added to a present key brings the longest age of its backup`() throws {
        let group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key())])
        var saved = try RestoreFixture.key(versions: 2)
        saved.caching = CacheRecord(policy: hour, longestAge: hour.maxAge)
        let permission = PartialRestore(backup: "b", tenant: name.tenant, key: name)
        try group.take(.beginPartial(permission), .add(saved, grants: [], backup: "b"))
        #expect(try policy(in: group) == .off && longestAge(in: group) == Milliseconds.hour)
    }

    @Test func `a redo lowers bounds, raises none, and remembers the lost age`() throws {
        let lowered = try restored(policy: hour, byDefault: nil, redoing: [.limitCaching(id, minute)])
        #expect(try policy(in: lowered) == minute && longestAge(in: lowered) == Milliseconds.hour)
        let raised = try restored(policy: minute, byDefault: nil, redoing: [.limitCaching(id, hour)])
        #expect(try policy(in: raised) == minute && longestAge(in: raised) == Milliseconds.hour)
        let tenants = try restored(policy: nil, byDefault: minute, redoing: [.limitTenantCaching(name.tenant, hour)])
        #expect(try policy(in: tenants) == minute && longestAge(in: tenants) == Milliseconds.hour)
    }

    @Test func `a redo lets a key inherit only a default that is no looser`() throws {
        let stricter = try restored(policy: hour, byDefault: minute, redoing: [.limitCaching(id, nil)])
        #expect(stricter.key?.inheritsCaching == true)
        let looser = try restored(policy: minute, byDefault: hour, redoing: [.limitCaching(id, nil)])
        #expect(try policy(in: looser) == minute && longestAge(in: looser) >= Milliseconds.hour)
    }

    @Test func `a key that is restored alone keeps the ages of its former tenant`() throws {
        var key = try RestoreFixture.key()
        var tenant = Tenant(name: name.tenant, keys: [])
        tenant.caching = CacheRecord(longestAge: Milliseconds.minute)
        key.keepCacheHistory(of: tenant, changes: [])
        #expect(key.longestCacheAge(tenant: nil) == Milliseconds.minute)
        key.keepCacheHistory(of: tenant, changes: [.limitTenantCaching(name.tenant, hour)])
        #expect(key.longestCacheAge(tenant: nil) == Milliseconds.hour)
        key.caching = CacheRecord(policy: CachePolicy(maxAge: 2 * Milliseconds.day), longestAge: 2 * Milliseconds.day)
        let forged = key
        #expect(throws: Refusal.self) { try forged.checkAddable(grants: [], featureLevel: FeatureLevel.highest) }
    }

    @Test func `the texts of lost changes and of audit records are read back`() {
        let changes: [RepeatedChange] = [
            .limitCaching(id, minute), .limitCaching(id, .off), .limitCaching(id, nil),
            .limitTenantCaching(name.tenant, hour),
        ]
        let read = changes.map { RepeatedChange(text: $0.text) }
        #expect(read == changes)
        #expect(CachePolicy(effect: minute.effect) == minute && CachePolicy(effect: "off") == CachePolicy.off)
        #expect(RepeatedChange(text: "cache \(id) 5 0") == nil && CachePolicy(effect: "age 5 ms, messages 0") == nil)
    }

    // MARK: Partners

    @Test func `a copy follows the owner's key and no default, and its holder cannot change that`() throws {
        let pair = try PartnerFixture()
        try pair.owner.accept([byDefault(hour)])
        try pair.subscriber.accept([byDefault(hour)])
        try pair.pull()
        let tenant = pair.subscriber.view.tenant(name.tenant)
        #expect(try CachePolicy(of: pair.copy, tenant: tenant) == .off)
        let text = try pair.owner.approve(own(minute))
        #expect(text.hasSuffix("also at the partners [bank]\n"))
        try pair.pull()
        #expect(try CachePolicy(of: pair.copy, tenant: tenant) == minute)
        #expect(try pair.subscriber.refusal(of: .lifecycle(.setCaching(pair.copyName, hour))) == .keyIsCopy)
        try pair.owner.accept([own(.off)])
        try pair.pull()
        let copy = try pair.copy
        #expect(CachePolicy(of: copy, tenant: tenant) == .off)
        #expect(copy.longestCacheAge(tenant: tenant) == Milliseconds.minute)
    }

    @Test func `no cache of a copy outlasts its lease`() throws {
        let pair = try PartnerFixture()
        try pair.owner.accept([own(CachePolicy(maxAge: Milliseconds.day))])
        try pair.pull()
        let copy = try pair.copy
        let end = try #require(copy.origin?.lease?.date)
        #expect(copy.cacheBounds(of: .first, tenant: nil, now: end - 2000).maxAge == 2000)
    }
}
