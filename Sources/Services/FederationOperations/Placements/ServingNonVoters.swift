import Cluster
package import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore
import Sovereignty

extension PeerService {
    /// Asks a holder which non-voters of a placement have the epoch keys in use. The answer names only replicas.
    package static let servingNonVoters = PeerService(rawValue: 48)
}

/// Which non-voters of a group can serve. Only the group's rows say so, so other nodes have to ask a holder. The
/// question needs no quorum, and so does not wake an idle group.
package enum ServingNonVoters {
    /// By this node's rows, or else by those of a holder. Nil if no holder says.
    static func ask(about group: DirectoryGroup, from core: NodeCore) async -> [UInt64]? {
        if let runtime = core.placements[group.placement] { return runtime.view.servingNonVoters }
        let network = core.cluster.network
        let body = PeerBodyWriter(group.placement).bytes
        for holder in group.holders.map({ ReplicaID($0) }).filter({ network.isConnected(to: $0) }).prefix(3) {
            guard let bytes = try? await network.call(.servingNonVoters, on: holder, body: body, timeout: .seconds(1)),
                let replicas = try? decode(bytes)
            else { continue }
            return replicas
        }
        return nil
    }

    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.servingNonVoters) { [weak core] _, body in
            var reader = try PeerBodyReader(body)
            let name = try PlacementName(try reader.text(limit: 64))
            try reader.finish()
            guard let view = core?.placements[name]?.view, view.placement != nil else {
                throw KMSError(.stale, "placement \(name) does not work on this node")
            }
            let replicas = view.servingNonVoters
            return PeerBodyWriter(numbers: [UInt64(replicas.count)] + replicas).bytes
        }
    }

    /// Reads a holder's answer.
    package static func decode(_ bytes: [UInt8]) throws(KMSError) -> [UInt64] {
        var reader = try PeerBodyReader(bytes)
        let count = try reader.number()
        guard count <= UInt64(PlacementLimits.nonVoters) else { throw PeerBodyReader.malformed }
        var replicas: [UInt64] = []
        for _ in 0..<count { replicas.append(try reader.number()) }
        try reader.finish()
        return replicas
    }
}
