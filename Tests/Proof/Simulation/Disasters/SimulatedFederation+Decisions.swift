import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft

/// Gathers the evidence for the production decisions about recoveries and restores, and carries their steps out. Time
/// passes between any two steps, and a command fails if its node's process ends first.
extension SimulatedFederation {
    private var random: RandomStream { streams[.recoveries] }

    /// How long an operator waits for an answer that may never come.
    private static let patienceOfCommand: UInt64 = 2_500_000_000

    // MARK: Evidence

    /// Makes the inquiries that the decision asks for, and goes on with its step or its refusal.
    func decide<Step>(
        _ job: Disaster.Job, at node: SimulatedNode, results: InquiryResults = InquiryResults(),
        by decision: @escaping (NodeEvidence) throws(KMSError) -> NextStep<Step>,
        refused: @escaping (KMSError) -> Void = { _ in }, then next: @escaping (Step) -> Void
    ) {
        guard node.condition == .running, var evidence = evidence(about: job.group, at: node) else { return }
        evidence.results = results
        do throws(KMSError) {
            switch try decision(evidence) {
            case .take(let step): next(step)
            case .inquire(let inquiry):
                make(inquiry, after: results, for: job, at: node) { [unowned self] results in
                    decide(job, at: node, results: results, by: decision, refused: refused, then: next)
                }
            }
        } catch {
            record(.management, node, about: job.group, isRoutine: true, "refuses: \(error.message)")
            refused(error)
        }
    }

    /// Nil if the node does not hold the placement.
    private func evidence(about group: GroupID, at node: SimulatedNode) -> NodeEvidence? {
        let age = { (local: UInt64) in Duration.nanoseconds(node.clock.local(self.now) - local) }
        var evidence = NodeEvidence(node: node.name, replica: node.replica, directory: node.directory.state)
        evidence.clusterID = SimulationPlan.cluster
        evidence.isDirectoryHalted = node.published(of: SimulationPlan.directory)?.isStopped == true
        evidence.date = node.clock.date(now)
        evidence.uptime = age(node.clock.local(node.startedAt))
        evidence.fence = node.isFenced ? "it is fenced" : nil
        evidence.lastFence = node.lastFence.map { ($0.peer, age(node.clock.local($0.at))) }
        evidence.returning = evidence.directory.nodesReturningWithStores(knownTo: node.peerDisks)
        if let status = node.core?.status(of: group), let published = node.published(of: group) {
            let sinceQuorum = published.isStopped || published.freshAt == 0 ? nil : age(published.freshAt)
            evidence.own = NodeEvidence.OwnReplica(status, log: node.logReport(of: group), sinceQuorum: sinceQuorum)
        }
        guard group != SimulationPlan.directory else { return evidence }
        guard let name = placementName(of: group), let holder = node.holder(of: group) else { return nil }
        let keys = holder.store.values.sorted().map { [UInt8](bigEndian: $0) }
        evidence.placement = .init(name: name, group: group, view: holder.view, storedKeys: keys)
        evidence.placement?.verifier = SymbolicVerifier()
        return evidence
    }

    /// Nil for the directory.
    func placementName(of group: GroupID) -> PlacementName? {
        plan.placements.first { $0.group == group }.flatMap { try? PlacementName($0.name) }
    }

    private func make(
        _ inquiry: Inquiry, after earlier: InquiryResults, for job: Disaster.Job, at node: SimulatedNode,
        then next: @escaping (InquiryResults) -> Void
    ) {
        var results = earlier
        switch inquiry {
        case .confirm(let group):
            let answer = awaitAnswer(for: job, at: node) { isConfirmed in
                results.confirmations[group] = isConfirmed
                next(results)
            }
            return turn(node, [.read(group, deadline: deadline(at: node), answer)])
        case .askForLogs(let replicas, let group):
            for replica in replicas { results.answers[replica] = answer(of: replica, about: group, to: node) }
        case .readWholeLog: results.wholeLog = node.wholeLog(of: job.group)
        }
        next(results)
    }

    private func answer(of replica: ReplicaID, about group: GroupID, to node: SimulatedNode) -> InquiryResults.Answer {
        guard isConnected(node, to: replica) else { return .silent }
        return self.node(SimulatedNode.number(of: replica)).logReport(of: group).map { .log($0) } ?? .noLog
    }

    /// A fenced node has no connections.
    func isConnected(_ node: SimulatedNode, to replica: ReplicaID) -> Bool {
        let peer = self.node(SimulatedNode.number(of: replica))
        return peer.replica == replica && !peer.isFenced && !node.isFenced && answers(peer, node)
    }

    func answers(_ peer: SimulatedNode, _ node: SimulatedNode) -> Bool {
        peer.condition == .running && !network.isCut(node.number, peer.number)
            && !network.isCut(peer.number, node.number)
    }

    // MARK: Acting

