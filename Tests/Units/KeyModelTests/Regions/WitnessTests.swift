import InMemoryTables
import KeyModel
import Raft
import Sovereignty
import Testing

@Suite("The directory as the witness of a group in two regions")
struct WitnessTests {
    private typealias Site = WitnessFixture

    private var site = WitnessFixture.withGroup()

    private var mode: RegionMode? { site.group?.regionMode }

    private static func claim(by node: UInt16, of group: UInt64 = 2, lost: [UInt16] = []) -> DirectoryCommand.Body {
        var claim = GroupClaim(group: group, replica: KeyFixture.replica(node), lastTerm: 3, highestTerm: 3)
        claim.lost = lost.map { .init(replica: KeyFixture.replica($0), nextStore: [UInt8](repeating: 9, count: 16)) }
        return .claimGroup(claim)
    }

    // MARK: The two commands

    @Test mutating func `nobody goes alone before both regions have reported`() {
        #expect(mode == RegionMode.noFailover)
        site.play([(Site.alone(1, term: 3), .noFailoverOnRecord), (Site.both(3), nil), (Site.alone(1, term: 4), nil)])
    }

    @Test mutating func `only the first region to ask goes on, until both have committed in a later term`() {
        site.play([
            (Site.both(3), nil), (Site.alone(1, term: 4), nil), (Site.alone(2, term: 4), .otherRegionAlone),
            (Site.alone(2, term: 9), .otherRegionAlone), (Site.alone(1, term: 6), nil),
            (Site.both(3), .witnessTermOutdated), (Site.both(6), .witnessTermOutdated), (Site.both(7), nil),
            (Site.alone(2, term: 8), nil), (Site.alone(1, term: 9), .otherRegionAlone),
        ])
    }

    @Test mutating func `a command may be repeated, but no term is used for two modes or after a later one`() {
        site.play([
            (Site.both(3), nil), (Site.both(3), nil), (Site.both(2), .witnessTermOutdated),
            (Site.alone(1, term: 3, last: 3), .witnessTermOutdated), (Site.alone(1, term: 5), nil),
            (Site.alone(1, term: 5), nil), (Site.alone(1, term: 4), .witnessTermOutdated),
            (Site.both(.max), .malformedClaim), (Site.alone(1, term: .max), .malformedClaim),
        ])
    }

    @Test mutating func `a log that ends before the last report gets no grant`() {
        site.play([
            (Site.both(7), nil), (Site.alone(1, term: 8, last: 6), .logBeforeBothRegions),
            (Site.alone(1, term: 8, last: 7), nil), (Site.alone(1, term: 9, last: 6), .logBeforeBothRegions),
            (Site.alone(1, term: 9, last: 7), nil),
        ])
    }

    @Test mutating func `the date is that of the last change of the mode`() {
        let steps: [(date: Int64, body: DirectoryCommand.Body)] = [
            (10, Site.both(3)), (20, Site.alone(2, term: 4)), (30, Site.alone(2, term: 6)),
        ]
        for (date, body) in steps {
            site.now = date
            site.play([(body, nil)])
        }
        #expect(site.group?.witness == WitnessRecord(mode: .alone("b"), term: 6, bothTerm: 3, since: 20))
    }

    @Test mutating func `only the present disk of a voter may ask`() {
        let withNonVoter = DirectoryCommand.Body.setGroupHolders(
            id: 2, voters: KeyFixture.replicas(1, 2), nonVoters: KeyFixture.replicas(5))
        let newDisk = DirectoryTests.node(2, incarnation: 2, region: "b", store: 9)
        site.play([
            (Site.both(3), nil), (withNonVoter, nil), (.settleGroup(id: 2, version: 2), nil),
            (Site.alone(3, term: 4), .askerDoesNotVote), (Site.alone(4, term: 4), .askerDoesNotVote),
            (Site.alone(5, term: 4), .askerDoesNotVote), (Site.alone(1, incarnation: 2, term: 4), .askerDoesNotVote),
            (.renewNode(newDisk), nil), (Site.alone(2, term: 4), .askerDoesNotVote),
        ])
    }

    // MARK: Moves and conversions

    @Test mutating func `a voter that is leaving may ask until its move has ended`() {
        site.play([
            (Site.both(3), nil), (Site.move(to: 2, 4), nil), (Site.alone(1, term: 4), nil),
            (.settleGroup(id: 2, version: 2), nil), (Site.alone(1, term: 5), .askerDoesNotVote),
            (Site.alone(2, term: 5), .otherRegionAlone), (Site.alone(4, term: 5), nil),
        ])
    }

    @Test mutating func `a region that replaces the lost one may go on only after a report`() {
        site.play([
            (Site.both(3), nil), (Site.alone(1, term: 4), nil), (.putPlacement(Site.rule(in: ["a", "c"])), nil),
            (Site.move(to: 1, 6), nil), (.settleGroup(id: 2, version: 2), nil),
            (Site.alone(6, term: 5), .otherRegionAlone), (Site.both(5), nil), (Site.alone(6, term: 6), nil),
        ])
        #expect(site.group?.regions == ["a", "c"])
    }

