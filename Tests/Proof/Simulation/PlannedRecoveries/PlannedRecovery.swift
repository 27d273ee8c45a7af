import KeyModel
import Raft
import RecoveryPlanning

/// What the operators of a disaster have at hand and have decided, if they follow `DisasterPlan`.
struct PlannedRecovery {
    /// Something that exists, and that operators learn of at a later time.
    struct Find<Thing> {
        let group: GroupID
        let thing: Thing
        /// Whether a node that was given up has made it.
        let isOfLostSide: Bool
    }

    /// A disk that was taken out of its machine, and is given to that machine's next process.
    struct LateDisk {
        let node: SimulatedNode
        let remnants: [SimulatedRemnant]
        let turnsUpAt: UInt64
    }

    var backups: [Find<SimulatedBackup>] = []
    /// The marked records in the audit exports.
    var exports: [Find<LostWrite>] = []
    /// When operators learn of the backups, of those of the lost side, and of the exports.
    var backupsFoundAt: UInt64 = 0
    var lostBackupsFoundAt: UInt64 = 0
    var exportsFoundAt: UInt64 = 0
    /// The lost nodes that have got an empty disk, and have no new incarnation yet.
    var emptied: Set<Int> = []
    /// How long after the recoveries the lost disks meet a survivor; nil if they may do so before.
    var absence: UInt64?
    var lateDisks: [LateDisk] = []
    var copies: DiskCopies?
    /// The node that did not go back to a copy, until it is in service again.
    var nodeAhead: (node: SimulatedNode, returnsAt: UInt64)?

    /// The options of the command, until it has nothing left to do with them.
    var orders = DisasterOrders()
    /// The sources about which the operators have made up their minds.
    var considered: Set<SourceName> = []
    /// How often operators may still name another base, and how often their command is still killed.
    var changesOfBase = 0
    var kills = 0
    var lastPlan: DisasterPlan?
    var materials: [GroupID: MaterialHistory] = [:]

    func backupsAtHand(of group: GroupID, at now: UInt64) -> [SimulatedBackup] {
        backups.filter { $0.group == group && now >= ($0.isOfLostSide ? lostBackupsFoundAt : backupsFoundAt) }
            .map(\.thing)
    }

    func exportsAtHand(of group: GroupID, at now: UInt64) -> [LostWrite] {
        now < exportsFoundAt ? [] : exports.filter { $0.group == group }.map(\.thing)
    }

    /// Whether nothing is left to turn up.
    func hasFoundAll(at now: UInt64) -> Bool {
        lateDisks.isEmpty && nodeAhead == nil && now >= max(backupsFoundAt, lostBackupsFoundAt, exportsFoundAt)
    }
}
