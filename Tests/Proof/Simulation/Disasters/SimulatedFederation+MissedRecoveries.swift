import Cluster
import KeyModel
import Raft
import Wire

/// Two of a placement's three holders miss its recovery, and the directory then forgets that it has fenced them. They
/// serve the earlier history until operators continue the later one, which the third holder has kept.
extension SimulatedFederation {
    private var random: RandomStream { streams[.missedRecoveries] }

    /// The holder from which the placement is recovered, both times.
    var holderOfLaterHistory: SimulatedNode { node(plan.placements[0].holders[0]) }

    /// These have no vote in the directory, so its recoveries do not fence them.
    var holdersOfEarlierHistory: [SimulatedNode] { plan.placements[0].holders.dropFirst().map { node($0) } }

    /// Takes a majority of the directory's voters and of the placement's holders.
    func chooseNodesThatMissRecovery() -> [Int] {
        let others = target.voters.filter { $0 != holderOfLaterHistory.number }
        return random.choose(target.voters.count / 2 + 1, of: others).sorted() + holdersOfEarlierHistory.map(\.number)
    }

    /// A directory halts at a node that has more of it than the survivor. Operators give such a node an empty disk.
    func dropAbsenteesThatAreAhead(in recovery: FencedRecovery) {
        let end = recovery.source.lastPosition(of: SimulationPlan.directory)
        recovery.absentees.removeAll { $0.lastPosition(of: SimulationPlan.directory) > end }
    }

    func bringAbsenteesBack(_ recovery: FencedRecovery) {
        for node in recovery.absentees {
            record(.fault, node, "RETURNS, and is not fenced")
            takeBack(node)
            restart(node)
        }
    }

    /// An absentee that has heard of neither recovery cannot know that the first one was given up, and obeys its fence.
    /// Operators then treat the node as lost. Returns whether that has happened.
    func fenceAbsenteeThatLags(_ node: SimulatedNode, by outdated: SimulatedNode) -> Bool {
        guard let recovery = disaster.fencedRecovery, recovery.absentees.contains(where: { $0 === node }),
            node.hello.lineage?.recovery == 0, let refusal = outdated.peerDisks.judge(node.hello).refusal,
            refusal.isFence
        else { return false }
        events.note(.absenteeFenced)
        recovery.absentees.removeAll { $0 === node }
        node.isGivenUp = true
        enterFence(node, because: refusal.text)
        lose(node, among: [], returningAt: now + random.milliseconds(100..<6000))
        return true
    }

    /// Operators choose the later history, so they stop the holders of the earlier one. Somebody starts those again.
    func stopEarlierHistory(in recovery: FencedRecovery) {
        guard !recovery.absentees.isEmpty, recovery.returning.isEmpty, random.draw(below: 40) == 0 else { return }
        let stopped = exchange(&recovery.absentees, with: [])
        let returnsAt = now + random.milliseconds(100..<6000)
        record(.management, nil, "the holders of the earlier history are stopped")
        events.note(.earlierHistoryStopped)
        for node in stopped { lose(node, among: stopped.map(\.number), returningAt: returnsAt) }
    }

    /// I89: a holder that a recovery leaves out is fenced, whether or not the survivor's log knows it.
    func checkAbsentHoldersAreFenced(of row: DirectoryGroup, in state: DirectoryState) {
        for node in nodes where node.isGivenUp && node.lastPosition(of: GroupID(row.id)) != .zero {
            // A later entry of the same batch may have offered the fenced disk its next incarnation already.
            let entry = state.node(UInt16(node.number))
            let isFenced = entry.map { $0.storeID != node.storeID || $0.incarnation > node.incarnation } ?? true
            checker.require(
                isFenced || !row.holderNodes.contains(UInt16(node.number)),
                "I89", "group \(row.id) goes on without \(node.name), which is not fenced")
        }
    }
}
