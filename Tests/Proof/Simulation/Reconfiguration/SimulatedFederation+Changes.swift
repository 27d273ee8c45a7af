import Cluster
import KeyModel
import KeyReplication
import Raft

/// Operators who change their minds about the topology, also before the last change is complete.
extension SimulatedFederation {
    /// What the trouble lasts longer: a change takes a dozen commits, and some are to follow each other.
    private static let extraTrouble: UInt64 = 5_000_000_000

    func beginReconfigurations() {
        troubleEnds += Self.extraTrouble
        // The first upgrade may stop the only node that has applied the whole setup.
        observeDirectory()
        if target.isUpgrading { upgrade() }
        let kinds = plan.faults.intersection(.reconfigurations).subtracting(.upgrades).elements
        // Between the changes of a placement in two regions, its failover has to come back.
        for kind in kinds { repeatChange(kind, every: kind == .replicaChanges && !plan.hasTwoRegions ? 1000 : 4000) }
        if plan.hasTwoRegions { planNextOutage() }
        if plan.hasClouds { operateClouds() }
    }

    private func repeatChange(_ kind: Faults, every milliseconds: Int) {
        let random = streams[kind]
        schedule(at: now + UInt64(1 + random.draw(below: 2 * milliseconds)) * 1_000_000) { [self] in
            guard phase == .trouble else { return }
            if now >= quietUntil { reconfigure(kind, by: random) }
            repeatChange(kind, every: milliseconds)
        }
    }

    func reconfigure(_ kind: Faults, by random: RandomStream) {
        if kind == .certificateChanges { return resetConnections(by: random) }
        guard target.directory.canReconfigure, manager.wiped == nil, !nodes.contains(where: \.mustBeWiped) else {
            return
        }
        trace.absorb(kind)
        switch kind {
        case .replicaChanges: if plan.hasTwoRegions { changeRegions(by: random) } else { changeReplicas(by: random) }
        case .nodeChanges: changeNodes(by: random)
        case .voterChanges:
            let count = min(3 + 2 * random.draw(below: 2), (staying.count - 1) | 1)
            target.voters = random.choose(count, of: staying).sorted()
            record(.management, nil, "the directory's voters should be \(target.voters)")
        case .addressChanges: changeAddress(by: random)
        default: removePlacement(by: random)
        }
    }

    var staying: [Int] { manager.desired(SimulationPlan.directory) }

    func candidates(for group: GroupID, among numbers: [Int]) -> [Int] {
        numbers.filter { plan.permits(group, region: node($0).region) && !manager.desired(group).contains($0) }
    }

    // MARK: Placements

    /// Half of all changes are about one placement, so that its replicas come back to where they were.
    private func changeReplicas(by random: RandomStream) {
        let place = 1 + random.draw(below: 2) * random.draw(below: plan.placements.count)
        let (group, holders) = (manager.work[place].group, manager.work[place].desired)
        guard !holders.isEmpty else { return }
        let free = candidates(for: group, among: staying)
        let other = holders.count == 3 ? 5 : 3
        let size = random.draw(below: 2) == 0 && other <= holders.count + free.count ? other : holders.count
        let added = random.choose(
            size == holders.count ? min(size, 1 + random.draw(below: 3)) : max(0, size - holders.count), of: free)
        manager.work[place].desired = random.choose(size - added.count, of: holders) + added
        record(.management, nil, about: group, "should be on \(manager.work[place].desired)")
    }

    private func removePlacement(by random: RandomStream) {
        let placement = plan.placements[random.draw(below: plan.placements.count)]
        if checker.groups[placement.group]?.keys.isEmpty == false, let leader = leader(of: placement.group) {
            submit(SimulatedManager.payload(.close), to: placement.group, at: leader, for: .removalWithKeys)
        }
        guard let unused = plan.placements.first(where: { $0.name == SimulationPlan.unused }) else { return }
        record(.management, nil, about: unused.group, "should be removed")
        manager.work[manager.place(of: unused.group)].desired = []
    }

    // MARK: Nodes

    /// Adds a node, removes one, or both.
    private func changeNodes(by random: RandomStream) {
        let old = node(staying[random.draw(below: staying.count)])
        let dies = random.draw(below: 2) == 0 && mayLoseDisk(old)
        let kind = random.draw(below: 3)
        let new = kind > 0 ? addNode(by: random) : nil
        guard kind < 2, release(old.number, to: new) else { return }
        record(.management, old, dies ? "is dead for good" : "should leave")
        target.leaving.append(old.number)
        if new != nil { target.replaced.insert(old.number) }
        guard dies else { return }
        target.dead.insert(old.number)
        switchOff(old)
    }

