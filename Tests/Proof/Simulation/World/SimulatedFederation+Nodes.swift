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
            node.disk = try node.disk.restarted(after: mode, random: &random)
        } catch {
            return checker.fail("I2", "the store of node \(node.name) does not open: \(error)")
        }
        node.process += 1
        node.condition = .running
        node.lastSync = nil
        node.isDraining = false
        node.inbox = []
        node.writtenChanges = []
        node.judged = []
        node.replicas = []
        node.holders = []
        node.listening = [node.file[node.number - 1]]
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
        watch(node)
        node.outbox = SimulatedOutbox(disk: disk)
        node.outbox.inspect = { [unowned self, unowned node] in inspect($0, to: $1, from: node) }
        node.gate = GroupGate()
        node.gate.setRule(SimulatedGuard(plan: plan, region: node.region))
        node.peerDisks = PeerDiskRegistry(
            facts: (try? disk.facts(withPrefix: PeerDiskRegistry.prefix)) ?? [])
        node.peerDisks.consult { [directory = node.directory] number in
            directory.state.node(number).flatMap { entry in
                entry.storeID.isEmpty
                    ? nil
                    : PeerDiskRegistry.Entry(
                        offer: RejoinOffer(incarnation: entry.incarnation, store: entry.storeID),
                        isTaken: entry.incarnation == 1 || !entry.sealingKey.isEmpty)
            }
        }
        let core = ShardCore(configuration: configuration(of: node), store: disk, outbox: node.outbox) { _ in
            disk.die()
        }
        node.core = core
        load(core, on: node)
        turn(node, [.space(disk.level)])
    }

    private func configuration(of node: SimulatedNode) -> ShardConfiguration {
        var configuration = ShardConfiguration(replica: node.replica, seed: random.next(), session: random.next())
        configuration.tick = 20_000_000
        configuration.heartbeatTicks = 5
        configuration.electionTicks = 50
        configuration.commitDelay = 3_000_000
        // Some processes are like those of a release without node heartbeats.
        configuration.quiesces = configuration.seed % 8 != 0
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
            let replica = KeyReplica(highestFeatureLevel: level)
            node.holders.removeAll { $0.group == group }
            node.holders.append(SimulatedHolder(node, group: group, view: replica.view))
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
        node.disk.didAppend = { [checker, plan, unowned node] appends in
            for append in appends {
                if !append.entries.isEmpty || append.snapshot != nil {
                    checker.nothingOutside(
                        append.group, isPermitted: plan.permits(append.group, region: region), "a log", on: name)
                }
                guard let log = try? inner.log(of: append.group) else { continue }
                var previous = append.entries.first.flatMap { first in
                    try? log.term(at: LogIndex(first.index.rawValue - 1))
                }
                for entry in append.entries {
                    if entry.kind != .normal { node.writtenChanges.append((append.group, entry.position)) }
                    if let previous { checker.logMatching(append.group, entry, after: previous, on: replica) }
                    previous = entry.term
                }
                checker.reached(append.group, log.lastIndex, append.hardState, by: replica)
            }
        }
        node.disk.didApply = { [checker, unowned self] applies in
            for apply in applies {
                checker.applied(apply.group, apply.applied)
                if let membership = apply.membership {
                    let log = try? inner.log(of: apply.group)
                    if plan.isReconfigured { observe(membership, of: apply.group, at: apply.applied.index) }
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
            schedule(at: now + plan.distance / 2 + 1_000_000) { self.lost(process, by: other) }
        }
        schedule(at: now + wait) { self.restart(node) }
    }

    /// A node notices the end of a connection, unless it has taken another one of the same peer since.
    private func lost(_ peer: SimulatedProcess, by node: SimulatedNode) {
        let replica = peer.hello.replica
        guard node.condition != .down,
            let place = node.judged.firstIndex(where: { $0.replica == replica && $0.process == peer.process })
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
        guard plan.faults.contains(.powerLoss), random.draw(below: 2) == 0 else { return .kept }
        return random.draw(below: 2) == 0 ? .lost : .cut
    }

    func restart(_ node: SimulatedNode) {
        guard node.condition == .down, nodes.contains(where: { $0 === node }) else { return }
        record(.restart, node, "as \(node.replica.label)")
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
        for notice in turn.effects.notices { note(notice, at: node) }
        observe(node, core)
        if !node.writtenChanges.isEmpty { observeChanges(node) }
        takeAnswers(of: node)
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
        crash(
            node, drawCrashMode(), isSeen: random.draw(below: 4) > 0,
            restartAfter: UInt64(100 + random.draw(below: 3000)) * 1_000_000)
    }

    private func note(_ notice: ShardNotice, at node: SimulatedNode) {
        switch notice {
        case .leaderChanged(let group, let term, let leader):
            record(.local, node, about: group, "\(leader.label) leads term \(term.rawValue)")
        case .halted(let group, let reason):
            // Its removal from this node ends a replica in order.
            guard node.place(of: group) != nil else { return }
            if node.featureLevel < plan.newestFeatureLevel { return replaceProgram(of: node) }
            checker.fail("I5", "group \(group.rawValue) halted on \(node.name): \(reason)")
        case .quarantined(let group, let reason):
            if node.shortened.contains(group) {
                record(.local, node, about: group, "quarantined")
                return self.events.note(.quarantined)
            }
            checker.fail("I6", "group \(group.rawValue) on \(node.name) was quarantined, but lost nothing: \(reason)")
        case .snapshotInstalled(let group, let position):
            record(.local, node, about: group, "snapshot at \(position.index.rawValue) installed")
            self.events.note(.snapshotInstalled)
            checker.installed(group, position, digest: (try? node.disk.digest(of: group)) ?? [], by: node.replica)
        case .steppedAside(let group, let replica, _):
            record(.local, node, about: group, "steps aside for \(replica.label)")
            self.events.note(.steppedAside)
        case .leaderDied(let group, let leader):
            record(.local, node, about: group, "the leader \(leader.label) died")
            self.events.note(.leaderDiedFastPath)
        }
    }

    /// Compares what the node shows now with what it showed after its last turn.
    private func observe(_ node: SimulatedNode, _ core: ShardCore<SimulatedOutbox>) {
        for place in node.replicas.indices {
            let published = node.replicas[place].published
            let old = node.replicas[place].seen
            let new = SimulatedReplica.Seen(
                term: published.term, commit: published.commit, applied: published.applied, freshAt: published.freshAt,
                isLeader: published.isLeader, isStopped: published.isStopped)
            guard new != old else { continue }
            node.replicas[place].seen = new
            trace.absorb(UInt64(node.number) << 56 ^ published.group.rawValue << 48 ^ new.applied.rawValue)
            trace.absorb(new.term.rawValue << 32 ^ new.commit.rawValue)
            if new.isStopped { continue }
            checker.monotony(published.group, on: node.replica, from: old, to: new)
            if new.isLeader { observeLeader(node, published.group, from: old, to: new) }
            if new.applied > old.applied, let digest = try? node.disk.digest(of: published.group) {
                if checker.equalDigests(published.group, at: new.applied, digest, on: node.replica) {
                    events.note(.digestsCompared)
                }
            }
            if new.applied > old.applied { observeKeys(of: published.group, at: node) }
            if new.freshAt != old.freshAt {
                checker.freshnessIsTrue(
                    published.group, freshAt: node.clock.global(new.freshAt), applied: new.applied, on: node.replica)
            }
        }
    }

    private func observeChanges(_ node: SimulatedNode) {
        for (group, position) in node.writtenChanges {
            guard let seen = node.place(of: group).map({ node.replicas[$0].seen }), seen.isLeader,
                seen.term == position.term, let log = try? node.disk.store.log(of: group)
            else { continue }
            checker.oneChangeAtATime(group, position, leader: node.replica, applied: seen.applied, log: log)
        }
        node.writtenChanges = []
    }

    private func observeLeader(
        _ node: SimulatedNode, _ group: GroupID, from old: SimulatedReplica.Seen, to new: SimulatedReplica.Seen
    ) {
        guard let log = try? node.disk.store.log(of: group) else { return }
        checker.electionSafety(group, new.term, leader: node.replica)
        if !old.isLeader || old.term != new.term {
            record(.local, node, about: group, "leads in term \(new.term.rawValue)")
            checker.electedByQuorums(group, new.term, leader: node.replica, appliedFrom: old.applied, to: new.applied)
            checker.leaderCompleteness(group, leader: node.replica, in: new.term, log: log, lastIndex: log.lastIndex)
        } else if new.commit > old.commit {
            checker.commitsOwnTerm(group, leader: node.replica, commit: new.commit, term: new.term, log: log)
            checker.committedByQuorums(
                group, new.commit, in: new.term, leader: node.replica, appliedFrom: old.applied, to: new.applied)
        }
    }
}
