import InMemoryTables
import KeyModel
import KeyReplication
import Testing

@Suite("Secrets in the state machine")
struct SecretTests {
    private static let path = "secret/a"
    private static let tenant = RestoreFixture.name.tenant
    private static let id = SecretID(high: 7, low: 7)

    private let group: RestoreFixture

    init() throws { group = try RestoreFixture.withTenant() }

    private var secret: Secret? {
        group.view.resource(ResourceID(secret: Self.path, of: Self.tenant)).flatMap { Secret(body: $0.body) }
    }
    private var receipts: [Resource] { group.view.resources(.all(.secretReceipt), limit: 10) }

    private func command(_ change: SecretCommand.Change) -> KeyCommand.Body {
        .secret(SecretCommand(change, at: Self.path, in: "secret", of: Self.tenant, if: []))
    }

    /// The entries of one write. `write` stands for its idempotency key.
    private func entries(
        write: UInt64, attempt: UInt64 = 0, bytes: [UInt8] = [1], limit: UInt32? = nil, tag: [UInt8]? = nil
    ) -> [KeyCommand.Body] {
        let id = SecretID(high: write, low: attempt)
        let body = StoredBody(describing: bytes)
        let parts = body.partCount == 1 ? [] : body.parts(of: bytes, for: ResourceID(secretValue: id, of: Self.tenant))
        let value = SecretCommand.Value(
            dataKey: dataKey(1), tenantKeyTag: tag ?? group.tenantKeys[0].wrapTag, body: body,
            bytes: parts.isEmpty ? bytes : [])
        var update = SecretCommand.Update(secretID: Self.id)
        update.version = SecretCommand.NewVersion(id: id, value: value)
        update.settings.maximumVersions = limit
        update.rights = .all
        return parts.map { .resources([.putPart($0)]) } + [command(.update(update))]
    }

    @Test func `one entry removes a thousand versions, which a backup also carries`() throws {
        try group.accept((1...1001).flatMap { entries(write: $0, limit: 1000) })
        #expect(secret?.versions.first?.number == 2 && secret?.currentVersion == 1001)
        let items = try group.backup()
        #expect(items.compactMap(\.resourceID).first?.kind == .secret)
        try group.accept([command(.destroy(Self.id, nil))])
        #expect(group.view.image().resources.map(\.id.kind) == [.secretReceipt])
        #expect(group.partCount == 0)
    }

    @Test func `large values lose their keys at once, and their parts to the leader's sweep`() throws {
        let large = [UInt8](repeating: 1, count: 1 << 20)
        for write in UInt64(1)...7 { try group.accept(entries(write: write, bytes: large)) }
        group.time = Milliseconds.day
        try group.accept([command(.destroy(Self.id, VersionSet(1...7)))])
        #expect(group.view.dataKeyCount(under: .first, of: Self.tenant) == 0)
        #expect(group.view.uploads.count == 2)
        try group.expire()
        #expect(group.partCount == 0 && group.view.uploads.isEmpty)
    }

    @Test func `a value becomes a version only with all of its parts`() throws {
        let all = entries(write: 1, bytes: sampleBytes(count: ResourceLimits.partBytes + 1))
        try group.accept([all[0]])
        #expect(try group.refusal(of: all[2]) == .resourcePartsMissing)
        #expect(secret == nil)
    }

    @Test func `an attempt without an idempotency record makes no second version`() throws {
        try group.accept(entries(write: 1) + entries(write: 2) + entries(write: 1, attempt: 1))
        #expect(secret?.currentVersion == 2)
        #expect(group.view.resourceCount(of: .secretValue) == 2)
    }

    @Test func `a wrap under another history's tenant key of the same number is refused`() throws {
        #expect(try group.refusal(of: entries(write: 1, tag: [9, 9])[0]) == .tenantKeyReplaced)
    }

    @Test func `a destruction marks the tenant's key and begins no epoch`() throws {
        try group.accept(entries(write: 1) + [command(.destroy(Self.id, VersionSet([1])))])
        #expect(group.tenantKeys.map(\.isOutgoing) == [true])
        #expect(group.view.lifecycle.outgoingEpoch == EpochNumber(0))
    }

    @Test func `a destruction and its redo spare a later secret of the path`() throws {
        try group.accept(entries(write: 1))
        let other = SecretID(high: 7, low: 8)
        #expect(try group.refusal(of: command(.destroy(other, nil))) == .resourceChanged)
        let restored = try RestoreFixture.restored(from: group.backup(), then: .init(redoes: true))
        let row = ResourceID(secret: Self.path, of: Self.tenant)
        try restored.take(.redo([.destroySecret(row, other, nil, writtenIn: 0...Int64.max)], attempt: restored.attempt))
        #expect(restored.view.resource(row) != nil)
        try restored.take(
            .redo([.destroySecret(row, Self.id, nil, writtenIn: 0...Int64.max)], attempt: restored.attempt))
        #expect(restored.view.image().resources.map(\.id.kind) == [.secretReceipt])
    }

