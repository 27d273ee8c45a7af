import InMemoryTables
import KeyModel
import Testing

@Suite("What a placement does while one region is alone")
struct RegionAloneTests {
    private static let orders = KeyFixture.orders

    /// The key `orders` has a second version, which is pending.
    private func alone(newKeysWhileAlone: Bool) -> KeyFixture {
        var group = KeyFixture.inTwoRegions(newKeysWhileAlone: newKeysWhileAlone)
        group.activateEpoch(1)
        let bodies: [KeyCommand.Body] = [
            .putTenantKey(KeyFixture.tenantKey(1, epoch: 1)), KeyFixture.createKey(), KeyFixture.rotation(expected: 1),
        ]
        let reasons = bodies.compactMap { group.reason(against: $0) }
        #expect(reasons.isEmpty)
        group.goAlone()
        return group
    }

    private static func newKey(_ number: UInt64) -> KeyCommand.Body {
        KeyFixture.createKey("eu/acme/k\(number)", id: 100 + number)
    }

    private static func secret(_ change: SecretCommand.Change) -> KeyCommand.Body {
        .secret(SecretCommand(change, at: "secret/a", in: "secret", of: orders.tenant, if: []))
    }

    private static func secretUpdate(hasVersion: Bool) -> KeyCommand.Body {
        var update = SecretCommand.Update(secretID: SecretID(high: 1, low: 1))
        if hasVersion { update.version = SecretCommand.NewVersion(id: SecretID(high: 2, low: 2), value: nil) }
        return secret(.update(update))
    }

    private static func transit(_ step: TransitCommand.Step) -> KeyCommand.Body {
        .transit(TransitCommand(step, of: KeyID(high: 0, low: 1)))
    }

    private static func backup(through index: UInt64, generation: UInt64 = 0) -> KeyCommand.Body {
        let position = HistoryPosition(generation: generation, term: 2, index: index)
        return .backup(.recordBackup(NewestBackup(position: position, epochKeys: []), issuedAt: 1_000, interval: 0))
    }

    private func unshared(in group: KeyFixture) -> UInt64? { group.table.placement()?.mode.unshared.count }

    // MARK: The owner's choice

    @Test func `without new keys, nothing brings material or activates a version`() {
        let imported = KeyCommand.ImportVersion(
            name: Self.orders, expected: 2, wrapped: KeyFixture.wrap(), fingerprint: [1], expiresAt: nil)
        let bodies: [KeyCommand.Body] = [
            Self.newKey(1), KeyFixture.rotation(expected: 2), .importVersion(imported),
            .activateVersion(Self.orders, KeyVersionNumber(2)), Self.secretUpdate(hasVersion: true),
            Self.transit(.rotate(KeyVersionNumber(3), KeyFixture.wrap())),
            Self.transit(.addVersions([], expectedGeneration: 2)),
        ]
        var group = alone(newKeysWhileAlone: false)
        for body in bodies {
            let reason = group.reason(against: body)
            #expect(reason == .noNewKeysWhileAlone, "\(body)")
        }
        #expect(unshared(in: group) == 0)
    }

    @Test(arguments: [true, false])
    func `revoking, tags, policies, tenant keys and backups go on, whatever the choice`(newKeysWhileAlone: Bool) {
        let bodies: [KeyCommand.Body] = [
            .disableKey(Self.orders), .enableKey(Self.orders), .setTags(Self.orders, [KeyTag(key: "a", value: "b")]),
            .putPolicy(FeatureLevelTests.policy), .putTenantKey(KeyFixture.tenantKey(2, epoch: 1)),
            Self.backup(through: 1),
        ]
        var group = alone(newKeysWhileAlone: newKeysWhileAlone)
        for body in bodies {
            let reason = group.reason(against: body)
            #expect(reason == nil, "\(body)")
        }
        #expect(unshared(in: group) == 0)
    }

    @Test func `a caller who creates a key that exists is told so, also while new keys are refused`() {
        var group = alone(newKeysWhileAlone: false)
        group.goBack()
        _ = group.apply(Self.newKey(1))
        group.goAlone()
        let reason = group.reason(against: Self.newKey(1))
        #expect(reason == .keyExists)
    }

    @Test func `the settings and the deletion of a secret or a key bring no material`() {
        let bodies = [Self.secretUpdate(hasVersion: false), Self.secret(.delete(nil)), Self.transit(.delete(wait: 1))]
        for body in bodies { #expect(!body.addsMaterial, "\(body)") }
    }

    @Test func `a refused request succeeds under the same idempotency key once both regions work`() {
        let idempotency = Idempotency(key: [1], requestDigest: [2])
        var group = alone(newKeysWhileAlone: false)
        let first = group.reason(against: Self.newKey(1), idempotency: idempotency)
        group.goBack()
        let second = group.reason(against: Self.newKey(1), idempotency: idempotency)
        #expect(first == .noNewKeysWhileAlone)
        #expect(second == nil)
    }

    // MARK: Writes that only one region has

    @Test func `new material is counted once, through further terms alone, until the other region is back`() {
        let idempotency = Idempotency(key: [1], requestDigest: [2])
        var group = alone(newKeysWhileAlone: true)
        for _ in 0..<2 { _ = group.apply(Self.newKey(1), idempotency: idempotency) }
        let duplicate = group.reason(against: Self.newKey(1))
        let activation = group.reason(against: .activateVersion(Self.orders, KeyVersionNumber(2)))
        group.goAlone()
        _ = group.apply(Self.newKey(2))
        #expect(duplicate == .keyExists && activation == nil)
        #expect(unshared(in: group) == 2)
        group.goBack()
        _ = group.apply(Self.newKey(3))
        #expect(unshared(in: group) == 0)
    }

    @Test func `the writes under way count when the region goes alone, and not when it is elected again`() {
        var group = alone(newKeysWhileAlone: true)
        group.goBack()
        for _ in 0..<2 {
            _ = group.apply(.beginMode(.alone(region: "eu-west", term: group.term, writesUnderWay: 3)))
            #expect(unshared(in: group) == 3)
        }
        _ = group.apply(Self.backup(through: group.index))
        #expect(unshared(in: group) == 0)
    }

    @Test func `a backup of this history covers the writes up to its position`() {
        var group = alone(newKeysWhileAlone: true)
        _ = group.apply(Self.newKey(1))
        let first = group.index
        _ = group.apply(Self.newKey(2))
        _ = group.apply(Self.backup(through: group.index, generation: 1))
        #expect(unshared(in: group) == 2)
        _ = group.apply(Self.backup(through: first))
        #expect(unshared(in: group) == 1)
    }

    @Test func `the row stays small however many writes there are, and its count is never too low`() throws {
        var group = alone(newKeysWhileAlone: true)
        let start = group.index
        for number in 1...100 as ClosedRange<UInt64> { _ = group.apply(Self.newKey(number)) }
        let writes = try #require(group.table.placement()).mode.unshared
        #expect(writes.count == 100 && writes.runs.count <= 32)
        for covered in [0, 1, 37, 99, 100] as [UInt64] {
            var copy = group
            _ = copy.apply(Self.backup(through: start + covered))
            let left = try #require(unshared(in: copy))
            #expect(left + covered >= 100, "after a backup of \(covered)")
            #expect((left == 0) == (covered == 100), "after a backup of \(covered)")
        }
    }
}
