import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("What a node tells a forgetful directory")
struct AdoptionStepTests {
    static let rows: [Scene.Row] = [
        .init("a known placement", "nothing") { _ in },
        .init("a forgotten placement", "adopts n1 n2 n3") { $0.evidence.directory.groups = [] },
        .init("a forgotten move", "adopts n1 n2 n3") {
            $0.evidence.directory.groups[0].replicas = Scene.replicas(1, 4, 5)
        },
        .init("a replica that a recovery has abandoned", "nothing") { scene in
            scene.evidence.directory.groups[0].replicas = Scene.replicas(1, 4, 5)
            scene.evidence.directory.groups[0].founder = .init(replica: Scene.replicas(4)[0], term: 1000)
        },
        .init("a halted directory", "directoryHalted") { $0.evidence.isDirectoryHalted = true },
        .init("no quorum of the directory", "directoryWithoutQuorum") { $0.groupsWithQuorum = [] },
        .init("a removed holder", "adopts n1 n2, warned") { scene in
            scene.evidence.directory.groups = []
            scene.evidence.directory.nodes[2].isRemoved = true
        },
        .init("no holder in the topology", "adoptionRefused") { scene in
            scene.evidence.directory.groups = []
            scene.evidence.directory.nodes.removeFirst(3)
        },
        .init("a new placement of that name that never worked", "adopts n1 n2 n3, warned") { scene in
            scene.createAgain(withLog: 0)
        },
        .init("a new placement of that name that works", "adoptionRefused") { $0.createAgain(withLog: 1) },
        .init("a new placement of that name with a silent holder", "adoptionRefused") { scene in
            scene.createAgain(withLog: 0)
            scene.answers[ReplicaID(node: 5)] = .silent
        },
    ]

    @Test(arguments: rows)
    func decision(_ row: Scene.Row) throws {
        let scene = try Scene()
        try row.arrange(scene)
        #expect(scene.outcomeOfAdoption == row.expected)
    }
}

extension Scene {
    /// Node 4 has a log of the new group, and node 5 runs without one.
    fileprivate func createAgain(withLog index: UInt64) {
        evidence.directory.groups = [DirectoryGroup(id: 9, placement: Self.name, replicas: Self.replicas(1, 4, 5))]
        answer(4, with: Self.log(index))
        answers[ReplicaID(node: 5)] = .noLog
    }

    fileprivate var outcomeOfAdoption: String {
        do throws(KMSError) {
            guard case .adopt(_, let plan) = try decide(AdoptionStep.next) else { return "nothing" }
            return "adopts \(plan.voters.joined(separator: " "))" + (plan.warnings.isEmpty ? "" : ", warned")
        } catch {
            return error.label
        }
    }
}
