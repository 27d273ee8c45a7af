import InMemoryTables
import KeyModel
import Sovereignty
import Testing

/// Nodes 1 and 2 are in aws, 3 and 4 in gcp, and 5 in azure, each in a region of its own.
@Suite("Placements that survive the loss of a cloud")
struct CloudSurvivalTests {
    private static let regions = ["aws", "aws", "gcp", "gcp", "azure"].enumerated().map { region($0 + 1, in: $1) }

    private var table = InMemoryDirectoryTable()

    private static func region(_ number: Int, in cloud: String) -> Region {
        Region(name: "r\(number)", cloud: cloud, jurisdictions: ["EU"])
    }

    private static func rule(_ goal: FailureDomain, replicas: Int = 3, version: UInt64 = 1) -> Placement {
        Placement(
            name: KeyFixture.eu, version: version, allowedJurisdictions: ["EU"], replicas: replicas, survive: goal)
    }

    private mutating func refusal(of body: DirectoryCommand.Body) -> Refusal? {
        let header = CommandHeader(proposedAt: 5, principal: "spiffe://d/operator/ann")
        let outcome = DirectoryStateMachine.apply(DirectoryCommand(body, header: header), at: (1, 1), to: &table)
        return if case .rejected(let refusal) = outcome { refusal } else { nil }
    }

    private mutating func play(_ steps: [(body: DirectoryCommand.Body, reason: Refusal.Reason?)]) {
        for (position, step) in steps.enumerated() {
            let before = table
            let reason = refusal(of: step.body)?.reason
            #expect(reason == step.reason, "step \(position): \(step.body)")
            #expect(reason == nil || table == before, "step \(position) was refused, and has changed rows")
        }
    }

    private static func group(on nodes: UInt16...) -> DirectoryCommand.Body {
        DirectoryTests.group(2, replicas: nodes.map { KeyFixture.replica($0) })
    }

    private static func move(to nodes: UInt16...) -> DirectoryCommand.Body {
        .setGroupReplicas(id: 2, replicas: nodes.map { KeyFixture.replica($0) })
    }

    private static let upgrade = DirectoryCommand.Body.raiseFeatureLevel(FeatureLevel.cloudSurvival)

    init() {
        let nodes = (1...5).map { DirectoryTests.node($0, region: "r\($0)") }
        _ = refusal(
            of: .bootstrap(
                cluster: [UInt8](repeating: 7, count: 16), regions: Self.regions, nodes: nodes,
                operators: ["spiffe://d/operator/*"]))
    }

    @Test("Each goal covers the smaller ones") func order() {
        let covered = FailureDomain.allCases.map { goal in FailureDomain.allCases.filter(goal.covers) }
        #expect(covered == [[.node], [.node, .region], [.node, .region, .cloud]])
    }

    @Test("The goal requires feature level 5, enough clouds, and a group that is spread over them")
    mutating func creation() {
        play([
            (.raiseFeatureLevel(4), nil), (.putPlacement(Self.rule(.cloud)), .upgradeNotFinished), (Self.upgrade, nil),
            (.putRegion(Self.region(5, in: "gcp")), nil), (.putPlacement(Self.rule(.cloud)), .invalidPlacement),
            (.putRegion(Self.region(5, in: "azure")), nil), (.putPlacement(Self.rule(.cloud)), nil),
            (Self.group(on: 1, 2, 3), .cloudHoldsTooMany), (Self.group(on: 1, 3, 5), nil),
            (Self.move(to: 1, 3, 4), .cloudHoldsTooMany), (Self.move(to: 1, 2, 3, 4, 5), nil),
        ])
    }

    @Test("The goal rises only after the replicas have arrived, and falls at once") mutating func changeOfGoal() {
        play([
            (Self.upgrade, nil), (.putPlacement(Self.rule(.region)), nil), (Self.group(on: 1, 2, 3), nil),
            (.putPlacement(Self.rule(.cloud)), .cloudHoldsTooMany), (Self.move(to: 1, 3, 5), nil),
            (.putPlacement(Self.rule(.cloud)), .replicasStillMoving), (.settleGroup(id: 2, version: 2), nil),
            (.putPlacement(Self.rule(.cloud)), nil), (Self.move(to: 1, 3, 4), .cloudHoldsTooMany),
            (.putPlacement(Self.rule(.node)), nil), (Self.move(to: 1, 3, 4), nil),
        ])
    }

