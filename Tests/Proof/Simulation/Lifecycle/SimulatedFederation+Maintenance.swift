import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// What one process keeps in memory for the epochs, rewraps and deadlines of one placement.
final class SimulatedHolder {
    unowned let node: SimulatedNode
    let group: GroupID
    let view: KeyView
    /// Nil in runs without audit records.
    let auditor: SimulatedAuditor?
    var timer = DeadlineTimer()
    var schedules = ScheduleTimer()
    /// The versions of schedules that are proposed and not yet answered.
    var openRenewals = 0
    /// By schedule: the true time at which it was last asked to stop.
    var stopsAskedAt: [ResourceID: UInt64] = [:]
    /// Small batches, so that faults come between the keys of a tenant.
    var planner = RewrapPlanner(batchBytes: 300)
    /// The epoch steps of the pass under way.
    var tried: [EpochStep] = []
    var isMaintainingKeys = false
    /// Until then it waits for the outcome of a `ModeStep`.
    var modeStepEnds: UInt64 = 0

    init(_ node: SimulatedNode, group: GroupID, view: KeyView, auditor: SimulatedAuditor?) {
        self.node = node
        self.group = group
        self.view = view
        self.auditor = auditor
    }

    /// False once the process has ended or the replica is removed.
    var exists: Bool { node.condition != .down && node.holder(of: group) === self && node.place(of: group) != nil }
    var isLeader: Bool { node.published(of: group)?.isLeader == true }
    var store: SimulatedEpochStore { node.epochKeys[group] ?? [:] }
}

/// The loops of `EpochKeyDistributor` and `LifecycleController` around the production planners. Time passes between
/// the choice of a step and its effect, so steps are taken from rows that are out of date.
extension SimulatedFederation {
    private var random: RandomStream { streams[.maintenance] }

    func runMaintenance() {
        for node in nodes where node.condition == .running && !node.isFenced {
            for holder in node.holders where holder.exists && !node.keepsReplica(of: holder.group) {
                if holder.tried.isEmpty { takeEpochStep(at: holder) }
                if !holder.isMaintainingKeys { maintainKeys(at: holder) }
                maintainSchedules(at: holder)
            }
        }
    }

    func wrapper(at node: SimulatedNode, _ group: GroupID) -> SymbolicWrapper? {
        guard let history = checker.groups[group]?.wraps, let holder = node.holder(of: group) else { return nil }
        return SymbolicWrapper(history: history, view: holder.view, store: holder.store, maker: node.replica)
    }

    // MARK: Deadlines and rewraps

    private func maintainKeys(at holder: SimulatedHolder) {
        guard holder.view.featureLevel >= FeatureLevel.keyLifecycle else { return }
        let clock = holder.node.clock
        var due = holder.timer.due(in: holder.view, monotonic: clock.uptime(now), now: clock.date(now))
        guard holder.isLeader, let wrapper = wrapper(at: holder.node, holder.group) else { return }
        let batch = holder.planner.next(in: holder.view, by: wrapper)
        // A busy leader refuses some, and the planner goes on behind them.
        if !batch.isEmpty, !strikes(.turnover, oneIn: 6) { due.append(.rewrap(batch)) }
        carryOut(due[...], at: holder)
    }

    private func carryOut(_ commands: ArraySlice<MaintenanceCommand>, at holder: SimulatedHolder) {
        holder.isMaintainingKeys = !commands.isEmpty
        guard let command = commands.first else { return }
        later(at: holder) {
            self.propose(.maintenance(command), at: holder) { _ in self.carryOut(commands.dropFirst(), at: holder) }
        }
    }

    // MARK: Epoch keys

    /// Begins an epoch that is not due.
    func beginEpoch(at holder: SimulatedHolder) {
        take(.begin(EpochNumber(holder.view.epochStatus.last.rawValue + 1)), at: holder) {}
    }

    private func takeEpochStep(at holder: SimulatedHolder) {
        let due = EpochStep.due(
            in: holder.view, replica: holder.node.replica.rawValue, isLeader: holder.isLeader,
            stored: holder.store.sorted { $0.key < $1.key }.map { ($0.key, [UInt8](bigEndian: $0.value)) },
            now: holder.node.clock.date(now))
        guard let step = due.first(where: { !holder.tried.contains($0) }) else { return holder.tried.removeAll() }
        holder.tried.append(step)
        later(at: holder) { self.take(step, at: holder) { self.takeEpochStep(at: holder) } }
    }

    private func take(_ step: EpochStep, at holder: SimulatedHolder, then next: @escaping () -> Void) {
        guard let wrapper = wrapper(at: holder.node, holder.group) else { return }
        switch step {
        case .wipe(let number):
            record(.local, holder.node, about: holder.group, "wipes epoch key \(number)")
            holder.node.epochKeys[holder.group]?[number] = nil
            checkKeys(of: holder.group)
            next()
        case .fetch(let number):
            let key = holder.view.holders.compactMap { reach($0, from: holder) }
                .filter { $0.view.epoch(number)?.isNeeded == true }.compactMap { $0.store[number] }.first
            later(at: holder, after: 2 * plan.distance) {
                if let key { self.store(key, as: number, at: holder) }
                next()
            }
        case .begin(let number):
            let key = wrapper.history.newKey()
            propose(.beginEpoch(number, keyCheckValue: [UInt8](bigEndian: key)), at: holder) { isAccepted in
                if isAccepted { self.store(key, as: number, at: holder) }
                next()
            }
        case .deliver(let number, let receiver): deliver(number, to: receiver, from: holder, then: next)
        case .offer(let number, let receiver):
            deliver(number, to: receiver, from: holder) {}
            next()
        case .propose(.maintenance(.confirmRewrap)) where !wrapper.opensAllTenantKeys: next()
        case .propose(let body): propose(body, at: holder) { _ in next() }
        }
    }

