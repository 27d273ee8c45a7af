import InMemoryTables
import KeyModel
import KeyReplication
import Testing

@Suite("Data keys, expiry and stored bodies of resources")
struct ResourceLifecycleTests {
    private let group: RestoreFixture
    private let token = ResourceKind.sampleToken.id()
    private let secret = ResourceKind.sampleSecret.id()
    private let tenant = RestoreFixture.name.tenant
    private let bytes = sampleBytes(count: 2 * ResourceLimits.partBytes + 1)

    init() throws { group = try RestoreFixture.withTenant() }

    private var body: StoredBody { StoredBody(describing: bytes) }
    private var parts: [ResourceChange] { body.parts(of: bytes, for: secret).map { .putPart($0) } }
    private var publication: ResourceChange { .put(Resource(secret, storedBody: body), expectedGeneration: 0) }

    private func addSecondTenantKey() throws {
        let wrapped = ReplicaFixture.wrap(.epoch(.first))
        try group.accept([.putTenantKey(.init(tenant: tenant, number: TenantKeyNumber(2), wrapped: wrapped))])
    }

    // MARK: Data keys

    @Test func `a put that keeps its data key erases nothing, even under an older tenant key`() throws {
        try group.put(Resource(token, dataKey: dataKey(1)))
        try addSecondTenantKey()
        try group.put(Resource(token, body: [5], dataKey: dataKey(1)))
        #expect(group.tenantKeys.map(\.isOutgoing) == [false, false])
        try group.put(Resource(token, body: [5], dataKey: dataKey(2, under: 2)))
        #expect(group.tenantKeys.map(\.isOutgoing) == [true, true])
    }

    @Test func `a rewrap that a put or a deletion has overtaken changes nothing`() throws {
        try group.put(Resource(token, dataKey: dataKey(1)))
        let rewrap = KeyCommand.Body.maintenance(.rewrap([.dataKey(token, from: dataKey(1), to: dataKey(1, under: 2))]))
        try group.put(Resource(token, dataKey: dataKey(2)))
        try addSecondTenantKey()
        try group.accept([rewrap])
        #expect(group.view.resource(token)?.dataKey == dataKey(2))
        try group.delete(token)
        try group.accept([rewrap])
        #expect(group.view.resource(token) == nil)
    }

    @Test func `a put that a rewrap has overtaken is refused, so that it reads the new wrap`() throws {
        try group.put(Resource(token, dataKey: dataKey(1)))
        let seen = try #require(group.view.resource(token))
        try addSecondTenantKey()
        try group.accept([.maintenance(.rewrap([.dataKey(token, from: dataKey(1), to: dataKey(1, under: 2))]))])
        #expect(try group.refusal(of: .put(seen, expectedGeneration: seen.generation)) == .tenantKeyReplaced)
    }

    @Test func `a data key of the same commit keeps its tenant key`() throws {
        let wrapped = ReplicaFixture.wrap(.epoch(.first))
        try group.accept([
            .resources([.put(Resource(token, dataKey: dataKey(1)), expectedGeneration: 0)]),
            .putTenantKey(.init(tenant: tenant, number: TenantKeyNumber(2), wrapped: wrapped)),
            .maintenance(.rewrap([.dropTenantKey(tenant, .first)])),
        ])
        #expect(group.tenantKeys.count == 2)
    }

    @Test func `a turnover moves more data keys than one batch or page holds`() throws {
        try group.accept([ReplicaFixture.create("eu/acme/orders", id: 1)])
        let resources = (0..<300).map { number in
            let kind = number.isMultiple(of: 2) ? ResourceKind.sampleToken : .sampleLabel
            return Resource(kind.id("n\(number)"), dataKey: dataKey(UInt8(number % 256)))
        }
        try group.accept(resources.map { .resources([.put($0, expectedGeneration: 0)]) })
        try group.accept([.lifecycle(.requestTurnover(tenantKeys: true))])
        try group.turnOver()
        #expect(group.tenantKeys.map(\.number.rawValue) == [2])
        for old in resources {
            #expect(group.view.resource(old.id)?.dataKey?.bytes == [old.dataKey?.bytes[0] ?? 0, 2])
        }
    }

