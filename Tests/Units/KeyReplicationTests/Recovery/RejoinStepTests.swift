import Cluster
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("How a node is readmitted")
struct RejoinStepTests {
    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let node: DirectoryNode
        let keepsStores: Bool
        let disks: KnownDisks
        /// The new incarnations, with `old` for the one on the store `old`, or the refusal.
        let expected: String

        init(_ name: String, _ node: DirectoryNode, keeps: Bool, _ disks: KnownDisks, _ expected: String) {
            testDescription = name
            self.node = node
            keepsStores = keeps
            self.disks = disks
            self.expected = expected
        }
    }

    private static let old: [UInt8] = [2, 1]
    private static let inService = Scene.node(2)
    private static let fenced = Scene.node(2, incarnation: 2, hasJoined: false)
    private static let met = KnownDisks(former: [old])

    private static var returning: DirectoryNode {
        var node = Scene.node(2, incarnation: 3, hasJoined: false)
        node.storeID = old
        return node
    }

    private static func abandoned(as incarnation: UInt16) -> KnownDisks {
        KnownDisks(abandoned: RejoinOffer(incarnation: incarnation, store: old), former: [old])
    }

    /// The node that is asked has met another disk only.
    private static func told(_ incarnation: UInt16) -> KnownDisks {
        var disks = KnownDisks(former: [[7]], presented: [7])
        disks.fenced = FencedDisk(incarnation: incarnation, store: old, firstLineage: 0)
        return disks
    }

    private static var backOnOld: KnownDisks {
        var disks = KnownDisks(former: [old], presented: old)
        disks.replaced = old
        return disks
    }

    static let rows = [
        Row("an earlier disk after another has joined", Scene.node(2, incarnation: 2), keeps: true, backOnOld, "3 old"),
        Row("a node that has fenced itself", inService, keeps: true, told(1), "2, 3 old"),
        Row("its own word on a disk that was never met", fenced, keeps: true, told(1), "3 old"),
        Row("its own word after another disk has joined", Scene.node(2, incarnation: 4), keeps: true, told(1), "5 old"),
        Row("its own word on a higher incarnation", fenced, keeps: true, told(4), "3, 4, 5 old"),
        Row("its own word again", returning, keeps: true, told(1), ""),
        Row("its own word on the offered incarnation", returning, keeps: true, told(3), "4, 5 old"),
        Row("a lost disk", inService, keeps: false, met, "2"),
        Row("an empty disk again", fenced, keeps: false, met, ""),
        Row("an empty disk in place of the stores", returning, keeps: false, met, "4"),
        Row("the last incarnation", Scene.node(2, incarnation: .max), keeps: false, met, "quotaExceeded"),
        Row("the stores of a fenced node", fenced, keeps: true, met, "3 old"),
        Row("the stores again", returning, keeps: true, met, ""),
        Row("the stores of a node in service", inService, keeps: true, met, "nodeNotFenced"),
        Row("stores that were never met", fenced, keeps: true, KnownDisks(), "diskUnknown"),
        Row("a node on an unknown disk", fenced, keeps: true, KnownDisks(former: [old], presented: [7]), "diskUnknown"),
        Row("a learner of a forgotten recovery", inService, keeps: true, abandoned(as: 1), "2, 3 old"),
        Row("a disk with a higher incarnation", fenced, keeps: true, abandoned(as: 4), "3, 4, 5 old"),
        Row("a disk with the offered incarnation", fenced, keeps: true, abandoned(as: 2), "3 old"),
    ]

    @Test(arguments: rows)
    func decision(_ row: Row) {
        #expect(Self.outcome(of: row, isConnected: false) == row.expected)
        #expect(Self.outcome(of: row, isConnected: true) == "nodeStillRunning")
    }

    @Test func `a disk of another setup cannot rejoin`() {
        let (store, lost) = ([UInt8](repeating: 1, count: 16), [UInt8](repeating: 2, count: 16))
        var cluster = ClusterRecord(cluster: [7], operators: [], nextGroup: 3, clock: 1, featureLevel: 5)
        cluster.firstLineage = 9
        cluster.lostStores = [lost]
        let isAccepted = { [cluster] (store: [UInt8], lineage: UInt64, known: [[UInt8]]) -> Bool in
            let disk = FencedDisk(incarnation: 1, store: store, firstLineage: lineage)
            return (try? disk.check(of: Self.fenced, in: cluster, among: KnownDisks(former: known))) != nil
        }
        let accepted = [isAccepted(store, 9, []), isAccepted(store, 0, []), isAccepted(store, 8, [store])]
        let refused = [isAccepted(store, 8, []), isAccepted(lost, 9, [lost]), isAccepted([1], 9, [])]
        #expect(accepted == [true, true, true] && refused == [false, false, false])
    }

    @Test func `takes the place of its former incarnation in every group`() throws {
        var state = try Scene().evidence.directory
        state.groups.append(DirectoryGroup(id: 3, placement: Scene.name, replicas: Scene.replicas(3, 4, 5)))
        let replicas = [Scene.replicas(1)[0], Self.fenced.replica, Scene.replicas(3)[0]]
        #expect(state.commandsToReassign(Self.fenced) == [.setGroupReplicas(id: 2, replicas: replicas)])
    }

    private static func outcome(of row: Row, isConnected: Bool) -> String {
        do throws(KMSError) {
            let steps = try RejoinStep.all(
                for: row.node, keepingStores: row.keepsStores, disks: row.disks, seenBy: "n1", isConnected: isConnected)
            var node = row.node
            var words: [String] = []
            for step in steps {
                node = try step.entry(after: node) { [0] }
                words.append("\(node.incarnation)" + (node.storeID == old ? " old" : ""))
            }
            return words.joined(separator: ", ")
        } catch {
            return error.label
        }
    }
}
