import Cluster
import Glibc
import Peering
import Raft
import Storage
import Synchronization
import Testing

@Suite("Several shards in a node", .timeLimit(.minutes(2)))
struct ShardSetTests {
    private final class Shared: Sendable {
        let nodes = Mutex<[ReplicaID: ClusterNode]>([:])
        let watched = Mutex<Set<GroupID>>([])
    }

    /// Node `number` has that many shards.
    private func node(_ number: UInt16, _ shared: Shared) throws -> ClusterNode {
        let identity = StoreIdentity(
            cluster: [1], node: number, incarnation: 1, store: Array(repeating: UInt8(number), count: 16))
        let store = InMemoryStore()
        try store.initialize(identity)
        var configuration = ShardConfiguration(replica: identity.replica, seed: UInt64(number), session: 1)
        configuration.threads = Int(number)
        let peer = PeerIdentity(name: "n\(number)", region: "r", replica: identity.replica)
        let node = try ClusterNode(
            configuration: configuration, store: store,
            network: TestNetwork { frames, receiver in shared.nodes.withLock { $0[receiver] }?.peer(peer, sent: frames)
            },
            machineFor: { _ throws(ClusterError) in throw ClusterError.refused("the store is empty") },
            observer: { _ in }, fatal: { preconditionFailure("the store failed: \($0)") })
        shared.nodes.withLock { $0[identity.replica] = node }
        return node
    }

    @Test("Nodes with one, two and three shards replicate every group, and tell their watchers")
    func replicates() async throws {
        let shared = Shared()
        let nodes = try (1...3).map { try node($0, shared) }
        let groups = (1...6).map { GroupID($0) }
        for node in nodes { node.start() }
        defer {
            for node in nodes { node.stop() }
            shared.nodes.withLock { $0 = [:] }
        }
        for node in nodes {
            for group in groups {
                let specification = GroupSpecification(group: group, membership: .init(voters: nodes.map(\.replica)))
                _ = try await node.createGroup(specification, machine: NotesMachine())
            }
        }
        for group in groups {
            for node in nodes { _ = try await node.barrier(group, timeout: .seconds(60)) }
        }
        nodes[2].watch { group in if let group { shared.watched.withLock { _ = $0.insert(group) } } }
        for (place, group) in groups.enumerated() {
            let payloads = (1...3).map { Array("key=\($0)".utf8) }
            let outcomes = await nodes[place % 3].propose(payloads, to: group, timeout: .seconds(30))
            #expect(try outcomes.map { try $0.get().outcome as? [UInt8] } == [[], Array("1".utf8), Array("2".utf8)])
        }
        for node in nodes {
            var threads: Set<pthread_t> = []
            for group in groups {
                _ = try await node.barrier(group, timeout: .seconds(30))
                let (value, thread) = await node.inspect(group) {
                    (try? $0.table(of: group).value(for: Array("key".utf8)), pthread_self())
                }
                #expect(value == Array("3".utf8))
                threads.insert(thread)
            }
            #expect(threads.count == Int(node.replica.node))
            #expect(await node.statuses().map(\.group) == groups)
        }
        #expect(shared.watched.withLock { $0 } == Set(groups))
    }
}
