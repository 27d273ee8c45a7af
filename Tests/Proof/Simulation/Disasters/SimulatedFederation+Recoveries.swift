import Cluster
import KeyModel
import KeyReplication
import Raft

/// The operators of a disaster: which command they run at which node, and what they do about a refusal. The nodes
/// decide as in production. Two operators know nothing of each other.
extension SimulatedFederation {
    private var random: RandomStream { streams[.recoveries] }

    /// Starts the operator's next command about the group, at any node.
    func work(on job: Disaster.Job) {
        let hosts = trusted.filter { $0.place(of: job.group) != nil }
        guard !hosts.isEmpty else { return }
        let node = hosts[random.draw(below: hosts.count)]
        if worksAgain(job.group) {
            if job.group != SimulationPlan.directory { advanceRestore(job, at: node) }
        } else if disaster.toRestore.contains(job.group) {
            if let backup = disaster.backups[job.group]?.last { found(job, at: node, for: backup.origin.position) }
        } else {
            recoverFromLatestReplica(job)
        }
    }

    // MARK: `placement recover`

    /// As the manual says, operators first start every node that still exists, and let the fenced ones rejoin.
    private func recoverFromLatestReplica(_ job: Disaster.Job) {
        if let recovery = disaster.fencedRecovery, recovery.stage == .recovered {
            guard recovery.returning.isEmpty, recovery.absentees.isEmpty else { return }
        }
        let group = job.group
        let left = nodes.filter { !$0.isGivenUp && $0.lastPosition(of: group) != .zero }
        guard let latest = left.max(by: { $0.lastPosition(of: group) < $1.lastPosition(of: group) }),
            left.allSatisfy({ answers($0, latest) })
        else { return }
        recover(job, RecoveryRequest(placement: placementName(of: group)?.rawValue ?? ""), at: latest)
    }

    /// Gets the plan of the most advanced survivor, has it approved, and confirms it.
    func recover(_ job: Disaster.Job, _ request: RecoveryRequest, at node: SimulatedNode) {
        send(request, for: job, to: node) { [unowned self] step in
            let shown = step.plan
            guard let best = nodes.first(where: { $0.name == shown.best.node }) else { return }
            guard best === node else { return proceed(job, at: best) { self.recover(job, request, at: best) } }
            var confirmed = request
            confirmed.shownIndex = shown.best.log.last.index.rawValue
            confirmed.approvals = approvals(of: shown, at: node)
            if job.group != SimulationPlan.directory {
                confirmed.opening = plan.followsPlans ? Restoration.Opening(redoes: true) : drawOpening()
            }
            proceed(job, at: node) { self.confirm(confirmed, for: job, at: node) }
        }
    }

    private func approvals(of shown: RecoveryPlan, at node: SimulatedNode) -> [ApprovalVote] {
        let verifier = SymbolicVerifier()
        let request = verifier.digest(Array(shown.request.utf8))
        let approvers = node.view(of: GroupID(shown.group))?.approvers.members ?? []
        return approvers.map { verifier.vote(on: request, approves: true, by: $0.publicKey) }
    }

    private func confirm(_ request: RecoveryRequest, for job: Disaster.Job, at node: SimulatedNode) {
        send(request, for: job, to: node) { [unowned self] step in
            guard case .goOn(let confirmed, let history) = step else { return }
            noteSituation(of: confirmed, at: node)
            let ownEntry = SimulatedManager.directoryNode(node)
            let actions = try? history.actions(header: header(for: job, at: node), ownEntry: ownEntry) { newStoreID() }
            perform((actions ?? [])[...], for: job, at: node)
        }
    }

    /// Goes on unless the node refuses, or its plan leaves out a node that operators know to be in service.
    private func send(
        _ request: RecoveryRequest, for job: Disaster.Job, to node: SimulatedNode,
        then next: @escaping (RecoveryStep) -> Void
    ) {
        let decision = { (evidence: NodeEvidence) throws(KMSError) in
            try RecoveryStep.next(for: request, by: job.principal, given: evidence)
        }
        let refused = { [unowned self] (refusal: KMSError) in followAdvice(of: refusal, for: job, at: node) }
        decide(job, at: node, by: decision, refused: refused) { [unowned self] step in
            let survey = step.plan.survey
            let leavesOut = nodes.contains { other in
                let isLost = survey.lost.contains { $0.replica == other.replica }
                return other !== node && !other.isGivenUp && (isLost || survey.silentLearners.contains(other.name))
            }
            if !leavesOut { next(step) }
        }
    }

    /// Operators repeat the command after any other refusal.
    private func followAdvice(of refusal: KMSError, for job: Disaster.Job, at node: SimulatedNode) {
        switch refusal.reason {
        case .placementForgotten: adopt(job, at: node)
        case .epochKeyLost: restoreInsteadOfRecovering(job.group)
        case .incarnationReused(let name):
            // This stands for starting the node with an empty disk, stopping it, and letting it rejoin.
            guard let entry = node.directory.state.node(named: name) else { return }
            events.note(.incarnationPassed)
            take([.offerEmptyDisk], for: entry, at: node)
        default: break
        }
    }

