import Cluster
import KeyModel
import Raft
import Storage

extension SimulatedFederation {
    // MARK: Trouble

    /// The strike of this turn, and when the next turn comes.
    func injectFaults(turn: Int) {
        guard phase == .trouble else { return }
        guard now < troubleEnds else { return heal() }
        if now >= quietUntil, let strike = plan.strike(inTurn: turn) { inject(strike.fault, by: strike.random) }
        let pause = UInt64(1 + streams[.pace].draw(below: Int(2 * plan.pace)))
        schedule(at: now + pause) { self.injectFaults(turn: turn + 1) }
    }

    /// Whether a fault of the plan meets this one occasion, as it does one in `count` during the trouble.
    func strikes(_ fault: Faults, oneIn count: Int) -> Bool {
        guard phase == .trouble, now >= quietUntil, plan.faults.contains(fault) else { return false }
        return streams[fault].draw(below: count) == 0
    }

    private func inject(_ fault: Faults, by random: RandomStream) {
        let node = pickTarget(by: random)
        let time = UInt64(50 + random.draw(below: 4000)) * 1_000_000
        trace.absorb(fault)
        switch fault {
        case .oneWayCuts: cutOneWay(node, for: time, by: random)
        case .partitions: partition(for: time, by: random)
        case .strandedAppends: strandAppends(by: random)
        case .clogging: clog(by: random)
        case .pauses: pause(node, for: time)
        case .crashes: injectCrash(node, restartAfter: time, by: random)
        case .writeCrashes:
            node.disk.keepsLastWrite = random.draw(below: 2) == 0
            let writes = random.draw(below: 12)
            record(.fault, node, "will die after \(writes) writes")
            node.disk.writesLeft = writes
        case .diskFull:
            fill(node, to: random.draw(below: 2) == 0 ? .low : .full)
            schedule(at: now + time) { self.fill(node, to: .good) }
        case .wipes: if mayLoseDisk(node), node.condition != .down { wipe(node) }
        case .moves: if plan.isReconfigured { reconfigure(.replicaChanges, by: random) } else { move(by: random) }
        case .transfers: transfer(by: random)
        case .drains: drain(node)
        case .intrusions: intrude(by: random)
        case .diskStalls:
            if random.draw(below: 2) == 0 {
                node.disk.stall = time
                return
            }
            slow(node, to: UInt64(130 + random.draw(below: 300)) * 1_000_000)
            schedule(at: now + 3 * time) { self.slow(node, to: nil) }
        case .bitRot: damage(node)
        case .forgetfulDisks: watchForgetful(node, by: random)
        case .mixedPrograms: raiseLevel(by: random)
        case .clockJumps:
            node.clock.jump =
                Int64(random.draw(below: Int(2 * SimulatedClock.longestJump))) - SimulatedClock.longestJump
            record(.fault, node, "its date is off by \(node.clock.jump / Milliseconds.minute) minutes")
        default: break
        }
    }

    private func runningLeader(of group: GroupID) -> SimulatedNode? {
        nodes.first { $0.condition == .running && $0.published(of: group)?.isLeader == true }
    }

    /// Anybody, or half of the time the leader of some group: chance alone seldom strikes one leader after the other.
    private func pickTarget(by random: RandomStream) -> SimulatedNode {
        let anybody = nodes[random.draw(below: nodes.count)]
        guard random.draw(below: 2) == 0 else { return anybody }
        let group = manager.work[random.draw(below: manager.work.count)].group
        return runningLeader(of: group) ?? anybody
    }

    private func cutOneWay(_ node: SimulatedNode, for time: UInt64, by random: RandomStream) {
        let other = nodes[random.draw(below: nodes.count)]
        guard other.number != node.number else { return }
        record(.fault, node, "is not heard by \(other.name)")
        network.cut(node.number, other.number)
        schedule(at: now + time) { self.mend([(node.number, other.number)]) }
    }

    /// Half of the time one node stands alone.
    private func partition(for time: UInt64, by random: RandomStream) {
        let lonely = random.draw(below: 2) == 0 ? pickTarget(by: random) : nil
        let sides = machines.map { node in lonely.map { $0 === node } ?? (random.draw(below: 2) == 0) }
        var ways: [(from: Int, to: Int)] = []
        for a in nodes {
            for b in nodes where sides[a.number - 1] != sides[b.number - 1] {
                ways.append((a.number, b.number))
                network.cut(a.number, b.number)
            }
        }
        record(.fault, nil, "partition: \(Self.names(nodes.filter { sides[$0.number - 1] })) apart from the others")
        schedule(at: now + time) { [ways] in self.mend(ways) }
    }

