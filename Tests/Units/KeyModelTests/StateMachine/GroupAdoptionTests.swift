import InMemoryTables
import KeyModel
import Testing

/// The directory knows group 2 on the nodes 1 to 3. Nodes 4 to 6 may hold it too, and node 7 is outside the EU.
@Suite("Adoptions of what a directory has forgotten")
struct GroupAdoptionTests {
    private var table = InMemoryDirectoryTable()

    init() {
        let nodes = (1...7 as ClosedRange<UInt16>).map { number in
            DirectoryTests.node(number, region: KeyFixture.regions[number == 7 ? 3 : Int(number) % 3].name)
        }
        apply(
            .bootstrap(
                cluster: nodes[0].storeID, regions: KeyFixture.regions, nodes: nodes, operators: ["spiffe://d/*"]))
        apply(.raiseFeatureLevel(FeatureLevel.safeRestores))
        apply(.putPlacement(KeyFixture.placement()))
        apply(DirectoryTests.group(2, replicas: KeyFixture.replicas(1, 2, 3)))
    }

    @discardableResult
    private mutating func apply(_ body: DirectoryCommand.Body) -> Refusal.Reason? {
        let command = DirectoryCommand(body, header: CommandHeader(proposedAt: 5, principal: "spiffe://d/operator/ann"))
        guard case .rejected(let refusal) = DirectoryStateMachine.apply(command, at: (1, 1), to: &table) else {
            return nil
        }
        return refusal.reason
    }

    /// What follows from a replica with this assignment, which also waits for a wipe at node 6.
    private mutating func adoption(of group: UInt64 = 2, on nodes: [UInt16], leaving: [UInt16] = []) -> GroupAdoption? {
        var state = DirectoryState(nodes: table.nodes())
        state.groups = table.groups()
        var record = PlacementRecord(placement: KeyFixture.placement(), regions: KeyFixture.regions)
        record.assignment = ReplicaAssignment(version: 2, replicas: nodes.map { KeyFixture.replica($0) })
        let holders = (nodes + leaving).map { KeyFixture.holder($0, region: "eu-west") }
        let unwiped = FormerHolder(Wipe(replica: KeyFixture.replica(6), node: "n6", region: "r"), oldestEpoch: .first)
        return state.adoption(ofGroup: group, record: record, holders: holders, former: [unwiped], lastTerm: 4)
    }

    @Test("A move is adopted once, and every other holder has to leave") mutating func move() throws {
        let found = adoption(on: [2, 3, 4], leaving: [5])
        let command = DirectoryCommand.Body.adoptGroup(try #require(found))
        let outcomes = [apply(command), apply(command)]
        let group = table.group(2)
        #expect(outcomes == [nil, .groupChanged])
        #expect(group?.nodes == [2, 3, 4])
        #expect(group?.version == 3)
        #expect(group?.departures == [1, 5, 6].map { Departure(node: $0, version: 3, state: .leaving) })
    }

    @Test("A replica that merely lags has nothing to adopt") mutating func lag() {
        apply(.setGroupReplicas(id: 2, replicas: KeyFixture.replicas(2, 3, 4)))
        apply(.setGroupReplicas(id: 2, replicas: KeyFixture.replicas(1, 2, 3)))
        apply(.settleGroup(id: 2, version: 3))
        apply(.confirmWipe(group: 2, node: 4, version: 3))
        let found = adoption(on: [2, 3, 4])
        #expect(found == nil)
    }

    @Test("A history that a recovery has abandoned is not adopted") mutating func abandoned() throws {
        let earlier = adoption(on: [4, 5, 6])
        apply(.claimGroup(GroupClaim(group: 2, replica: KeyFixture.replica(1), lastTerm: 2, highestTerm: 2)))
        let later = adoption(on: [4, 5, 6])
        let refusal = apply(.adoptGroup(try #require(earlier)))
        #expect(later == nil)
        #expect(refusal == .groupChanged)
    }

    @Test("An adoption puts no key outside its jurisdiction, and a refusal changes no row") mutating func refusals()
        throws
    {
        let found = [adoption(on: [5, 6, 7]), adoption(of: 9, on: [4, 5, 6])]
        let outside = try #require(found[0])
        var widened = outside
        widened.rule = KeyFixture.placement(jurisdictions: ["EU", "US"])
        var unchecked = try #require(found[1])
        unchecked.displaced = 0
        let before = table
        let reasons = [outside, widened, unchecked].map { apply(.adoptGroup($0)) }
        #expect(reasons == [.nodeOutsidePlacement, .directoryJurisdictionsFixed, .placementHasAnotherGroup])
        #expect(table == before)
    }

    @Test("An adopted group displaces the one that was checked, and keeps its number") mutating func displacement()
        throws
    {
        let found = adoption(of: 9, on: [4, 5, 99])
        apply(.adoptGroup(try #require(found)))
        let groups = table.groups()
        #expect(groups.map(\.id) == [9])
        #expect(groups.first?.nodes == [4, 5])
        #expect(table.cluster()?.nextGroup == 10)
    }
}
