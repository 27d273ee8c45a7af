import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Storage
import Wire

/// Counts the situations in which a mistake has once shown, where that takes more than a line. Nothing here changes
/// the course of a run.
extension SimulatedFederation {
    // MARK: Peers

    /// Called when the node has let a process in.
    func noteWelcome(of peer: SimulatedProcess, at node: SimulatedNode) {
        let replica = peer.hello.replica
        let machine = self.node(peer.number)
        guard machine.process == peer.process else { return }
        if let wiped = manager.wiped, wiped == (peer.number, replica.incarnation) { events.note(.emptyDiskLetIn) }
        guard replica.incarnation > 1, machine.published(of: SimulationPlan.directory)?.isLeader == true,
            let entry = node.directory.state.node(replica.node), entry.incarnation < replica.incarnation
        else { return }
        events.note(.renewedLeaderMetLaggingNode)
    }

    func noteOffer(_ offer: SnapshotOffer, to node: SimulatedNode) {
        guard let published = node.published(of: offer.group), published.term <= offer.term else { return }
        if published.commit == offer.descriptor.metadata.position.index { events.note(.knownSnapshotOffered) }
    }

    /// Called after a turn, while `seen` is still that of the turn before.
    func noteHalts(among notices: [ShardNotice], after inbox: [ShardEvent], at node: SimulatedNode) {
        for case .halted(let group, _) in notices {
            guard let place = node.place(of: group), node.replicas[place].seen.isLeader else { continue }
            for case .frames(let frames) in inbox {
                for case .message(group, let message) in frames where message.kind == .vote {
                    events.note(.haltedBeforeVoteRequest)
                }
            }
        }
    }

    // MARK: Members

    /// Whether a leader has applied its own joint configuration, and has not proposed to leave it. Only a transfer of
    /// the lead keeps it from that.
    func isHeldInJoint(_ group: GroupID, at applied: LogIndex, _ core: ShardCore<SimulatedOutbox>) -> Bool {
        guard let members = checker.groups[group]?.membership, members.index == applied, members.value.isJoint,
            let status = core.status(of: group)
        else { return false }
        return status.lastIndex == applied && status.lastTerm == status.term
    }

    /// Called when a leader has written a change of members.
    func noteChange(at position: LogPosition, of group: GroupID, by node: SimulatedNode) {
        guard let place = node.place(of: group), position.index > node.replicas[place].seen.applied,
            node.replicas[place].heldInJointIn.take() == position.term
        else { return }
        events.note(.jointLeftAfterFailedTransfer)
    }

    /// Called before a node starts again after a power cut. Without its last change of members, the only voter would
    /// wait for the vote of a disk that is gone.
    func notePowerLoss(at node: SimulatedNode) {
        guard let wiped = manager.wiped else { return }
        let lost = SimulatedNode.replica(of: wiped.number, wiped.incarnation)
        for group in node.disk.changedSinceAppend {
            guard let known = checker.groups[group], known.membership.value.allVoters == [node.replica] else {
                continue
            }
            if known.wasRemovedLast(lost) { events.note(.lastVoterLostPowerAfterChange) }
        }
    }

    func noteFormerHolders(in view: KeyView, beside members: Membership) {
        let lacking = view.holders.count { holder in
            !members.contains(ReplicaID(holder.replica))
                && view.openEpochs.contains { $0.isMissing(at: holder.replica) }
        }
        if lacking >= 2 { events.note(.twoFormerHoldersLackedEpoch) }
    }

    /// Whether the group's leader has far more entries than it has applied.
    func hasBacklog(_ group: GroupID) -> Bool {
        guard let leader = leader(of: group), let status = leader.published(of: group) else { return false }
        return leader.lastPosition(of: group).index.rawValue > status.applied.rawValue + 8
    }

    // MARK: Disasters

    /// Called for a destroyed version whose receipt is open.
    func noteLaterHolders(thatOpen key: SymbolicKey, in group: GroupID, _ history: WrapHistory) {
        for replica in disaster.laterHolders[group] ?? [] {
            let store = epochKeys(of: replica, in: group, history) ?? [:]
            guard store.values.contains(where: { history.leads(from: $0, to: key) }) else { continue }
            events.note(.receiptAwaitedLaterHolder)
        }
    }

    // MARK: Topology

    /// Called before a machine moves.
    func noteMove(of node: SimulatedNode) {
        let missed = missedMoves(without: node)
        let voters = checker.groups[SimulationPlan.directory]?.membership.value.allVoters ?? []
        let leaving = voters.map(SimulatedNode.number).filter(target.leaving.contains)
        if !missed.isEmpty { events.note(.movedAfterMissedMove) }
        if missed.contains(where: { leaving.contains($0.mover) || leaving.contains($0.misser) }) {
            events.note(.movedBesideLeavingVoter)
        }
    }

    /// Called before a node loses its disk.
    func noteLossOfDisk(at node: SimulatedNode) {
        if !missedMoves(without: node).isEmpty { events.note(.diskLostAfterMissedMove) }
    }

    /// The other nodes whose directory has a peer on a host that the peer has left.
    private func missedMoves(without absent: SimulatedNode) -> [(mover: Int, misser: Int)] {
        let others = nodes.filter { $0 !== absent }
        return others.flatMap { node -> [(mover: Int, misser: Int)] in
            let state = node.directory.state
            let movers = others.filter { peer in
                let present = target.endpoints[peer.number - 1]
                guard peer !== node, let known = state.node(UInt16(peer.number))?.endpoints else { return false }
                return known != present && peer.file[peer.number - 1] == present
            }
            return movers.map { (mover: $0.number, misser: node.number) }
        }
    }

    /// Called when a node tells a peer where it is. One that has its quorum does that only for the peer's sake.
    func noteCall(of node: SimulatedNode, to peer: SimulatedNode) {
        let findsNobody = nodes.allSatisfy { $0 === peer || network.isUnknown(peer.number, $0.number) }
        if findsNobody, node.addresses?.isConfirmed == true { events.note(.lostNodeToldByQuorum) }
    }

    /// Whether the node matters to the goals of clouds only by a vote that it is giving up to become a non-voter.
    func isOnlyDemotedVoter(_ number: Int) -> Bool {
        let groups = target.directory.groups.filter {
            rule(of: GroupID($0.id))?.survive == .cloud && $0.involves(UInt16(number))
        }
        return !groups.isEmpty
            && groups.allSatisfy { group in
                let voters = checker.groups[GroupID(group.id)]?.membership.value.allVoters ?? []
                return group.nonVoterNodes.contains(UInt16(number)) && voters.contains(node(number).replica)
            }
    }
}

extension GroupHistory {
    /// Whether the newest change of members took the replica's vote and its place.
    func wasRemovedLast(_ replica: ReplicaID) -> Bool {
        let (index, members) = membership
        guard index > .zero, !members.contains(replica) else { return false }
        let before = LogIndex(index.rawValue - 1)
        return memberships(from: before, to: before).contains { $0.value.allVoters.contains(replica) }
    }
}
