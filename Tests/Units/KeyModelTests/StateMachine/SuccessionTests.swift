import InMemoryTables
import KeyModel
import Testing

@Suite("What a directory knows of the federation that it restores")
struct SuccessionTests {
    private var directory = DirectoryTests()
    private let stores = [[UInt8](repeating: 8, count: 16)]

    init() throws {
        _ = directory.apply(.raiseFeatureLevel(FeatureLevel.markedHistories))
        try create("pay")
        try create("ops")
    }

    private var record: ClusterRecord? { directory.table.cluster() }

    private var awaited: [String] { record?.succession.awaited.map(\.rawValue) ?? [] }

    private mutating func create(_ name: String) throws {
        let rule = Placement(name: try PlacementName(name), allowedJurisdictions: ["EU"], replicas: 3)
        #expect(directory.apply(.putPlacement(rule)).refusal == nil)
    }

    private mutating func restore(_ name: String, beside others: [String], asCopy: Bool = false) throws {
        let note = SuccessionCommand.noteRestore(
            try PlacementName(name), beside: try others.map { try PlacementName($0) }, asCopy: asCopy)
        #expect(directory.apply(.succession(note)) == .accepted)
    }

    @Test("A placement that both federations have awaits its restore, and never again after it")
    mutating func awaitsOnce() throws {
        try restore("eu", beside: ["eu", "pay", "gone"])
        #expect(awaited == ["pay"])
        try restore("pay", beside: ["eu", "ops", "pay"])
        #expect(awaited == ["ops"])
        _ = directory.apply(.succession(.forgoRestore(try PlacementName("ops"))))
        #expect(awaited == [])
        try restore("eu", beside: ["eu", "ops", "pay"])
        #expect(awaited == [])
    }

    @Test("An older backup that lacks a placement does not release it")
    mutating func staysAwaited() throws {
        try restore("eu", beside: ["eu", "pay"])
        try restore("ops", beside: ["ops"])
        #expect(awaited == ["pay"])
    }

    @Test("A placement that was created later awaits nothing, even under a name that was awaited")
    mutating func createdLater() throws {
        try restore("eu", beside: ["pay"])
        #expect(directory.apply(.removePlacement(try PlacementName("pay"), group: 0)) == .accepted)
        try create("pay")
        try create("late")
        try restore("ops", beside: ["late", "pay"])
        #expect(awaited == [])
    }

    @Test("After a restore that is not on record, any placement may be the restored one")
    mutating func restoredBelowTheLevel() throws {
        _ = directory.apply(.restoreFederation(revocations: [], lostStores: stores))
        try restore("eu", beside: ["ops", "pay"], asCopy: true)
        #expect(awaited == [])
        #expect(record?.copyMark == nil)
    }

    @Test("A copy stays one, and turns no disk away")
    mutating func copy() throws {
        try restore("eu", beside: ["pay"], asCopy: true)
        try restore("pay", beside: ["eu"])
        _ = directory.apply(.restoreFederation(revocations: [], lostStores: stores))
        #expect(record?.copyMark == 5)
        #expect(record?.lostStores == [])
    }

    @Test("Each lineage that a recovery from a fenced node has begun is the directory's own")
    func lineages() throws {
        var claim = GroupClaim(group: GroupClaim.directory, replica: 1, lastTerm: 1, highestTerm: 1)
        claim.reinstated = DirectoryTests.node(1)
        let recovered = try #require(record).recovered(by: claim, at: 100).recovered(by: claim, at: 200)
        #expect([5, 100, 200, 6].map(recovered.hasHad(lineage:)) == [true, true, true, false])
    }

    @Test("An older directory keeps no such record")
    func olderLevel() {
        var older = DirectoryTests()
        _ = older.apply(.raiseFeatureLevel(FeatureLevel.safeRestores))
        let note = SuccessionCommand.noteRestore(KeyFixture.eu, beside: [], asCopy: true)
        #expect(older.apply(.succession(note)).refusal?.code == .invalidKeyState)
        #expect(older.table.cluster()?.succession == Succession())
    }
}
