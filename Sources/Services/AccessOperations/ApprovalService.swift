import Audit
import Bytes
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// The approvers of a placement, and the open requests that a caller may see.
package struct Approvals: Sendable {
    package let approvers: ApproverSet
    package let requests: [ApprovalRequest]
    /// Whether the topology has a looser rule than the one in force.
    package let isRuleHeldBack: Bool
}

/// Names approvers, lists requests for approval, and takes votes.
package struct ApprovalService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Names the approvers of a placement, or none. Once there are some, this needs their approval.
    package func setApprovers(
        _ members: [Approver], required: UInt32, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setApprovers, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            let approvers = ApproverSet(
                members: members.sorted { $0.principal < $1.principal }, required: required, cluster: core.clusterID,
                group: runtime.group.rawValue)
            call.record.effect = .access(.approversSet(required: required, members: members.map(\.principal)))
            return try await core.proposer.propose(
                .access(.setApprovers(approvers)), idempotencyKey: idempotencyKey, call: &call
            ).token
        }
    }

    /// The approvers, with all open requests or the one named. A requester may always see their own.
    package func approvals(
        of placement: String, id: [UInt8]? = nil, in context: RequestContext
    ) async throws(KMSError) -> Approvals {
        try await core.serve(.listApprovals, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            let requests = openRequests(at: runtime).filter { id == nil || $0.id == id }
            if id != nil, requests.first?.requester == context.principal {
                call.allow(by: "requester")
            } else {
                try core.authorizeRoleOrPolicy(roleFor: .listApprovals, call: &call)
            }
            guard id == nil || !requests.isEmpty else { throw KMSError(Refusal(.noSuchApprovalRequest)) }
            return Approvals(
                approvers: runtime.view.approvers, requests: requests,
                isRuleHeldBack: heldBackRule(at: runtime) != nil)
        }
    }

    /// Hands in an approver's signature, which every replica verifies. The caller need not be that approver.
    package func vote(
        _ vote: ApprovalVote, on id: [UInt8], placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Approvals {
        try await core.serve(.approve, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            // No policy locks an approver out, since it could never be changed again.
            try core.authorizeRoleOrPolicy(roleFor: .approve, call: &call)
            let approvers = runtime.view.approvers
            let requests = { runtime.view.approvalRequests.filter { $0.id == id } }
            let signer = approvers.members.first { $0.publicKey == vote.publicKey }?.principal ?? "an unknown key"
            let summary = requests().first?.summary ?? "not open"
            call.record.effect = .access(
                .vote(approves: vote.approves, request: Array(id.prefix(32)), signer: signer, summary: summary))
            try await core.proposer.propose(
                .access(.vote(request: id, vote)), idempotencyKey: idempotencyKey, call: &call)
            return Approvals(
                approvers: approvers, requests: requests(), isRuleHeldBack: heldBackRule(at: runtime) != nil)
        }
    }

    /// Puts into force what the placement has held back of the topology's rule.
    package func adoptRule(
        of placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setApprovers, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            try await core.cluster.quorumRead(of: .directory)
            guard let rule = heldBackRule(at: runtime) else {
                return runtime.appliedToken
            }
            call.record.effect = .access(.ruleAdopted(version: rule.version))
            return try await core.proposer.propose(
                .access(.loosenRule(maxStaleness: rule.maxStaleness, servePlaintextAt: rule.servePlaintextAt)),
                idempotencyKey: idempotencyKey, call: &call
            ).token
        }
    }

    /// How many requests wait for approvers.
    package func pendingApprovals(at runtime: PlacementRuntime) -> Int {
        openRequests(at: runtime).count { $0.state(under: runtime.view.approvers) == .pending }
    }

    /// The requests that have not expired by this node's clock.
    private func openRequests(at runtime: PlacementRuntime) -> [ApprovalRequest] {
        let now = core.wallClock()
        return runtime.view.approvalRequests.filter { $0.isOpen(at: now) }
    }

    private func heldBackRule(at runtime: PlacementRuntime) -> Placement? {
        guard let present = runtime.view.placement?.placement, let wanted = core.directory.state.placement(runtime.name)
        else { return nil }
        let awaitsApprovers = wanted.version > present.version && !runtime.view.approvers.isEmpty
        guard wanted.version == present.version || awaitsApprovers else { return nil }
        return wanted.noLooser(than: present) == wanted ? nil : wanted
    }

}
