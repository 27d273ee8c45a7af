import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("Writing and listing resources")
struct ResourceWriteTests {
    private let group: RestoreFixture
    private let kind = ResourceKind.sampleToken
    private let a = ResourceKind.sampleToken.id("a")
    private let b = ResourceKind.sampleToken.id("b")

    init() throws { group = try RestoreFixture.withTenant() }

    private func create(_ resource: Resource) -> ResourceChange { .put(resource, expectedGeneration: 0) }

    @Test func `an entry applies all of its changes or none`() throws {
        try group.put(Resource(a, body: [1], dataKey: dataKey(1)))
        let before = group.rows.values
        let deletion = ResourceChange.delete(a, expectedGeneration: group.generation(of: a))
        let absent = ResourceChange.require(kind.id("c"), expectedGeneration: 5)
        #expect(try group.refusal(of: deletion, create(Resource(b)), absent) == .resourceChanged)
        #expect(try group.refusal(of: deletion, create(Resource(a))) == .resourceChangedTwice)
        #expect(group.rows.values == before)
        #expect(try group.refusal(of: deletion, create(Resource(b))) == nil)
        #expect(group.view.image().resources.map(\.id) == [b])
    }

    @Test func `a generation does not repeat after a deletion, a restart or a clock that goes back`() throws {
        var seen: [UInt64] = []
        for time: Int64 in [Milliseconds.day, Milliseconds.day, 5] {
            group.time = time
            try group.put(Resource(a))
            seen.append(group.generation(of: a))
            try group.delete(a)
            group.restart()
        }
        #expect(seen[0] < seen[1] && seen[1] < seen[2])
    }

    @Test func `a conflict is not stored under the idempotency key, and a success is`() throws {
        group.idempotency = Idempotency(key: [1], requestDigest: [1])
        #expect(try group.refusal(of: .put(Resource(a), expectedGeneration: 9)) == .resourceChanged)
        #expect(try group.refusal(of: create(Resource(a, body: [1]))) == nil)
        let first = group.view.resource(a)
        group.restart()
        #expect(try group.refusal(of: create(Resource(a, body: [2]))) == nil)
        #expect(first != nil && group.view.resource(a) == first)
    }