    @Test("Of two changes that are each harmless alone, the second is refused") mutating func rivals() {
        play([
            (Self.upgrade, nil), (.putPlacement(Self.rule(.cloud)), nil), (Self.group(on: 1, 3, 5), nil),
            (.putRegion(Self.region(1, in: "ovh")), nil), (.putRegion(Self.region(3, in: "ovh")), .cloudChangeRefused),
            (.putRegion(Self.region(4, in: "azure")), nil), (Self.move(to: 1, 4, 5), .cloudHoldsTooMany),
        ])
    }

    @Test("A region whose node is leaving keeps its cloud until the move is over") mutating func duringMove() {
        play([
            (Self.upgrade, nil), (.putPlacement(Self.rule(.cloud)), nil), (Self.group(on: 1, 3, 5), nil),
            (Self.move(to: 2, 3, 5), nil), (.putRegion(Self.region(1, in: "gcp")), .cloudChangeRefused),
            (.putRegion(Self.region(4, in: "aws")), nil), (.settleGroup(id: 2, version: 2), nil),
            (.putRegion(Self.region(1, in: "gcp")), nil),
        ])
    }

    @Test("A region whose node gives up its vote keeps its cloud until the move is over")
    mutating func duringDemotion() {
        let demotion = DirectoryCommand.Body.setGroupHolders(
            id: 2, voters: [2, 3, 5].map { KeyFixture.replica($0) }, nonVoters: [KeyFixture.replica(1)])
        play([
            (Self.upgrade, nil), (.putPlacement(Self.rule(.cloud)), nil), (Self.group(on: 1, 3, 5), nil),
            (demotion, nil), (.putRegion(Self.region(1, in: "gcp")), .cloudChangeRefused),
            (.settleGroup(id: 2, version: 2), nil), (.putRegion(Self.region(1, in: "gcp")), nil),
        ])
    }

    @Test("From level 5 a new cloud gives the rule a new version, with which its group copies the regions")
    mutating func newVersion() {
        play([(.putPlacement(Self.rule(.region)), nil), (.putRegion(Self.region(1, in: "ovh")), nil)])
        #expect(table.placement(KeyFixture.eu)?.version == 1)
        play([(Self.upgrade, nil), (.putRegion(Self.region(1, in: "aws")), nil)])
        play([(.putRegion(Self.region(1, in: "aws")), nil)])
        #expect(table.placement(KeyFixture.eu)?.version == 2)
    }

    private static func placementGroup(_ goal: FailureDomain) -> KeyFixture {
        var group = KeyFixture(initialized: false)
        let holders = (1...3).map { KeyFixture.holder($0, region: "r\($0)") }
        #expect(group.apply(.initialize(placement: rule(goal), regions: regions, holders: holders)) == .accepted)
        return group
    }

    @Test("A majority in one cloud activates no epoch", arguments: FailureDomain.allCases)
    func epochKey(goal: FailureDomain) {
        var group = Self.placementGroup(goal)
        group.activateEpoch(1)
        let refusal = group.apply(.activateEpoch(.first)).refusal
        #expect(refusal?.message.contains("in one cloud only") == (goal == .cloud ? true : nil))
        _ = group.apply(.recordReceipt(.first, replica: KeyFixture.replica(3), digest: [7]))
        #expect(group.apply(.activateEpoch(.first)).refusal == nil)
    }

    @Test("A group takes the goal only at feature level 5") func levelOfGroup() {
        var group = Self.placementGroup(.region)
        let update = KeyCommand.Body.updatePlacement(Self.rule(.cloud, version: 2), regions: Self.regions)
        #expect(group.apply(update).refusal?.reason == .upgradeRequired)
        _ = group.apply(.raiseFeatureLevel(FeatureLevel.cloudSurvival))
        #expect(group.apply(update) == .accepted)
    }
}
