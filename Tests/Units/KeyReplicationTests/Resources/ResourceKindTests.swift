import InMemoryTables
import KeyModel
import KeyReplication
import Testing

/// A shipped kind is covered here as soon as it has its line in `ResourceKind.shipped`.
@Suite("Every kind of resource")
struct ResourceKindTests {
    private static let kinds = ResourceCatalog.withSamples.kinds
    private static let stored = sampleBytes(count: ResourceLimits.partBytes + 5)

    /// A placement with one resource of the kind, which has all that the kind allows.
    private func placement(with kind: ResourceKind) throws -> RestoreFixture {
        let group = try RestoreFixture.withTenant(level: kind.featureLevel)
        let resource = Resource(kind.id(), body: [1, 2], dataKey: dataKey(7), expiresAt: Milliseconds.hour)
        try group.put(resource, stored: kind.has(.inMemory) ? nil : Self.stored)
        return group
    }

    private func expectWhole(_ kind: ResourceKind, in group: RestoreFixture, under tenantKey: UInt32 = 1) throws {
        let resource = try #require(group.view.resource(kind.id()))
        #expect(resource.body == [1, 2] && resource.expiresAt == Milliseconds.hour)
        #expect(resource.dataKey == dataKey(7, under: tenantKey))
        #expect(group.tenantKeys.map(\.number.rawValue) == [tenantKey])
        #expect(try group.storedBody(of: kind.id()) == (kind.has(.inMemory) ? nil : Self.stored))
    }