    // MARK: Expiry

    @Test func `a resource expires only when both clocks have passed its end`() throws {
        try group.put(Resource(token, expiresAt: Milliseconds.hour))
        #expect(group.view.hasDeadlines)
        let expiry = KeyCommand.Body.maintenance(.expireResources([token]))
        group.time = 1000 * Milliseconds.day
        try group.accept([expiry])
        group.time = 1000
        try group.count(2 * Milliseconds.hour)
        try group.accept([expiry])
        #expect(group.view.resource(token) != nil)
        group.time = Milliseconds.hour
        try group.expire()
        #expect(group.view.resource(token) == nil && !group.view.hasDeadlines)
    }

    @Test func `an expiry that a renewal has overtaken deletes nothing`() throws {
        try group.put(Resource(token, expiresAt: 2000))
        try group.count(Milliseconds.hour)
        group.time = Milliseconds.hour
        let due = group.view.dueResources(now: group.time, elapsed: group.view.lifecycle.elapsed, limit: 9)
        try group.put(Resource(token, expiresAt: 2 * Milliseconds.hour))
        try group.accept([.maintenance(.expireResources(due))])
        #expect(due == [token] && group.view.resource(token) != nil)
    }

    // MARK: Stored bodies

    @Test func `a body is published only when all parts have come in order`() throws {
        #expect(try group.refusal(of: parts[1]) == .resourcePartsMissing)
        try group.accept([parts[0], parts[1], parts[0]].map { .resources([$0]) })
        #expect(try group.refusal(of: publication) == .resourcePartsMissing)
        #expect(try group.refusal(of: parts[2], publication) == nil)
        #expect(try group.storedBody(of: secret) == bytes && group.view.uploads == [])
        let short = ResourcePart(of: secret, body: body, number: 0, bytes: [1])
        #expect(try group.refusal(of: .putPart(short)) == .malformedResource)
    }

    @Test func `an abandoned upload is removed, and a published body never is`() throws {
        let small = StoredBody(describing: [1])
        let other = ResourceKind.sampleSecret.id("other")
        let part = ResourceChange.putPart(small.parts(of: [1], for: other)[0])
        #expect(try group.refusal(of: .put(Resource(other, storedBody: small), expectedGeneration: 0), part) == nil)
        try group.accept([part, parts[0]].map { .resources([$0]) })
        try group.expire()
        #expect(group.partCount == 2)
        group.time += ResourceLimits.uploadLifetime
        try group.expire()
        #expect(try group.storedBody(of: other) == [1] && group.partCount == 1 && group.view.uploads == [])
        #expect(try group.refusal(of: parts[1]) == .resourcePartsMissing)
    }

    @Test func `a put keeps the parts of its body, and removes those of the body before`() throws {
        try group.put(Resource(secret), stored: bytes)
        try group.put(Resource(secret, body: [9], storedBody: body))
        #expect(try group.storedBody(of: secret) == bytes)
        try group.put(Resource(secret), stored: [2])
        #expect(try group.storedBody(of: secret) == [2] && group.partCount == 1)
    }

    @Test func `a body with another digest than its resource names is not returned`() throws {
        let claimed = StoredBody(describing: [1])
        let part = ResourcePart(of: secret, body: claimed, number: 0, bytes: [2])
        try group.accept([
            .resources([.putPart(part), .put(Resource(secret, storedBody: claimed), expectedGeneration: 0)])
        ])
        #expect(throws: CodecError.self) { try group.storedBody(of: secret) }
        #expect(throws: CodecError.self) { try group.backup() }
    }

    @Test func `open uploads are limited, and do not hold up a write of one entry`() throws {
        let small = StoredBody(describing: [1])
        let part = { (name: String) in
            ResourceChange.putPart(small.parts(of: [1], for: ResourceKind.sampleSecret.id(name))[0])
        }
        try group.accept((0..<ResourceLimits.uploadsOfTenant).map { .resources([part("n\($0)")]) })
        #expect(try group.refusal(of: part("a")) == .tooManyUploads)
        #expect(
            try group.refusal(of: part("a"), .put(Resource(secret, storedBody: small), expectedGeneration: 0)) == nil)
    }
}
