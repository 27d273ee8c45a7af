import Cluster
import KeyModel
import KeyReplication
import Raft
import RecoveryPlanning

/// Operators who run `claviger recover` until its plan is empty. They decide nothing that the plan decides, and the
/// nodes check every step as in production.
extension SimulatedFederation {
    private var random: RandomStream { streams[.plannedRecoveries] }

    /// Called when the disaster strikes.
    func beginPlannedRecovery() {
        // Half of the things are at hand from the beginning.
        let later = { [self] in now + UInt64(random.draw(below: 2)) * random.milliseconds(0..<20_000) }
        disaster.planned.backupsFoundAt = later()
        disaster.planned.lostBackupsFoundAt = max(later(), disaster.planned.backupsFoundAt)
        disaster.planned.exportsFoundAt = later()
        disaster.planned.changesOfBase = random.draw(below: 3) == 0 ? 1 : 0
        disaster.planned.kills = random.draw(below: 5)
        disaster.planned.absence = random.draw(below: 4) == 0 ? nil : random.milliseconds(500..<4000)
        let names = plan.faults.contains(.rivalOperators) ? ["ann", "bob"] : ["ann"]
        disaster.jobs = manager.work.flatMap { work in
            names.map { Disaster.Job(group: work.group, principal: "spiffe://simulation/operator/\($0)") }
        }
        for node in nodes where !node.isGivenUp { oweKeys(at: node) }
    }

    /// Collects, plans, and begins the steps that are ready. Returns whether nothing is left to do.
    func followPlan() -> Bool {
        keepLostDisksAway()
        salvageLateDisks()
        manageNodeAhead()
        guard let facts = collectFacts() else { return false }
        let plan = DisasterPlan(facts)
        if facts.placements.allSatisfy({ $0.rows != nil }) || !plan.isEmpty { notePlan(plan) }
        if considerSources(of: plan) { return false }
        for step in plan.readySteps {
            let group = step.placement.flatMap(group(named:)) ?? SimulationPlan.directory
            let idle = disaster.jobs.filter { $0.group == group && $0.busyUntil <= now }
            for job in idle { take(step, for: job, facts) }
        }
        // The command asks for a person only when it can do nothing else.
        if plan.readySteps.isEmpty, plan.waits.isEmpty { for need in plan.needs { give(need) } }
        let planned = facts.placements.filter { $0.name == facts.orders.placement ?? $0.name }
        guard planned.allSatisfy({ $0.rows != nil }) else { return false }
        if let name = facts.orders.placement {
            if !plan.entries.contains(where: { $0.step.placement == name }), plan.waits.isEmpty {
                disaster.planned.orders = DisasterOrders()
            }
            return false
        }
        guard plan.isEmpty else { return false }
        return disaster.planned.hasFoundAll(at: now) && disaster.jobs.allSatisfy { $0.busyUntil <= now }
    }

    /// The command would end with success as soon as its plan is empty, so all must be in place at that moment.
    private func notePlan(_ new: DisasterPlan) {
        guard exchange(&disaster.planned.lastPlan, with: new) != new else { return }
        record(.management, nil, "the plan has \(new.words)")
        guard new.isEmpty, disaster.planned.orders.placement == nil else { return }
        events.note(.planEmptied)
        for placement in plan.placements { checkNothingIsOwed(in: placement.group) }
    }

    func group(named name: String) -> GroupID? { plan.placements.first { $0.name == name }?.group }
    func node(named name: String) -> SimulatedNode? { nodes.first { $0.name == name } }

    /// Whether the operator's command is killed at this point. The next plan finds out what it has done.
    func isCommandKilled() -> Bool {
        guard plan.followsPlans, disaster.planned.kills > 0, random.draw(below: 12) == 0 else { return false }
        disaster.planned.kills -= 1
        record(.fault, nil, "claviger recover is KILLED")
        events.note(.planInterrupted)
        return true
    }

    // MARK: Steps

    private func take(_ step: PlanStep, for job: Disaster.Job, _ facts: DisasterFacts) {
        let named = step.node.flatMap(node(named:))
        let source = step.source.flatMap { self.source($0, of: job.group) }
        switch step {
        case .recoverDirectory(_, isFenced: false, _), .recover:
            guard let named, isSafeToGiveUpSilentNodes(at: named) else { return }
            recover(job, RecoveryRequest(placement: step.placement ?? ""), at: named)
        case .rejoinEmpty: if let named { readmitEmpty(named) }
        case .rejoinWithStores: if let named { readmitWithStores(named) }
        case .restore(let name, _, let replaces):
            guard let source, let placement = facts.placements.first(where: { $0.name == name }) else { return }
            let voters = placement.group.hasMajority ? placement.group.working : placement.holders
            guard let node = node(named: voters[random.draw(below: voters.count)]) else { return }
            if placement.group.hasMajority { return restore(source, replaces: replaces, for: job, at: node) }
            if isSafeToGiveUpSilentNodes(at: node) { found(job, at: node, for: source.origin.position) }
        case .redo, .repeatWrites: atHolder(for: job) { repeatLostWrites(for: job, at: $0) }
        case .noteBackup: if let source { atHolder(for: job) { note(source, for: job, at: $0) } }
        case .merge: if let source { atHolder(for: job) { merge(source, for: job, at: $0) } }
        case .discard: if let source { atHolder(for: job) { discard(source, for: job, at: $0) } }
        case .conclude:
            atHolder(for: job) { node in
                let attempt = node.view(of: job.group)?.placement?.restoration?.attempt ?? 0
                take(.conclude(attempt: attempt), for: job, at: node)
            }
        case .recoverDirectory:
            // Only nodes that are down for a moment make the plan turn to a fenced one.
            checker.require(
                nodes.contains { !$0.isGivenUp && $0.condition != .running }, "I95", "a plan would \(step.text)")
        case .fence:
            guard let named, isAhead(named) else { return checker.fail("I95", "a plan would \(step.text)") }
            events.note(.divergedNodeFenced)
            enterFence(named, because: "fenced: a replica contradicts its group")
        case .replaceNodes, .revoke, .adopt, .forgoRestore, .startEmpty:
            checker.fail("I95", "a plan would \(step.text)")
        }
    }

