import Audit
import Cluster
package import KeyModel
import KeyReplication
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
            let node = try await self.renew(self.known(name), keepingStores: keepingStores, in: context)
            call.record.effect = .federation(
                .nodeReadmitted(name, incarnation: node.incarnation, keepsStores: keepingStores))
            return call.record.effectText
        }
    }

    /// Fences the present incarnation of a node, and puts the next one into its groups, as `RejoinStep` decides.
    package func renew(
        _ present: DirectoryNode, keepingStores: Bool = false, in context: RequestContext
    ) async throws(KMSError) -> DirectoryNode {
        let steps = try RejoinStep.all(
            for: present, keepingStores: keepingStores, disks: KnownDisks(of: present, in: core.cluster.peerDisks),
            seenBy: core.node, isConnected: isReachable(present))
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
