import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// What goes wrong with disks and with the programs on them.
extension SimulatedFederation {
    /// How long a node that forgot may take part before it must have been found out; several heartbeats.
    private static let timeToFindOut: UInt64 = 4_000_000_000

    func putDisk(into node: SimulatedNode) {
        node.forgetful = nil
        for (group, store) in node.epochKeys { checker.groups[group]?.wraps.lostDisks[node.replica] = store }
        node.epochKeys = [:]
        node.formerReplicas = []
        node.remnants = []
        node.erasedRemnants = []
        node.auditRows = [:]
        node.file = target.endpoints
        do {
            node.disk = SimulatedDisk(try plan.stores.make())
        } catch {
            checker.fail("I2", "no disk for node \(node.name): \(error)")
        }
    }

    // MARK: Space

    /// The room on a node's disk changes, and the node is told. Writes still fit: that is what the levels are for.
    func fill(_ node: SimulatedNode, to level: SpaceLevel) {
        guard node.disk.level != level else { return }
        record(.fault, node, level == .good ? "space again" : "disk \(level)")
        node.disk.level = level
        turn(node, [.space(level)])
    }

    // MARK: Stalls

    /// From now on every synced write of the node takes its time.
    func slow(_ node: SimulatedNode, to slowness: UInt64?) {
        record(.fault, node, slowness == nil ? "the disk is quick again" : "the disk is slow")
        node.disk.slowness = slowness
    }

    /// The shard's thread waits for the disk; what arrives meanwhile is kept.
    func wait(_ node: SimulatedNode, for time: UInt64) {
        record(.fault, node, "the disk stalls")
        events.note(.diskStalled)
        node.condition = .paused
        schedule(at: now + time) { self.resume(node) }
    }

    // MARK: Damage

    /// Bits of the disk rot, where the rest of the federation can do without it.
    func damage(_ node: SimulatedNode) {
        guard node.condition == .running, mayLoseDisk(node) else { return }
        record(.fault, node, "bits rot")
        node.disk.isDamaged = true
        node.mustBeWiped = true
    }

    /// A store that finds damage does not open; the process ends.
    func refuse(_ node: SimulatedNode) {
        events.note(.damageMet)
        node.disk.die()
        node.condition = .down
        node.core = nil
        record(.local, node, "does not start: its disk is damaged")
    }

    /// Whether operators know by now that the disk has to be replaced; after the trouble all disks are looked at.
    func isFoundOut(_ node: SimulatedNode) -> Bool {
        if phase == .healing { return true }
        return node.disk.isDamaged ? node.condition == .down : now >= quietUntil
    }

    // MARK: Lost acknowledgements

    /// From here on the disk lies about syncs: what it shows after the next power cut is what it has now.
    func watchForgetful(_ node: SimulatedNode, by random: RandomStream) {
        guard node.condition == .running, node.forgetful == nil else { return }
        node.forgetful = node.disk.backing.copyNow()
        schedule(at: now + UInt64(100 + random.draw(below: 2000)) * 1_000_000) { self.forget(node) }
    }

    /// The power goes, and with it everything since the disk began to lie, the mark included.
    /// Consensus cannot survive that in general: the replica may vote for a leader who lacks what it forgot. So it
    /// happens only while all is well and leaders know what it acknowledged. They must tell it; it must then stop for
    /// good, and its successor bring the group back.
    func forget(_ node: SimulatedNode) {
        guard let past = node.forgetful else { return }
        node.forgetful = nil
        guard phase == .trouble, isCalm, mayLoseDisk(node), let lost = acknowledgedSince(past.store, node) else {
            return
        }
        record(.fault, node, "POWER LOST, and with it what the disk had called safe")
        quietUntil = now + Self.timeToFindOut + 1_000_000_000
        node.forgotten = lost
        // What it acknowledged last is under way: those who hear it later tell it, too.
        node.shortened = Set(
            node.replicas.map(\.group).filter {
                lastIndex(of: $0, in: past.store) < lastIndex(of: $0, in: node.disk.store)
            })
        node.mustBeWiped = true
        crash(node, isSeen: true, restartAfter: 50_000_000)
        node.disk = SimulatedDisk(past)
        schedule(at: now + Self.timeToFindOut) { [process = node.process + 1] in self.judge(node, process: process) }
    }

