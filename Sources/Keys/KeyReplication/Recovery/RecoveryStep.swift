package import KeyModel
import Raft

/// What a node does about a request to go on with a placement, or the directory, whose majority is gone for good.
/// docs/design/recovery.md has the reasons.
package enum RecoveryStep: Sendable {
    /// The caller has asked for the plan only.
    case show(RecoveryPlan)
    /// The plan stands, and the caller may not carry it out.
    case refuse(RecoveryPlan, KMSError)
    case goOn(RecoveryPlan, RecoveredHistory)

    /// The least time without a quorum. An election takes less.
    package static let patience = Duration.seconds(5)

    package var plan: RecoveryPlan {
        switch self {
        case .show(let plan), .refuse(let plan, _), .goOn(let plan, _): plan
        }
    }

    /// Compares the logs of what is left, and makes every check. Throws where not even a plan can be made.
    package static func next(for request: RecoveryRequest, by requester: String, given evidence: NodeEvidence)
        throws(KMSError) -> NextStep<RecoveryStep>
    {
        try request.check(fence: evidence.fence, at: evidence.node)
        if request.isFromFenced { try checkNoLaterHistoryRuns(evidence) }
        if let inquiry = try checkIsNotForgotten(evidence) { return .inquire(inquiry) }
        let candidates = try SurvivorSurvey.Candidates(evidence)
        if let inquiry = evidence.question(to: candidates.all.map(\.present), about: evidence.group) {
            return .inquire(inquiry)
        }
        let survey = try SurvivorSurvey(of: candidates, evidence)
        try checkIsWithoutQuorum(survey, evidence)
        if let inquiry = try checkFirstEntry(of: request, evidence) { return .inquire(inquiry) }

        var plan = RecoveryPlan(survey, evidence)
        plan.count(request.approvals, of: requester, evidence)
        var history = RecoveredHistory(after: plan, for: request, evidence)
        if let placement = evidence.placement, plan.best.node == evidence.node {
            guard let log = evidence.results.wholeLog else { return .inquire(.readWholeLog) }
            plan.warnings += try EpochKeyCheck(log, of: placement, survey, evidence).warnings(
                holds: request.opening.holds)
            try checkHoldersAreOfThisLineage(in: placement.view, evidence)
            history.unknownDisks = unknownDisks(in: placement.view, survey, evidence)
            plan.warnings += history.unknownDisks.map { disk in
                "disk \(disk.incarnation) of node \(disk.node) may have got the keys after the end of this log; "
                    + "receipts will wait until it is wiped or attested as destroyed"
            }
        }
        guard let shownIndex = request.shownIndex else { return .take(.show(plan)) }
        if let refusal = refusal(of: plan, shown: shownIndex, at: evidence.node) {
            return .take(.refuse(plan, refusal))
        }
        return .take(.goOn(plan, history))
    }

    private static func checkNoLaterHistoryRuns(_ evidence: NodeEvidence) throws(KMSError) {
        guard evidence.uptime >= patience else {
            throw KMSError(reason: .recoveryTooEarly, "node \(evidence.node) was starting a moment ago: retry in 5 s")
        }
        if let last = evidence.lastFence, last.age < patience {
            throw KMSError(
                reason: .laterHistoryExists(thanAt: evidence.node),
                "node \(last.peer) is running and has the later history: continue from that node. If it has only "
                    + "just stopped, retry in 5 s")
        }
    }

    /// A recovery by a forgetful directory would overlook holders, and could not bring them in.
    private static func checkIsNotForgotten(_ evidence: NodeEvidence) throws(KMSError) -> Inquiry? {
        guard let placement = evidence.placement, evidence.hasClaims, evidence.adoption != nil else { return nil }
        // The directory here may merely lag.
        if let inquiry = try evidence.confirmationOfOwnDirectory() { return inquiry }
        throw KMSError(
            reason: .placementForgotten(placement.name.rawValue),
            "the directory has forgotten holders of placement \(placement.name) that node \(evidence.node) knows")
    }

    private static func checkIsWithoutQuorum(_ survey: SurvivorSurvey, _ evidence: NodeEvidence) throws(KMSError) {
        let name = evidence.groupName
        guard !survey.hasMajority, !survey.survivors.isEmpty else {
            throw KMSError(reason: .recoveryNotNeeded, "\(name) has its majority, and needs no recovery")
        }
        let silence = evidence.own?.sinceQuorum ?? evidence.uptime
        guard !survey.survivors.contains(where: \.log.isLeader), silence >= patience else {
            throw KMSError(
                reason: .recoveryTooEarly,
                "\(name) had a quorum or was starting a moment ago: retry in 5 s, unless `claviger federation "
                    + "status` shows that somebody has recovered it")
        }
    }

    /// The first entry of the new history cannot be refused any more, so all that could refuse it is asked here.
    private static func checkFirstEntry(of request: RecoveryRequest, _ evidence: NodeEvidence) throws(KMSError)
        -> Inquiry?
    {
        let closes = request.opening.firstStage != nil
        guard let placement = evidence.placement else {
            guard !closes else { throw KMSError(.invalidRequest, "the directory serves no keys, so it cannot be held") }
            guard !request.revocations.isEmpty || request.isFromFenced else { return nil }
            try FeatureLevel.require(FeatureLevel.safeRestores, inForce: evidence.directoryLevel)
            do throws(Refusal) {
                _ = try evidence.directory.cluster?.revocations(adding: request.repeatedRevocations(at: evidence.date))
            } catch {
                throw KMSError(error)
            }
            return nil
        }
        guard request.revocations.isEmpty else { throw KMSError(.invalidRequest, "only the directory has revocations") }
        if closes { try FeatureLevel.require(FeatureLevel.safeRestores, inForce: placement.view.featureLevel) }
        return try evidence.confirmationOfDirectory()
    }

    private static func checkHoldersAreOfThisLineage(in view: KeyView, _ evidence: NodeEvidence) throws(KMSError) {
        guard let holder = evidence.directory.holdersOfAbandonedLineage(among: view.holders).first else { return }
        throw KMSError(
            reason: .incarnationReused(node: holder.node),
            "the log of \(evidence.node) knows another disk of \(holder.node) as incarnation "
                + "\(ReplicaID(holder.replica).incarnation), so that node needs a higher one")
    }

    /// Empty below the feature level at which a recovery has an entry that can name them.
    private static func unknownDisks(in view: KeyView, _ survey: SurvivorSurvey, _ evidence: NodeEvidence) -> [Wipe] {
        guard view.featureLevel >= FeatureLevel.safeRestores, let row = evidence.row else { return [] }
        return evidence.directory.unknownDisks(
            of: row, lost: survey.lost.map(\.replica.rawValue), holders: view.holders, lifecycle: view.lifecycle,
            version: view.placement?.assignment?.version ?? 1)
    }

    private static func refusal(of plan: RecoveryPlan, shown index: UInt64, at node: String) -> KMSError? {
        guard plan.best.node == node, plan.best.log.last.index.rawValue == index else {
            return KMSError(
                .generationConflict, "the surviving replicas have changed since the plan was shown: retry the command")
        }
        guard plan.approvedBy.count < plan.required else { return nil }
        return KMSError(
            reason: .recoveryApprovalPending(approvals: plan.approvedBy.count, required: Int(plan.required)),
            "the recovery has \(plan.approvedBy.count) of \(plan.required) approvals")
    }
}
