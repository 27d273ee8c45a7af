import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft
import Storage
import Wire

extension SimulatedFederation {
    // MARK: Processes

    func boot(_ node: SimulatedNode, after mode: CrashMode) {
        do {
            node.disk = try node.disk.restarted(after: mode, random: streams[.powerLoss])
        } catch {
            return checker.fail("I2", "the store of node \(node.name) does not open: \(error)")
        }
        node.process += 1
        node.startedAt = now
        node.condition = .running
        node.lastSync = nil
        node.isDraining = false
        node.inbox = []
        node.writtenChanges = []
        node.judged = []
        node.replicas = []
        node.holders = []
        node.listening = [node.file[node.number - 1]]
        if plan.faults.contains(.addressChanges) { node.addresses = addresses(inFileOf: node) }
        node.busyUntil = [:]
        node.directory = DirectoryView()
        _ = node.answers.drain()
        let disk = node.disk
        if disk.identity == nil {
            let identity = StoreIdentity(
                cluster: SimulationPlan.cluster, node: UInt16(node.number), incarnation: node.incarnation,
                store: node.storeID)
            do { try disk.initialize(identity) } catch { checker.fail("I2", "a new disk was refused: \(error)") }
        }
        if plan.faults.contains(.backgroundWork) { disk.requireSweeps() }
        watch(node)
        node.outbox = SimulatedOutbox(disk: disk)
        node.outbox.inspect = { [unowned self, unowned node] in inspect($0, to: $1, from: node) }
        node.gate = GroupGate()
        node.gate.setRule(SimulatedGuard(plan: plan, region: node.region))
        node.peerDisks = PeerDiskRegistry(
            facts: (try? disk.facts(withPrefix: PeerDiskRegistry.prefix)) ?? [])
        var knowledge = PeerDiskRegistry.Directory { [directory = node.directory] number in
            directory.state.node(number).flatMap { entry in
                entry.storeID.isEmpty
                    ? nil
                    : PeerDiskRegistry.Entry(
                        offer: RejoinOffer(incarnation: entry.incarnation, store: entry.storeID),
                        isTaken: entry.incarnation == 1 || !entry.sealingKey.isEmpty)
            }
        }
        knowledge.lineage = { [directory = node.directory] in
            directory.state.cluster.map { ($0.firstLineage, $0.lineage, $0.recoveries) }
        }
        knowledge.isSuperseded = { [directory = node.directory] in
            directory.state.cluster?.lostStores.contains($0) ?? false
        }
        node.peerDisks.consult(knowledge)
        let core = ShardCore(configuration: configuration(of: node), store: disk, outbox: node.outbox) { _ in
            disk.die()
        }
        node.core = core
        load(core, on: node)
        if plan.hasDisaster { recallFence(at: node) }
        turn(node, [.space(disk.level)])
    }

    private func configuration(of node: SimulatedNode) -> ShardConfiguration {
        let random = streams[.processes]
        var configuration = ShardConfiguration(replica: node.replica, seed: random.next(), session: random.next())
        configuration.tick = 20_000_000
        configuration.heartbeatTicks = 5
        configuration.electionTicks = 50
        configuration.commitDelay = 3_000_000
        // Some processes are like those of a release without node heartbeats.
        configuration.quiesces = random.draw(below: 8) > 0
        configuration.preferenceHysteresis = 3_000_000_000
        configuration.unwillingPause = 5_000_000_000
        // However long the trouble was, who is preferred leads again long before patience ends.
        configuration.longestUnwillingPause = 20_000_000_000
        configuration.standAsidePause = 5_000_000_000
        configuration.quickBeforeLeading = 3_000_000_000
        configuration.digestInterval = 64
        configuration.maxAppendBytes = plan.limits.append
        configuration.maxInflightAppends = plan.limits.inflight
        configuration.maxApplyBytes = plan.limits.apply
        configuration.inlineSnapshotBytes = .max
        if plan.faults.contains(.backgroundWork) {
            configuration.inlineSnapshotBytes = 0
            configuration.stagedSnapshotLifetime = 1_000_000_000
        }
        if plan.faults.contains(.shortLogs) {
            configuration.logTrail = 12
            configuration.compactionStep = 8
            configuration.patientSteps = 2
        }
        return configuration
    }

    private func load(_ core: ShardCore<SimulatedOutbox>, on node: SimulatedNode) {
        if node.disk.isDamaged { return refuse(node) }
        do {
            let published = try core.load { stored throws(ClusterError) in
                (machine(for: stored.group, on: node), preference(for: stored.group))
            }
            // Loading gives a replica that has returned the term of its former one.
            for stored in try node.disk.groups() {
                let log = try node.disk.store.log(of: stored.group)
                guard node.forgotten.isEmpty else { continue }
                checker.durability(stored, lastIndex: log.lastIndex, of: node.replica)
            }
            for published in published { node.add(published) }
        } catch {
            checker.fail("I2", "node \(node.name) does not start: \(error)")
        }
    }

