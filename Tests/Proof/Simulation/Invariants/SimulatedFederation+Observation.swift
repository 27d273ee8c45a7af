import Cluster
import Raft
import Storage

/// What the checker is shown after each turn of a node.
extension SimulatedFederation {
    func note(_ notice: ShardNotice, at node: SimulatedNode) {
        switch notice {
        case .leaderChanged(let group, let term, let leader):
            record(.local, node, about: group, "\(leader.label) leads term \(term.rawValue)")
        case .halted(let group, let reason):
            // Its removal from this node, or a fence, ends a replica in order.
            guard node.published(of: group)?.isFenced == false else { return }
            if isAhead(node), node.published(of: group)?.hasDiverged == true { return }
            if node.featureLevel < plan.newestFeatureLevel { return replaceProgram(of: node) }
            checker.fail("I5", "group \(group.rawValue) halted on \(node.name): \(reason)")
        case .quarantined(let group, let reason):
            if node.shortened.contains(group) {
                record(.local, node, about: group, "quarantined")
                if !node.forgotten.contains(where: { $0.group == group }) { events.note(.quarantinedByLateAnswer) }
                return self.events.note(.quarantined)
            }
            checker.fail("I6", "group \(group.rawValue) on \(node.name) was quarantined, but lost nothing: \(reason)")
        case .snapshotInstalled(let group, let position):
            record(.local, node, about: group, "snapshot at \(position.index.rawValue) installed")
            self.events.note(.snapshotInstalled)
            if plan.faults.contains(.backgroundWork) { checkViewAgainstRows(of: group, at: node) }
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
    func observe(_ node: SimulatedNode, _ core: ShardCore<SimulatedOutbox>) {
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
            if new.isLeader, new.applied > old.applied, isHeldInJoint(published.group, at: new.applied, core) {
                node.replicas[place].heldInJointIn = new.term
            }
            if new.applied > old.applied, let digest = try? node.disk.digest(of: published.group) {
                if checker.equalDigests(published.group, at: new.applied, digest, on: node.replica) {
                    events.note(.digestsCompared)
                }
            }
            if new.applied > old.applied {
                checkMark(of: published.group, at: node)
                observeKeys(of: published.group, at: node)
                if plan.hasTwoRegions, phase != .setup {
                    if published.group == SimulationPlan.directory { takeNewestDirectory() }
                    checkWitnesses()
                }
            }
            if new.freshAt != old.freshAt {
                checkFreshnessIsOfItsHistory(published, at: node)
                checker.freshnessIsTrue(
                    published.group, freshAt: node.clock.global(new.freshAt), applied: new.applied, on: node.replica)
            }
        }
    }

    func observeChanges(_ node: SimulatedNode) {
        for (group, position) in node.writtenChanges {
            guard let seen = node.place(of: group).map({ node.replicas[$0].seen }), seen.isLeader,
                seen.term == position.term, let log = try? node.disk.store.log(of: group)
            else { continue }
            checker.oneChangeAtATime(group, position, leader: node.replica, applied: seen.applied, log: log)
            noteChange(at: position, of: group, by: node)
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
            if plan.hasTwoRegions { observeMode(of: group, in: new.term, at: node) }
            checker.electedByQuorums(group, new.term, leader: node.replica, appliedFrom: old.applied, to: new.applied)
            checker.leaderCompleteness(group, leader: node.replica, in: new.term, log: log, lastIndex: log.lastIndex)
        } else if new.commit > old.commit {
            checker.commitsOwnTerm(group, leader: node.replica, commit: new.commit, term: new.term, log: log)
            checker.committedByQuorums(
                group, new.commit, in: new.term, leader: node.replica, appliedFrom: old.applied, to: new.applied)
        }
    }
}
