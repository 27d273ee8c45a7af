import Audit
import Bytes
package import KeyModel
import KeyReplication
import Raft

/// The approvers of a placement, and the open requests that a caller may see.
package struct Approvals: Sendable {
    package let approvers: ApproverSet
    package let requests: [ApprovalRequest]
    /// Whether the topology has a looser rule than the one in force.
    package let isRuleHeldBack: Bool
}

extension KeyService {
    /// Names the approvers of a placement, or none. Once there are some, this needs their approval.
    package func setApprovers(
        _ members: [Approver], required: UInt32, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setApprovers, in: context) { record in
            let runtime = try await self.administered(placement, .setApprovers, in: context, record: &record)
            let approvers = ApproverSet(
                members: members.sorted { $0.principal < $1.principal }, required: required, cluster: self.clusterID,
                group: runtime.group.rawValue)
            record.effect = "approvers: \(required) of [\(members.map(\.principal).joined(separator: ", "))]"
            return try await self.change(
                .access(.setApprovers(approvers)), at: runtime, idempotencyKey, context, &record
            ).token
        }
    }

    /// The approvers, with all open requests or the one named. A requester may always see their own.
    package func approvals(
        of placement: String, id: [UInt8]? = nil, in context: RequestContext
    ) async throws(KMSError) -> Approvals {
        try await audited(.listApprovals, in: context) { record in
            let runtime = try await self.confirmed(placement, in: context, record: &record)
            let requests = self.openRequests(at: runtime).filter { id == nil || $0.id == id }
            if id != nil, requests.first?.requester == context.principal {
                (record.decision, record.rules) = (.allow, ["requester"])
            } else {
                try self.authorizeApprover(.listApprovals, at: runtime, in: context, record: &record)
            }
            guard id == nil || !requests.isEmpty else { throw KMSError(Refusal(.noSuchApprovalRequest)) }
            return Approvals(
                approvers: runtime.view.approvers, requests: requests,
                isRuleHeldBack: self.heldBackRule(at: runtime) != nil)
        }
    }

    /// Hands in an approver's signature, which every replica verifies. The caller need not be that approver.
    package func vote(
        _ vote: ApprovalVote, on id: [UInt8], placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Approvals {
        try await audited(.approve, in: context) { record in
            let runtime = try await self.confirmed(placement, in: context, record: &record)
            try self.authorizeApprover(.approve, at: runtime, in: context, record: &record)
            let approvers = runtime.view.approvers
            let requests = { runtime.view.approvalRequests.filter { $0.id == id } }
            let signer = approvers.members.first { $0.publicKey == vote.publicKey }?.principal ?? "an unknown key"
            record.effect =
                "\(vote.approves ? "approval" : "rejection") of request \(Hexadecimal.encode(id.prefix(32))) by "
                + "\(signer): \(requests().first?.summary ?? "not open")"
            _ = try await self.change(.access(.vote(request: id, vote)), at: runtime, idempotencyKey, context, &record)
            return Approvals(
                approvers: approvers, requests: requests(), isRuleHeldBack: self.heldBackRule(at: runtime) != nil)
        }
    }

    /// Puts into force what the placement has held back of the topology's rule.
    package func adoptRule(
        of placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setApprovers, in: context) { record in
            let runtime = try await self.administered(placement, .setApprovers, in: context, record: &record)
            try await self.cluster.confirm(DirectoryController.group)
            guard let rule = self.heldBackRule(at: runtime) else {
                return ConsistencyToken(group: runtime.group.rawValue, index: runtime.view.position.index.rawValue)
            }
            record.effect = "rule of version \(rule.version)"
            return try await self.change(
                .access(.loosenRule(maxStaleness: rule.maxStaleness, servePlaintextAt: rule.servePlaintextAt)),
                at: runtime,
                idempotencyKey, context, &record
            ).token
        }
    }

    /// Uses up the caller's approval to export this version to this recipient, or throws `approvalRequired`.
    /// `recipient` is the SHA-256 of a SubjectPublicKeyInfo.
    func claimExport(
        of key: Key, version: KeyVersionNumber, recipient: [UInt8], at runtime: PlacementRuntime,
        idempotencyKey: [UInt8], in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) {
        _ = try await change(
            .access(.export(key.name, version, recipient: recipient)), at: runtime, idempotencyKey, context, &record)
    }

    /// How many requests wait for approvers.
    package func pendingApprovals(at runtime: PlacementRuntime) -> Int {
        openRequests(at: runtime).count { $0.state(under: runtime.view.approvers) == .pending }
    }

    /// The requests that have not expired by this node's clock.
    private func openRequests(at runtime: PlacementRuntime) -> [ApprovalRequest] {
        let now = wallClock()
        return runtime.view.approvalRequests.filter { $0.isOpen(at: now) }
    }

    private func heldBackRule(at runtime: PlacementRuntime) -> Placement? {
        guard let present = runtime.view.placement?.placement, let wanted = directory.state.placement(runtime.name),
            wanted.version == present.version || wanted.version > present.version && !runtime.view.approvers.isEmpty
        else { return nil }
        return wanted.noLooser(than: present) == wanted ? nil : wanted
    }

    /// Approvers need no policy, and none locks them out: it could never be changed again.
    private func authorizeApprover(
        _ action: Action, at runtime: PlacementRuntime, in context: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        if let role = role(of: context.principal, for: action, at: runtime) {
            record.decision = .allow
            record.rules = [role]
        } else {
            try authorize(action, AccessTarget(placement: runtime.name), at: runtime, in: context, record: &record)
        }
    }
}
