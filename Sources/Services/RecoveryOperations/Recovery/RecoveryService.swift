import Audit
import Cluster
package import FederationOperations
import KeyCrypto
package import KeyModel
import KeyReplication
import Peering
import Raft
package import ServiceCore

/// Goes on with a placement, or the directory, whose majority is gone for good. docs/design/architecture.md has
/// the reasons.
package final class RecoveryService: Sendable {
    /// The least time without a quorum. An election takes less.
    private static let patience = Duration.seconds(5)

    private let federation: FederationService
    private let started = ContinuousClock.now
    var core: NodeCore { federation.core }
    var hasClaims: Bool { federation.directory.cluster?.featureLevel ?? 0 >= FeatureLevel.safeRestores }

    package init(federation: FederationService) {
        self.federation = federation
        LogReport.serve(at: federation.core)
    }

    /// Compares the logs of what is left, and makes every check. With the last index that the caller was shown it
    /// fences the lost nodes and goes on from this replica.
    package func recover(_ request: RecoveryRequest, in context: RequestContext) async throws(KMSError) -> RecoveryPlan
    {
        try await core.serve(.recoverPlacement, in: context) { call in
            try checkFence(request)
            let runtime = try authorized(request, call: &call)
            if !request.fencedNode.isEmpty { try checkNoLaterHistoryRuns() }
            if let runtime { try await checkIsNotForgotten(runtime) }
            let group = runtime?.group ?? GroupID.directory
            let survey = try await survey(group, named: runtime.map { "placement \($0.name)" } ?? "the directory")
            try await check(request, at: runtime)
            var plan = plan(survey, of: group, at: runtime)
            if let runtime { plan.count(request.approvals, at: runtime, of: core, requester: context.principal) }
            let best = plan.survivors[0]
            if let runtime, best.node == core.node, survey.isAtNonVoter {
                try await NonVoterRecovery(runtime: runtime, core: core).check(among: survey)
                plan.warnings.append("node \(core.node) is a non-voter, and votes until the placement has voters again")
            } else if let runtime, best.node == core.node, let problem = missingEpochKey(at: runtime, survey) {
                guard request.opening.holds else {
                    throw KMSError(reason: .epochKeyLost, problem)
                }
                plan.warnings.append(problem)
            }
            if let runtime, best.node == core.node {
                try checkHoldersAreOfThisLineage(at: runtime)
                plan.warnings += unknownDisks(of: runtime, survey).map { disk in
                    "disk \(disk.incarnation) of node \(disk.node) may have got the keys after the end of this log; "
                        + "receipts will wait until it is wiped or attested as destroyed"
                }
            }
            var recovery = RestoreEffect.Recovery(
                request.shownIndex == nil ? .planned : .begun, index: best.log.last.index.rawValue, survivor: best.node,
                lost: plan.lost, approvedBy: plan.approvedBy)
            call.record.effect = .restore(.recovery(recovery))
            guard let shownIndex = request.shownIndex else { return plan }
            guard best.node == core.node, best.log.last.index.rawValue == shownIndex else {
                throw KMSError(
                    .generationConflict,
                    "the surviving replicas have changed since the plan was shown: retry the command")
            }
            guard plan.approvedBy.count >= plan.required else {
                throw KMSError(
                    reason: .recoveryApprovalPending(approvals: plan.approvedBy.count, required: Int(plan.required)),
                    "the recovery has \(plan.approvedBy.count) of \(plan.required) approvals")
            }
            // Nothing shows a recovery that began without its record.
            _ = try await core.audit.append([call.record])
            if let runtime {
                try await recover(runtime, survey, opening: request.opening, asOf: plan.confirmedAt, in: context)
            } else {
                try await recoverDirectory(survey, request, in: context)
            }
            recovery.stage = .done
            call.record.effect = .restore(.recovery(recovery))
            plan.isDone = true
            return plan
        }
    }

    // MARK: Checks

    /// A fenced node goes on only where it is named.
    func checkFence(_ request: RecoveryRequest) throws(KMSError) {
        guard request.fencedNode.isEmpty || request.fencedNode == core.node else {
            throw KMSError(.stale, "this is node \(core.node), not \(request.fencedNode)")
        }
        guard let fence = core.cluster.fence else {
            guard request.fencedNode.isEmpty else {
                throw KMSError(reason: .recoverySourceNotFenced, "node \(core.node) is not fenced")
            }
            return
        }
        guard !request.fencedNode.isEmpty, request.placement.isEmpty else {
            throw KMSError(.stale, "node \(core.node) serves nothing (\(fence))")
        }
    }

    private func checkNoLaterHistoryRuns() throws(KMSError) {
        guard .now - started >= Self.patience else {
            throw KMSError(reason: .recoveryTooEarly, "node \(core.node) was starting a moment ago: retry in 5 s")
        }
        if let last = core.cluster.diskAcceptance.lastFence, .now - last.at < Self.patience {
            throw KMSError(
                reason: .laterHistoryExists(thanAt: core.node),
                "node \(last.peer) is running and has the later history: continue from that node. If it has only "
                    + "just stopped, retry in 5 s")
        }
    }

    /// Authorizes the call, and returns its placement, or nil for the directory.
    func authorized(
        _ request: RecoveryRequest, call: inout Call
    ) throws(KMSError) -> PlacementRuntime? {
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

    private func survey(_ group: GroupID, named name: String) async throws(KMSError) -> SurvivorSurvey {
        let survey = try await SurvivorSurvey(of: group, named: name, at: core)
        guard !survey.hasMajority, !survey.survivors.isEmpty else {
            throw KMSError(reason: .recoveryNotNeeded, "\(name) has its majority, and needs no recovery")
        }
        let silence = core.cluster.freshness(of: group) ?? .now - started
        guard !survey.survivors.contains(where: \.log.isLeader), silence >= Self.patience else {
            throw KMSError(
                reason: .recoveryTooEarly,
                "\(name) had a quorum or was starting a moment ago: retry in 5 s, unless `claviger federation "
                    + "status` shows that somebody has recovered it")
        }
        return survey
    }

    /// The first entry of the new history cannot be refused any more, so all that could refuse it is asked here.
    private func check(_ request: RecoveryRequest, at runtime: PlacementRuntime?) async throws(KMSError) {
        let closes = request.opening.firstStage != nil
        guard let runtime else {
            guard !closes else { throw KMSError(.invalidRequest, "the directory serves no keys, so it cannot be held") }
            guard !request.revocations.isEmpty || !request.fencedNode.isEmpty else { return }
            try FeatureLevel.require(
                FeatureLevel.safeRestores, inForce: federation.directory.cluster?.featureLevel ?? 0)
            do throws(Refusal) {
                _ = try federation.directory.cluster?.revocations(adding: revocations(of: request))
            } catch {
                throw KMSError(error)
            }
            return
        }
        guard request.revocations.isEmpty else { throw KMSError(.invalidRequest, "only the directory has revocations") }
        if closes { try FeatureLevel.require(FeatureLevel.safeRestores, inForce: runtime.view.featureLevel) }
        try await core.cluster.confirmDirectoryForRecovery()
    }

    private func checkHoldersAreOfThisLineage(at runtime: PlacementRuntime) throws(KMSError) {
        let holders = federation.directory.holdersOfAbandonedLineage(among: runtime.view.holders)
        guard let holder = holders.first else { return }
        throw KMSError(
            reason: .incarnationReused(node: holder.node),
            "the log of \(core.node) knows another disk of \(holder.node) as incarnation "
                + "\(ReplicaID(holder.replica).incarnation), so that node needs a higher one")
    }

    /// An epoch begins to wrap once a majority has its key, and that majority may be the lost one.
    private func missingEpochKey(at runtime: PlacementRuntime, _ survey: SurvivorSurvey) -> String? {
        let state = federation.directory
        let stored = core.materials.epochs.list(of: runtime.name.rawValue).map(\.checkValue)
        for epoch in runtime.view.openEpochs where epoch.tenantKeys > 0 && !stored.contains(epoch.keyCheckValue) {
            let holders = epoch.receipts.compactMap { state.node(ReplicaID($0.replica).node)?.name }
            if survey.survivors.contains(where: { $0.node != core.node && holders.contains($0.node) }) { continue }
            return "no survivor has the key of epoch \(epoch.number), which wraps \(epoch.tenantKeys) tenant keys: "
                + "\(state.adviceToBringBack(epoch.receipts.map(\.replica))), "
                + "or empty the survivors' disks and restore a backup"
        }
        return nil
    }

    /// Empty below the feature level at which a recovery has an entry that can name them.
    private func unknownDisks(of runtime: PlacementRuntime, _ survey: SurvivorSurvey) -> [Wipe] {
        let state = federation.directory
        let view = runtime.view
        guard view.featureLevel >= FeatureLevel.safeRestores, let group = state.group(runtime.group.rawValue) else {
            return []
        }
        return state.unknownDisks(
            of: group, lost: survey.lost.map(\.replica.rawValue), holders: view.holders, lifecycle: view.lifecycle,
            version: view.placement?.assignment?.version ?? 1)
    }

    private func revocations(of request: RecoveryRequest) -> [Revocation] {
        let now = core.wallClock()
        return request.revocations.map { Revocation(subject: $0, reason: "repeated after a recovery", revokedAt: now) }
    }

    private func plan(_ survey: SurvivorSurvey, of group: GroupID, at runtime: PlacementRuntime?) -> RecoveryPlan {
        var plan = RecoveryPlan(group: group.rawValue)
        plan.survivors = survey.survivors
        plan.lost = survey.lost.map(\.node)
        plan.confirmedAt =
            core.cluster.freshness(of: group).map { core.wallClock() - Int64($0 / .milliseconds(1)) } ?? 0
        plan.warnings = survey.silentLearners.map { node in
            "node \(node) does not answer; if it has entries that the survivors lack, start it first. Otherwise, when "
                + "it returns, it is fenced, or its replica loses those entries or halts"
        }
        if core.cluster.fence != nil {
            plan.warnings.append(
                "receipts may omit a disk that became a holder after node \(core.node) was fenced: once every "
                    + "placement is recovered, destroy the unused disks of all nodes")
        }
        plan.noteOtherPlacements(in: federation.directory, without: survey.lost.map(\.replica.rawValue))
        guard let runtime else {
            plan.revoked = federation.directory.cluster?.revocations.map(\.subject) ?? []
            plan.lastCommandAt = federation.directory.cluster?.clock ?? 0
            return plan
        }
        plan.backupLocations = runtime.view.escrows.max { $0.lastBackupAt < $1.lastBackupAt }?.locations ?? []
        return plan
    }

    // MARK: Going on

    /// The lost holders are fenced first, so that they cannot form a second majority with the old members.
    private func recover(
        _ runtime: PlacementRuntime, _ survey: SurvivorSurvey, opening: Restoration.Opening, asOf time: Int64,
        in context: RequestContext
    ) async throws(KMSError) {
        let log = survey.survivors[0].log
        var start = HistoryStart(after: Self.highestTerm(in: survey), lastIndex: log.last.index)
        // The fences change what the directory says.
        let unknown = unknownDisks(of: runtime, survey)
        if hasClaims {
            start.term = try await core.proposer.claim(try claim(of: runtime.group, survey), in: context)
        } else {
            try await fenceOneByOne(survey, in: context)
        }
        if runtime.view.featureLevel >= FeatureLevel.safeRestores {
            let origin = Restoration.Origin(
                backup: "", group: runtime.group.rawValue, position: log.position, time: time)
            let step = RestoreStep.close(origin, opening, lost: unknown)
            let close = KeyCommand(.backup(.restoration(step)), header: header(context))
            start.command = KeyCommandCodec.encode(close)
        }
        try await goOnAlone(with: runtime.group, start)
    }

    /// The directory can fence only once it works. So the fence is its first entry, and no crash falls between them.
    private func recoverDirectory(
        _ survey: SurvivorSurvey, _ request: RecoveryRequest, in context: RequestContext
    ) async throws(KMSError) {
        let group = GroupID.directory
        let voters = await federation.members().voters
        var start = HistoryStart(after: Self.highestTerm(in: survey), lastIndex: survey.survivors[0].log.last.index)
        if hasClaims, let record = federation.directory.cluster {
            var claim = try claim(of: group, survey)
            claim.revocations = revocations(of: request)
            if !request.fencedNode.isEmpty { claim.reinstated = federation.controller.ownEntry }
            start.claimDirectory(claim, of: record, header: header(context))
        }
        try await goOnAlone(with: group, start)
        do {
            if !request.fencedNode.isEmpty { try await core.cluster.liftFence() }
            if !hasClaims { try await fenceOneByOne(survey, in: context) }
        } catch {
            throw KMSError(
                reason: .fencingIncomplete,
                "the directory is recovered, but some lost nodes are not fenced yet: run `claviger node rejoin` "
                    + "for "
                    + survey.lost.map(\.node).joined(separator: ", "), cause: error)
        }
        try await keepVotes(of: voters, in: context)
    }

    private static func highestTerm(in survey: SurvivorSurvey) -> Term {
        survey.survivors.map(\.log.term).max() ?? .zero
    }

    private func header(_ context: RequestContext) -> CommandHeader {
        CommandHeader(proposedAt: core.wallClock(), principal: context.principal)
    }

    private func claim(of group: GroupID, _ survey: SurvivorSurvey) throws(KMSError) -> GroupClaim {
        var claim = GroupClaim(
            group: group.rawValue, replica: core.cluster.replica.rawValue,
            lastTerm: survey.survivors[0].log.last.term.rawValue, highestTerm: Self.highestTerm(in: survey).rawValue)
        for (_, replica) in survey.lost {
            claim.lost.append(GroupClaim.LostReplica(replica: replica.rawValue, nextStore: try core.randomBytes(16)))
        }
        return claim
    }

    private func goOnAlone(with group: GroupID, _ start: HistoryStart) async throws(KMSError) {
        do throws(ClusterError) {
            _ = try await core.cluster.forceSoleMember(of: group, start)
        } catch {
            throw KMSError(error, wasProposed: false)
        }
    }

    /// Founders vote without being named in a row, so a recovered directory would keep its one voter for ever.
    private func keepVotes(of voters: [UInt16], in context: RequestContext) async throws(KMSError) {
        guard let cluster = federation.directory.cluster, cluster.voters.isEmpty,
            cluster.featureLevel >= FeatureLevel.reconfiguration
        else { return }
        let known = Set(voters).filter { federation.directory.node($0)?.isRemoved == false }.sorted()
        // In the midst of a change they are not a set that can be named: `topology apply` names them then.
        guard !known.count.isMultiple(of: 2) else { return }
        _ = try await federation.controller.propose(
            .setVoters(known), principal: context.principal, deadline: context.deadline)
    }

    /// For a directory that takes no claims yet.
    private func fenceOneByOne(_ survey: SurvivorSurvey, in context: RequestContext) async throws(KMSError) {
        try await core.cluster.confirmDirectoryForRecovery()
        for (_, replica) in survey.lost {
            guard let node = federation.directory.node(replica.node), !node.isRemoved,
                node.replica == replica.rawValue || !node.hasJoined
            else { continue }
            if !federation.isReachable(node) { _ = try await federation.renew(node, in: context) }
        }
    }
}
