import Cluster
import KeyModel
import KeyReplication
import Raft

/// The loop of `SecretScheduler` around the production timer, callers who begin and stop schedules, and I76 and I77.
extension SimulatedFederation {
    private var random: RandomStream { streams[.schedules] }

    /// The nanoseconds after which a caller asks again that a schedule be stopped.
    private static let stopInterval: UInt64 = 2_000_000_000

    // MARK: Callers

    func startSchedule(with update: inout SecretCommand.Update, by wrapper: SymbolicWrapper) {
        let name = SecretRule.defaultName
        let period = Int64(3 + random.draw(below: 13)) * Milliseconds.minute
        guard let id = update.version?.id, let rule = SecretRule.findBuiltIn(named: name),
            let plan = try? SecretSchedule.Plan(ruleName: name, rule: rule, field: "password", period: period)
        else { return }
        update.schedule = .start(plan)
        wrapper.history.resources.secrets.drawnAt[id] = now
    }

    func stopSchedule(_ row: Resource, in group: GroupID, at node: SimulatedNode) {
        proposeSecret(
            [.resources([.delete(row.id, expectedGeneration: row.generation)])], to: group, at: node, by: random)
    }

    /// Stops the first schedule again.
    func scheduleStops(toRedoIn view: KeyView) -> [RepeatedChange] {
        view.scheduleRows().prefix(1).map { .deleteResource($0.id, generation: $0.generation) }
    }

    // MARK: Holders

    func maintainSchedules(at holder: SimulatedHolder) {
        let node = holder.node
        let view = holder.view
        guard view.resourceCount(of: .secretSchedule) > 0, checker.groups[holder.group]?.mayLoseItsRows == false,
            !checker.groups.isAbandoned(holder.group, on: node.replica), let record = view.placement,
            let leader = node.published(of: holder.group)?.leader, let wrapper = wrapper(at: node, holder.group),
            let turn = ScheduleTimer.turn(
                of: node.replica.rawValue, leader: leader.rawValue,
                among: record.voters(among: view.holders) + record.nonVoters(among: view.holders),
                under: record.placement)
        else { return }
        // A run comes to rest only without schedules, so each one ends once it has shown that it still works.
        for row in view.scheduleRows() where holder.isLeader && hasWorkedSinceHealing(row, in: wrapper.history) {
            // A caller who asked in every pass would add entries faster than a slow group can commit them.
            if let asked = holder.stopsAskedAt[row.id], now - asked < Self.stopInterval {
                if hasBacklog(holder.group) { events.note(.stopAwaitedBacklog) }
                continue
            }
            holder.stopsAskedAt[row.id] = now
            stopSchedule(row, in: holder.group, at: node)
        }
        // A real holder waits for the answers of its pass. During the trouble passes overlap, so that more rivals meet.
        guard phase == .trouble || holder.openRenewals == 0 else {
            if hasBacklog(holder.group) { events.note(.renewalAwaitedBacklog) }
            return
        }
        // Holders disagree about the leader at times, and then several take themselves for the first.
        let ownTurn = random.draw(below: 3) == 0 ? 0 : turn
        let uptime = node.clock.uptime(now)
        for due in holder.schedules.look(at: view, turn: ownTurn, monotonic: uptime, now: node.clock.date(now)).due {
            holder.schedules.noteFailure(of: due, monotonic: uptime)
            renew(due, at: holder, by: wrapper)
        }
    }

    /// The command has no condition on the secret's generation, so the schedule alone keeps a second version out.
    private func renew(_ due: ScheduleTimer.Due, at holder: SimulatedHolder, by wrapper: SymbolicWrapper) {
        guard var update = newVersion(of: due.tenant, by: wrapper, mayUpload: false, drawing: random)?.update,
            let id = update.version?.id
        else { return }
        update.schedule = .renew(after: due.schedule.lastVersionID)
        wrapper.history.resources.secrets.drawnAt[id] = now
        let command = SecretCommand(.update(update), at: due.path, in: "secret", of: due.tenant, if: [])
        schedule(at: now + random.milliseconds(1..<120)) { [self] in
            let node = holder.node
            guard holder.exists, node.condition == .running, checker.groups[holder.group]?.mayLoseItsRows == false
            else { return }
            record(.management, node, about: holder.group, "renews \(due.tenant)/\(due.path)")
            let header = CommandHeader(proposedAt: node.clock.date(now), principal: "node/\(node.name)")
            let payload = KeyCommandCodec.encode(KeyCommand(.secret(command), header: header))
            holder.openRenewals += 1
            submit(payload, to: holder.group, at: node, for: .maintenance { _ in holder.openRenewals -= 1 })
        }
    }