    @Test(arguments: kinds) func `it survives a turnover, which waits for its data key`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        let generation = group.generation(of: kind.id())
        let tenant = RestoreFixture.name.tenant
        try group.accept([.lifecycle(.requestTurnover(tenantKeys: true))])
        try group.beginEpoch()
        let successor = ReplicaFixture.wrap(.epoch(EpochNumber(2)))
        try group.accept([
            .putTenantKey(.init(tenant: tenant, number: TenantKeyNumber(2), wrapped: successor)),
            .maintenance(.rewrap([.dropTenantKey(tenant, .first)])),
        ])
        #expect(group.tenantKeys.count == 2)
        #expect(try group.refusal(of: .retireEpoch(.first)) == .epochHasTenantKeys)
        try group.turnOver()
        try expectWhole(kind, in: group, under: 2)
        #expect(group.generation(of: kind.id()) == generation)
        #expect(group.view.epoch(.first)?.tenantKeys == 0)
    }

    @Test(arguments: kinds) func `it survives a snapshot`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        let before = group.view.resource(kind.id())
        try group.installSnapshot()
        try expectWhole(kind, in: group)
        #expect(group.view.resource(kind.id()) == before)
        #expect(group.view.dataKeyCount(under: .first, of: RestoreFixture.name.tenant) == 1)
    }

    @Test(arguments: kinds) func `a restore brings it back if it is backed up`(kind: ResourceKind) throws {
        let source = try placement(with: kind)
        let items = try source.backup()
        let target = try RestoreFixture.restored(from: items + items, level: kind.featureLevel)
        guard kind.has(.backedUp) else { return #expect(items.compactMap(\.resourceID) == []) }
        try expectWhole(kind, in: target)
        #expect(target.view.resource(kind.id()) == source.view.resource(kind.id()))
        #expect(target.view.uploads == [])
        try target.turnOver()
        try expectWhole(kind, in: target, under: 2)
    }

    @Test(arguments: kinds) func `it blocks the removal of its placement as declared`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        if kind.has(.blocksRemoval) {
            #expect(try group.refusal(of: .close) == .placementHasResources)
            try group.delete(kind.id())
        }
        #expect(try group.refusal(of: .close) == nil)
        let late = ResourceChange.put(Resource(kind.id("late")), expectedGeneration: 0)
        #expect(try group.refusal(of: late) == .placementBeingRemoved)
    }

    @Test(arguments: kinds) func `it is deleted at its expiry as declared`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        group.time = Milliseconds.day
        try group.count(2 * Milliseconds.hour)
        try group.expire()
        #expect((group.view.resource(kind.id()) == nil) == kind.has(.deletedAtExpiry))
        try group.accept([.maintenance(.expireResources([kind.id()]))])
        #expect((group.view.resource(kind.id()) == nil) == kind.has(.deletedAtExpiry))
    }

    @Test(arguments: kinds) func `its deletion has the keys above its data key replaced`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        try group.delete(kind.id())
        #expect(group.partCount == 0)
        #expect((group.view.lifecycle.outgoingEpoch == .first) != kind.has(.erasedWithNextEpoch))
        try group.turnOver()
        #expect(group.tenantKeys.map(\.number.rawValue) == [2])
    }

    @Test(arguments: kinds) func `the restore of a tenant adds it as declared`(kind: ResourceKind) throws {
        let group = try RestoreFixture.withTenant(level: kind.featureLevel)
        let put = ResourceChange.put(Resource(kind.id(), dataKey: dataKey(7)), expectedGeneration: 0)
        let add = RestoreStep.addResources([put], backup: "b")
        #expect(try group.refusal(ofStep: add) == .partialRestoreNotBegun)
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: RestoreFixture.name.tenant, key: nil)))
        #expect(try group.refusal(ofStep: add) == (kind.has(.restoredWithTenant) ? nil : .restoredResourceInvalid))
        #expect((group.view.resource(kind.id()) != nil) == kind.has(.restoredWithTenant))
    }

    @Test(arguments: kinds.filter { $0.has(.restoredWithTenant) })
    func `the restore of a tenant may renew its generation, and change nothing else`(kind: ResourceKind) throws {
        let group = try RestoreFixture.withTenant(level: kind.featureLevel)
        let resource = Resource(kind.id(), body: [1])
        try group.put(resource)
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: RestoreFixture.name.tenant, key: nil)))
        let seen = try #require(group.view.resource(kind.id())).generation
        let step = { (put: Resource) in RestoreStep.addResources([.put(put, expectedGeneration: seen)], backup: "b") }
        #expect(try group.refusal(ofStep: step(Resource(kind.id(), body: [2]))) == .restoredResourceInvalid)
        try group.take(step(resource))
        #expect(try group.refusal(of: .resources([.put(resource, expectedGeneration: seen)])) == .resourceChanged)
    }

    @Test(arguments: kinds) func `it shares no name with a key if it says so`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        let isShared = kind.has(.sharesKeyNames)
        #expect(
            try group.refusal(of: ReplicaFixture.create("eu/acme/a", id: 1)) == (isShared ? .nameTakenByResource : nil))
        let inOneCommit = try group.apply([
            ReplicaFixture.create("eu/acme/b", id: 2),
            .resources([.put(Resource(kind.id("b")), expectedGeneration: 0)]),
            .resources([.put(Resource(kind.id("c")), expectedGeneration: 0)]),
            ReplicaFixture.create("eu/acme/c", id: 3),
        ])
        #expect(inOneCommit == (isShared ? [nil, .keyExists, nil, .nameTakenByResource] : [nil, nil, nil, nil]))
    }

    @Test(arguments: kinds) func `a put waits for approvers as declared`(kind: ResourceKind) throws {
        let group = try placement(with: kind)
        try group.accept([ResourceApprovalTests.setApprovers])
        let put = ResourceChange.put(Resource(kind.id("b")), expectedGeneration: 0)
        #expect(try group.refusal(of: put) == (kind.has(.needsApproval) ? .approvalPending : nil))
        try group.delete(kind.id())
    }

    @Test func `the sample kinds have and lack every trait`() {
        let samples = Self.kinds.filter { !ResourceKind.shipped.contains($0) }
        let all = Self.kinds.reduce(into: ResourceKind.Traits()) { $0.formUnion($1.traits) }
        #expect(all.rawValue == 0x1ff)
        for trait in (0..<9).map({ ResourceKind.Traits(rawValue: 1 << $0) }) {
            #expect(samples.contains { $0.has(trait) } && samples.contains { !$0.has(trait) }, "\(trait)")
        }
    }

    @Test func `shipped kinds have numbers and names of their own, and traits that fit together`() {
        #expect(Set(Self.kinds.map(\.number)).count == Self.kinds.count)
        #expect(Set(Self.kinds.map(\.name)).count == Self.kinds.count)
        for kind in Self.kinds {
            #expect(!kind.name.isEmpty && kind.name.allSatisfy { $0.isASCII && ($0.isLowercase || $0 == "-") })
            #expect((FeatureLevel.resources...FeatureLevel.highest).contains(kind.featureLevel))
            #expect(kind.has(.backedUp) || !kind.has(.restoredWithTenant))
        }
    }

    @Test func `the declarations of shipped kinds never change`() {
        let pinned: [String] = [
            "1 alias level 5 traits 78",
            "2 description level 5 traits 270",
            "3 key-policy level 5 traits 270",
            "4 credential level 5 traits 171",
            "5 access-key level 5 traits 42",
            "6 mount level 5 traits 14",
            "10 login-method level 5 traits 11",
            "11 login-role level 5 traits 11",
            "12 login-keys level 5 traits 11",
            "13 secret-id level 5 traits 42",
            "14 counted-secret-id level 5 traits 40",
            "15 user-token level 5 traits 42",
            "16 token level 5 traits 40",
            "17 token-tenant level 5 traits 40",
            "18 wrapped-answer level 5 traits 32",
            "35 kmip-binding level 5 traits 11",
            "36 kmip-caller level 5 traits 10",
            "39 partner level 5 traits 11",
            "40 partner-index level 5 traits 10",
            "20 kv-secret level 5 traits 30",
            "21 kv-value level 5 traits 150",
            "22 kv-metadata level 5 traits 14",
            "23 kv-config level 5 traits 14",
            "24 kv-receipt level 5 traits 42",
            "47 kv-rule level 5 traits 14",
            "48 kv-schedule level 5 traits 14",
            "30 cluster-records level 5 traits 270",
            "37 object-id level 5 traits 270",
            "38 key-certificate level 5 traits 270",
            "41 subscription level 5 traits 10",
            "42 database level 5 traits 10",
            "43 pending-lease level 5 traits 8",
            "44 lease level 5 traits 26",
            "45 ended-lease level 5 traits 26",
            "46 lease-renewal level 5 traits 10",
            "60 revoked-name level 6 traits 10",
            "61 lifted-name level 6 traits 10",
            "70 pair-attributes level 6 traits 270",
            "71 issuer-certificate level 6 traits 14",
        ]
        let declared = ResourceKind.shipped.map {
            "\($0.number) \($0.name) level \($0.featureLevel) traits \($0.traits.rawValue)"
        }
        #expect(declared == pinned)
    }
}