    private func addNode(by random: RandomStream) -> Int? {
        guard !target.spares.isEmpty else { return nil }
        let new = node(target.spares.removeFirst())
        record(.management, new, "should join")
        manager.work[0].desired.append(new.number)
        nodes.append(new)
        putDisk(into: new)
        schedule(at: now + UInt64(random.draw(below: 1000)) * 1_000_000) { self.restart(new) }
        return new.number
    }

    /// Gives a node's replicas and vote to others, to its successor first. Changes nothing unless all find a place.
    private func release(_ old: Int, to successor: Int?) -> Bool {
        let others = (successor.map { [$0] } ?? []) + staying.filter { $0 != old }
        var work = manager.work
        for place in work.indices.dropFirst() where work[place].desired.contains(old) {
            guard let heir = candidates(for: work[place].group, among: others).first else { return false }
            work[place].desired.replace([old], with: [heir])
        }
        if target.voters.contains(old) {
            guard let heir = others.first(where: { !target.voters.contains($0) }) else { return false }
            target.voters = target.voters.replacing([old], with: [heir]).sorted()
        }
        work[0].desired.removeAll { $0 == old }
        for place in work.indices { work[place].chosenNonVoters.removeAll { $0 == old } }
        manager.work = work
        return true
    }

    func switchOff(_ node: SimulatedNode) {
        crash(node, isSeen: true, restartAfter: 0)
        nodes.removeAll { $0 === node }
    }

    /// New ports are assigned in the directory; a machine that moves is started with the new file.
    private func changeAddress(by random: RandomStream) {
        guard staying.allSatisfy(isRegistered) else { return }
        let node = node(staying[random.draw(below: staying.count)])
        let host = "\(node.name)-\(now / 1_000_000)"
        target.endpoints[node.number - 1] = EndpointPair(peer: "\(host):1", api: "\(host):2")
        record(.management, node, "should be at \(host)")
        guard random.draw(below: 2) == 0 else { return }
        noteMove(of: node)
        node.file = target.endpoints
        crash(node, isSeen: true, restartAfter: 300_000_000)
    }

    func isRegistered(_ number: Int) -> Bool {
        target.directory.node(UInt16(number)).map { $0.hasJoined && $0.endpoints == target.endpoints[number - 1] }
            ?? false
    }

    // MARK: Programs and certificates

    /// Restarts one node with the other program, until all have the new one.
    private func upgrade() {
        let random = streams[.upgrades]
        let outdated = nodes.filter(\.isOutdated)
        guard !outdated.isEmpty else {
            target.isUpgrading = false
            return
        }
        schedule(at: now + UInt64(50 + random.draw(below: 300)) * 1_000_000) { self.upgrade() }
        guard now >= quietUntil else { return }
        let choice = phase == .trouble && random.draw(below: 3) == 0 ? nodes : outdated
        let node = choice[random.draw(below: choice.count)]
        node.isOutdated.toggle()
        record(.management, node, node.isOutdated ? "is taken back" : "is upgraded")
        events.note(node.isOutdated ? .nodeDowngraded : .nodeUpgraded)
        crash(node, isSeen: true, restartAfter: 100_000_000)
    }

    /// Both ends take the other for dead, though neither is, and connect again a moment later.
    private func resetConnections(by random: RandomStream) {
        let node = nodes[random.draw(below: nodes.count)]
        guard node.condition == .running else { return }
        record(.fault, node, "a new certificate ends its connections")
        events.note(.connectionsReset)
        let ways = nodes.filter { $0 !== node }.flatMap { [($0, node), (node, $0)] }
        for (from, to) in ways { network.cut(from.number, to.number) }
        for (from, to) in ways { endConnection(from: from, to: to) }
        schedule(at: now + UInt64(10 + random.draw(below: 300)) * 1_000_000) {
            for (from, to) in ways { self.network.mend(from.number, to.number) }
        }
    }

    /// The receiver takes the sender for dead, and lets it in again with its next message.
    func endConnection(from: SimulatedNode, to: SimulatedNode) {
        guard to.condition != .down,
            let place = to.judged.firstIndex(where: { $0.replica == from.replica && $0.isAccepted && !$0.isOver })
        else { return }
        to.judged.remove(at: place)
        to.gate.disconnected(from.identity)
        turn(to, [.peerDown(from.replica, died: true)])
    }
}
