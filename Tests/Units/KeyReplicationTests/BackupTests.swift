import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("Backups in the rows of a placement")
struct BackupTests {
    private let name = ReplicaFixture.name
    private let custodians = ["a", "b"].enumerated().map {
        Custodian(principal: "spiffe://d/operator/\($1)", publicKey: [UInt8](repeating: UInt8($0), count: 1216))
    }

    /// With an active epoch, and unless `isEmpty` with a key and a policy.
    private func placement(isEmpty: Bool = false) throws -> ReplicaFixture {
        let fixture = ReplicaFixture()
        for body in ReplicaFixture.bodies.prefix(isEmpty ? 7 : 15) { try fixture.apply(body) }
        try fixture.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        return fixture
    }

    private func items(of fixture: ReplicaFixture) throws -> [BackupItem] {
        let image = fixture.replica.view.image()
        return try BackupChunks.encode(BackupRuns(of: image, issued: image).allItems())
            .flatMap(BackupChunks.decode).map(\.item)
    }

    @Test("A restore brings every row back, also a key that no entry could hold, and may be repeated")
    func restores() throws {
        let source = try placement()
        let wrap = WrappedKeyMaterial(bytes: .init(repeating: 1, count: 900), wrapping: .tenantKey(.first))
        for number in 3...100 {
            let generation = try #require(source.replica.view.key(named: name)).key.generation
            #expect(try source.apply(.rotateKey(name, expected: generation, wrapped: wrap)).refusal == nil)
            try source.apply(.activateVersion(name, KeyVersionNumber(UInt32(number))))
        }
        let (items, target) = (try items(of: source), try placement(isEmpty: true))
        #expect(try #require(source.replica.view.key(named: name)).key.bytes.count > 64 << 10)
        #expect(items.allSatisfy { $0.bytes.count < 24 << 10 })
        #expect(try target.apply(.backup(.restore(items))).refusal?.code == .invalidKeyState)
        for part in [items.prefix(items.count - 3), items[...]] {
            #expect(try target.apply(.backup(.beginRestore(backup: "x"))) == .accepted)
            #expect(try target.apply(.backup(.restore(Array(part)))) == .accepted)
        }
        #expect(try target.apply(.backup(.beginRestore(backup: "y"))).refusal?.code == .invalidKeyState)
        #expect(try target.apply(ReplicaFixture.create("eu/acme/early", id: 9)).refusal?.code == .stale)
        #expect(try target.apply(.maintenance(.rewrap([]))).refusal?.code == .stale)
        try target.apply(.backup(.finishRestore))

        let (before, after) = (source.replica.view.image(), target.replica.view.image())
        #expect(after.keys == before.keys && after.tenants == before.tenants)
        #expect(after.policies.policies == before.policies.policies)
        #expect(after.epochs.map(\.tenantKeys) == [1])
        #expect(after.lifecycle.outgoingTenantKeys == .first)
        // The new holders have the ids of the lost ones, and must not confirm their wipes.
        #expect(after.lifecycle.formerHolders.map(\.wipe.incarnation) == before.holders.map { _ in 65535 })
        #expect(try target.apply(.backup(.beginRestore(backup: "x"))).refusal?.code == .invalidKeyState)
    }

    @Test("A receipt names the custodians, and a share that is written again is not wiped")
    func receipts() throws {
        let fixture = try placement()
        let issue = KeyCommand.Body.backup(
            .issueShares([.first], custodians: custodians.map(\.principal), locations: []))
        #expect(try fixture.apply(issue).refusal?.code == .generationConflict)
        #expect(try fixture.apply(.backup(.setCustodians(custodians, required: 1))).refusal?.code == .invalidRequest)
        try fixture.apply(.backup(.setCustodians(custodians, required: 2)))
        try fixture.apply(issue)
        try fixture.apply(
            .lifecycle(.changeState(name, version: .first, .scheduleDestruction(wait: 1, evenIfUsed: true))))
        let confirmed = {
            let view = fixture.replica.view
            return view.key(named: name)?.key.version(.first).flatMap(view.receipt)?.custodians.map(\.confirmedAt)
        }
        #expect(confirmed() == [nil, nil])
        try fixture.apply(.backup(.confirmWipe(checkValue: [9], custodian: custodians[1].principal)))
        #expect(confirmed() == [nil, 1000])
        try fixture.apply(issue)
        #expect(confirmed() == [nil, nil])

        // Shares of former custodians must open no later backup.
        let third = Custodian(principal: "spiffe://d/operator/c", publicKey: [UInt8](repeating: 2, count: 1216))
        try fixture.apply(.backup(.setCustodians(custodians + [third], required: 3)))
        let names = (custodians + [third]).map(\.principal)
        let refused = try fixture.apply(.backup(.issueShares([.first], custodians: names, locations: [])))
        #expect(refused.refusal?.code == .generationConflict)
        #expect(fixture.replica.view.lifecycle.outgoingTenantKeys == .first)
    }

    @Test(
        "A signature covers what is below its location, on the same server",
        arguments: [
            ("s3://b/eu?endpoint=x", true), ("s3://b/eu/a?endpoint=x", true), ("s3://b/eu2?endpoint=x", false),
            ("s3://b/eu/../us?endpoint=x", false), ("s3://b/eu?endpoint=y", false), ("s3://b?endpoint=x", false),
        ])
    func destinations(location: String, isCovered: Bool) throws {
        let (fixture, signed) = (try placement(isEmpty: true), "s3://b/eu?endpoint=x")
        let outside = try fixture.apply(.backup(.setDestination(signed, jurisdictions: ["EU", "US"])))
        #expect(outside.refusal?.code == .sovereigntyViolation)
        try fixture.apply(.backup(.setDestination(signed, jurisdictions: ["EU"])))
        #expect(fixture.replica.view.backupSettings.destinations.map { $0.covers(location) } == [isCovered])
    }
}
