import Audit
import Cluster
package import KeyModel
package import KeyReplication
import Raft
package import ServiceCore

extension FederationService {
    /// Nil while this node is in service.
    package var fencedDisk: FencedDisk? {
        guard fence != nil else { return nil }
        let (store, firstLineage) = core.cluster.ownDisk
        return FencedDisk(incarnation: incarnation, store: store, firstLineage: firstLineage)
    }

    /// Fences this node, so that it can rejoin with its stores. It needs no quorum, because the directory's replica
    /// may be the one that has diverged.
    package func fence(_ node: String, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try core.authorizeInFederation(call: &call)
            try self.requireSelf(node)
            guard core.cluster.publishedStatuses.contains(where: \.hasDiverged) else {
                throw KMSError(.invalidRequest, "no replica of node \(node) has diverged, so it needs no fence")
            }
            call.record.effect = .federation(.fencedByOrder(node: node))
        }
        core.cluster.enterFence(because: "fenced: \(node) has a replica that contradicts its group")
    }

    /// Readmits a node: fences the old incarnation and puts the next one into every group of the old. It comes with
    /// an empty disk or, with `keepingStores`, with the disk on which it was fenced. `disk` is its own word on that.
    package func rejoin(
        _ name: String, keepingStores: Bool = false, on disk: FencedDisk? = nil, in context: RequestContext
    ) async throws(KMSError) -> String {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            _ = try? await self.core.cluster.barrier(GroupID.directory, timeout: .seconds(2))
            let node = try await self.renew(self.known(name), keepingStores: keepingStores, on: disk, in: context)
            core.mark(&call.record, after: .renewNode(node), at: directory.cluster?.trail.end?.index ?? 0)
            call.record.effect = .federation(
                .nodeReadmitted(name, incarnation: node.incarnation, keepsStores: keepingStores))
            return call.record.effectText
        }
    }

    /// Fences the present incarnation of a node, and puts the next one into its groups, as `RejoinStep` decides.
    package func renew(
        _ present: DirectoryNode, keepingStores: Bool = false, on disk: FencedDisk? = nil, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        var disks = KnownDisks(of: present, in: core.cluster.peerDisks)
        try disk?.check(of: present, in: directory.cluster, among: disks)
        disks.fenced = disk
        let steps = try RejoinStep.all(
            for: present, keepingStores: keepingStores, disks: disks, seenBy: core.node,
            isConnected: isReachable(present))
        var node = present
        for step in steps {
            node = try step.entry(after: node) { () throws(KMSError) in try core.randomBytes(16) }
            _ = try await controller.propose(.renewNode(node), principal: context.principal, deadline: context.deadline)
        }
        for command in directory.commandsToReassign(node) {
            _ = try await controller.propose(command, principal: context.principal, deadline: context.deadline)
        }
        return node
    }
}