    private func machine(for group: GroupID, on node: SimulatedNode) -> any ReplicatedStateMachine {
        let level = node.isOutdated ? FeatureLevel.reconfiguration - 1 : node.featureLevel
        let inner: any ReplicatedStateMachine
        if group == SimulationPlan.directory {
            inner = DirectoryReplica(view: node.directory, highestFeatureLevel: level)
        } else {
            let auditor = plan.faults.contains(.auditRecords) ? SimulatedAuditor(of: group, at: node) : nil
            let replica = KeyReplica(
                view: KeyView(resourceCatalog: ResourceHistory.catalog), highestFeatureLevel: level,
                observer: auditor?.cursor, verifier: SymbolicVerifier(), idempotencyLimit: plan.idempotencyLimit)
            node.holders.removeAll { $0.group == group }
            node.holders.append(SimulatedHolder(node, group: group, view: replica.view, auditor: auditor))
            inner = replica
        }
        return CheckedStateMachine(
            inner, checker: checker, group: group, replica: node.replica,
            mayHalt: !node.isOutdated && node.featureLevel < plan.newestFeatureLevel)
    }

    func preference(for group: GroupID) -> [ReplicaID] {
        if plan.isReconfigured, group == SimulationPlan.directory { return [] }
        guard let first = manager.desired(group).first else { return [] }
        return [node(first).replica]
    }

    private func watch(_ node: SimulatedNode) {
        let replica = node.replica
        let region = node.region
        let name = node.name
        let inner = node.disk.store
        node.disk.didAppend = { [checker, plan, unowned self, unowned node] appends in
            for append in appends {
                if !append.entries.isEmpty || append.snapshot != nil {
                    checker.nothingOutside(
                        append.group, isPermitted: plan.permits(append.group, region: region), "a log", on: name)
                }
                guard let log = try? inner.log(of: append.group) else { continue }
                var previous = append.entries.first.flatMap { first in
                    try? log.term(at: LogIndex(first.index.rawValue - 1))
                }
                if plan.hasDisaster { followHistory(append, after: previous, in: log, at: node) }
                for entry in append.entries {
                    if entry.kind != .normal { node.writtenChanges.append((append.group, entry.position)) }
                    if let previous { checker.logMatching(append.group, entry, after: previous, on: replica) }
                    previous = entry.term
                }
                checker.reached(append.group, log.lastIndex, append.hardState, by: replica)
            }
        }
        node.disk.note = { [unowned self] in events.note($0) }
        node.disk.didApply = { [checker, unowned self] applies in
            for apply in applies {
                checker.applied(apply.group, apply.applied, on: replica)
                if let membership = apply.membership, !checker.goesOnAlone(apply, on: replica) {
                    let log = try? inner.log(of: apply.group)
                    if plan.isReconfigured, !checker.groups.isAbandoned(apply.group, on: replica) {
                        observe(membership, of: apply.group, at: apply.applied.index)
                    }
                    checker.membership(apply.group, membership, at: apply.applied.index, in: log, on: replica)
                }
            }
        }
    }

    func create(_ group: GroupID, _ membership: Membership, on node: SimulatedNode) {
        let specification = GroupSpecification(
            group: group, membership: membership, leaderPreference: preference(for: group))
        let answers = node.answers
        turn(
            node,
            [
                .createGroup(specification, machine(for: group, on: node)) { result in
                    answers.put(.made(group, try? result.get()))
                }
            ])
    }

    /// The process ends. `seen` when its peers see their connections reset.
    func crash(_ node: SimulatedNode, _ mode: CrashMode = .kept, isSeen: Bool, restartAfter wait: UInt64) {
        guard node.condition != .down else { return }
        noteCrash(node, mode)
        let process = SimulatedProcess(node)
        node.disk.die()
        node.condition = .down
        node.core = nil
        node.inbox = []
        _ = node.answers.drain()
        node.crashMode = mode
        node.held = nil
        for delivery in node.deliveries { delivery.source = nil }
        node.deliveries = []
        record(.crash, node, "unsynced writes \(mode.rawValue)")
        for other in nodes where other.number != node.number && other.condition != .down {
            guard isSeen, !network.isCut(node.number, other.number) else { continue }
            // The end of a connection can be late like any message, and then the next process may come first.
            let delay = strikes(.longDelays, oneIn: 8) ? streams[.longDelays].milliseconds(0..<4000) : 0
            schedule(at: now + plan.distance / 2 + 1_000_000 + delay) { self.lost(process, by: other) }
        }
        schedule(at: now + wait) { self.restart(node) }
    }

