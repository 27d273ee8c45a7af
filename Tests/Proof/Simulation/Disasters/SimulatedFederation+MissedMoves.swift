import Cluster
import KeyModel
import KeyReplication
import Raft

/// A holder is away while its placement moves, and the others are lost once the new voters are in. Operators
/// recover from the most advanced replica that is left, whether or not its node is still a holder.
extension SimulatedFederation {
    private var random: RandomStream { streams[.missedMoves] }

    /// The absent holder stays or leaves. At most two voters of the directory are among the others.
    private static let movesOfFirstHolders = [[3, 4, 7], [3, 4, 6], [3, 6, 7]]

    /// The holder that is away. It has no vote in the directory.
    private var absentHolder: SimulatedNode { node(plan.nodes) }

    /// Begins the move, and returns whether the disaster may follow it now.
    func advanceMissedMove() -> Bool {
        let placement = plan.placements[0]
        let place = manager.place(of: placement.group)
        guard manager.work[place].desired != placement.holders else {
            guard isSurvivable([]) else { return false }
            manager.work[place].desired = Self.movesOfFirstHolders[random.draw(below: Self.movesOfFirstHolders.count)]
            record(.fault, absentHolder, "is AWAY while the placement moves to \(manager.work[place].desired)")
            absentHolder.isSwitchedOff = true
            crash(absentHolder, drawCrashMode(), isSeen: true, restartAfter: 0)
            return false
        }
        let voters = checker.groups[placement.group]?.membership.value.voters.map(SimulatedNode.number) ?? []
        return voters.sorted() == manager.work[place].desired && random.draw(below: 8) == 0
    }

    /// All voters that operators want, but for the one that is away.
    func chooseHoldersAfterMissedMove() -> [Int] {
        manager.desired(plan.placements[0].group).filter { $0 != absentHolder.number }
    }

    func bringAbsentHolderBack() {
        absentHolder.isSwitchedOff = false
        restart(absentHolder)
    }
}
