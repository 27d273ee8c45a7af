import Audit
import Cluster
package import KeyModel
import Raft
package import ServiceCore

extension FederationService {
    /// Readmits a node: fences the old incarnation and puts the next one into every group of the old. It comes with
    /// an empty disk or, with `keepingStores`, with the disk on which it was fenced.
    package func rejoin(
        _ name: String, keepingStores: Bool = false, in context: RequestContext
    ) async throws(KMSError) -> String {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            _ = try? await self.core.cluster.barrier(GroupID.directory, timeout: .seconds(2))
            var present = try self.known(name)
            guard !self.isReachable(present) else {
                throw KMSError(
                    reason: .nodeStillRunning,
                    "node \(name) is connected and still has its registered disk; only a node that has lost its "
                        + "disk can rejoin"
                )
            }
            let store = keepingStores ? try self.fencedStore(of: present) : nil
            if keepingStores { present = try await self.passAbandonedIncarnations(of: present, in: context) }
            let node = try await self.renew(present, with: store, in: context)
            call.record.effect = .federation(
                .nodeReadmitted(name, incarnation: node.incarnation, keepsStores: keepingStores))
            return call.record.effectText
        }
    }

    /// Fences the present incarnation of a node, and puts the next one into its groups. `store` is the id of a store
    /// that it keeps.
    package func renew(
        _ present: DirectoryNode, with store: [UInt8]? = nil, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        let node = try await nextIncarnation(of: present, with: store, in: context)
        for group in directory.groups {
            let renewed = { (replica: UInt64) in ReplicaID(replica).node == node.number ? node.replica : replica }
            guard group.holders.map(renewed) != group.holders else { continue }
            _ = try await controller.propose(
                group.assigning(voters: group.replicas.map(renewed), nonVoters: group.nonVoters.map(renewed)),
                principal: context.principal, deadline: context.deadline)
        }
        return node
    }

    private func fencedStore(of node: DirectoryNode) throws(KMSError) -> [UInt8] {
        // A learner that followed a forgotten recovery is fenced, although the directory has it in service.
        if let disk = core.cluster.peerDisks.abandonedDisk(of: node.number),
            disk.store == node.storeID || disk.incarnation > node.incarnation
        {
            return disk.store
        }
        guard node.incarnation > 1, !node.hasJoined else {
            throw KMSError(
                reason: .nodeNotFenced, "node \(node.name) is not fenced: start it, and it continues with its stores")
        }
        // A disk that was set aside can return after the node has run on another one.
        let former = core.cluster.peerDisks.formerStores(of: node)
        let presented = core.cluster.peerDisks.presentedStore(of: node.number)
        // An unknown disk may be the right one. This node may have missed its incarnation, or, while its own disk
        // was empty, have taken another empty disk for that incarnation's.
        guard let store = presented ?? former.last, former.contains(store) else {
            throw KMSError(
                reason: .diskUnknown,
                "node \(core.node) cannot tell which is the former disk of \(node.name): start \(node.name) on "
                    + "that disk, or ask an older node"
            )
        }
        return store
    }

    /// An incarnation that was given and has not registered yet is given again, so that the operator may repeat the
    /// command.
    private func nextIncarnation(
        of present: DirectoryNode, with store: [UInt8]?, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        let isOffered = present.incarnation > 1 && !present.hasJoined
        let isSameOffer = store.map { $0 == present.storeID } ?? !core.cluster.isReturningWithStores(present)
        if isOffered, isSameOffer { return present }
        return try await raiseIncarnation(of: present, with: store, in: context)
    }

    /// A disk takes only an offer above its own incarnation, which an abandoned directory may have raised further.
    private func passAbandonedIncarnations(
        of present: DirectoryNode, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        guard let disk = core.cluster.peerDisks.abandonedDisk(of: present.number) else { return present }
        var node = present
        while node.incarnation < disk.incarnation || node.incarnation == disk.incarnation && node.storeID == disk.store
        {
            node = try await raiseIncarnation(of: node, with: nil, in: context)
        }
        return node
    }

    private func raiseIncarnation(
        of present: DirectoryNode, with store: [UInt8]?, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        guard present.incarnation < .max else {
            throw KMSError(.quotaExceeded, "node \(present.name) was replaced too often")
        }
        var node = present
        node.incarnation += 1
        node.storeID = try core.randomBytes(16)
        if let store { node.storeID = store }
        node.sealingKey = []
        _ = try await controller.propose(.renewNode(node), principal: context.principal, deadline: context.deadline)
        return node
    }
}

extension ClusterNode {
    /// Whether a fenced node may come back with the disk that it had, and has not registered yet.
    package func isReturningWithStores(_ node: DirectoryNode) -> Bool {
        !node.hasJoined && node.incarnation > 1 && peerDisks.formerStores(of: node).contains(node.storeID)
    }
}

extension PeerDiskRegistry {
    /// The stores of the node's earlier incarnations that this node has met.
    fileprivate func formerStores(of node: DirectoryNode) -> [[UInt8]] {
        let met = (1..<node.incarnation).compactMap { store(of: ReplicaID(node: node.number, incarnation: $0)) }
        return met + [replacedStore(of: node.number), abandonedDisk(of: node.number)?.store].compactMap(\.self)
    }
}
