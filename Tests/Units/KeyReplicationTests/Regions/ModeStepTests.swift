import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Testing

@Suite("The steps between a replica and its witness")
struct ModeStepTests {
    /// A change to the scene, and the step that must follow from it.
    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let expected: ModeStep?
        let arrange: @Sendable (inout RegionScene) -> Void

        init(_ name: String, _ expected: ModeStep?, _ arrange: @escaping @Sendable (inout RegionScene) -> Void) {
            testDescription = name
            self.expected = expected
            self.arrange = arrange
        }
    }

    private static let lineage = RegionScene.lineage
    private static let older = WitnessLineage(origin: 5, recovery: 6)
    private static let newer = WitnessLineage(origin: 5, recovery: 8)
    private static let claimed = WitnessLineage(origin: 5, recovery: 7, claim: 9)
    private static let request = AloneRequest(region: RegionScene.own, lineage: lineage)
    private static let begin = ModeStep.begin(.both(term: 4, lineage))
    private static let report = ModeStep.report(.reportBoth(group: 2, term: 4, lineage))

    private static func ask(for term: UInt64) -> ModeStep {
        let command = WitnessCommand.goAlone(
            group: 2, replica: RegionScene.replica.rawValue, term: term, lastLogTerm: 4, lineage)
        return .goAlone(request, asking: command, term: Term(term))
    }

    private func step(in scene: RegionScene) -> ModeStep? {
        ModeStep(
            for: scene.group, in: scene.state, record: scene.record, epochs: scene.epochs, status: scene.status,
            replica: RegionScene.replica)
    }

    static let requests: [Row] = [
        Row("both on record", ask(for: 5)) { _ in },
        Row("its own region on record, in a later term", ask(for: 10)) { $0.witness(.alone(RegionScene.own), term: 9) },
        Row("the other region on record", nil) { $0.witness(.alone(RegionScene.other), term: 4) },
        Row("no failover on record", nil) { $0.witness(.noFailover, term: 3) },
        Row("a log that ends before the last report", nil) { $0.status.lastTerm = Term(2) },
        Row("a log that names an earlier witness", nil) { $0.status.aloneRequest?.lineage = older },
        Row("a log that names a later witness", nil) { $0.status.aloneRequest?.lineage = newer },
    ]

    @Test(arguments: requests)
    func `a replica asks for a term above all that it knows, unless that would be refused`(_ row: Row) throws {
        var scene = try RegionScene()
        scene.status.aloneRequest = Self.request
        row.arrange(&scene)
        #expect(step(in: scene) == row.expected)
    }

    static let reports: [Row] = [
        Row("an ordinary election", nil) { $0.witness(.both, term: 3) },
        Row("no failover on record", report) { _ in },
        Row("a region alone in an earlier term", report) { $0.witness(.alone(RegionScene.other), term: 3) },
        Row("a grant for this very term", .standAgain(Term(5))) { $0.witness(.alone(RegionScene.other), term: 4) },
        Row("a grant that was never used", .standAgain(Term(10))) { $0.witness(.alone(RegionScene.own), term: 9) },
        Row("no commit in the term", nil) { $0.status.hasCommittedInTerm = false },
        Row("a term alone", nil) { $0.status.mode = .alone(RegionScene.own) },
        Row("a status that is older than the rows", nil) { $0.record.mode.term = 5 },
        Row("a region without the epoch key", nil) { scene in
            let receipt = EpochReceipt(replica: RegionScene.replica.rawValue, region: RegionScene.own, digest: [])
            scene.epochs = [Epoch(number: .first, state: .active, keyCheckValue: [], receipts: [receipt], createdAt: 0)]
        },
        Row("a joint change", nil) { $0.status.membership.votersOutgoing = [RegionScene.replica] },
        Row("the sole voter after a recovery", nil) { $0.status.membership = Scene.members(1) },
        Row("a group that has given its regions up", nil) { $0.group.regions = [] },
        Row("a history that a recovery has abandoned", nil) { scene in
            scene.group.replicas = Scene.replicas(1, 3)
            scene.group.founder = DirectoryGroup.Founder(replica: ReplicaID(node: 3).rawValue, term: 9)
        },
        Row("a claim that has come to nothing", .begin(.both(term: 4, claimed))) { scene in
            scene.group.founder = DirectoryGroup.Founder(replica: ReplicaID(node: 2).rawValue, term: 9)
        },
        Row("a region whose voter is fenced", nil) { $0.state.nodes[1].incarnation += 1 },
        Row("rows that name no witness", begin) { $0.record.mode.lineage = nil },
        Row("rows that name an earlier witness", begin) { $0.record.mode.lineage = older },
        Row("rows that name a later witness", nil) { $0.record.mode.lineage = newer },
        Row("rows that say alone", begin) { $0.record.mode.aloneIn = RegionScene.own },
        Row("rows that say alone, in a group without regions", begin) { scene in
            scene.record.mode.aloneIn = RegionScene.own
            scene.status.membership = Scene.members(1, 2, 3)
        },
        Row("an ordinary group", nil) { scene in
            scene.record.mode = ModeRecord()
            scene.group.regions = []
            scene.status.membership = Scene.members(1, 2, 3)
        },
    ]

    @Test(arguments: reports)
    func `a leader reports only what both regions have committed under this witness`(_ row: Row) throws {
        var scene = try RegionScene()
        scene.witness(.noFailover, term: 0)
        row.arrange(&scene)
        #expect(step(in: scene) == row.expected)
    }

    @Test func `a term alone begins with the number of requests for material that were under way`() {
        func logged(_ body: KeyCommand.Body, request: UInt8? = nil) -> LoggedCommand {
            let idempotency = request.map { Idempotency(key: [$0], requestDigest: [1]) }
            let command = ReplicaFixture.command(body, idempotency: idempotency)
            return LoggedCommand(KeyCommandCodec.encode(command), term: Term(2))
        }
        let create = ReplicaFixture.create("eu/acme/orders", id: 1)
        let uncommitted = [
            logged(create, request: 1), logged(create, request: 1), logged(create, request: 2), logged(create),
            logged(.beginMode(.both(term: 2, Self.lineage))), LoggedCommand([0xff], term: Term(2)),
        ]
        let opening = AloneRequest(region: "a", lineage: Self.lineage).opening(of: Term(3), after: uncommitted)
        #expect(opening == .beginMode(.alone(region: "a", term: 3, writesUnderWay: 3)))
    }

    @Test func `a replica's witness is the latest that its rows or the rest of its log name`() throws {
        func logged(_ lineage: WitnessLineage, inTerm term: UInt64) -> LoggedCommand {
            let command = ReplicaFixture.command(.beginMode(.both(term: 2, lineage)))
            return LoggedCommand(KeyCommandCodec.encode(command), term: Term(term))
        }
        let rows = try RegionScene.rows()
        #expect(rows.replica.witnessLineage(after: []) == nil)
        try rows.apply(.beginMode(.both(term: 1, Self.lineage)))
        let unreadable = LoggedCommand([0xff], term: Term(2))
        let tails: [[LoggedCommand]] = [
            [], [unreadable, logged(Self.newer, inTerm: 2)], [logged(Self.older, inTerm: 2)],
            [logged(Self.newer, inTerm: 3)],
        ]
        let found = tails.compactMap { rows.replica.witnessLineage(after: $0) }
        #expect(found == [Self.lineage, Self.newer, Self.lineage, Self.lineage])
    }
}
