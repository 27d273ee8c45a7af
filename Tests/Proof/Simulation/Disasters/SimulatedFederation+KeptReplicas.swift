import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft

/// Recovers a placement after the directory has gone on from a fenced node. Some holders rejoin with their stores, so
/// the placement continues either the first history or the abandoned one.
extension SimulatedFederation {
    // MARK: `node rejoin --keep-stores`

    /// Whether the node's disk has a directory that can be fenced, and the rows and epoch keys of a placement.
    func hasUsableStores(_ node: SimulatedNode) -> Bool {
        guard node.peerDisks.lineage != nil, let holder = node.holders.first else { return false }
        let needed = holder.view.openEpochs.filter(\.isNeeded)
        return !needed.isEmpty && needed.allSatisfy { holder.store[$0.number] != nil }
    }

    func rejoinWithStores(_ node: SimulatedNode, in recovery: FencedRecovery) {
        guard node.condition == .running, node.hasStoredFence, let entry = target.directory.node(UInt16(node.number))
        else { return }
        guard entry.storeID == node.storeID else { return raiseIncarnation(of: entry, store: node.storeID) }
        do {
            try FenceFacts.prepareRejoin(of: node.disk, directory: SimulationPlan.directory)
        } catch {
            return crash(node, drawCrashMode(), isSeen: true, restartAfter: 100_000_000)
        }
        crash(node, isSeen: true, restartAfter: 0)
        for known in plan.placements.compactMap({ checker.groups[$0.group] }) {
            known.strays[ReplicaID(entry.replica)] = known.strays[node.replica]
        }
        node.incarnation = entry.incarnation
        recovery.returning.removeAll { $0 === node }
        disaster.losses.removeAll { $0.node === node }
        takeBack(node)
        record(.management, node, "keeps its stores as \(node.replica.label)")
        restart(node)
    }

    private func raiseIncarnation(of present: DirectoryNode, store: [UInt8]) {
        guard let leader = leader(of: SimulationPlan.directory) else { return }
        var entry = present
        entry.incarnation += 1
        entry.storeID = store
        entry.sealingKey = []
        submit(
            SimulatedManager.payload(.renewNode(entry)), to: SimulationPlan.directory, at: leader,
            for: .recovery { _ in })
    }

    // MARK: `placement recover`

    /// Operators wait for every node that keeps its stores, and raise an incarnation if the command asks for it.
    func recoverFromKeptReplicas(_ job: Disaster.Job) {
        guard let recovery = disaster.fencedRecovery, recovery.returning.isEmpty, recovery.absentees.isEmpty
        else { return }
        let group = job.group
        let survivors = nodes.filter { !$0.isGivenUp }
        guard let node = survivors.max(by: { $0.lastPosition(of: group) < $1.lastPosition(of: group) }),
            survivors.allSatisfy({ answers($0, node) }), let view = node.view(of: group),
            let members = node.core?.status(of: group)?.membership, node.directory.state.nodes == target.directory.nodes
        else { return }
        // After a crash in the middle of the command the replica is still fenced, and operators repeat it.
        guard node.keepsReplica(of: group) || recovery.isUnaware(node) else { return }
        if let adoption = adoption(of: group, at: node) {
            let payload = SimulatedManager.payload(.adoptGroup(adoption))
            return propose(payload, to: SimulationPlan.directory, for: job, at: node) { [unowned self] applied in
                if case .group? = applied.outcome as? DirectoryOutcome { events.note(.moveAdopted) }
            }
        }
        let reused = target.directory.holdersOfAbandonedLineage(among: view.holders).first
        if let entry = reused.flatMap({ target.directory.node(ReplicaID($0.replica).node) }) {
            events.note(.incarnationPassed)
            return raiseIncarnation(of: entry, store: newStoreID())
        }
        events.note(node === recovery.source ? .placementRecoveredFromFenced : .recoveredFromKeptStores)
        let holders = node.directory.state.possibleVoters(of: group.rawValue, knownAs: members, isPresent: \.hasJoined)
        let lost = holders.filter { holder in !survivors.contains { $0.replica.sharesNode(with: holder) } }
        recover(job, from: node, among: survivors, lost: lost)
    }

    /// What `placement adopt` would tell the directory.
    private func adoption(of group: GroupID, at node: SimulatedNode) -> GroupAdoption? {
        guard let view = node.view(of: group), let record = view.placement else { return nil }
        return target.directory.adoption(
            ofGroup: group.rawValue, record: record, holders: view.holders, former: view.lifecycle.formerHolders,
            lastTerm: node.lastPosition(of: group).term.rawValue)
    }

    /// I88: logs and backups are ranked by term, so no abandoned history may seem to be ahead of the new one.
    func checkOutranksAbandonedHistories(_ first: LogPosition, of group: GroupID) {
        let highest = checker.groups[group]?.appended.keys.map(\.term).max() ?? .zero
        checker.require(
            first.term > highest, "I88",
            "group \(group.rawValue) goes on in term \(first.term.rawValue), after a history with \(highest.rawValue)")
    }

    // MARK: The other kept replicas

    /// As in `PlacementController`, a kept replica goes once another holder leads a history that is not an earlier one.
    func removeIfSuperseded(_ group: GroupID, at node: SimulatedNode) {
        guard let leader = leader(of: group), answers(leader, node),
            let needed = leader.view(of: group)?.neededCheckValues
        else { return }
        guard node.lastPosition(of: group).term <= leader.lastPosition(of: group).term else {
            return events.note(.laterHistoryKept)
        }
        checker.require(
            checker.groups[group]?.isLost == false, "I90",
            "group \(group.rawValue): \(node.name) removes its kept replica before a recovery has chosen a history")
        guard keepRemnant(of: group, at: node) else { return }
        record(.management, node, about: group, "removes its kept replica")
        events.note(.keptReplicaRemoved)
        node.epochKeys[group] = node.epochKeys[group]?.filter { needed.contains([UInt8](bigEndian: $0.value)) }
        removeReplica(of: group, at: node)
    }
}

extension SimulatedNode {
    /// Whether its replica has stopped and waits for a recovery.
    func keepsReplica(of group: GroupID) -> Bool { published(of: group)?.isFenced == true }
}