    /// A node notices the end of a connection, unless it has taken another one of the same peer since.
    private func lost(_ peer: SimulatedProcess, by node: SimulatedNode) {
        let replica = peer.hello.replica
        guard node.condition != .down else { return }
        if node.judged.contains(where: { $0.replica == replica && $0.process > peer.process && !$0.isOver }) {
            events.note(.endOfConnectionOvertaken)
        }
        guard let place = node.judged.firstIndex(where: { $0.replica == replica && $0.process == peer.process })
        else { return }
        node.judged[place].isOver = true
        node.gate.disconnected(peer.identity)
        turn(node, [.peerDown(replica, died: true)])
    }

    private func noteCrash(_ node: SimulatedNode, _ mode: CrashMode) {
        if node.replicas.contains(where: { $0.seen.isLeader }) { events.note(.leaderCrash) }
        for replica in node.replicas where replica.seen.isLeader {
            if checker.groups[replica.group]?.membership.value.isJoint == true { events.note(.leaderCrashInJoint) }
        }
        switch mode {
        case .kept: events.note(.unsyncedKept)
        case .lost: events.note(.unsyncedLost)
        case .cut, .torn: events.note(.unsyncedTorn)
        }
    }

    /// What a crash leaves of the writes that were not synced.
    func drawCrashMode() -> CrashMode {
        let random = streams[.powerLoss]
        guard plan.faults.contains(.powerLoss), random.draw(below: 2) == 0 else { return .kept }
        return random.draw(below: 2) == 0 ? .lost : .cut
    }

    func restart(_ node: SimulatedNode) {
        guard node.condition == .down, !node.isSwitchedOff, nodes.contains(where: { $0 === node }) else { return }
        record(.restart, node, "as \(node.replica.label)")
        if node.crashMode != .kept { notePowerLoss(at: node) }
        boot(node, after: node.crashMode)
    }

    func resume(_ node: SimulatedNode) {
        guard node.condition == .paused else { return }
        node.condition = .running
        record(.resume, node)
        if let held = node.held, let core = node.core {
            node.held = nil
            conclude(held, of: node, core)
        }
        turn(node, [])
    }

    // MARK: Turns

    /// The node's next tick, unless another turn has set a later one.
    func wake(_ node: SimulatedNode) {
        if node.condition == .running, node.wakeAt <= now { turn(node, []) }
    }

    /// Gives a node what came for it and looks at what follows.
    func turn(_ node: SimulatedNode, _ events: [ShardEvent]) {
        guard node.condition != .down, let core = node.core else { return }
        node.inbox += events
        guard node.condition == .running else { return }
        let inbox = node.inbox
        node.inbox = []
        node.hearsOne = inbox.count == 1
        let local = node.clock.local(now)
        if local >= core.nextTurn { steps += UInt64(node.replicas.count) }
        let effects = core.turn(inbox, now: local, lastSync: node.lastSync)
        if !effects.notices.isEmpty { noteHalts(among: effects.notices, after: inbox, at: node) }
        let (early, late) = node.outbox.takeSent()
        node.lastSync = effects.syncs > 0 ? 0 : nil
        if !node.disk.isDead, let time = node.disk.takeStall() {
            if effects.syncs > 0 { node.lastSync = time / effects.syncs }
            // A leader's appends leave before its own write, so others may be done first.
            for batch in early { send(batch.frames, to: batch.to, from: node) }
            node.held = PendingTurn(sent: late, effects: effects)
            return wait(node, for: time)
        }
        conclude(PendingTurn(sent: early + late, effects: effects), of: node, core)
    }

    /// Lets out what a turn led to, now that its writes are done.
    private func conclude(_ turn: PendingTurn, of node: SimulatedNode, _ core: ShardCore<SimulatedOutbox>) {
        for batch in turn.sent { send(batch.frames, to: batch.to, from: node) }
        if node.disk.isDead {
            takeAnswers(of: node)
            return died(node)
        }
        for completion in turn.effects.completions { completion() }
        for dispatch in turn.effects.snapshots { begin(dispatch, from: node) }
        for work in turn.effects.background { startInBackground(work, at: node) }
        for notice in turn.effects.notices { note(notice, at: node) }
        observe(node, core)
        if !node.writtenChanges.isEmpty { observeChanges(node) }
        takeAnswers(of: node)
        if node.isFenced, !node.hasStoredFence { observeFence(at: node) }
        guard node.condition == .running, node.core === core else { return }
        let due = max(now + 1, node.clock.global(core.nextTurn))
        // Most turns come between two ticks, and the next one stands in the queue already.
        guard due != node.wakeAt else { return }
        node.wakeAt = due
        schedule(at: due) { self.wake(node) }
    }

    private func died(_ node: SimulatedNode) {
        let last = node.disk.lastWrite
        if node.disk.isDamaged {
            self.events.note(.damageMet)
        } else {
            self.events.note(
                last.isSnapshot ? .crashInSnapshotInstall : last.hasEntries ? .crashInAppend : .crashInApply)
        }
        let random = streams[node.disk.isDamaged ? Faults.bitRot : .writeCrashes]
        crash(node, drawCrashMode(), isSeen: random.draw(below: 4) > 0, restartAfter: random.milliseconds(100..<3100))
    }
}