    private func perform(
        _ actions: ArraySlice<RecoveredHistory.Action>, granted: Term? = nil, for job: Disaster.Job,
        at node: SimulatedNode
    ) {
        guard let action = actions.first else { return }
        let goOn = { [unowned self] (term: Term?) in perform(actions.dropFirst(), granted: term, for: job, at: node) }
        switch action {
        case .claim(let claim): self.claim(claim, for: job, at: node, then: goOn)
        case .fenceOneByOne: checker.fail("I37", "\(node.name) recovers without a claim, at the highest feature level")
        case .goOnAlone(var start):
            start.term = granted ?? start.term
            goOnAlone(start, for: job, at: node) { goOn(nil) }
        case .liftOwnFence:
            liftFence(of: node)
            if node.condition == .running { goOn(nil) }
        case .keepVotes(let voters):
            guard let command = node.directory.state.commandToKeepVotes(of: voters) else { return goOn(nil) }
            propose(SimulatedManager.payload(command), to: job.group, for: job, at: node) { _ in goOn(nil) }
        }
    }

    private func noteSituation(of confirmed: RecoveryPlan, at node: SimulatedNode) {
        let group = GroupID(confirmed.group)
        guard let row = node.directory.state.group(confirmed.group),
            let members = node.core?.status(of: group)?.membership
        else { return }
        if confirmed.survey.isAtNonVoter { events.note(.recoveredFromNonVoter) }
        if disaster.lostEpochKey != nil { events.note(.recoveredWithoutUnusedKey) }
        if confirmed.required > 0 { events.note(.recoveryApproved) }
        if row.departure(of: node.replica.node)?.state == .released { events.note(.recoveredFromFormerHolder) }
        if confirmed.survey.lost.contains(where: { !members.contains($0.replica) }) {
            events.note(.unknownHolderFenced)
        }
        if !members.replicas.contains(where: node.replica.sharesNode) { events.note(.recoveredFromRemovedMember) }
        if let recovery = disaster.fencedRecovery, recovery.stage == .recovered {
            events.note(node === recovery.source ? .placementRecoveredFromFenced : .recoveredFromKeptStores)
        }
    }

    // MARK: `placement adopt`

    private func adopt(_ job: Disaster.Job, at node: SimulatedNode) {
        decide(
            job, at: node, by: AdoptionStep.next,
            then: { [unowned self] step in
                guard case .adopt(let adoption, _) = step else { return }
                let payload = SimulatedManager.payload(.adoptGroup(adoption))
                propose(payload, to: SimulationPlan.directory, for: job, at: node) { [unowned self] applied in
                    if case .group? = applied.outcome as? DirectoryOutcome { events.note(.moveAdopted) }
                }
            })
    }

    // MARK: `restore`

    /// Begins the history of a group whose replicas are all empty.
    func found(_ job: Disaster.Job, at node: SimulatedNode, for backup: HistoryPosition) {
        guard let name = placementName(of: job.group) else { return }
        let decision = { (evidence: NodeEvidence) throws(KMSError) in
            try FoundingStep.next(for: backup, of: name, given: evidence)
        }
        let begin = { [unowned self] (granted: Term?) in
            let decision = { (evidence: NodeEvidence) throws(KMSError) in
                try FoundingStep.start(for: backup, of: name, granted: granted, given: evidence)
            }
            decide(
                job, at: node, by: decision,
                then: { [unowned self] start in
                    proceed(job, at: node) { self.goOnAlone(start, for: job, at: node) }
                })
        }
        decide(
            job, at: node, by: decision,
            then: { [unowned self] step in
                guard case .found(let claim) = step else { return }
                if let claim { self.claim(claim, for: job, at: node, then: begin) } else { begin(nil) }
            })
    }

    // MARK: `node rejoin`

    func rejoin(_ lost: SimulatedNode, keepingStores: Bool) {
        guard let judge = leader(of: SimulationPlan.directory),
            let entry = judge.directory.state.node(UInt16(lost.number))
        else { return }
        var disks = KnownDisks(of: entry, in: judge.peerDisks)
        // A plan passes on what the fenced node says of its disk.
        if plan.followsPlans, keepingStores {
            disks.fenced = FencedDisk(incarnation: lost.incarnation, store: lost.storeID, firstLineage: 0)
        }
        guard
            let steps = try? RejoinStep.all(
                for: entry, keepingStores: keepingStores, disks: disks, seenBy: judge.name,
                isConnected: isConnected(judge, to: ReplicaID(entry.replica)))
        else { return }
        take(steps[...], for: entry, at: judge)
    }

    private func take(_ steps: ArraySlice<RejoinStep>, for entry: DirectoryNode, at judge: SimulatedNode) {
        let directory = SimulationPlan.directory
        guard let step = steps.first, let next = try? step.entry(after: entry, newStore: { newStoreID() }) else {
            for command in judge.directory.state.commandsToReassign(entry) {
                submit(SimulatedManager.payload(command), to: directory, at: judge, for: .recovery { _ in })
            }
            return
        }
        let purpose = Purpose.recovery { [unowned self] applied in
            guard let outcome = applied?.outcome as? DirectoryOutcome else { return }
            if case .rejected = outcome { return }
            schedule(at: now) { self.take(steps.dropFirst(), for: next, at: judge) }
        }
        submit(SimulatedManager.payload(.renewNode(next)), to: directory, at: judge, for: purpose)
    }
}
