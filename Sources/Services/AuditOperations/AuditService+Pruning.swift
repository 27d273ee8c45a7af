import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

/// What came of one attempt to prune.
package struct PruneResult: Sendable {
    /// The numbers of the records that were pruned.
    package var removed: ClosedRange<Int64>?
    /// The placement whose retention prevented the prune, if no record was pruned for that reason.
    package var keeper: AuditKeeper?
}

/// Pruning on request and by the node's schedule. All times and ages are in milliseconds.
extension AuditService {
    /// So many head intervals pass before a placement that this node has left is asked again.
    private static let intervalsBetweenQuestions = 30

    /// Removes the oldest file if it ends before `cutoff`. A file has the records of all placements and of none, so
    /// each of them must allow it, and approve it inside its minimum audit retention.
    ///
    /// - Parameters:
    ///   - age: what approvers are shown. It stays the same when the command is repeated, which `cutoff` does not.
    ///   - continues: whether the same command has removed a file here already, and so asks for no approval.
    package func prune(
        before cutoff: Int64, olderThan age: Int64? = nil, continues: Bool = false, in context: RequestContext
    ) async throws(KMSError) -> PruneResult {
        try await core.serve(.pruneAudit, in: context) { call in
            try await self.admitToPrune(call: &call)
            let age = max(0, age ?? self.roundedAge(of: cutoff))
            let undercut = core.placements.all.filter { age < $0.view.auditRetention.minimum }
            if !continues { try await self.release(undercut, before: cutoff, olderThan: age, in: context) }
            var result = try await self.withAnchoring { anchoring throws(KMSError) in
                try await anchoring.prune(before: cutoff, for: context)
            }
            if let removed = result.removed {
                call.record.effect = .node(.pruned(removed))
                return result
            }
            call.record.effect = .node(.nothingPruned)
            _ = try await self.closeFile(begunBefore: cutoff)
            if let keeper = result.keeper, !keeper.isHeld { throw self.refusal(by: keeper, olderThan: age) }
            if !undercut.isEmpty, let keeper = AuditKeeper.strictest(at: core), keeper.keptFrom < cutoff {
                result.keeper = keeper
            }
            return result
        }
    }

    /// The placements that keep this node's records for longer than `retention`, with their minimums.
    package func minimums(longerThan retention: Int64) -> [PlacementName: Int64] {
        var minimums: [PlacementName: Int64] = [:]
        if let former = formerKeeper.withLock({ $0?.keeper }) { minimums[former.placement] = former.minimum }
        for runtime in core.placements.all { minimums[runtime.name] = runtime.view.auditRetention.minimum }
        return minimums.filter { $0.value > retention }
    }

    /// The node's own pruning asks for no approval: a file stays until every minimum has passed.
    func pruneOnSchedule(_ schedule: Schedule, with anchoring: inout AuditAnchoring) async throws(KMSError) {
        guard let retention = schedule.retention else { return }
        let pause = schedule.headInterval * Self.intervalsBetweenQuestions
        if let askedAt = formerKeeper.withLock({ $0?.askedAt }), ContinuousClock.now < askedAt + pause { return }
        let result = try await anchoring.prune(before: core.wallClock() - retention, for: core.ownContext)
        if let keeper = result.keeper, !keeper.isHeld {
            formerKeeper.withLock { $0 = (keeper: keeper, askedAt: ContinuousClock.now) }
        } else {
            formerKeeper.withLock { $0 = nil }
        }
    }

    private func admitToPrune(call: inout Call) async throws(KMSError) {
        try await core.admitToFederation(call: &call)
        for runtime in core.placements.all {
            // The record stays the node's own unless a placement refuses.
            var asked = call
            asked.record.decision = .deny
            do throws(KMSError) {
                _ = try await core.admitToPlacement(runtime.name.rawValue, call: &asked)
            } catch {
                call = asked
                throw error
            }
        }
    }

    /// The command line of 0.2 names no age, and knows only whole minutes.
    private func roundedAge(of cutoff: Int64) -> Int64 {
        let age = core.wallClock() - min(max(cutoff, 0), Milliseconds.latest)
        return (age + Milliseconds.minute / 2) / Milliseconds.minute * Milliseconds.minute
    }

    private func refusal(by keeper: AuditKeeper, olderThan age: Int64) -> KMSError {
        let name = keeper.placement
        return KMSError(
            reason: .auditRetained(by: name, age: age),
            "the oldest audit file of node \(core.node) has records of placement \(name), which retains them for "
                + "\(AuditRetention.text(keeper.minimum)), even at former holders")
    }

    // MARK: Approval

    /// Returns when each of the placements has agreed to a prune inside its minimum. Otherwise every one of them has
    /// an open request afterwards, so that their approvers can sign at the same time.
    private func release(
        _ undercut: [PlacementRuntime], before cutoff: Int64, olderThan age: Int64, in context: RequestContext
    ) async throws(KMSError) {
        guard !undercut.isEmpty else { return }
        let oldest = try await archive.perform { try $0.oldest() }
        let end = try await archive.end(of: oldest) ?? .max
        // An earlier approval still covers the files of a holder that was down, or was not asked.
        let waiting = undercut.filter { end >= min(cutoff, $0.view.auditRetention.releasedBefore) }
        guard !waiting.isEmpty else { return }
        for runtime in waiting { try Self.checkApprovable(runtime) }
        // Only closed files go, and the approval will not reach one that is closed later.
        _ = try await closeFile(begunBefore: cutoff)
        var messages: [String] = []
        var pending: [KMSError.PendingApproval] = []
        for runtime in waiting {
            do throws(KMSError) {
                try await askApprovers(of: runtime, before: cutoff, olderThan: age, in: context)
            } catch {
                guard case .approvalPending(let requests) = error.reason else { throw error }
                messages.append(error.message)
                pending += requests
            }
        }
        guard pending.isEmpty else {
            throw KMSError(reason: .approvalPending(pending), messages.joined(separator: "; "))
        }
    }

    private static func checkApprovable(_ runtime: PlacementRuntime) throws(KMSError) {
        guard !runtime.view.approvers.isEmpty else {
            throw KMSError(Refusal(.pruneWithoutApprovers, .placement(runtime.name)))
        }
        guard runtime.view.featureLevel >= FeatureLevel.guardedEvidence else {
            let minimum = AuditRetention.text(runtime.view.auditRetention.minimum)
            throw KMSError(
                reason: .upgradeRequired,
                "placement \(runtime.name) has approvers, so it has a minimum audit retention of \(minimum). They "
                    + "can approve an earlier prune once `claviger federation upgrade` has raised the feature level")
        }
    }

    /// All holders get the same cutoff from one command. As the idempotency key it gives them all the outcome that
    /// the first one got for the approval.
    private func askApprovers(
        of runtime: PlacementRuntime, before cutoff: Int64, olderThan age: Int64, in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.pruneAudit, in: context) { call in
            _ = try await core.admitToPlacement(runtime.name.rawValue, call: &call)
            call.record.effect = .node(.earlyPrune(olderThan: age))
            let key = Array("prune before \(cutoff)".utf8)
            _ = try await core.proposer.propose(
                .access(.releaseAudit(olderThan: age)), idempotency: try core.proposer.idempotency(key, request: key),
                call: &call)
        }
    }
}
