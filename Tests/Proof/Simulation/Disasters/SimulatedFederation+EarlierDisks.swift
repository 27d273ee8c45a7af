import Cluster
import KeyModel
import KeyReplication
import Raft
import Wire

/// Lets the disks of an earlier federation with the same names connect to this one. That federation has had a disaster
/// of its own, so it knows higher incarnations. Its nodes only exchange hellos here.
extension SimulatedFederation {
    private var random: RandomStream { streams[.earlierDisks] }

    func beginEarlierDisks() {
        var earlierPlan = plan
        earlierPlan.faults.subtract(.lineages)
        earlierPlan.placements = []
        earlierPlan.clients = 0
        earlierPlan.luck = random.next()
        earlierPlan.trouble = 0
        let earlier = SimulatedFederation(plan: earlierPlan)
        if let violation = earlier.run() {
            return checker.fail(violation.invariant, "in the earlier federation: \(violation.text)")
        }
        connectNowAndThen(earlier.nodes)
        // A backup does not list the disks that were put in after it.
        let listed = earlier.nodes.filter { _ in random.draw(below: 2) == 0 }.map(\.storeID)
        schedule(at: now + random.milliseconds(0..<15_000)) { self.restoreFederation(listing: listed) }
    }

    /// The step of a restore that fences the disks of its backup. Operators repeat it if a recovery loses it.
    private func restoreFederation(listing stores: [[UInt8]]) {
        guard phase == .trouble else { return }
        schedule(at: now + random.milliseconds(500..<3000)) { self.restoreFederation(listing: stores) }
        guard let node = leader(of: SimulationPlan.directory), node.directory.state.cluster?.lostStores != stores else {
            return
        }
        let payload = SimulatedManager.payload(.restoreFederation(revocations: [], lostStores: stores))
        submit(payload, to: SimulationPlan.directory, at: node, for: .recovery { _ in })
    }

    private func connectNowAndThen(_ earlierNodes: [SimulatedNode]) {
        guard phase == .trouble else { return }
        schedule(at: now + random.milliseconds(20..<300)) { self.connectNowAndThen(earlierNodes) }
        let outdated = earlierNodes[random.draw(below: earlierNodes.count)]
        for node in trusted where node.number != outdated.number { connect(outdated, to: node) }
    }

    /// I86: a node that knows its lineage lets no disk of another setup in, and fences exactly those of the backup.
    private func connect(_ outdated: SimulatedNode, to node: SimulatedNode) {
        checkIsNotFenced(node, by: outdated)
        let (refusal, isNew) = node.peerDisks.judge(outdated.hello)
        if isNew { node.storeSighting(of: outdated.replica) }
        // An empty disk cannot tell. What it notes now must not keep it from joining, which I25 checks.
        guard node.peerDisks.lineage != nil else { return events.note(.earlierDiskMetEmptyDisk) }
        let isListed = node.directory.state.cluster?.lostStores.contains(outdated.storeID) == true
        events.note(isListed ? .earlierDiskFenced : .earlierDiskTurnedAway)
        checker.require(
            refusal?.cause == (isListed ? .superseded : .otherSetup), "I86",
            "\(node.name) tells an earlier disk of \(outdated.name): \(refusal?.text ?? "it may take part")")
    }
}
