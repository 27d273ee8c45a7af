package import Cluster
package import KeyModel
package import KeyReplication
import Peering
import Raft

/// Holds this node and its peers to what the directory says of their incarnations.
package final class NodeFence: Sendable {
    /// The name of this node.
    package let node: String
    private let cluster: ClusterNode
    private let directory: DirectoryView

    /// Call before the network starts, so that no peer is judged without the directory.
    package init(node: String, cluster: ClusterNode, directory: DirectoryView) {
        self.node = node
        self.cluster = cluster
        self.directory = directory
        var knowledge = PeerDiskRegistry.Directory { number in
            // A node that is only announced brings a store of its own.
            guard let entry = directory.state.node(number), !entry.storeID.isEmpty else { return nil }
            return PeerDiskRegistry.Entry(
                offer: RejoinOffer(incarnation: entry.incarnation, store: entry.storeID),
                isTaken: entry.incarnation == 1 || entry.hasJoined)
        }
        knowledge.isSuperseded = { directory.state.cluster?.lostStores.contains($0) ?? false }
        knowledge.lineage = { directory.state.cluster.map { ($0.firstLineage, $0.lineage, $0.recoveries) } }
        knowledge.removedNode = { name in
            let state = directory.state
            return state.nodes.last { $0.isRemoved && $0.name == name }?.number
        }
        knowledge.isConfirmed = { [weak cluster] in
            let isFresh = cluster?.freshness(of: GroupID.directory).map { $0 < .seconds(1) } ?? false
            return isFresh && directory.state.cluster?.featureLevel ?? 0 >= FeatureLevel.safeRestores
        }
        cluster.peerDisks.consult(knowledge)
    }

    /// What callers of a fenced node are told; nil for a node in service.
    package var refusal: KMSError? {
        cluster.fence.map {
            KMSError(reason: .nodeFenced(node: node, canReturn: canReturn), "node \(node) serves nothing (\($0))")
        }
    }

    /// Whether this node, once it is fenced, can rejoin with the disk that it has.
    package var canReturn: Bool {
        switch cluster.fence.flatMap(DiskRefusal.init)?.cause {
        case .removed, .superseded: false
        default: true
        }
    }

    /// What a caller is told who knows this incarnation of the node; nil unless that is a later one. A caller's word
    /// stops only their own call.
    package func refusal(byLineage lineage: UInt64, incarnation: UInt32) -> KMSError? {
        guard incarnation > cluster.replica.incarnation, directory.state.cluster?.lineage == lineage else { return nil }
        return KMSError(.stale, "node \(node) runs on a disk that the federation has replaced: run `claviger doctor`")
    }

    /// Works until cancelled.
    package func run() async {
        var judged: Standing?
        await cluster.watchDirectory().run(pause: .milliseconds(20)) { _ in
            let state = directory.state
            let standing = Standing(state)
            guard standing != judged else { return .settled }
            judged = standing
            cluster.storeLineage()
            if let reason = state.fence(of: cluster.replica, named: node) { cluster.enterFence(because: reason) }
            // A fenced node may be connected to this one, and to none that made the decision.
            cluster.network.reconsiderPeers()
            return .settled
        }
    }

    /// What of the directory decides who is fenced.
    private struct Standing: Equatable {
        let replicas: [UInt64]
        let lostStores: [[UInt8]]
        let lineage: UInt64?
        let recovery: UInt64?

        init(_ state: DirectoryState) {
            replicas = state.nodes.map(\.replica)
            lostStores = state.cluster?.lostStores ?? []
            lineage = state.cluster?.lineage
            recovery = state.cluster?.recoveries.last
        }
    }
}
