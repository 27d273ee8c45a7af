import InMemoryTables
import KeyModel
import Testing

/// Nodes 1 to 3 vote in group 2. Nodes 4 to 21 may hold it too, and node 22 is outside the EU.
@Suite("Non-voters in the directory")
struct NonVoterDirectoryTests {
    private var table = InMemoryDirectoryTable()

    init() {
        let nodes = (1...22 as ClosedRange<UInt16>).map { number in
            DirectoryTests.node(number, region: KeyFixture.regions[number == 22 ? 3 : Int(number) % 3].name)
        }
        let cluster = [UInt8](repeating: 7, count: 16)
        let operators = ["spiffe://d/operator/*"]
        apply(.bootstrap(cluster: cluster, regions: KeyFixture.regions, nodes: nodes, operators: operators))
        apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        apply(.putPlacement(KeyFixture.placement()))
        apply(DirectoryTests.group(2, replicas: KeyFixture.replicas(1, 2, 3)))
    }

    @discardableResult
    private mutating func apply(_ body: DirectoryCommand.Body) -> Refusal.Reason? {
        let header = CommandHeader(proposedAt: 5, principal: "spiffe://d/operator/ann")
        let outcome = DirectoryStateMachine.apply(DirectoryCommand(body, header: header), at: (1, 1), to: &table)
        return if case .rejected(let refusal) = outcome { refusal.reason } else { nil }
    }

    private static func assignment(_ voters: [UInt16] = [1, 2, 3], _ nonVoters: [UInt16]) -> DirectoryCommand.Body {
        .setGroupHolders(
            id: 2, voters: voters.map { KeyFixture.replica($0) }, nonVoters: nonVoters.map { KeyFixture.replica($0) })
    }

    private mutating func begin(with nonVoters: [UInt16]) {
        apply(.raiseFeatureLevel(FeatureLevel.nonVoters))
        apply(Self.assignment([1, 2, 3], nonVoters))
        apply(.settleGroup(id: 2, version: 2))
    }

    @Test("Non-voters require feature level 5") mutating func level() {
        let early = apply(Self.assignment([1, 2, 3], [4]))
        begin(with: [4])
        let group = table.group(2)
        #expect(early == .upgradeNotFinished)
        #expect(group?.nonVoterNodes == [4])
    }

    @Test("A wrong list is refused, and changes no row") mutating func refusals() {
        begin(with: [])
        let before = table
        let lists: [[UInt16]] = [Array(4...20), [3], [4, 4], [22], [23]]
        var reasons: [Refusal.Reason?] = []
        for list in lists { reasons.append(apply(Self.assignment([1, 2, 3], list))) }
        #expect(
            reasons == [
                .tooManyNonVoters, .voterAndNonVoter, .duplicateReplicaNode, .nodeOutsidePlacement, .unknownReplica,
            ])
        #expect(table == before)
        let sixteen = apply(Self.assignment([1, 2, 3], Array(4...19)))
        #expect(sixteen == nil)
    }

    @Test("A non-voter that leaves must wipe, and one that changes its role must not") mutating func departures() {
        begin(with: [4, 5])
        let removal = apply(.removeNode(number: 5))
        apply(Self.assignment([1, 2, 4], [3]))
        let group = table.group(2)
        #expect(removal == .nodeStillInGroup)
        #expect(group?.departures == [Departure(node: 5, version: 3, state: .leaving)])
    }

    @Test("The command for voters alone keeps the non-voters") mutating func votersAlone() {
        begin(with: [4])
        apply(.setGroupReplicas(id: 2, replicas: KeyFixture.replicas(1, 2, 6)))
        let group = table.group(2)
        #expect(group?.holderNodes == [1, 2, 6, 4])
    }

    @Test("A non-voter may claim its group, and the claim fences lost non-voters too") mutating func claim() {
        begin(with: [4, 5])
        var claim = GroupClaim(group: 2, replica: KeyFixture.replica(4), lastTerm: 3, highestTerm: 3)
        claim.lost = [GroupClaim.LostReplica(replica: KeyFixture.replica(5), nextStore: .init(repeating: 9, count: 16))]
        let stranger = apply(
            .claimGroup(GroupClaim(group: 2, replica: KeyFixture.replica(6), lastTerm: 3, highestTerm: 3)))
        let own = apply(.claimGroup(claim))
        let group = table.group(2)
        #expect(stranger == .claimantFenced && own == nil)
        #expect(group?.nonVoters == [KeyFixture.replica(4), KeyFixture.replica(5, incarnation: 2)])
    }

    @Test("A former holder may claim its group until it has wiped", arguments: [true, false])
    mutating func claimAfterRelease(hasWiped: Bool) {
        begin(with: [4])
        apply(Self.assignment([1, 2, 3], []))
        apply(.settleGroup(id: 2, version: 3))
        if hasWiped { apply(.confirmWipe(group: 2, node: 4, version: 3)) }
        let claim = GroupClaim(group: 2, replica: KeyFixture.replica(4), lastTerm: 3, highestTerm: 3)
        let refusal = apply(.claimGroup(claim))
        let group = table.group(2)
        #expect(refusal == (hasWiped ? .claimantFenced : nil))
        #expect(group?.departure(of: 4)?.state == (hasWiped ? .wiped : .leaving))
        #expect(group?.previous == (hasWiped ? [] : [1, 2, 3, 4].map { KeyFixture.replica($0) }))
    }

    @Test("The removal of a placement waits for the wipes of its non-voters") mutating func removal() {
        begin(with: [4])
        apply(.removePlacement(KeyFixture.eu, group: 2))
        let group = table.group(2)
        #expect(group?.holders == [])
        #expect(group?.departure(of: 4)?.state == .released)
    }
}
