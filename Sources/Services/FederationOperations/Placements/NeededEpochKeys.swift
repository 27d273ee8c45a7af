import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a placement's leader for the check values of the epoch keys that its rows need.
    package static let neededEpochKeys = PeerService(rawValue: 25)
}

/// Tells a node which epoch keys must outlast its kept replica. It may have their only copy, and the group may have
/// its receipts for them.
enum NeededEpochKeys {
    /// Their check values; nil unless the replica answers and leads the group.
    static func ask(_ replica: ReplicaID, about group: DirectoryGroup, from core: NodeCore) async -> [[UInt8]]? {
        let body = PeerBodyWriter(group.placement, numbers: [group.id]).bytes
        let answer = try? await core.cluster.network.call(
            .neededEpochKeys, on: replica, body: body, timeout: .seconds(2))
        guard let answer, var reader = try? PeerBodyReader(answer), let count = try? reader.number(),
            count <= answer.count
        else { return nil }
        return try? (0..<count).map { _ in try reader.field(limit: 64) }
    }

    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.neededEpochKeys) { [weak core] peer, body in
            guard let core else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await answer(body, to: peer, at: core)
        }
    }

    private static func answer(_ bytes: [UInt8], to peer: PeerIdentity, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let group = GroupID(try reader.number())
        try reader.finish()
        guard let runtime = core.placements[name], runtime.group == group, runtime.status.isLeader,
            runtime.view.damage == nil
        else { throw KMSError(.stale, "this node does not lead placement \(name)") }
        guard core.locks.permit(region: peer.region, toHold: runtime, by: .send, in: core.directory.state) else {
            throw KMSError(.sovereigntyViolation, "region \(peer.region) is outside placement \(name)")
        }
        try await core.cluster.quorumRead(of: group)
        let needed = runtime.view.neededCheckValues
        var writer = PeerBodyWriter(numbers: [UInt64(needed.count)])
        for checkValue in needed { writer.field(checkValue) }
        return writer.bytes
    }
}