    /// Operators do not confirm a plan that gives up a node of which they know that it will be back.
    private func isSafeToGiveUpSilentNodes(at node: SimulatedNode) -> Bool {
        nodes.allSatisfy { $0.isGivenUp || answers($0, node) }
    }

    /// Any voter will do, whether it leads or not.
    func atHolder(for job: Disaster.Job, _ body: (SimulatedNode) -> Void) {
        let voters = checker.groups[job.group]?.membership.value.voters ?? []
        let holders = trusted.filter { voters.contains($0.replica) && isFresh(job.group, at: $0) }
        if !holders.isEmpty { body(holders[random.draw(below: holders.count)]) }
    }

    func take(_ command: HistoryCommand, for job: Disaster.Job, at node: SimulatedNode, then next: (() -> Void)? = nil)
    {
        take(KeyCommand.Body.backup(.history(command)), for: job, at: node, then: next)
    }

    /// Proposes a command. `next` is called a while after it was accepted.
    func take(_ body: KeyCommand.Body, for job: Disaster.Job, at node: SimulatedNode, then next: (() -> Void)?) {
        record(.management, node, about: job.group, body.words)
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header(for: job, at: node)))
        propose(payload, to: job.group, for: job, at: node) { [unowned self] applied in
            guard let refusal = (applied.outcome as? CommandOutcome)?.refusal else {
                if let next { proceed(job, at: node, next) }
                return
            }
            record(.management, node, about: job.group, "\(body.words) is refused: \(refusal.message)")
        }
    }

    /// Repeats a few writes in each entry, and then ends the stage `redoing`.
    private func repeatLostWrites(for job: Disaster.Job, at node: SimulatedNode) {
        guard let view = node.view(of: job.group) else { return }
        let writes = unrepeatedWrites(of: job.group, beside: view.history)
        guard writes.isEmpty else {
            return take(.redo(Array(writes.prefix(3))), for: job, at: node) { [unowned self] in
                events.note(.lostWriteRepeated)
                repeatLostWrites(for: job, at: node)
            }
        }
        guard let restoration = view.placement?.restoration, restoration.stage == .redoing else { return }
        take(.awaitSources(attempt: restoration.attempt), for: job, at: node)
    }

    // MARK: People

    /// Operators mostly confirm a merge. Otherwise they run the command again, to discard the source or to go on from
    /// it. Returns whether they do.
    private func considerSources(of plan: DisasterPlan) -> Bool {
        guard disaster.planned.orders.placement == nil else { return false }
        for case .merge(let name, let source) in plan.readySteps {
            guard disaster.planned.considered.insert(source).inserted else { continue }
            switch random.draw(below: 6) {
            case 0: order(in: name) { $0.discarded = [source] }
            case 1..<4 where disaster.planned.changesOfBase > 0:
                disaster.planned.changesOfBase -= 1
                order(in: name) { $0.base = .source(source) }
            default: continue
            }
            return true
        }
        return false
    }

    private func order(in placement: String, _ choose: (inout DisasterOrders) -> Void) {
        disaster.planned.orders = DisasterOrders()
        disaster.planned.orders.placement = placement
        choose(&disaster.planned.orders)
        record(.management, nil, "operators order \(disaster.planned.orders)")
    }

    private func give(_ need: PlanNeed) {
        switch need {
        case .startNode(let name, _), .startNonVoter(let name):
            if let node = node(named: name) { startLostNode(node) }
        case .base(let name, let sources):
            order(in: name) { $0.base = random.draw(below: 2) == 0 ? .serving : .source(sources[0]) }
        case .leftover(let name, let source), .naming(let name, let source): order(in: name) { $0.merged = [source] }
        case .open(let name, _):
            guard let job = disaster.jobs.first(where: { $0.group == group(named: name) }), job.busyUntil <= now else {
                return
            }
            atHolder(for: job) { open(for: job, at: $0) }
        case .namedSource: disaster.planned.orders = DisasterOrders()
        // Backups turn up by themselves, and a node with a remnant is down only for a moment.
        case .topology, .backups, .source: break
        // Nothing in these runs can cause another need, so a plan that keeps one fails its run.
        default: break
        }
    }

    /// `claviger placement open`.
    private func open(for job: Disaster.Job, at node: SimulatedNode) {
        guard let view = node.view(of: job.group) else { return }
        guard view.ledger.openWarnings == 0 else {
            events.note(.warningAcknowledged)
            return take(.acknowledge(raised: view.ledger.raised), for: job, at: node)
        }
        if let attempt = view.placement?.restoration?.attempt {
            take(RestoreStep.open(attempt: attempt), for: job, at: node)
        }
    }
}

extension DisasterPlan {
    var words: String {
        let steps = entries.map { $0.step.text + ($0.isReady ? "" : " (later)") }
        let all = steps + needs.map { "\($0)" } + waits.map { "\($0)" }
        return all.isEmpty ? "nothing" : all.joined(separator: "; ")
    }
}
