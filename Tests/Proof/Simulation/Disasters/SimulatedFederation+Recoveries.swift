import Cluster
import KeyModel
import KeyReplication
import Raft

/// The steps of `RecoveryService` and `GroupFounder` around the production claim and `forceSoleMember`. Time passes
/// between any two steps, and two operators know nothing of each other.
extension SimulatedFederation {
    private var random: RandomStream { streams[.recoveries] }

    /// The least time without a quorum before a recovery.
    static let patienceOfRecovery: UInt64 = 5_000_000_000

    /// Starts the operator's next command about the group, at any node.
    func work(on job: Disaster.Job) {
        let hosts = trusted.filter { $0.place(of: job.group) != nil }
        guard !hosts.isEmpty else { return }
        let node = hosts[random.draw(below: hosts.count)]
        if worksAgain(job.group) {
            if job.group != SimulationPlan.directory { advanceRestore(job, at: node) }
        } else if disaster.fencedRecovery?.stage == .recovered, job.group != SimulationPlan.directory {
            recoverFromKeptReplicas(job)
        } else if plan.faults.contains(.missedMoves) {
            recoverAfterMissedMove(job)
        } else if disaster.toRestore.contains(job.group) {
            found(job, at: node)
        } else {
            recover(job)
        }
    }

    /// Goes on with a command in the same process after a while. The command fails if the process ends first.
    func proceed(_ job: Disaster.Job, at node: SimulatedNode, _ step: @escaping () -> Void) {
        let delay = 2 * plan.distance + random.milliseconds(0..<(random.draw(below: 4) == 0 ? 600 : 20))
        job.busyUntil = now + delay + 100_000_000
        schedule(at: now + delay) { [process = node.process] in
            if node.process == process, node.condition == .running { step() }
        }
    }

    /// Proposes for a command, and goes on with the outcome if that becomes known.
    func propose(
        _ payload: [UInt8], to group: GroupID, for job: Disaster.Job, at node: SimulatedNode,
        then next: @escaping (AppliedProposal) -> Void
    ) {
        job.busyUntil = now + 2_500_000_000
        let purpose = Purpose.recovery { applied in
            job.busyUntil = 0
            if let applied { next(applied) }
        }
        submit(payload, to: group, at: node, for: purpose)
    }

    func answers(_ peer: SimulatedNode, _ node: SimulatedNode) -> Bool {
        peer.condition == .running && !network.isCut(node.number, peer.number)
            && !network.isCut(peer.number, node.number)
    }

    // MARK: Recovering

    /// The most advanced survivor. Nil until every survivor answers it, and it has long been without a quorum.
    func chooseFounder(of group: GroupID, among survivors: [SimulatedNode]) -> SimulatedNode? {
        guard let node = survivors.max(by: { $0.lastPosition(of: group) < $1.lastPosition(of: group) }),
            survivors.allSatisfy({ answers($0, node) && $0.published(of: group)?.isLeader == false }),
            let published = node.published(of: group)
        else { return nil }
        let quietSince = max(published.freshAt, node.clock.local(node.startedAt))
        return node.clock.local(now) >= quietSince + Self.patienceOfRecovery ? node : nil
    }

    private func recover(_ job: Disaster.Job) {
        let group = job.group
        let survivors = manager.holders(group).map { node($0) }.filter { !$0.isGivenUp }
        guard let node = chooseFounder(of: group, among: survivors),
            let members = node.core?.status(of: group)?.membership
        else { return }
        let nonVoters = manager.work[manager.place(of: group)].nonVoters.map { self.node($0).replica }
        let lost = (members.allVoters + nonVoters).filter { holder in !survivors.contains { $0.replica == holder } }
        guard !nonVoters.contains(node.replica) || hasKeysForRecovery(of: group, at: node) else { return }
        guard !lost.isEmpty else { return }
        recover(job, from: node, among: survivors, lost: lost)
    }

    func recover(_ job: Disaster.Job, from node: SimulatedNode, among survivors: [SimulatedNode], lost: [ReplicaID]) {
        let group = job.group
        let isNonVoter = manager.work[manager.place(of: group)].nonVoters.contains(node.number)
        let last = node.lastPosition(of: group)
        let highest = survivors.compactMap { $0.published(of: group)?.term }.max() ?? .zero
        var claim = GroupClaim(
            group: group.rawValue, replica: node.replica.rawValue, lastTerm: last.term.rawValue,
            highestTerm: highest.rawValue)
        claim.lost = lost.map { GroupClaim.LostReplica(replica: $0.rawValue, nextStore: newStoreID()) }
        var start = HistoryStart(after: highest, lastIndex: last.index)
        if group == SimulationPlan.directory {
            guard let cluster = node.directory.state.cluster else { return }
            start.claimDirectory(claim, of: cluster, header: SimulatedManager.header(at: node.clock.date(now)))
            return proceed(job, at: node) { self.goOnAlone(with: group, start, at: node) }
        }
        guard leader(of: SimulationPlan.directory) != nil else { return }
        start.command = closing(job, at: node, from: last, lost: lost)
        self.claim(claim, for: job, at: node) { term in
            start.term = term
            if isNonVoter { self.events.note(.recoveredFromNonVoter) }
            self.goOnAlone(with: group, start, at: node)
        }
    }

