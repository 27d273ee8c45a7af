import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Storage

/// What must hold while a federation changes. Changes are counted here, when they have taken effect.
extension SimulatedFederation {
    /// I28: who becomes a voter of a placement has its epoch key. Called before the checker learns of the members.
    func observe(_ members: Membership, of group: GroupID, at index: LogIndex) {
        guard let known = checker.groups[group]?.membership, index > known.index else { return }
        if group == SimulationPlan.directory {
            if members.voters.map(\.node) != known.value.voters.map(\.node) { events.note(.votersChanged) }
            return
        }
        if plan.hasClouds { checkCloudGoal(of: group, with: members) }
        if plan.hasTwoRegions { countRegions(from: known.value, to: members, in: group) }
        if plan.hasNonVoters { checkVotes(in: group, from: known.value, to: members) }
        // A group that was founded for a restore has no epoch at first.
        guard checker.groups[group]?.wraps.view.epochStatus.current != nil else { return }
        for voter in members.voters where !known.value.allVoters.contains(voter) {
            let node = node(SimulatedNode.number(of: voter))
            checker.require(
                node.epochKeys[group]?.isEmpty == false, "I28",
                "group \(group.rawValue): \(voter.label) votes without the epoch key")
            if node.disk.removed.contains(group) { events.note(.replicaReturned) }
        }
    }

    /// I29: no member is released or wipes its replica, unless the placement is being removed.
    func checkWipe(of group: GroupID, at node: SimulatedNode) {
        guard let members = checker.groups[group]?.membership.value, !manager.desired(group).isEmpty else { return }
        checker.require(
            !members.contains(node.replica), "I29",
            "group \(group.rawValue): \(node.name) is to wipe its replica as one of \(InvariantChecker.text(members))"
        )
    }

    /// I29: a placement with keys is not removed.
    func checkRefusal(ofRemoval result: Result<AppliedProposal, ClusterError>) {
        guard case .success(let applied) = result else { return }
        guard (applied.outcome as? CommandOutcome)?.refusal?.code == .invalidKeyState else {
            return checker.fail("I29", "a placement with keys was closed")
        }
        events.note(.removalRefused)
    }

    /// Takes the newest directory that a node has, and compares the disks with it.
    func observeDirectory() {
        takeNewestDirectory()
        for node in nodes where node.condition == .running { checkNothingIsLeft(at: node) }
        if plan.hasClouds { checkCloudGoals() }
    }

    func takeNewestDirectory() {
        let (before, indexBefore) = (target.directory, target.directoryIndex)
        for node in nodes where node.condition != .down && !node.isGivenUp {
            guard !checker.groups.isAbandoned(SimulationPlan.directory, on: node.replica) else { continue }
            let index = node.directory.position.index.rawValue
            if index > target.directoryIndex {
                (target.directory, target.directoryIndex) = (node.directory.state, index)
            }
        }
        guard before.cluster != nil, target.directoryIndex != indexBefore else { return }
        if !before.canReconfigure, target.directory.canReconfigure { events.note(.upgradeCompleted) }
        for group in before.groups { count(from: group, to: target.directory.group(group.id)) }
        for entry in target.directory.nodes { count(from: before.node(entry.number), to: entry) }
    }

    /// I30: a node that the directory takes to be rid of a placement has neither its replica nor its epoch key. Nodes
    /// outside a placement, where intruders put empty replicas, are the matter of I19.
    private func checkNothingIsLeft(at node: SimulatedNode) {
        for placement in plan.placements where plan.permits(placement, node: node.number) {
            let group = placement.group
            // The directory of a fenced node may have forgotten that this disk became a holder.
            if disaster.fencedRecovery != nil, node.isGivenUp || node.keepsReplica(of: group) { continue }
            guard target.directory.group(group.rawValue)?.involves(UInt16(node.number)) != true else { continue }
            checker.require(
                (try? node.disk.store.log(of: group)) == nil && node.epochKeys[group] == nil, "I30",
                "group \(group.rawValue): \(node.name) has left, and still has its replica or epoch key")
        }
    }

    private func count(from old: DirectoryGroup, to new: DirectoryGroup?) {
        guard let new else { return events.note(.placementRemoved) }
        countNonVoters(from: old, to: new)
        for departure in new.departures
        where departure.state == .wiped && old.departure(of: departure.node) != departure {
            events.note(.replicaWiped)
        }
        guard !old.isSettled, !new.replicas.isEmpty else { return }
        if !new.isSettled {
            if new.version > old.version { events.note(.changeSuperseded) }
        } else if new.replicas.count != old.previous.count {
            events.note(new.replicas.count > old.previous.count ? .replicasGrown : .replicasShrunk)
        } else if new.replicas.map({ ReplicaID($0).node }) != old.previous.map({ ReplicaID($0).node }) {
            events.note(.replicaMoved)
            if rule(of: GroupID(new.id))?.survive == .cloud { events.note(.movedWithinCloudGoal) }
        }
    }

    private func count(from old: DirectoryNode?, to new: DirectoryNode) {
        let node = node(Int(new.number))
        if new.hasJoined, old?.hasJoined != true { events.note(.nodeAdded) }
        if let old, old.endpoints != new.endpoints {
            events.note(new.endpoints == node.file[node.number - 1] ? .hostChanged : .portsChanged)
        }
        guard new.isRemoved, old?.isRemoved != true else { return }
        events.note(target.replaced.contains(node.number) ? .nodeReplaced : .nodeRemoved)
        if target.dead.contains(node.number) { events.note(.nodeAbandoned) }
        // A node that misses its own removal disturbs the others for a while.
        schedule(at: now + streams[.nodeChanges].milliseconds(0..<3000)) { self.switchOff(node) }
    }
}
