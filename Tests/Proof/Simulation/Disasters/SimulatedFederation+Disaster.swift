import Cluster
import KeyModel
import KeyReplication
import Raft

/// Takes a majority or all holders of a placement away, lets their old disks return, and gives them new ones.
///
/// A returning node reaches the other lost nodes at once, and a survivor only when that has heard of its fence. Before
/// that it would be a member that had merely been down.
extension SimulatedFederation {
    private var random: RandomStream { streams[.disaster] }

    /// What of the disaster is not overcome yet, or nil.
    var pendingDisaster: String? {
        guard plan.hasDisaster, disaster.stage != .over else { return nil }
        if disaster.stage == .ahead { return "the federation never was ready for its disaster" }
        if plan.followsPlans { return "the plan has \(disaster.planned.lastPlan?.words ?? "no facts")" }
        if let group = disaster.toRecover.first(where: { !worksAgain($0) }) {
            return "group \(group.rawValue) is not recovered"
        }
        if let pending = disaster.fencedRecovery?.pending { return pending }
        if let loss = disaster.losses.first { return "\(loss.node.name) has no new disk" }
        let closed = (disaster.toRecover + disaster.toRestore).first {
            checker.groups[$0]?.mayLoseItsRows == true && $0 != SimulationPlan.directory
        }
        return closed.map { "group \($0.rawValue) is not restored or opened" } ?? "the operators have not finished"
    }

    func prepareDisaster() {
        disaster.dueAt = now + random.milliseconds(1000..<(plan.hasTwoRegions ? 12_000 : 4000))
        makeBackups()
        if plan.hasLineages { writeToEveryDirectory() }
        if plan.followsPlans { writeOnBothSides() }
        if plan.followsPlans, plan.faults.contains(.revokedNames) { revokeOnBothSides() }
        if plan.faults.contains(.earlierDisks) { beginEarlierDisks() }
        if plan.faults.isSuperset(of: [.restores, .turnover]) { restoreKeysNowAndThen() }
    }

    func manageDisaster() {
        switch disaster.stage {
        case .ahead: if now >= disaster.dueAt { strikeIfReady() }
        case .struck:
            for node in nodes where node.condition == .running { judgeConnections(of: node) }
            if let recovery = disaster.fencedRecovery { advance(recovery) }
            for place in disaster.losses.indices.reversed() { manageLoss(place) }
            if plan.followsPlans {
                guard followPlan() else { return }
            } else {
                for job in disaster.jobs where job.busyUntil <= now { work(on: job) }
            }
            let placements = (disaster.toRecover + disaster.toRestore).filter { $0 != SimulationPlan.directory }
            let areOpen = placements.allSatisfy { checker.groups[$0]?.mayLoseItsRows == false }
            let isWhole = disaster.losses.isEmpty && !(plan.hasTwoRegions && placements.contains(where: hasLostVoters))
            if isWhole, areOpen, disaster.fencedRecovery?.pending == nil { disaster.stage = .over }
            // The last merge may ask for a turnover, which can take a day like any other.
            if plan.followsPlans, disaster.stage == .over { healingSince = now }
        case .over: break
        }
    }

    /// Whether the group has a new history whose founder is its only member, or has brought others in.
    func worksAgain(_ group: GroupID) -> Bool {
        if goesOnWithoutRecovery(group) { return true }
        guard let known = checker.groups[group], let start = known.start, !known.isLost else { return false }
        return known.lastApplied.index > start.position.index
    }

    // MARK: Striking

    private func strikeIfReady() {
        if plan.faults.contains(.diskCopies) { return advanceDiskCopies() }
        if plan.faults.contains(.lostEpochKeys) { return advanceLostEpochKey() }
        if plan.faults.contains(.missedMoves), !advanceMissedMove() { return }
        if plan.hasLaterHolders, !admitLaterHolder() { return }
        guard let lost = plan.hasTwoRegions ? chooseLostRegion() : chooseLostNodes() else { return }
        if plan.faults.contains(.missedMoves) || isSurvivable(lost) { strike(lost) }
    }

    func strike(_ lost: [Int]) {
        record(.fault, nil, "DISASTER: \(lost.map { "n\($0)" }.joined(separator: " ")) are lost")
        disaster.stage = .struck
        for work in manager.work {
            let voters = work.group == SimulationPlan.directory ? target.voters : work.desired
            guard 2 * voters.count(where: lost.contains) > voters.count || takesRegion(lost, of: work) else { continue }
            if work.holders.allSatisfy(lost.contains), !plan.faults.contains(.missedMoves) {
                disaster.toRestore.append(work.group)
                checker.groups[work.group]?.wraps.isFollowed = false
            } else {
                disaster.toRecover.append(work.group)
            }
            disaster.interferences[work.group] = random.draw(below: 3)
            for name in plan.faults.contains(.rivalOperators) ? ["ann", "bob"] : ["ann"] {
                disaster.jobs.append(Disaster.Job(group: work.group, principal: "spiffe://simulation/operator/\(name)"))
            }
        }
        if plan.faults.contains(.missedRecoveries) {
            disaster.fencedRecovery = FencedRecovery(from: node(lost[0]), isUnaware: true)
            disaster.fencedRecovery?.absentees = holdersOfEarlierHistory
        } else if plan.faults.contains(.fencedRecoveries) {
            let random = streams[.fencedRecoveries]
            let source = node(lost[random.draw(below: lost.count)])
            disaster.fencedRecovery = FencedRecovery(from: source, isUnaware: random.draw(below: 4) == 0)
        }
        let returnsAt = now + streams[.returningDisks].milliseconds(100..<6000)
        for number in lost { lose(node(number), among: lost, returningAt: returnsAt) }
        if plan.faults.contains(.missedMoves) { bringAbsentHolderBack() }
        if plan.followsPlans { beginPlannedRecovery() }
    }