    @Test(arguments: [VersionSet([1, 2]), nil])
    func `a redo spares a later version that was imported with an early date`(numbers: VersionSet?) throws {
        try group.accept(entries(write: 1))
        guard case .secret(let write) = entries(write: 2)[0], case .update(var update) = write.change else {
            Issue.record("the entry is no update")
            return
        }
        update.cas = 1
        update.imported = SecretCommand.Import()
        update.imported?.number = 2
        update.imported?.versionCreatedAt = 1
        try group.accept([command(.update(update))])
        var later = try #require(secret)
        let first = later.versions[0].writtenAt
        #expect(later.versions[1].createdAt == 1 && later.versions[1].writtenAt >= first)

        later.versions[1].importedAt = first + 1
        let row = Resource(ResourceID(secret: Self.path, of: Self.tenant), body: later.body)
        let redone = row.afterDestructions(among: [.destroySecret(row.id, Self.id, numbers, writtenIn: 0...first)])
        #expect(redone.flatMap { Secret(body: $0.body) }?.versions.map(\.isDestroyed) == [true, false])
    }

    @Test func `the period of a destruction covers dropped versions and those that a replica lacks`() {
        var known = Secret(id: Self.id, createdAt: 0)
        known.versions = [2, 3].map { SecretVersion(number: $0, id: Self.id, createdAt: Int64($0) * 10_000_000) }
        let sets = [VersionSet([2]), VersionSet([2, 3]), VersionSet([1]), VersionSet([4]), nil]
        #expect(sets.map { known.writingPeriod(of: $0, now: 99) } == [20...20, 20...30, 0...20, 30...99, 0...99])
    }

    @Test func `the restore of a tenant adds nothing of a removed secret`() throws {
        try group.accept(entries(write: 1))
        let rows = group.view.image().resources
        try group.accept([command(.destroy(Self.id, nil))])
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: Self.tenant, key: nil)))
        for row in rows {
            let parts = (row.storedBody?.parts(of: [1], for: row.id) ?? []).map { ResourceChange.putPart($0) }
            try group.take(.addResources(parts + [.put(row, expectedGeneration: 0)], backup: "b"))
        }
        #expect(group.view.image().resources.map(\.id.kind) == [.secretReceipt])
        #expect(group.partCount == 0)
    }

    @Test func `a full tenant can still destroy, and can replace its oldest version`() throws {
        var catalog = ResourceCatalog.shipped
        catalog.tenantQuota.count = 2
        let full = try RestoreFixture.withTenant(catalog: catalog)
        try full.accept(entries(write: 1))
        #expect(try full.refusal(of: entries(write: 2)[0]) == .tooManyResources)
        try full.accept(entries(write: 3, limit: 1) + [command(.destroy(Self.id, VersionSet([2])))])
    }

    @Test func `a receipt stays while a date is open, and for a year after the last one`() throws {
        try group.accept(entries(write: 1) + [command(.destroy(Self.id, nil))])
        func pass(days: Int64) throws {
            group.time += days * Milliseconds.day
            // Counting a year tick by tick takes long, so the row's counted deadline is moved instead.
            var row = try #require(receipts.first)
            let key = try #require(group.rows.values.first { $0.value == row.bytes }?.key)
            row.expiryElapsed = 0
            group.rows.values[key] = row.bytes
            group.restart()
            try group.expire()
        }
        try pass(days: 400)
        try group.turnOver()
        let holders = group.view.holders.map(\.replica)
        try group.accept(holders.map { .maintenance(.confirmRewrap(.first, replica: $0)) } + [.retireEpoch(.first)])
        try group.accept(holders.map { .maintenance(.confirmWipe(.first, replica: $0)) })
        try pass(days: 395)
        #expect(receipts.count == 1)
        try pass(days: 2)
        #expect(receipts.isEmpty)
    }

    @Test(arguments: ["", "1", "1-3+7", "5+7-18446744073709551615"])
    func `a set of versions is read from its text`(text: String) { #expect(VersionSet(text: text)?.text == text) }

    @Test(arguments: ["all", "3-1", "1+2", "2+1", "1-", "01", "1-2-3", "1++3"])
    func `no other text is a set of versions`(text: String) { #expect(VersionSet(text: text) == nil) }

    @Test func `the longest destruction fits into a redo`() throws {
        let row = ResourceID(
            secret: String(repeating: "ä", count: 256), of: try TenantName(String(repeating: "t", count: 63)))
        let numbers = VersionSet((0..<1000).map { $0 * 2 })
        let period = Milliseconds.latest...Milliseconds.latest
        let sets = numbers.split(textBytes: 88)
        #expect(sets.flatMap(\.runs) == numbers.runs)
        for change in sets.map({ RepeatedChange.destroySecret(row, Self.id, $0, writtenIn: period) }) {
            #expect(change.text.utf8.count <= RepeatedChange.longestList && RepeatedChange(text: change.text) == change)
        }
    }
}
