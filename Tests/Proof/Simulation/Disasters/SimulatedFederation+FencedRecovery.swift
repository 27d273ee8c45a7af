import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Wire

/// How far operators have come with a second recovery of the directory, from a node that the first one gave up.
final class FencedRecovery {
    enum Stage {
        /// The first recovery has yet to fence the source, or its survivors still run.
        case ahead
        /// Only the source runs.
        case recovering
        /// The other nodes come back.
        case recovered
    }

    /// The fenced node from which the directory continues.
    let source: SimulatedNode
    /// Whether the source never learns of its fence. Operators then recover from it without `--from-fenced`.
    let isUnaware: Bool
    let job = Disaster.Job(group: SimulationPlan.directory, principal: "spiffe://simulation/operator/ann")
    var stage = Stage.ahead
    /// Whether the second loss has become due.
    var isDue = false
    /// Whether the second loss was aimed at a version that a survivor had not applied. All usable stores rejoin then.
    var hasCutOffVersion = false
    /// The holders that have yet to rejoin with their stores.
    var returning: [SimulatedNode] = []
    /// The holders that miss the first recovery, until operators stop them after the second.
    var absentees: [SimulatedNode] = []
    /// The store IDs of the disks that the source cannot know as holders: new ones, and those of a later move.
    var forgottenDisks: Set<[UInt8]> = []

    init(from source: SimulatedNode, isUnaware: Bool) {
        self.source = source
        self.isUnaware = isUnaware
    }

    func isUnaware(_ node: SimulatedNode) -> Bool {
        isUnaware && (node === source || absentees.contains { $0 === node })
    }

    /// Whether the node's disk must not be replaced.
    func needs(_ node: SimulatedNode) -> Bool { ([source] + returning + absentees).contains { $0 === node } }

    /// What is still to be done, or nil.
    var pending: String? { stage == .recovered ? nil : "the directory is not recovered from \(source.name)" }
}

/// Takes away the survivors of the directory's recovery, and continues from a node that they had fenced. All other
/// nodes then return with their disks: of the first history, or of the abandoned recovery.
extension SimulatedFederation {
    private var random: RandomStream { streams[.fencedRecoveries] }

    /// Writes at every leader, so that any of the histories can have the longest log.
    func writeToEveryDirectory() {
        guard phase == .trouble || pendingDisaster != nil else { return }
        schedule(at: now + random.milliseconds(50..<1500)) { self.writeToEveryDirectory() }
        let group = SimulationPlan.directory
        for node in nodes where node.condition == .running && node.published(of: group)?.isLeader == true {
            let region = Region(name: "extra\(random.draw(below: 20))", cloud: "aws", jurisdictions: ["EU"])
            submit(SimulatedManager.payload(.putRegion(region)), to: group, at: node, for: .recovery { _ in })
        }
    }

    func advance(_ recovery: FencedRecovery) {
        switch recovery.stage {
        case .ahead:
            introduceNextDisk(of: recovery.source)
            if recovery.absentees.isEmpty, random.draw(below: 20) == 0 { movePlacement(from: recovery.source) }
            let isDue = recovery.isUnaware ? disaster.toRecover.allSatisfy(worksAgain) : recovery.source.hasStoredFence
            guard isDue else { return }
            if random.draw(below: 40) == 0 { return loseSurvivors(recovery) }
            let isFirstTime = !exchange(&recovery.isDue, with: true)
            if isFirstTime, !recovery.isUnaware, random.draw(below: 2) == 0 { awaitUnappliedVersion(recovery) }
        case .recovering: if recovery.job.busyUntil <= now { continueFromSource(recovery) }
        case .recovered:
            for node in recovery.returning { _ = rejoinWithStores(node) }
            stopEarlierHistory(in: recovery)
        }
    }

    /// Loses the survivors as soon as one of them has stored a key version without knowing that it is committed. That
    /// lasts for one message's way, so chance seldom leaves such a log for a remnant.
    private func awaitUnappliedVersion(_ recovery: FencedRecovery) {
        guard recovery.stage == .ahead, let group = plan.placements.first?.group else { return }
        guard trusted.contains(where: { hasUnappliedVersion(of: group, at: $0) }) else {
            return schedule(at: now + 2_000_000) { self.awaitUnappliedVersion(recovery) }
        }
        recovery.hasCutOffVersion = true
        loseSurvivors(recovery)
    }

    /// Operators may have run the node with an empty disk for a while, and its peers remember that incarnation.
    private func introduceNextDisk(of source: SimulatedNode) {
        guard let entry = target.directory.node(UInt16(source.number)), entry.replaces(source) else { return }
        let hello = PeerHello(
            cluster: SimulationPlan.cluster, replica: ReplicaID(entry.replica), store: entry.storeID, node: source.name,
            region: source.region)
        for node in trusted where node.peerDisks.judge(hello).isNew { node.storeSighting(of: hello.replica) }
    }

    /// Operators replace the lost node in the recovered placement. Its own directory never hears of that.
    private func movePlacement(from source: SimulatedNode) {
        guard let group = plan.placements.first?.group, worksAgain(group),
            let place = manager.desired(group).firstIndex(of: source.number),
            let successor = candidates(for: group, among: staying).first
        else { return }
        let work = manager.place(of: group)
        manager.work[work].desired[place] = successor
    }

