import ClientAPI
package import FederationHarness
import LocalDeployment
import NIOCore
import Raft
import Storage
import TestSupport

/// Reads the digests of replicas' rows from their stores.
extension FederationUnderTest {
    package func replicaDigests() async throws -> [RunRecord.ReplicaDigest] {
        // The nodes are stopped next, and these loads need them to count their keys.
        await proxies.finishLoads()
        await finishCaches()
        let placements = scenario.changes.compactMap { change in
            switch change {
            case .restore(let placement, _), .recover(let placement): placement
            default: nil
            }
        }
        var digests: [RunRecord.ReplicaDigest] = []
        for placement in Set(placements).sorted() {
            // A copy of a store that is being written may not open, and nodes append entries without any load.
            digests += try await retrying("the replicas of \(placement) cannot be compared", for: .seconds(30)) {
                try await replicaDigests(of: placement)
            }
        }
        return digests
    }

    /// Throws unless all holders have applied the same entries, and at least those that were committed before.
    private func replicaDigests(of placement: String) async throws -> [RunRecord.ReplicaDigest] {
        let leader = try await statusClient.leader(of: placement)
        let groups = try await statusClient.status(of: leader.node, timeout: .seconds(2))?.groups
        guard let commit = groups?.first(where: { $0.id == leader.number })?.commit else {
            throw TestFailure(leader.node, "does not answer")
        }
        var digests: [RunRecord.ReplicaDigest] = []
        for node in nodes(of: placement) {
            let data = federation.layout.node(node).dataPath
            let copy = "\(folder)/\(node)-rows"
            let digest = try await blocking {
                try PlacementMaterial.copy(data, to: copy)
                return try Self.digest(of: placement, group: GroupID(leader.number), at: node, in: "\(copy)/store")
            }
            digests.append(digest)
        }
        let applied = digests.map(\.applied)
        guard Set(applied).count == 1, applied[0] >= commit else {
            throw TestFailure("they have applied \(applied) of \(commit) entries")
        }
        clock.tell(.note, "the replicas of \(placement) are compared at entry \(applied[0])", nodes: [])
        return digests
    }

    /// Hashes every row. Blocks.
    private static func digest(
        of placement: String, group: GroupID, at node: String, in path: String
    ) throws -> RunRecord.ReplicaDigest {
        var options = RocksDBStoreOptions()
        options.inspects = true
        let store = try RocksDBStore(path: path, options: options)
        defer { store.close() }
        guard let stored = try store.groups().first(where: { $0.group == group }) else {
            throw TestFailure(node, "has no replica of \(placement)")
        }
        return RunRecord.ReplicaDigest(
            placement: placement, node: node, applied: stored.applied.index.rawValue,
            digest: try store.recomputeDigest(of: group))
    }
}
