import InMemoryTables
import KeyModel
import Raft
import Testing

@Suite("The mode in the rows of a placement")
struct ModeRecordTests {
    private static let lineage = WitnessLineage(origin: 5, recovery: 7)

    /// Each change is in an entry of its own term, whose date is ten times that term.
    private func record(after changes: ModeChange...) -> ModeRecord? {
        var record: ModeRecord? = ModeRecord()
        for change in changes { record = record?.applying(change, inTerm: change.term, at: Int64(10 * change.term)) }
        return record
    }

    @Test func `the date is that of the first term alone, or of the return`() {
        let alone = record(after: .alone(region: "a", term: 2), .alone(region: "a", term: 3))
        let back = record(
            after: .alone(region: "a", term: 2), .both(term: 4, Self.lineage), .both(term: 5, Self.lineage))
        #expect(alone?.aloneIn == "a" && alone?.term == 3 && alone?.since == 20)
        #expect(back?.aloneIn == nil && back?.term == 5 && back?.since == 40)
    }

    @Test func `the lineage only rises, and a term alone keeps it`() {
        let rows: [(named: WitnessLineage, rises: Bool)] = [
            (WitnessLineage(origin: 5, recovery: 8), true), (WitnessLineage(origin: 6, recovery: 0), true),
            (WitnessLineage(origin: 5, recovery: 6), false), (WitnessLineage(origin: 4, recovery: 9), false),
        ]
        for (named, rises) in rows {
            let found = record(after: .both(term: 2, Self.lineage), .both(term: 3, named), .alone(region: "a", term: 4))
            #expect(found?.lineage == (rises ? named : Self.lineage))
        }
    }

    @Test func `a change that reaches the log in another term is refused`() {
        var group = KeyFixture.inTwoRegions()
        group.goAlone()
        let before = group.table.placement()
        group.term = 3
        let late: [ModeChange] = [.both(term: 2, Self.lineage), .alone(region: "eu-central", term: 4)]
        let reasons = late.map { group.reason(against: .beginMode($0)) }
        #expect(reasons == [.modeOfAnotherTerm, .modeOfAnotherTerm])
        #expect(before?.isAlone == true && group.table.placement() == before)
    }

    @Test func `a change needs its feature level, and the name of a region`() {
        var older = KeyFixture()
        var present = KeyFixture.inTwoRegions()
        let early = older.reason(against: .beginMode(.both(term: 1, Self.lineage)))
        let nameless = present.reason(against: .beginMode(.alone(region: "", term: 1)))
        #expect(early == .upgradeNotFinished)
        #expect(nameless == .malformedRegionName)
    }

    @Test func `a new rule and a new assignment keep the mode`() throws {
        var group = KeyFixture.inTwoRegions()
        group.goAlone()
        let before = try #require(group.table.placement())
        var rule = before.placement
        rule.version = 2
        rule.newKeysWhileAlone = false
        let assignment = ReplicaAssignment(version: 2, replicas: KeyFixture.replicas(1, 4))
        let bodies: [KeyCommand.Body] = [
            .updatePlacement(rule, regions: KeyFixture.regions), .assignReplicas(assignment, regions: []),
        ]
        let reasons = bodies.compactMap { group.reason(against: $0) }
        #expect(reasons.isEmpty)
        #expect(group.table.placement()?.mode == before.mode)
        #expect(group.table.placement()?.refusesNewKeys == true)
    }
}