    @Test func `malformed changes are refused`() throws {
        let tenantless = ResourceID(kind: kind.number, tenant: nil, name: "a")
        let stored = StoredBody(describing: [1])
        let secret = ResourceKind.sampleSecret.id()
        let cases: [(Resource, Refusal.Reason?)] = [
            (Resource(kind.id("")), .malformedResourceName), (Resource(kind.id("a\n")), .malformedResourceName),
            (Resource(kind.id(String(repeating: "ä", count: 256))), nil),
            (Resource(kind.id(String(repeating: "a", count: 513))), .malformedResourceName),
            (Resource(b, body: sampleBytes(count: ResourceLimits.bodyBytes)), nil),
            (Resource(a, body: sampleBytes(count: ResourceLimits.bodyBytes + 1)), .resourceBodyTooLarge),
            (Resource(secret, body: sampleBytes(count: ResourceLimits.shortBodyBytes + 1)), .resourceBodyTooLarge),
            (Resource(secret, storedBody: StoredBody(size: .max, digest: stored.digest)), .resourceBodyTooLarge),
            (Resource(a, storedBody: stored), .malformedResource), (Resource(a, expiresAt: -1), .malformedResource),
            (Resource(a, expiresAt: .max), .malformedResource),
            (Resource(tenantless, dataKey: dataKey(1)), .malformedResource),
            (Resource(a, dataKey: ReplicaFixture.wrap(.epoch(.first))), .malformedResource),
            (Resource(a, dataKey: dataKey(1, under: 2)), .tenantKeyReplaced),
        ]
        for (resource, reason) in cases { #expect(try group.refusal(of: create(resource)) == reason) }
        let many = (0...ResourceLimits.changesInEntry).map { create(Resource(kind.id("n\($0)"))) }
        let large = ["x", "y"].map { create(Resource(kind.id($0), body: sampleBytes(count: 30 << 10))) }
        for changes in [[], many, large] { #expect(try group.refusal(of: .resources(changes)) == .resourceEntrySize) }
    }

    @Test func `quotas refuse growth and nothing else`() throws {
        var catalog = ResourceCatalog.withSamples
        catalog.tenantQuota = ResourceTotals(count: 2, memoryBytes: 100, storedBytes: 10)
        catalog.placementQuota = ResourceTotals(count: 3, memoryBytes: 1000, storedBytes: 1000)
        let group = try RestoreFixture.withTenant(catalog: catalog)
        let three = ["a", "b", "c"].map { KeyCommand.Body.resources([create(Resource(kind.id($0)))]) }
        #expect(try group.apply(three) == [nil, nil, .tooManyResources])
        let tenantless = ["a", "b"].map { create(Resource(ResourceID(kind: kind.number, tenant: nil, name: $0))) }
        #expect(try group.apply(tenantless.map { .resources([$0]) }) == [nil, .tooManyResources])
        let grown = Resource(a, body: sampleBytes(count: 99))
        #expect(
            try group.refusal(of: .put(grown, expectedGeneration: group.generation(of: a))) == .resourceQuotaExceeded)
        let deletion = ResourceChange.delete(b, expectedGeneration: group.generation(of: b))
        let secret = ResourceKind.sampleSecret.id()
        for (size, reason) in [(11, Refusal.Reason.resourceQuotaExceeded), (10, nil)] {
            let body = StoredBody(describing: sampleBytes(count: size))
            let part = ResourceChange.putPart(body.parts(of: sampleBytes(count: size), for: secret)[0])
            #expect(try group.refusal(of: deletion, part, create(Resource(secret, storedBody: body))) == reason)
        }
    }

    @Test func `a list has pages in the order of bytes, and tells equivalent Unicode apart`() throws {
        let names = ["app/b", "app/a", "apq", "ap", "e\u{301}", "\u{e9}"]
        for name in names { try group.put(Resource(kind.id(name))) }
        try group.put(Resource(ResourceID(kind: kind.number, tenant: nil, name: "app/z")))
        try group.put(Resource(ResourceID(kind: kind.number, tenant: try TenantName("acme-2"), name: "app/y")))
        try group.put(Resource(ResourceKind.sampleLabel.id("app/x")))
        let list = { (query: ResourceQuery, after: ResourceID?, limit: Int) in
            group.view.resources(query, after: after, limit: limit).map(\.id.name)
        }
        let app = ResourceQuery.named(kind.number, tenant: a.tenant, prefix: "app/")
        #expect(list(app, nil, 9) == ["app/a", "app/b"])
        #expect(list(app, nil, 1) == ["app/a"] && list(app, kind.id("app/a"), 9) == ["app/b"])
        #expect(list(.named(kind.number, tenant: nil, prefix: ""), nil, 9) == ["app/z"])
        #expect(list(.all(kind.number), nil, 3) == ["app/z", "ap", "app/a"])
        #expect(list(.all(kind.number), nil, 99).count == 8)
        try group.delete(kind.id("\u{e9}"))
        #expect(group.view.resource(kind.id("e\u{301}")) != nil)
        group.expectViewOfRows()
    }

    @Test func `no row key contains a name`() throws {
        try group.put(Resource(ResourceKind.sampleSecret.id("payroll")), stored: [1])
        #expect(!group.rows.values.keys.contains { $0.firstRange(of: Array("payroll".utf8)) != nil })
    }

    @Test func `a group below the feature level refuses resources`() throws {
        let old = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        #expect(try old.refusal(of: create(Resource(a))) == .upgradeNotFinished)
        #expect(try old.refusal(of: .maintenance(.expireResources([]))) == .upgradeNotFinished)
        try old.accept([.backup(.beginRestore(backup: "x"))])
        #expect(try old.refusal(of: .backup(.restore([.resource(Resource(a))]))) == .upgradeNotFinished)
        let later = ResourceKind(9, "later", level: FeatureLevel.highest + 1, [.inMemory])
        let present = try RestoreFixture(catalog: ResourceCatalog([later]))
        #expect(try present.refusal(of: create(Resource(later.id()))) == .upgradeNotFinished)
    }

    @Test func `a program halts at a kind that it lacks, in any command and in rows`() throws {
        let bodies: [KeyCommand.Body] = [
            .resources([create(Resource(a))]), .maintenance(.expireResources([a])),
            .maintenance(.rewrap([.dataKey(a, from: dataKey(1), to: dataKey(1, under: 2))])),
            .backup(.restore([.resource(Resource(a))])),
            .backup(.restoration(.load([.resource(Resource(a))], attempt: 1))),
            .backup(.restoration(.redo([.deleteResource(a, generation: 1)], attempt: 1))),
            .backup(.restoration(.addResources([create(Resource(a))], backup: "b"))),
        ]
        for command in bodies.map({ ReplicaFixture.command($0) }) {
            let payload = KeyCommandCodec.encode(command)
            #expect(try KeyCommandCodec.decode(payload) == command)
            #expect(ReplicaFixture().apply(payload: payload).halt?.contains("kind of resource") == true)
        }
        try group.put(Resource(a))
        let view = KeyView()
        view.load(group.rows, at: .zero)
        #expect(view.damage != nil)
    }
}