    /// The paused follower gets the entries of both leaders in one turn. It takes five voters to elect without the two.
    private func strandAppends(by random: RandomStream) {
        let group = plan.placements[random.draw(below: plan.placements.count)].group
        guard network.isOpen(now), nodes.allSatisfy({ $0.condition == .running }), let leader = runningLeader(of: group)
        else { return }
        let followers = manager.desired(group).filter { $0 != leader.number }
        guard followers.count >= 4, let paused = random.choose(1, of: followers).first else { return }
        let ways = followers.filter { $0 != paused }.map { (from: leader.number, to: $0) }
        let time = random.milliseconds(2000..<4000)
        record(.fault, leader, about: group, "is heard only by n\(paused)")
        for way in ways { network.cut(way.from, way.to) }
        pause(node(paused), for: time)
        schedule(at: now + time) { self.mend(ways) }
    }

    func mend(_ ways: [(from: Int, to: Int)]) {
        record(.fault, nil, "mended: " + (ways.count == 1 ? "n\(ways[0].from) to n\(ways[0].to)" : "the partition"))
        for way in ways { network.mend(way.from, way.to) }
        // A leader that was cut off comes back just when the next one dies, before that could say a word to it.
        guard ways.count > 1, strikes(.crashes, oneIn: 2) else { return }
        let random = streams[.crashes]
        injectCrash(pickTarget(by: random), restartAfter: 2_000_000_000, by: random)
    }

    private static func names(_ nodes: [SimulatedNode]) -> String { nodes.map(\.name).joined(separator: " ") }

    /// Holds back everybody's messages and lets them go one node after the other ("swizzle-clogging", FoundationDB).
    private func clog(by random: RandomStream) {
        record(.fault, nil, "all messages are held back")
        var order = nodes.map(\.number)
        var time = now
        while !order.isEmpty {
            let number = order.remove(at: random.draw(below: order.count))
            time += UInt64(random.draw(below: 600)) * 1_000_000
            network.clog(number, until: time)
        }
    }

    private func pause(_ node: SimulatedNode, for time: UInt64) {
        guard node.condition == .running else { return }
        if node.replicas.contains(where: { $0.seen.isLeader }) { events.note(.leaderPaused) }
        record(.pause, node)
        node.condition = .paused
        schedule(at: now + time) { self.resume(node) }
    }

    private func injectCrash(_ node: SimulatedNode, restartAfter time: UInt64, by random: RandomStream) {
        crash(node, drawCrashMode(), isSeen: random.draw(below: 3) > 0, restartAfter: time)
    }

    /// A placement's replicas, one or two of them, move to nodes that never had it.
    private func move(by random: RandomStream) {
        let placement = plan.placements[random.draw(below: plan.placements.count)]
        let place = manager.place(of: placement.group)
        let work = manager.work[place]
        var free = (1...plan.nodes).filter {
            plan.permits(placement, node: $0) && !work.hosted.contains($0) && !work.desired.contains($0)
        }
        guard manager.wiped == nil, !free.isEmpty else { return }
        let first = random.draw(below: work.desired.count)
        for step in 0..<min(free.count, work.desired.count, 1 + random.draw(below: 2)) {
            let index = (first + step) % work.desired.count
            manager.work[place].desired[index] = free.remove(at: random.draw(below: free.count))
        }
        record(
            .management, nil, about: placement.group,
            "should be on \(Self.names(manager.work[place].desired.map { self.node($0) }))")
    }

    private func transfer(by random: RandomStream) {
        let group = manager.work[random.draw(below: manager.work.count)].group
        guard let node = runningLeader(of: group) else { return }
        events.note(.leadershipMoved)
        record(.management, node, about: group, "hand over the lead")
        turn(node, [.transferLeadership(group, to: nil) { _ in }])
    }

    private func drain(_ node: SimulatedNode) {
        guard node.condition == .running, !node.isDraining else { return }
        record(.management, node, "drain")
        node.isDraining = true
        if node.replicas.contains(where: { $0.seen.isLeader }) { events.note(.drainedAway) }
        turn(node, [.drain])
        // The drained process ends in order and comes back.
        schedule(at: now + 3_000_000_000) { [process = node.process] in
            guard node.process == process, node.condition == .running else { return }
            self.crash(node, isSeen: true, restartAfter: 500_000_000)
        }
    }

