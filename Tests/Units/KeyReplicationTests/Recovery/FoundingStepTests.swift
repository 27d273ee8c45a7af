import Cluster
import KeyModel
import KeyReplication
import Raft
import Testing

/// All three holders are empty, and the backup ends at entry 50 of term 3.
@Suite("How a restore gets its group")
struct FoundingStepTests {
    private static let backup = Scene.log(50).position

    private let scene: Scene

    init() throws {
        scene = try Scene()
        scene.evidence.own?.isEmpty = true
        for node in [2, 3] { scene.answer(node, with: Scene.log(0)) }
    }

    static let rows: [Scene.Row] = [
        .init("all are empty", "claims beyond term 3") { _ in },
        .init("a directory without claims", "founds") { $0.evidence.directory.cluster?.featureLevel = 4 },
        .init("a directory without backups", "upgradeRequired") { $0.evidence.directory.cluster?.featureLevel = 3 },
        .init("no quorum of the directory", "directoryWithoutQuorum") { $0.groupsWithQuorum = [] },
        .init("a silent holder", "nodeUnreachable") { $0.answers[ReplicaID(node: 3)] = .silent },
        .init("a survivor that is behind", "survivorExists, backup ahead") { $0.answer(2, with: Scene.log(49)) },
        .init("a survivor that is not behind", "survivorExists") { $0.answer(2, with: Scene.log(50)) },
        .init("a leader", "generationConflict") { $0.answer(2, with: Scene.log(1, isLeader: true)) },
        .init("a silent former voter", "nodeUnreachable") {
            $0.evidence.directory.groups[0].previous = Scene.replicas(4)
        },
        .init("a silent non-voter", "nodeUnreachable") {
            $0.evidence.directory.groups[0].nonVoters = Scene.replicas(4)
        },
        .init("a non-voter that was given up", "claims beyond term 3") { scene in
            scene.evidence.directory.nodes[3] = Scene.node(4, incarnation: 2, hasJoined: false)
            scene.evidence.directory.groups[0].nonVoters = [scene.evidence.directory.nodes[3].replica]
        },
        .init("at a non-voter", "invalidRequest") { $0.evidence.directory.groups[0].nonVoters = Scene.replicas(1) },
        .init("another holder has claimed the group", "refused") { scene in
            scene.evidence.directory.groups[0].founder = .init(replica: Scene.replicas(2)[0], term: 1000)
        },
        .init("a working group", "uses the group") { scene in
            scene.evidence.own?.isEmpty = false
            scene.groupsWithQuorum.append(Scene.group)
        },
        .init("this node has keys and no majority", "survivorExists") { $0.evidence.own?.isEmpty = false },
        .init("this node has no keys and no majority", "noLeader") { scene in
            scene.evidence.own?.isEmpty = false
            scene.evidence.placement?.view = KeyView()
        },
    ]

    @Test(arguments: rows)
    func decision(_ row: Scene.Row) throws {
        try row.arrange(scene)
        let outcome = outcome()
        #expect(outcome == row.expected)
    }

    @Test func `begins beyond the granted term, or else beyond the backup's`() throws {
        let terms = [try start(granted: Term(2000)).term, try start(granted: nil).term]
        #expect(terms == [Term(2000), Term(3)])
    }

    @Test func `yields to another founder only without a claim`() throws {
        var founding = Scene.log(0)
        founding.isFounding = true
        scene.answer(2, with: founding)
        _ = try start(granted: Term(2000))
        #expect(throws: KMSError.self) { try start(granted: nil) }
    }

    @Test func `asks the others again after the claim`() {
        scene.answer(2, with: Scene.log(1))
        #expect(throws: KMSError.self) { try start(granted: Term(2000)) }
    }

    private func start(granted: Term?) throws -> HistoryStart {
        try scene.decide { evidence throws(KMSError) in
            try FoundingStep.start(for: Self.backup, of: Scene.name, granted: granted, given: evidence)
        }
    }

    private func outcome() -> String {
        do throws(KMSError) {
            let step = try scene.decide { evidence throws(KMSError) in
                try FoundingStep.next(for: Self.backup, of: Scene.name, given: evidence)
            }
            guard case .found(let claim) = step else { return "uses the group" }
            return claim.map { "claims beyond term \($0.highestTerm)" } ?? "founds"
        } catch {
            let isBackupAhead = error.reason == .survivorExists(Scene.name, isBackupAhead: true)
            return error.label + (isBackupAhead ? ", backup ahead" : "")
        }
    }
}