    @Test mutating func `a group that gives its regions up keeps its witness until the move has ended`() {
        site.play([
            (Site.both(3), nil), (.putPlacement(Site.rule(replicas: 3, in: [])), nil), (Site.move(to: 1, 2, 6), nil),
            (Site.alone(1, term: 4), nil), (.settleGroup(id: 2, version: 2), nil),
            (Site.alone(1, term: 5), .groupHasNoWitness), (Site.both(5), .groupHasNoWitness),
        ])
        #expect(mode == nil)

        site.play([
            (.putPlacement(Site.rule()), nil), (Site.move(to: 1, 2), nil),
            (Site.alone(1, term: 5), .noFailoverOnRecord), (Site.both(3), .witnessTermOutdated), (Site.both(5), nil),
        ])
    }

    @Test mutating func `a group gets its regions also if its voters are assigned before the rule is stored`() {
        site.play([(.putPlacement(Site.rule(replicas: 3, in: [])), nil), (Site.move(to: 4, 5), nil)])
        #expect(site.group?.regions == [])
        site.play([(.putPlacement(Site.rule()), nil)])
        #expect(site.group?.regions == ["a", "b"])
    }

    // MARK: Recoveries

    @Test(arguments: [false, true])
    mutating func `a recovered directory lets nobody go alone until a log that names it has reported`(isAlone: Bool)
        throws
    {
        site.play([(Site.both(3), nil)])
        if isAlone { site.play([(Site.alone(1, term: 4), nil)]) }
        site.play([(Self.claim(by: 3, of: GroupClaim.directory), nil)])
        let lineage = try presentLineage()
        #expect(lineage > Site.lineage)
        site.play([
            (Site.alone(1, term: 5, under: lineage), .noFailoverOnRecord), (Site.both(5), .anotherWitness),
            (Site.both(3, under: lineage), .witnessTermOutdated), (Site.both(5, under: lineage), nil),
            (Site.alone(1, term: 6), .anotherWitness), (Site.alone(1, term: 6, under: lineage), nil),
        ])
    }

    @Test mutating func `an abandoned directory believes no log that names a later one`() {
        let later = WitnessLineage(origin: Site.lineage.origin, recovery: 9)
        site.play([
            (Site.both(3), nil), (Site.alone(1, term: 4, under: later), .anotherWitness),
            (Site.both(4, under: later), .anotherWitness),
        ])
    }

    @Test(arguments: [2, 9] as [UInt64])
    mutating func `an adopted group has its regions, and no failover`(id: UInt64) {
        let forgotten = DirectoryGroup(
            id: id, placement: KeyFixture.eu, replicas: KeyFixture.replicas(2, 4), version: 5)
        let adoption = GroupAdoption(rule: Site.rule(), group: forgotten, lastTerm: 8, displaced: id == 2 ? 0 : 2)
        site.play([(Site.both(3), nil), (.adoptGroup(adoption), nil)])
        let adopted = site.table.group(id)
        #expect(adopted?.regions == ["a", "b"])
        #expect(adopted?.regionMode == RegionMode.noFailover)
    }

    @Test mutating func `a founder begins above every granted term, and logs must name its claim`() throws {
        let granted = 3 * Term.historyGap
        let recovery = Self.claim(by: 2, lost: [1])
        site.play([(Site.both(3), nil), (Site.alone(1, term: granted), nil), (recovery, nil)])
        let term = try #require(site.group?.founder).term
        #expect(term > granted)
        #expect(mode == RegionMode.noFailover)

        site.play([(recovery, nil), (Site.both(granted + 1), .anotherWitness)])
        #expect(site.group?.founder?.term == term)
        let lineage = try presentLineage()
        site.play([
            (Site.alone(2, term: term + 1, under: lineage), .noFailoverOnRecord),
            (Site.both(term + 1, under: lineage), nil),
        ])
    }

    @Test mutating func `a group regains its failover after a claim that has come to nothing`() throws {
        site.play([(Site.both(3), nil), (Self.claim(by: 2), nil)])
        let lineage = try presentLineage()
        site.play([(Site.both(4, under: lineage), nil), (Site.alone(1, term: 5, under: lineage), nil)])
    }

    private func presentLineage() throws -> WitnessLineage {
        let group = try #require(site.group)
        return try #require(site.table.cluster()).witnessLineage(of: group)
    }

    @Test func `claims, recoveries and moves leave no record at an ordinary group`() {
        var ordinary = WitnessFixture()
        ordinary.play([
            (Site.upgrade, nil), (.putPlacement(Site.rule(replicas: 3, in: [])), nil), (Site.found(on: 1, 2, 6), nil),
            (Site.move(to: 2, 4, 6), nil), (.settleGroup(id: 2, version: 2), nil), (Self.claim(by: 2), nil),
            (Self.claim(by: 3, of: GroupClaim.directory), nil), (Site.both(3), .groupHasNoWitness),
        ])
        #expect(ordinary.group?.witness == WitnessRecord())
        #expect(ordinary.group?.regions.isEmpty == true)
    }
}