    /// The first placement is the one whose keys are destroyed and turned over.
    private func chooseLostNodes() -> [Int] {
        if plan.faults.contains(.missedMoves) { return chooseHoldersAfterMissedMove() }
        if plan.faults.contains(.missedRecoveries) { return chooseNodesThatMissRecovery() }
        if plan.hasLineages { return chooseMajority(of: target.voters) }
        if plan.hasLaterHolders, !manager.work[1].nonVoters.isEmpty { return manager.work[1].holders.sorted() }
        let place = random.draw(below: 2) * random.draw(below: plan.placements.count)
        let holders = plan.placements[plan.followsPlans ? 0 : place].holders
        let losesAll =
            plan.faults.contains(.restores) && (!plan.faults.contains(.recoveries) || random.draw(below: 2) == 0)
        // One node at least has to keep the directory.
        if losesAll, holders.count < nodes.count { return holders }
        return chooseMajority(of: holders)
    }

    /// One of the voters at least is left.
    private func chooseMajority(of voters: [Int]) -> [Int] {
        random.choose(voters.count / 2 + 1 + random.draw(below: voters.count / 2), of: voters).sorted()
    }

    /// Whether every survivor has the feature level of claims and the epoch keys in use, and every placement a backup.
    func isSurvivable(_ lost: [Int]) -> Bool {
        if plan.hasLineages, nodes.contains(where: { $0.peerDisks.lineage == nil }) { return false }
        let survivors = nodes.filter { !lost.contains($0.number) }
        guard survivors.allSatisfy({ $0.directory.state.groups.count == plan.placements.count }) else { return false }
        guard survivors.allSatisfy(knowsNonVoters(at:)) else { return false }
        return plan.placements.allSatisfy { placement in
            let group = placement.group
            guard disaster.backups[group] != nil, let newest = checker.groups[group]?.wraps.view else { return false }
            return survivors.filter { manager.holders(group).contains($0.number) }.allSatisfy { node in
                guard let holder = node.holder(of: group) else { return false }
                let needed = (holder.view.openEpochs + newest.openEpochs).filter(\.isNeeded)
                return holder.view.featureLevel >= FeatureLevel.safeRestores
                    && needed.allSatisfy { holder.store[$0.number] != nil }
            }
        }
    }

    /// Switches the node off, and parts it from all nodes that are not among `lost`.
    func giveUp(_ node: SimulatedNode, among lost: [Int]) {
        node.isGivenUp = true
        node.isSwitchedOff = true
        crash(node, drawCrashMode(), isSeen: random.draw(below: 2) == 0, restartAfter: 0)
        for other in nodes where !lost.contains(other.number) { network.setSevered(node.number, other.number, true) }
    }

    func lose(_ node: SimulatedNode, among lost: [Int], returningAt time: UInt64) {
        giveUp(node, among: lost)
        let random = streams[.returningDisks]
        let isNeeded = disaster.fencedRecovery?.needs(node) == true
        let staysAway = disaster.fencedRecovery?.isUnaware(node) == true
        guard plan.faults.contains(.returningDisks), !staysAway, isNeeded || random.draw(below: 8) > 0 else {
            return disaster.losses.append(Disaster.Loss(node: node, returnsAt: nil, meetsAt: nil))
        }
        let returnsAt = time + random.milliseconds(0..<500)
        disaster.losses.append(
            Disaster.Loss(node: node, returnsAt: returnsAt, meetsAt: returnsAt + random.milliseconds(0..<6000)))
    }

    // MARK: Lost nodes

    private func manageLoss(_ place: Int) {
        let loss = disaster.losses[place]
        let node = loss.node
        if let time = loss.returnsAt, now >= time, !disaster.planned.emptied.contains(node.number) {
            record(.fault, node, "RETURNS with its old disk")
            events.note(.diskReturned)
            disaster.losses[place].returnsAt = nil
            node.isSwitchedOff = false
            restart(node)
        }
        if let time = loss.meetsAt, now >= time { greetSurvivors(from: node) }
        guard !plan.followsPlans, disaster.fencedRecovery?.needs(node) != true else { return }
        guard disaster.toRecover.allSatisfy(worksAgain), let entry = target.directory.node(UInt16(node.number)) else {
            return
        }
        guard entry.replaces(node) else {
            // No recovery has fenced the node.
            if random.draw(below: 3) == 0 { rejoin(node, keepingStores: false) }
            return
        }
        // A disk that never got the abandoned directory is only turned away.
        let isEmpty = entry.incarnation == node.incarnation && node.peerDisks.lineage == nil
        let isOutOfTheWay = loss.meetsAt == nil || node.hasStoredFence || isEmpty
        guard isOutOfTheWay, random.draw(below: 4) == 0 else { return }
        disaster.losses.remove(at: place)
        if entry.incarnation == node.incarnation {
            events.note(.incarnationReused)
            checker.forgetDisk(of: node.replica)
        }
        replaceDisk(of: node, as: entry)
    }

    /// From now on the node is a survivor like the others.
    func takeBack(_ node: SimulatedNode) {
        node.isGivenUp = false
        node.isSwitchedOff = false
        for other in nodes { network.setSevered(node.number, other.number, other.isGivenUp) }
    }

    func replaceDisk(of node: SimulatedNode, as entry: DirectoryNode) {
        node.isSwitchedOff = true
        crash(node, isSeen: true, restartAfter: 0)
        destroyDiskIfForgotten(of: node)
        putDisk(into: node)
        node.incarnation = entry.incarnation
        node.storeID = entry.storeID
        takeBack(node)
        record(.management, node, "gets a new disk as \(node.replica.label)")
        events.note(.lostNodeReplaced)
        restart(node)
    }
}
