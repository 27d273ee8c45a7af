import Audit
import Cluster
package import FederationOperations
package import KeyModel
package import KeyReplication
import Raft
package import ServiceCore

/// Goes on with a placement, or the directory, whose majority is gone for good. `RecoveryStep` and `AdoptionStep`
/// decide, and this service authorizes, records and acts.
package final class RecoveryService: Sendable {
    private let federation: FederationService
    private let started = ContinuousClock.now
    private var core: NodeCore { federation.core }

    package init(federation: FederationService) {
        self.federation = federation
        LogReport.serve(at: federation.core)
    }

    /// Compares the logs of what is left, and makes every check. With the last index that the caller was shown it
    /// fences the lost nodes and goes on from this replica.
    package func recover(_ request: RecoveryRequest, in context: RequestContext) async throws(KMSError) -> RecoveryPlan
    {
        try await core.serve(.recoverPlacement, in: context) { call in
            try request.check(fence: core.cluster.fence, at: core.node)
            let runtime = try authorized(request, call: &call)
            let step = try await core.decide(at: runtime, since: started) { evidence throws(KMSError) in
                try RecoveryStep.next(for: request, by: context.principal, given: evidence)
            }
            var plan = step.plan
            let best = plan.best
            var recovery = RestoreEffect.Recovery(
                request.shownIndex == nil ? .planned : .begun, index: best.log.last.index.rawValue, survivor: best.node,
                lost: plan.lost, approvedBy: plan.approvedBy)
            call.record.effect = .restore(.recovery(recovery))
            switch step {
            case .show: break
            case .refuse(_, let refusal): throw refusal
            case .goOn(_, let history):
                // Nothing shows a recovery that began without its record.
                _ = try await core.audit.append([call.record])
                try await begin(history, after: plan, in: context)
                recovery.stage = .done
                call.record.effect = .restore(.recovery(recovery))
                plan.isDone = true
            }
            return plan
        }
    }

    /// Tells the directory of this node's replica, whose placement or move it has lost in a recovery.
    package func adopt(
        _ placement: String, isRehearsal: Bool, in context: RequestContext
    ) async throws(KMSError) -> AdoptionPlan {
        try await core.serve(.recoverPlacement, in: context) { call in
            let request = RecoveryRequest(placement: placement)
            try request.check(fence: core.cluster.fence, at: core.node)
            try core.authorizeInFederation(as: .applyTopology, call: &call)
            guard let runtime = try authorized(request, call: &call) else {
                throw KMSError(.invalidRequest, "name the placement that the directory is to adopt")
            }
            try FeatureLevel.require(
                FeatureLevel.safeRestores, inForce: core.directory.state.cluster?.featureLevel ?? 0)
            call.record.effect = .restore(.adoptionPlanned)
            let step = try await core.decide(at: runtime, AdoptionStep.next)
            guard case .adopt(let adoption, var plan) = step else { return AdoptionPlan() }
            guard !isRehearsal else { return plan }
            call.record.effect = .restore(.adopted(group: adoption.group.id, voters: plan.voters))
            try await core.proposer.proposeToDirectory(.adoptGroup(adoption), call: &call)
            plan.isDone = true
            return plan
        }
    }

    /// Authorizes the call, and returns its placement, or nil for the directory.
    private func authorized(_ request: RecoveryRequest, call: inout Call) throws(KMSError) -> PlacementRuntime? {
        guard !request.placement.isEmpty else {
            if !request.revocations.isEmpty { try core.authorizeInFederation(as: .manageNodes, call: &call) }
            try core.authorizeInFederation(call: &call)
            return nil
        }
        let runtime = try core.findPlacementEvenIfFenced(PlacementName(request.placement), call: &call)
        let target = AccessTarget(placement: runtime.name)
        try core.authorize(target, call: &call)
        return runtime
    }

    // MARK: Going on

    private func begin(_ history: RecoveredHistory, after plan: RecoveryPlan, in context: RequestContext)
        async throws(KMSError)
    {
        let group = GroupID(plan.group)
        let header = CommandHeader(proposedAt: core.wallClock(), principal: context.principal)
        let actions = try history.actions(header: header, ownEntry: federation.controller.ownEntry) {
            () throws(KMSError) in try core.randomBytes(16)
        }
        var granted: Term?
        for action in actions {
            switch action {
            case .claim(let claim): granted = try await core.proposer.claim(claim, in: context)
            case .fenceOneByOne(let replicas):
                do {
                    try await fenceOneByOne(replicas, in: context)
                } catch {
                    throw group == GroupID.directory ? Self.incomplete(plan, cause: error) : error
                }
            case .goOnAlone(var start):
                start.term = granted ?? start.term
                try await core.cluster.goOnAlone(with: group, start)
            case .liftOwnFence:
                do { try await core.cluster.liftFence() } catch { throw Self.incomplete(plan, cause: error) }
            case .keepVotes(let voters):
                guard let command = federation.directory.commandToKeepVotes(of: voters) else { continue }
                _ = try await federation.controller.propose(
                    command, principal: context.principal, deadline: context.deadline)
            }
        }
    }

    private static func incomplete(_ plan: RecoveryPlan, cause: any Error) -> KMSError {
        KMSError(
            reason: .fencingIncomplete,
            "the directory is recovered, but some lost nodes are not fenced yet: run `claviger node rejoin` for "
                + plan.lost.joined(separator: ", "), cause: cause)
    }

    /// For a directory that takes no claims yet.
    private func fenceOneByOne(_ replicas: [ReplicaID], in context: RequestContext) async throws(KMSError) {
        try await core.cluster.confirmDirectoryForRecovery()
        for replica in replicas {
            guard let node = federation.directory.node(replica.node), !node.isRemoved,
                node.replica == replica.rawValue || !node.hasJoined
            else { continue }
            if !federation.isReachable(node) { _ = try await federation.renew(node, in: context) }
        }
    }
}