    func header(for job: Disaster.Job, at node: SimulatedNode) -> CommandHeader {
        CommandHeader(proposedAt: node.clock.date(now), principal: job.principal)
    }

    /// Goes on with a command in the same process after a while.
    func proceed(_ job: Disaster.Job, at node: SimulatedNode, _ step: @escaping () -> Void) {
        let delay = 2 * plan.distance + random.milliseconds(0..<(random.draw(below: 4) == 0 ? 600 : 20))
        job.busyUntil = now + delay + 100_000_000
        guard !isCommandKilled() else { return }
        schedule(at: now + delay) { [process = node.process] in self.run(step, in: process, of: node) }
    }

    /// A pause only delays a command. Its operator may have begun another one by then.
    private func run(_ step: @escaping () -> Void, in process: UInt64, of node: SimulatedNode) {
        guard node.process == process else { return }
        switch node.condition {
        case .running: step()
        case .paused: schedule(at: now + 20_000_000) { self.run(step, in: process, of: node) }
        case .down: break
        }
    }

    /// Proposes for a command, and goes on with the outcome if that becomes known.
    func propose(
        _ payload: [UInt8], to group: GroupID, for job: Disaster.Job, at node: SimulatedNode,
        then next: @escaping (AppliedProposal) -> Void
    ) {
        job.busyUntil = now + Self.patienceOfCommand
        let purpose = Purpose.recovery { applied in
            job.busyUntil = 0
            if let applied { next(applied) }
        }
        submit(payload, to: group, at: node, for: purpose)
    }

    /// The completion for a request to the node's shard. `next` learns a while later whether that has succeeded.
    private func awaitAnswer(for job: Disaster.Job, at node: SimulatedNode, then next: @escaping (Bool) -> Void)
        -> @Sendable (Result<LogIndex, ClusterError>) -> Void
    {
        job.busyUntil = now + Self.patienceOfCommand
        let operation = newOperation()
        operations[operation] = .command { [unowned self] isDone in proceed(job, at: node) { next(isDone) } }
        return { [answers = node.answers] in answers.put(.read(operation, $0)) }
    }

    func claim(_ claim: GroupClaim, for job: Disaster.Job, at node: SimulatedNode, then next: @escaping (Term) -> Void)
    {
        record(.management, node, about: job.group, "claims the group")
        let payload = SimulatedManager.payload(.claimGroup(claim))
        propose(payload, to: SimulationPlan.directory, for: job, at: node) { [unowned self] applied in
            let outcome = applied.outcome as? DirectoryOutcome
            if case .rejected(let refusal)? = outcome, refusal.reason == .malformedClaim {
                checker.fail("I39", "\(node.name) makes a claim that no directory would ever take")
            }
            guard case .group(let row)? = outcome, let founder = row.founder else {
                return events.note(.claimRefused)
            }
            checkAbsentHoldersAreFenced(of: row, in: node.directory.state)
            proceed(job, at: node) { next(Term(founder.term)) }
        }
    }

    func goOnAlone(
        _ start: HistoryStart, for job: Disaster.Job, at node: SimulatedNode, then next: @escaping () -> Void = {}
    ) {
        let wasFenced = node.isFenced
        record(.management, node, about: job.group, wasFenced ? "go on alone, although fenced" : "go on alone")
        // Under a fence, the writes that lift it follow.
        if wasFenced || !worksAgain(job.group) { perhapsDie(node, withinWrites: wasFenced ? 14 : 7) }
        let answer = awaitAnswer(for: job, at: node) { isDone in if isDone { next() } }
        turn(node, [.forceSoleMember(job.group, start) { answer($0.map(\.index)) }])
        if node.condition == .down { events.note(wasFenced ? .crashUnderFence : .crashInHistoryStart) }
    }

    /// Lets the machine die in the middle of a third of the commands that begin a history.
    private func perhapsDie(_ node: SimulatedNode, withinWrites count: Int) {
        let random = streams[.writeCrashes]
        guard plan.faults.contains(.writeCrashes), random.draw(below: 3) == 0 else { return }
        node.disk.keepsLastWrite = random.draw(below: 2) == 0
        node.disk.writesLeft = random.draw(below: count)
    }
}

extension SimulatedNode {
    /// Nil unless its replica works or is fenced.
    func logReport(of group: GroupID) -> LogReport? {
        guard let status = published(of: group), !status.isStopped || status.isFenced else { return nil }
        var report = LogReport(
            last: lastPosition(of: group), commit: status.commit, term: status.term,
            isLeader: status.isLeader && !status.isStopped)
        report.isFenced = status.isFenced
        report.generation = view(of: group)?.placement?.generation ?? 0
        return report
    }

    func wholeLog(of group: GroupID) -> WholeLog {
        view(of: group).map { WholeLog(of: group, in: disk.store, view: $0, verifier: SymbolicVerifier()) }
            ?? .unreadable
    }
}
