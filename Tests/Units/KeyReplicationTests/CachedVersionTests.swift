import KeyModel
import KeyReplication
import Testing

@Suite("Versions under which caches may still seal")
struct CachedVersionTests {
    private let name = RestoreFixture.name
    private let second = KeyVersionNumber(2)
    private let group: RestoreFixture
    /// When the last cache stops sealing under version 1, once the key has `policy`.
    private let end: Int64

    /// A key that was rotated at the time 1.
    init() throws {
        let group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key(versions: 2))])
        let present = try #require(group.view.placement)
        self.group = group
        end = 1 + present.placement.maxStaleness + Milliseconds.hour
    }

    private var policy: KeyCommand.Body { .lifecycle(.setCaching(name, CachePolicy(maxAge: Milliseconds.hour))) }
    private var floor: KeyCommand.Body { .lifecycle(.setFloor(name, second)) }
    private var destroy: KeyCommand.Body { .lifecycle(.changeState(name, version: .first, .destroy(evenIfUsed: true))) }

    private func schedule(_ version: KeyVersionNumber?) -> KeyCommand.Body {
        .lifecycle(.changeState(name, version: version, .scheduleDestruction(wait: Milliseconds.day, evenIfUsed: true)))
    }

    @Test func `a floor and a schedule are refused until the last entry has expired, also with caching off`() throws {
        var change = TransitCommand.Change()
        change.floor = second
        let transit = KeyCommand.Body.transit(TransitCommand(.configure(change), of: KeyID(high: 0, low: 1)))
        try group.accept([policy, .lifecycle(.setCaching(name, CachePolicy.off))])
        group.time = end - 1
        for command in [floor, transit, schedule(.first)] {
            #expect(try group.refusal(of: command) == .versionStillCached)
        }
        group.time = end
        try group.accept([floor, schedule(.first), destroy])
    }

    @Test func `the override counts for one command, and approvers read it`() throws {
        try group.accept([policy])
        group.evenIfCached = true
        try group.accept([schedule(.first)])
        group.evenIfCached = false
        #expect(try group.refusal(of: destroy) == .versionStillCached)
        group.evenIfCached = true
        let text = try group.approve(destroy)
        #expect(text.hasSuffix("even if callers' caches still seal under it\n"))
    }

    @Test func `a whole key can end at once, but not an old version of a key that can come back`() throws {
        try group.accept([policy, schedule(nil), .lifecycle(.changeState(name, version: second, .cancelDestruction))])
        #expect(try group.refusal(of: destroy) == .versionStillCached)
        try group.accept([schedule(nil)])
        #expect(try group.refusal(of: destroy) == .versionStillCached)
        try group.accept([.lifecycle(.changeState(name, version: nil, .destroy(evenIfUsed: true)))])
    }

    @Test func `without a policy nothing waits, and a later policy leaves the destruction as it is`() throws {
        try group.accept([floor, schedule(.first), destroy, policy])
        let destruction = try #require(group.key?.versions[0].destruction)
        #expect(destruction.caches == nil)
    }

    @Test func `a destruction keeps the age that was allowed until then`() throws {
        try group.accept([.lifecycle(.setTenantCaching(name.tenant, CachePolicy(maxAge: Milliseconds.hour)))])
        #expect(try group.refusal(of: schedule(.first)) == .versionStillCached)
        group.time = end
        let raised = KeyCommand.Body.lifecycle(.setCaching(name, CachePolicy(maxAge: Milliseconds.day)))
        try group.accept([schedule(.first), destroy, raised])
        group.restart()
        let caches = try #require(group.key?.versions[0].destruction?.caches)
        #expect(caches.end(after: 1) == end)
    }

    @Test func `the caches of a partner may seal until its lease ends`() throws {
        let pair = try PartnerFixture()
        try pair.owner.accept([.lifecycle(.setCaching(name, CachePolicy(maxAge: 1000)))])
        try pair.pull()
        var key = try pair.key
        key.versions[0].deactivatedAt = 5
        let exposure = try #require(CacheExposure(longestAge: 1000, staleness: 1000))
        let expected: Int64 = 5 + key.publications[0].terms.leaseLength
        #expect(exposure.sealingEnd(of: key.versions[0], in: key) == expected)
    }
}