    /// The command that keeps a recovered placement closed; empty where it opens at once.
    private func closing(_ job: Disaster.Job, at node: SimulatedNode, from last: LogPosition, lost: [ReplicaID])
        -> [UInt8]
    {
        let opening = drawOpening()
        guard node.view(of: job.group)?.featureLevel ?? 0 >= FeatureLevel.safeRestores else { return [] }
        let generation = node.view(of: job.group)?.placement?.generation ?? 0
        let position = HistoryPosition(generation: generation, term: last.term.rawValue, index: last.index.rawValue)
        let origin = Restoration.Origin(backup: "", group: job.group.rawValue, position: position, time: 0)
        let state = node.directory.state
        var unknown: [Wipe] = []
        if let row = state.group(job.group.rawValue), let view = node.view(of: job.group) {
            unknown = state.unknownDisks(
                of: row, lost: lost.map(\.rawValue), holders: view.holders, lifecycle: view.lifecycle,
                version: view.placement?.assignment?.version ?? 1)
        }
        return payload(.close(origin, opening, lost: unknown), for: job, at: node)
    }

    // MARK: Founding

    private func found(_ job: Disaster.Job, at node: SimulatedNode) {
        let group = job.group
        guard manager.desired(group).contains(node.number) else { return }
        guard node.lastPosition(of: group) == .zero, areOthersEmpty(group, seenBy: node),
            let term = disaster.backups[group]?.last?.origin.position.term
        else { return }
        let claim = GroupClaim(group: group.rawValue, replica: node.replica.rawValue, lastTerm: 0, highestTerm: term)
        self.claim(claim, for: job, at: node) { [self] term in
            guard areOthersEmpty(group, seenBy: node) else { return }
            proceed(job, at: node) {
                self.goOnAlone(with: group, HistoryStart(after: term, lastIndex: .zero), at: node)
            }
        }
    }

    private func areOthersEmpty(_ group: GroupID, seenBy node: SimulatedNode) -> Bool {
        let state = node.directory.state
        guard let row = state.group(group.rawValue) else { return false }
        return (row.previous + row.holders).filter { state.node(replica: $0) != nil }.allSatisfy { replica in
            let peer = self.node(SimulatedNode.number(of: ReplicaID(replica)))
            return peer.replica.rawValue == replica && answers(peer, node) && peer.place(of: group) != nil
                && peer.lastPosition(of: group) == .zero
        }
    }

    // MARK: Both

    private func claim(
        _ claim: GroupClaim, for job: Disaster.Job, at node: SimulatedNode, then next: @escaping (Term) -> Void
    ) {
        record(.management, node, about: job.group, "claims the group")
        let payload = SimulatedManager.payload(.claimGroup(claim))
        propose(payload, to: SimulationPlan.directory, for: job, at: node) { [unowned self] applied in
            guard case .group(let row)? = applied.outcome as? DirectoryOutcome, let founder = row.founder else {
                return events.note(.claimRefused)
            }
            checkAbsentHoldersAreFenced(of: row, in: node.directory.state)
            proceed(job, at: node) { next(Term(founder.term)) }
        }
    }

    private func goOnAlone(with group: GroupID, _ start: HistoryStart, at node: SimulatedNode) {
        record(.management, node, about: group, "go on alone")
        if !worksAgain(group) { perhapsDie(node, withinWrites: 7) }
        turn(node, [.forceSoleMember(group, start) { _ in }])
        if node.condition == .down { events.note(.crashInHistoryStart) }
    }

    /// Lets the machine die in the middle of a third of the commands that begin a history.
    func perhapsDie(_ node: SimulatedNode, withinWrites count: Int) {
        let random = streams[.writeCrashes]
        guard plan.faults.contains(.writeCrashes), random.draw(below: 3) == 0 else { return }
        node.disk.keepsLastWrite = random.draw(below: 2) == 0
        node.disk.writesLeft = random.draw(below: count)
    }
}