    private func hasWorkedSinceHealing(_ row: Resource, in wraps: WrapHistory) -> Bool {
        guard phase == .healing, let last = SecretSchedule(body: row.body)?.lastVersionID else { return false }
        return wraps.resources.secrets.drawnAt[last] ?? 0 > healingSince
    }

    // MARK: Checking

    /// I76: an accepted version of a schedule ends the present period, which has lasted its time.
    func followSchedule(in update: SecretCommand.Update, of secret: ResourceID, in wraps: WrapHistory) {
        guard let step = update.schedule, let id = update.version?.id else { return }
        switch step {
        case .start(let plan):
            wraps.resources.secrets.schedules[secret] = .init(period: plan.period, last: id)
        case .renew(let last):
            guard let present = wraps.resources.secrets.schedules[secret] else {
                return checker.fail("I76", "a schedule that has ended has made a version of \(secret.path)")
            }
            checker.require(present.last == last, "I76", "\(secret.path) has got two versions for one period")
            checkLength(of: present, endedBy: id, in: wraps.resources.secrets)
            events.note(.secretRenewed)
            wraps.resources.secrets.schedules[secret] = .init(period: present.period, last: id)
        }
    }

    private func checkLength(of schedule: SecretHistory.Schedule, endedBy next: SecretID, in history: SecretHistory) {
        // A restore can leave the counted time of another history, and then only the date holds a version back.
        let isExempt = plan.faults.contains(.clockJumps) && history.restoredPeriods.contains(schedule.last)
        guard !isExempt, let start = history.drawnAt[schedule.last], let end = history.drawnAt[next] else { return }
        let fastest = max(machines.map(\.clock.rate).max() ?? 1000, 1000)
        let shortest = UInt64(schedule.period) * SimulatedClock.millisecond * 1000 / fastest
        checker.require(end >= start + shortest, "I76", "a schedule has made a version before its period had passed")
    }

    /// Takes in an entry that stops a schedule. False for any other entry.
    func followStop(_ command: KeyCommand, _ outcome: CommandOutcome, payload: [UInt8], in wraps: WrapHistory) -> Bool {
        guard case .resources(let changes) = command.body, let id = changes.first?.id, id.kind == .secretSchedule,
            let tenant = id.tenant
        else { return false }
        guard outcome.refusal == nil, wraps.resources.secrets.answered.insert(payload).inserted, wraps.isFollowed else {
            return true
        }
        events.note(.scheduleStopped)
        wraps.resources.secrets.schedules[ResourceID(secret: id.name, of: tenant)] = nil
        return true
    }

    /// I76: the rows have exactly the schedules that accepted entries have left, and exactly their secrets say so.
    func checkSchedules(in wraps: WrapHistory) {
        let expected = wraps.resources.secrets.schedules
        checker.require(
            wraps.view.schedulesBySecret == expected, "I76", "a schedule is not as its entries have left it")
        for row in wraps.view.resources(.all(.secret), limit: .max) {
            let isMarked = Secret(body: row.body)?.hasSchedule == true
            checker.require(isMarked == (expected[row.id] != nil), "I76", "\(row.id.path) is wrong about its schedule")
        }
        // After a redo, the expected schedules are taken from the rows.
        let haveSecrets = expected.keys.allSatisfy { wraps.view.resource($0) != nil }
        checker.require(haveSecrets, "I76", "a schedule has outlived its secret")
    }

    /// I77: a schedule that has made no version since the faults have ended, or nil.
    func pendingSchedule(of group: GroupID) -> String? {
        guard let wraps = checker.groups[group]?.wraps, let row = wraps.view.scheduleRows().first else { return nil }
        let state = hasWorkedSinceHealing(row, in: wraps) ? "cannot be stopped" : "makes no further version"
        return "the schedule of \(row.id.path) \(state)"
    }
}