    private func loseSurvivors(_ recovery: FencedRecovery) {
        record(.fault, nil, "DISASTER: only \(recovery.source.name) is left, and it is fenced")
        recovery.stage = .recovering
        let firstHolders = plan.placements.flatMap(\.holders)
        let forgotten = nodes.filter { $0.incarnation > 1 || !firstHolders.contains($0.number) }
        recovery.forgottenDisks = Set(forgotten.map(\.storeID))
        disaster.losses = []
        for placement in plan.placements {
            checker.groups[placement.group]?.isLost = true
            checker.groups[placement.group]?.wraps.isFollowed = false
        }
        for node in nodes where node !== recovery.source { giveUp(node, among: []) }
        guard recovery.isUnaware else { return }
        dropAbsenteesThatAreAhead(in: recovery)
        checker.groups[SimulationPlan.directory]?.isLost = true
        recovery.source.isSwitchedOff = false
        restart(recovery.source)
    }

    // MARK: The command

    /// Operators repeat the command until it has taken effect.
    private func continueFromSource(_ recovery: FencedRecovery) {
        let node = recovery.source
        guard node.condition == .running, let cluster = node.directory.state.cluster else { return }
        guard node.isFenced || cluster.recoveries.isEmpty else { return bringOthersBack(recovery) }
        var request = RecoveryRequest(placement: "")
        if node.isFenced { request.fencedNode = node.name }
        recover(recovery.job, request, at: node)
    }

    /// What `ClusterNode.liftFence` does.
    func liftFence(of node: SimulatedNode) {
        do {
            for placement in plan.placements { try FenceFacts.setAside(placement.group, in: node.disk) }
            try FenceFacts.lift(from: node.replica, in: node.disk)
        } catch {
            events.note(.crashUnderFence)
            return crash(node, drawCrashMode(), isSeen: true, restartAfter: 100_000_000)
        }
        node.isFenced = false
        node.hasStoredFence = false
        for peer in node.judged.map(\.replica) { disconnect(peer, from: node) }
    }

    // MARK: The other nodes

    private func bringOthersBack(_ recovery: FencedRecovery) {
        events.note(recovery.isUnaware ? .recoveredFromUnaware : .recoveredFromFenced)
        recovery.stage = .recovered
        takeBack(recovery.source)
        observeDirectory()
        checkGroupNumbersAreNew()
        recovery.returning = nodes.filter {
            !recovery.isUnaware && $0 !== recovery.source && hasUsableStores($0)
                && (recovery.hasCutOffVersion || random.draw(below: 2) == 0)
        }
        if plan.faults.contains(.missedRecoveries) { recovery.returning = [holderOfLaterHistory] }
        bringAbsenteesBack(recovery)
        for node in nodes where node.isGivenUp {
            checker.require(
                recovery.isUnaware || target.directory.node(UInt16(node.number))?.storeID != node.storeID, "I87",
                "the directory still names the disk of \(node.name), which has an abandoned history")
            lose(node, among: [], returningAt: now + random.milliseconds(0..<3000))
        }
    }

    /// Receipts cannot list a disk that the directory has forgotten, so the manual tells operators to destroy it.
    func destroyDiskIfForgotten(of node: SimulatedNode) {
        guard disaster.fencedRecovery?.forgottenDisks.contains(node.storeID) == true else { return }
        record(.management, node, "its forgotten disk is destroyed")
        let isOfMove = !plan.placements.flatMap(\.holders).contains(node.number)
        if isOfMove, node.epochKeys.values.contains(where: { !$0.isEmpty }) {
            events.note(.diskOfForgottenMoveDestroyed)
        }
        node.epochKeys = [:]
    }

    /// I88: the abandoned directory may have given away the numbers that follow those of the known groups.
    private func checkGroupNumbersAreNew() {
        let next = target.directory.cluster?.nextGroup ?? 0
        let last = target.directory.groups.last?.id ?? SimulationPlan.directory.rawValue
        checker.require(next > last + 1, "I88", "the recovered directory would give group number \(next) again")
    }

    /// I87: a node of the new lineage fences every disk that the recovery has given up, whatever its incarnation.
    func checkIsFenced(_ returned: SimulatedNode, by node: SimulatedNode) {
        guard let former = returned.hello.lineage, node.hello.lineage?.succeeds(former) == true else { return }
        if node.hello.lineage?.present == former.present {
            // An ordinary recovery spares the learners that only lag behind it.
            guard let recoveries = node.directory.state.cluster?.recoveries,
                recoveries.last == node.hello.lineage?.recovery,
                former.recovery != 0, !recoveries.contains(former.recovery)
            else { return }
            events.note(.forgottenRecoveryFenced)
        }
        let refusal = node.peerDisks.judge(returned.hello).refusal
        checker.require(
            refusal?.isFence == true, "I87",
            "\(node.name) tells the abandoned \(returned.replica.label): \(refusal?.text ?? "it may take part")")
        let members = checker.groups[SimulationPlan.directory, on: returned.replica]?.membership.value
        if members?.voters.contains(returned.replica) == true, !target.voters.contains(returned.number) {
            events.note(.promotedLearnerFenced)
        }
    }
}
