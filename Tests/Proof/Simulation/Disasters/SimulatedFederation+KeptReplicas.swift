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

    /// Takes the next step, and returns whether the node is back.
    func rejoinWithStores(_ node: SimulatedNode) -> Bool {
        guard node.condition == .running, node.hasStoredFence, let judge = leader(of: SimulationPlan.directory)
        else { return false }
        // A fenced node goes on asking its peers, which tells them of its disk and brings it their offer.
        guard let offer = judge.peerDisks.judge(node.hello).refusal?.offer, offer.store == node.storeID else {
            rejoin(node, keepingStores: true)
            return false
        }
        do {
            try FenceFacts.prepareRejoin(of: node.disk, directory: SimulationPlan.directory)
        } catch {
            crash(node, drawCrashMode(), isSeen: true, restartAfter: 100_000_000)
            return false
        }
        crash(node, isSeen: true, restartAfter: 0)
        for known in plan.placements.compactMap({ checker.groups[$0.group] }) {
            known.strays[SimulatedNode.replica(of: node.number, offer.incarnation)] = known.strays[node.replica]
        }
        node.formerReplicas.append(node.replica)
        node.incarnation = offer.incarnation
        disaster.fencedRecovery?.returning.removeAll { $0 === node }
        disaster.losses.removeAll { $0.node === node }
        takeBack(node)
        record(.management, node, "keeps its stores as \(node.replica.label)")
        restart(node)
        return true
    }

    // MARK: `placement recover`

    /// I88: logs and backups are ranked by term, so no abandoned history may seem to be ahead of the new one.
    func checkOutranksAbandonedHistories(_ first: LogPosition, of group: GroupID) {
        let highest = checker.groups[group]?.appended.keys.map(\.term).max() ?? .zero
        checker.require(
            first.term > highest, "I88",
            "group \(group.rawValue) goes on in term \(first.term.rawValue), after a history with \(highest.rawValue)")
    }

    // MARK: The other kept replicas

    /// The loop of `PlacementController` that asks the leader whether a kept replica may go.
    func removeIfSuperseded(by row: DirectoryGroup, at node: SimulatedNode) {
        let group = GroupID(row.id)
        let level = node.directory.state.cluster?.featureLevel ?? 0
        let state = node.directory.state
        let region = state.node(node.replica.node).flatMap { state.region(named: $0.region) }
        let rule = node.view(of: group)?.placement?.placement
        let canMerge = rule.flatMap { rule in region.map { state.canMergeRemnant(under: rule, in: $0) } } ?? false
        guard row.maySupersedeReplica(of: node.replica.node) || canMerge, let leader = leader(of: group),
            answers(leader, node),
            row.possibleLeaders(beside: node.replica).contains(leader.replica),
            let needed = leader.view(of: group)?.neededCheckValues, let live = leader.logReport(of: group)
        else { return }
        guard live.supersedes(node.lastPosition(of: group), at: level) else { return events.note(.laterHistoryKept) }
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

    func hasStrayEpochKeys(of group: GroupID) -> Bool {
        !StrayEpochKeys.among(epochKeys[group]?.keys.sorted() ?? [], at: replica, by: view(of: group)).isEmpty
    }
}