    private func lastIndex(of group: GroupID, in store: any NodeStore) -> LogIndex {
        (try? store.log(of: group).lastIndex) ?? .zero
    }

    private var isCalm: Bool {
        now >= quietUntil && network.isOpen(now)
            && nodes.allSatisfy {
                $0.condition == .running && !$0.isDraining && !$0.isTurnedAway && $0.disk.writesLeft == nil
            }
    }

    /// What leaders know that the node acknowledged and its past lacks. Nil when some group has no such leader, or
    /// nothing is lost.
    private func acknowledgedSince(_ past: any NodeStore, _ node: SimulatedNode) -> [Forgotten]? {
        guard let then = try? past.groups(), then.map(\.group) == node.replicas.map(\.group),
            factsAreEqual(past, node.disk.store)
        else { return nil }
        var lost: [Forgotten] = []
        for replica in node.replicas {
            guard !replica.published.isStopped, preference(for: replica.group) != [node.replica],
                let log = try? past.log(of: replica.group),
                let leader = nodes.first(where: { $0.published(of: replica.group)?.isLeader == true }), leader !== node,
                let status = leader.core?.status(of: replica.group),
                status.term == replica.published.term, !status.membership.isJoint,
                let match = status.matches.first(where: { $0.replica == node.replica }), match.isActive
            else { return nil }
            let known = min(match.match, status.commit)
            guard known > log.lastIndex else { continue }
            lost.append(Forgotten(group: replica.group, known: known, leader: leader.replica, term: status.term))
        }
        return lost.isEmpty ? nil : lost
    }

    private func factsAreEqual(_ a: any NodeStore, _ b: any NodeStore) -> Bool {
        guard let a = try? a.facts(withPrefix: []), let b = try? b.facts(withPrefix: []) else { return false }
        return a.elementsEqual(b) { $0.key == $1.key && $0.value == $1.value }
    }

    /// I6: who forgot what it acknowledged is told so by the leader, and takes no part any more.
    func judge(_ node: SimulatedNode, process: UInt64) {
        guard node.process == process, node.condition == .running else { return }
        for lost in node.forgotten {
            guard let published = node.published(of: lost.group),
                let leader = nodes.first(where: { $0.published(of: lost.group)?.isLeader == true }),
                leader.replica == lost.leader, leader.published(of: lost.group)?.term == lost.term
            else { continue }
            checker.require(
                published.isStopped, "I6",
                "group \(lost.group.rawValue): \(node.name) forgot index \(lost.known.rawValue), which it had "
                    + "acknowledged to \(lost.leader.label), and still takes part")
        }
    }

    // MARK: Programs

    /// Somebody raises the feature level of a placement before every node has the newer program.
    func raiseLevel(by random: RandomStream) {
        let place = 1 + random.draw(below: plan.placements.count)
        guard manager.work[place].operation == 0, !target.isUpgrading else { return }
        propose(
            KeyCommandCodec.encode(
                KeyCommand(.raiseFeatureLevel(plan.newestFeatureLevel), header: SimulatedManager.header())), to: place)
    }

    /// A group has halted on an entry that the node's program does not know: it gets the newer one.
    func replaceProgram(of node: SimulatedNode) {
        guard node.featureLevel < plan.newestFeatureLevel else { return }
        events.note(.haltedByOlderProgram)
        schedule(at: now + streams[.mixedPrograms].milliseconds(200..<3200)) { self.install(node) }
    }

    func install(_ node: SimulatedNode) {
        guard node.featureLevel < plan.newestFeatureLevel else { return }
        record(.management, node, "gets the newer program")
        events.note(.programReplaced)
        node.featureLevel = plan.newestFeatureLevel
        crash(node, isSeen: true, restartAfter: 100_000_000)
    }
}
