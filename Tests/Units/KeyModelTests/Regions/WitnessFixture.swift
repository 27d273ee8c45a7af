import InMemoryTables
import KeyModel
import Raft
import Sovereignty
import Testing

/// A directory to play commands on. Nodes 1 and 4 are in region a, 2 and 5 in b, and 6 in c. Node 3 is abroad, in w.
struct WitnessFixture {
    typealias Step = (body: DirectoryCommand.Body, reason: Refusal.Reason?)

    static let regions = [
        region("a", in: "aws"), region("b", in: "gcp"), region("c", in: "azure"),
        Region(name: "w", cloud: "ovh", jurisdictions: ["US"]),
    ]
    /// The directory's lineage until its first recovery.
    static let lineage = WitnessLineage(origin: 5, recovery: 0)
    static let upgrade = DirectoryCommand.Body.raiseFeatureLevel(FeatureLevel.twoRegions)

    var table = InMemoryDirectoryTable()
    var now: Int64 = 5

    /// It has only nodes and regions.
    init() {
        let places = ["a", "b", "w", "a", "b", "c"]
        let nodes = places.indices.map { DirectoryTests.node(UInt16($0 + 1), region: places[$0]) }
        let bootstrap = DirectoryCommand.Body.bootstrap(
            cluster: [UInt8](repeating: 7, count: 16), regions: Self.regions, nodes: nodes,
            operators: ["spiffe://d/operator/*"])
        play([(bootstrap, nil)])
    }

    /// Nodes 1 to 3 are the witness of group 2, which is on the nodes 1 and 2 and has reported nothing.
    static func withGroup() -> WitnessFixture {
        var fixture = WitnessFixture()
        fixture.play([
            (upgrade, nil), (.setVoters([1, 2, 3]), nil), (.putPlacement(rule()), nil), (found(on: 1, 2), nil),
        ])
        return fixture
    }

    var group: DirectoryGroup? { table.group(2) }

    mutating func play(_ steps: [Step], sourceLocation: SourceLocation = #_sourceLocation) {
        let header = CommandHeader(proposedAt: now, principal: "node/n1")
        for (position, step) in steps.enumerated() {
            let before = table.groups()
            var reason: Refusal.Reason?
            let outcome = DirectoryStateMachine.apply(
                DirectoryCommand(step.body, header: header), at: (1, 1), to: &table)
            if case .rejected(let refusal) = outcome { reason = refusal.reason }
            let areGroupsKept = table.groups() == before
            #expect(reason == step.reason, "step \(position): \(step.body)", sourceLocation: sourceLocation)
            #expect(reason == nil || areGroupsKept, "step \(position) has changed rows", sourceLocation: sourceLocation)
        }
    }

    // MARK: Commands

    static func region(_ name: String, in cloud: String) -> Region {
        Region(name: name, cloud: cloud, jurisdictions: ["EU"])
    }

    static func rule(replicas: Int = 2, in regions: [String] = ["a", "b"], survive: FailureDomain = .region)
        -> Placement
    {
        var rule = Placement(name: KeyFixture.eu, allowedJurisdictions: ["EU"], replicas: replicas, survive: survive)
        rule.regions = regions
        return rule
    }

    static func found(on nodes: UInt16...) -> DirectoryCommand.Body {
        DirectoryTests.group(2, replicas: nodes.map { KeyFixture.replica($0) })
    }

    static func move(to nodes: UInt16...) -> DirectoryCommand.Body {
        .setGroupReplicas(id: 2, replicas: nodes.map { KeyFixture.replica($0) })
    }

    /// Without `last`, the replica's log ends in the term before.
    static func alone(
        _ node: UInt16, incarnation: UInt16 = 1, term: UInt64, last: UInt64? = nil,
        under lineage: WitnessLineage = WitnessFixture.lineage
    ) -> DirectoryCommand.Body {
        let replica = KeyFixture.replica(node, incarnation: incarnation)
        return .witness(.goAlone(group: 2, replica: replica, term: term, lastLogTerm: last ?? term - 1, lineage))
    }

    static func both(_ term: UInt64, under lineage: WitnessLineage = WitnessFixture.lineage) -> DirectoryCommand.Body {
        .witness(.reportBoth(group: 2, term: term, lineage))
    }
}
