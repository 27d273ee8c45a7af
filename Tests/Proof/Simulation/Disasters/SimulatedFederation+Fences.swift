import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft
import Wire

/// What `ClusterNode` and `NodeFence` do around the production judgement of disks and the shard's fence. A node that
/// starts serves at once here, which is the worst that its wait for its peers can come to.
extension SimulatedFederation {
    /// A process finds the fence that an earlier one has stored.
    func recallFence(at node: SimulatedNode) {
        node.knownIncarnations = []
        node.hasStoredFence = false
        observeFence(at: node)
        node.isFenced = node.hasStoredFence
        if node.isFenced { events.note(.fenceRemembered) }
    }

    /// A returned node connects to each survivor that has heard of its fence.
    func greetSurvivors(from node: SimulatedNode) {
        guard node.condition == .running, !node.isFenced else { return }
        for survivor in trusted {
            if plan.hasLineages {
                if fenceAbsenteeThatLags(survivor, by: node) { continue }
                checkIsNotFenced(survivor, by: node)
                checkIsFenced(node, by: survivor)
            }
            guard survivor.directory.state.node(UInt16(node.number))?.replaces(node) == true else { continue }
            judgeConnections(of: survivor)
            network.setSevered(node.number, survivor.number, false)
            _ = accepts(survivor, present(node))
            // A survivor that starts again does not know the directory at first.
            network.setSevered(node.number, survivor.number, true)
        }
    }

    /// The reason of a refusal travels back to the process that was turned away.
    func tell(_ peer: SimulatedProcess, of refusal: DiskRefusal, by judge: SimulatedNode) {
        guard !network.isCut(peer.number, judge.number), !network.isCut(judge.number, peer.number) else { return }
        schedule(at: now + plan.distance) { [self] in
            let node = node(peer.number)
            guard node.process == peer.process, node.condition != .down else { return }
            node.lastFence = (judge.name, now)
            enterFence(node, because: refusal.text)
        }
    }

    /// Once its directory names other incarnations, a node ends the connections of the former ones, or fences itself.
    func judgeConnections(of node: SimulatedNode) {
        let state = node.directory.state
        let incarnations = state.nodes.map(\.replica)
        guard incarnations != node.knownIncarnations else { return }
        node.knownIncarnations = incarnations
        if let reason = state.fence(of: node.replica, named: node.name) { return enterFence(node, because: reason) }
        for peer in node.judged.map(\.replica) where state.node(peer.node)?.incarnation ?? 0 > peer.incarnation {
            disconnect(peer, from: node)
        }
    }

    func disconnect(_ peer: ReplicaID, from node: SimulatedNode) {
        node.judged.removeAll { $0.replica == peer }
        let machine = self.node(SimulatedNode.number(of: peer))
        node.gate.disconnected(PeerIdentity(name: machine.name, region: machine.region, replica: peer))
        node.inbox.append(.peerDown(peer, died: false))
    }

    /// Each node keeps its directory's lineage on the disk, as `ClusterNode.storeLineage` does.
    func storeLineages() {
        for node in nodes where node.condition == .running {
            guard let value = node.peerDisks.takeUnstoredLineage() else { continue }
            turn(node, [.fact(key: PeerDiskRegistry.lineageKey, value: value)])
        }
    }

    /// I85: a disk that was given up fences no node in service that knows its own lineage and the last recovery.
    func checkIsNotFenced(_ node: SimulatedNode, by outdated: SimulatedNode) {
        let hello = node.hello
        guard hello.lineage != nil, let refusal = outdated.peerDisks.judge(hello).refusal else { return }
        checker.require(!refusal.isFence, "I85", "an old disk of \(outdated.name) tells \(node.name): \(refusal.text)")
    }

    func enterFence(_ node: SimulatedNode, because reason: String) {
        guard !node.isFenced, !node.replicas.isEmpty else { return }
        record(.local, node, reason)
        checker.require(node.isGivenUp, "I37", "\(node.name) is in service, and was told: \(reason)")
        events.note(.nodeFenced)
        node.isFenced = true
        turn(node, [.fence(reason)])
        // Operators restart what does not serve.
        if streams[.returningDisks].draw(below: 3) == 0 {
            crash(node, drawCrashMode(), isSeen: true, restartAfter: 50_000_000)
        }
    }
}

extension DirectoryNode {
    /// Whether this entry is for the node's next disk. A recovery from a fenced node can give an incarnation again.
    func replaces(_ node: SimulatedNode) -> Bool {
        incarnation > node.incarnation || incarnation == node.incarnation && storeID != node.storeID
    }
}