    /// Somebody asks for a replica outside of the placement, and puts one there by force.
    private func intrude(by random: RandomStream) {
        let placement = plan.placements[random.draw(below: plan.placements.count)]
        guard let outsider = nodes.first(where: { !plan.permits(placement, node: $0.number) }),
            outsider.condition == .running, let leader = runningLeader(of: placement.group)
        else { return }
        if outsider.place(of: placement.group) == nil {
            // A replica by force: it knows the members and calls itself one of them.
            let members = placement.holders.map { node($0).replica } + [outsider.replica]
            create(placement.group, Membership(voters: members.sorted()), on: outsider)
        }
        guard leader.condition == .running else { return }
        record(.fault, leader, about: placement.group, "an intruder wants \(outsider.name), which is outside, to join")
        let operation = newOperation()
        operations[operation] = .intrusion
        let change = MembershipChange(changes: [.init(.addLearner, outsider.replica)])
        let (deadline, answer) = (deadline(at: leader), leader.answer(to: operation))
        turn(leader, [.changeMembership(placement.group, change, deadline: deadline, answer)])
    }

    // MARK: Healing

    /// All faults stop. From here on everything must come right by itself, or by what an operator would do.
    private func heal() {
        record(.fault, nil, "the trouble is over")
        phase = .healing
        healingSince = now
        network.heal()
        for node in nodes {
            node.disk.writesLeft = nil
            fill(node, to: .good)
            node.disk.stall = nil
            node.disk.slowness = nil
            node.clock.jump = 0
        }
    }

    func recoverNodes() {
        for node in nodes {
            if node.condition == .paused { resume(node) }
            if node.isDraining, node.condition == .running { crash(node, isSeen: true, restartAfter: 100_000_000) }
            if node.replicas.contains(where: { $0.published.isStopped }) { replaceProgram(of: node) }
        }
    }

    var isHealed: Bool { unhealedProblem == nil }

    var unhealed: (invariant: String, text: String) { unhealedProblem ?? ("I23", "it healed too late") }

    /// What is still not as it should be, by the number of the promise that is not kept.
    private var unhealedProblem: (invariant: String, text: String)? {
        if let pending = pendingDisaster { return ("I39", pending) }
        if let down = nodes.first(where: { $0.condition != .running || $0.isTurnedAway || $0.isDraining }) {
            return ("I25", "node \(down.name) is not back")
        }
        if let wiped = manager.wiped { return ("I25", missing(wiped.number) ?? "n\(wiped.number) is still missing") }
        if plan.isReconfigured, let pending = pendingChange { return ("I31", pending) }
        if let partnership, !partnership.isAtRest { return ("I70", partnership.unrest) }
        for work in manager.work where !work.desired.isEmpty {
            if let problem = unhealedProblem(of: work) {
                return (problem.0, "group \(work.group.rawValue): \(problem.1)")
            }
        }
        if let leftover = leftoverOnDisk { return ("I83", leftover) }
        return nil
    }

    private func unhealedProblem(of work: SimulatedManager.GroupWork) -> (String, String)? {
        let leaders = nodes.filter { $0.published(of: work.group)?.isLeader == true }
        guard leaders.count == 1, let leader = leaders.first, let published = leader.published(of: work.group) else {
            return ("I23", "\(leaders.count) nodes lead")
        }
        guard work.isProbed else { return ("I24", "no write is committed") }
        guard let members = checker.groups[work.group]?.membership.value else { return ("I26", "it has no members") }
        if members.isJoint { return ("I26", "it is still in a joint configuration") }
        for number in work.holders {
            let node = node(number)
            guard let own = node.published(of: work.group) else { return ("I25", "\(node.name) has no replica") }
            guard own.applied == published.applied, own.term == published.term else {
                return ("I25", "\(node.name) has applied \(own.applied.rawValue) of \(published.applied.rawValue)")
            }
            guard members.replicas.contains(node.replica) else { return ("I26", "\(node.name) is no member") }
        }
        if let first = work.desired.first, work.group != SimulationPlan.directory, leader.number != first {
            return ("I27", "\(leader.name) leads, n\(first) should")
        }
        if let pending = pendingFailover(of: work) { return ("I115", pending) }
        if let pending = pendingNonVoter(of: work) { return ("I80", pending) }
        if let pending = pendingSchedule(of: work.group) { return ("I77", pending) }
        return work.group == SimulationPlan.directory ? nil : pendingTurnover(of: work.group).map { ("I36", $0) }
    }
}