    private func deliver(
        _ number: EpochNumber, to receiver: Holder, from holder: SimulatedHolder, then next: @escaping () -> Void
    ) {
        let receipt = KeyCommand.Body.recordReceipt(number, replica: receiver.replica, digest: [1])
        if receiver.replica == holder.node.replica.rawValue { return propose(receipt, at: holder) { _ in next() } }
        guard let key = holder.store[number] else { return next() }
        // The key arrives even if its sender has died meanwhile.
        schedule(at: now + plan.distance) { [self] in
            let isStored = reach(receiver, from: holder).map { store(key, as: number, at: $0) } ?? false
            later(at: holder, after: plan.distance) {
                guard isStored, self.reach(receiver, from: holder) != nil else { return next() }
                self.propose(receipt, at: holder) { _ in next() }
            }
        }
    }

    /// Nil unless a call gets through, and the peer takes both for holders.
    private func reach(_ row: Holder, from holder: SimulatedHolder) -> SimulatedHolder? {
        let (own, other) = (holder.node, node(SimulatedNode.number(of: ReplicaID(row.replica))))
        guard other.condition == .running, !own.isFenced, !other.isFenced, other.replica.rawValue == row.replica,
            !network.isCut(own.number, other.number), !network.isCut(other.number, own.number),
            !strikes(.loss, oneIn: 8), let peer = other.holder(of: holder.group), peer.exists,
            peer.view.holder(row.replica) != nil, peer.view.holder(own.replica.rawValue) != nil
        else { return nil }
        return peer
    }

    @discardableResult
    private func store(_ key: SymbolicKey, as number: EpochNumber, at holder: SimulatedHolder) -> Bool {
        guard let epoch = holder.view.epoch(number), epoch.isNeeded, epoch.keyCheckValue == [UInt8](bigEndian: key),
            holder.node.disk.level != .full, !missesEpochKeys(holder.node)
        else { return false }
        record(.local, holder.node, about: holder.group, "stores epoch key \(number)")
        holder.node.epochKeys[holder.group, default: [:]][number] = key
        checker.groups[holder.group]?.wraps.copies[key, default: []].insert(holder.node.replica)
        checkKeys(of: holder.group)
        return true
    }

    // MARK: Waiting

    private func propose(_ body: KeyCommand.Body, at holder: SimulatedHolder, then next: @escaping (Bool) -> Void) {
        let node = holder.node
        record(.management, node, about: holder.group, body.words)
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: "node/\(node.name)")
        let purpose = Purpose.maintenance { [unowned self] isAccepted in later(at: holder) { next(isAccepted) } }
        submit(KeyCommandCodec.encode(KeyCommand(body, header: header)), to: holder.group, at: node, for: purpose)
    }

    /// Goes on in the same process after a while, unless that dies first.
    private func later(at holder: SimulatedHolder, after time: UInt64 = 0, _ body: @escaping () -> Void) {
        let milliseconds = random.draw(below: strikes(.turnover, oneIn: 30) ? 600 : 4)
        schedule(at: now + time + UInt64(milliseconds) * 1_000_000) { [self] in
            guard holder.exists else { return }
            guard holder.node.condition == .running else { return later(at: holder, after: 100_000_000, body) }
            guard plan.faults.contains(.turnover), strikes(.crashes, oneIn: 100) else { return body() }
            events.note(.crashInTurnover)
            crash(holder.node, drawCrashMode(), isSeen: true, restartAfter: 300_000_000)
        }
    }
}

extension KeyCommand.Body {
    /// For traces.
    var words: String {
        switch self {
        case .maintenance(.rewrap(let items)): "rewrap " + items.map { caseName(of: $0) }.joined(separator: " ")
        case .maintenance(let command): "\(command)"
        case .lifecycle(.changeState(let name, _, let change)): "\(caseName(of: change)) \(name)"
        case .lifecycle(let command): caseName(of: command)
        case .transit(let command): "transit \(caseName(of: command.step))"
        case .backup(.history(let command)): caseName(of: command)
        case .backup(.merge(.key(let key), let source)):
            "merge \(key.name) \(key.versions.map(\.number)) of \(source)"
        case .backup(.merge(let step, let source)): "merge \(caseName(of: step)) of \(source)"
        case .object(let command): caseName(of: command)
        case .publication(.recordDelivery(let delivery)):
            "recordDelivery \(delivery.report.source) \(delivery.versions)\(delivery.grantsLease ? " lease" : "")"
        case .publication(.applyPull(let pull)):
            "applyPull \(pull.name) \(pull.answer.status) \(pull.material.map(\.number))"
        case .publication(let command): caseName(of: command)
        default: caseName(of: self)
        }
    }
}
