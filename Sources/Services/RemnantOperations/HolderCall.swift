import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft
import ServiceCore

/// A node that asks about one of its remnants, as its certificate names it.
struct RemnantOwner: Sendable {
    let name: String
    let number: UInt16
    let region: String
}

/// A call from a node with a remnant to a holder of its placement, which may be the same node.
struct HolderCall: Sendable {
    let service: PeerService
    let answer: @Sendable (_ question: [UInt8], RemnantOwner, NodeCore) async throws -> [UInt8]

    func serve(at core: NodeCore) {
        core.cluster.network.serve(service) { [weak core] peer, body in
            guard let core else { throw KMSError(.overloaded, "the node is shutting down") }
            let owner = RemnantOwner(name: peer.name, number: peer.replica.node, region: peer.region)
            return try await answer(body, owner, core)
        }
    }

    func ask(_ holder: ReplicaID, _ question: [UInt8], from core: NodeCore) async throws -> [UInt8] {
        guard holder == core.cluster.replica else {
            return try await core.cluster.network.call(service, on: holder, body: question, timeout: .seconds(5))
        }
        return try await answer(
            question, RemnantOwner(name: core.node, number: holder.node, region: core.region.name), core)
    }
}

extension NodeCore {
    /// The holders that may be asked now, beginning with this node. A fenced node keeps everything as it is.
    /// `jurisdictions` are those of the remnant, if the question tells anything of its rows.
    func judges(of placement: PlacementName, under jurisdictions: [String]?) -> [ReplicaID] {
        let state = directory.state
        guard cluster.fence == nil, let present = state.placement(placement) else { return [] }
        let judges = state.judges(ofRemnantOf: placement, under: jurisdictions ?? present.allowedJurisdictions)
        return judges.filter { $0 == cluster.replica } + judges.filter(cluster.network.isConnected(to:))
    }

    /// This node's replica, after a quorum has confirmed it.
    func confirmedRuntime(of name: PlacementName) async throws(KMSError) -> PlacementRuntime {
        guard let runtime = placements[name], !runtime.status.isStopped, runtime.status.leader != .none else {
            throw KMSError(.stale, "placement \(name) does not work on this node")
        }
        try await cluster.quorumRead(of: runtime.group)
        return runtime
    }

    /// Makes the placement's receipts wait for a remnant. A node outside the placement cannot put one on its record.
    func note(_ remnant: MergeSource, of owner: RemnantOwner, at runtime: PlacementRuntime) async throws(KMSError) {
        guard runtime.view.featureLevel >= FeatureLevel.markedHistories,
            locks.permit(region: owner.region, toHold: runtime, by: .receive, in: directory.state),
            !runtime.view.hasRecorded(remnant, ofNode: owner.number)
        else { return }
        let note = HistoryCommand.noteRemnant(remnant, node: owner.number, region: owner.region)
        try await proposer.proposeOnce(.backup(.history(note)), at: runtime)
    }
}

extension PeerBodyReader {
    /// The ID of one of this node's remnants.
    mutating func remnant(at node: String) throws(KMSError) -> SourceName {
        guard let name = SourceName("\(node)/\(try text(limit: 32))") else { throw Self.malformed }
        return name
    }
}
