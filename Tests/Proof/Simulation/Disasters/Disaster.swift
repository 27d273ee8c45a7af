import KeyModel
import Raft

/// The one disaster of a run, and how far operators have come with it.
struct Disaster {
    enum Stage { case ahead, struck, over }

    /// One operator's work on one group.
    final class Job {
        let group: GroupID
        let principal: String
        /// Until then a command of this operator may still run.
        var busyUntil: UInt64 = 0

        init(group: GroupID, principal: String) {
            self.group = group
            self.principal = principal
        }
    }

    /// What becomes of a lost node.
    struct Loss {
        let node: SimulatedNode
        /// When it comes back with its old disk; nil if it never does, or has.
        var returnsAt: UInt64?
        /// From when on it can reach the nodes that have heard of its fence; nil if it never returns.
        var meetsAt: UInt64?
    }

    var stage = Stage.ahead
    /// The secrets whose removal an operator has asked to redo. A rival's redo may have meant to spare one of them.
    var secretsToRemove: Set<SecretID> = []
    /// The earliest time at which it strikes.
    var dueAt: UInt64 = 0
    /// The nodes that have no new disk yet.
    var losses: [Loss] = []
    /// The groups that lost their majority and keep a survivor; the directory comes first.
    var toRecover: [GroupID] = []
    var toRestore: [GroupID] = []
    var jobs: [Job] = []
    /// Nil unless the survivors are to be lost too.
    var fencedRecovery: FencedRecovery?
    var planned = PlannedRecovery()
    /// Counts the remnants, and so names them.
    var remnantsWritten = 0
    /// Nil until a holder begins to miss epoch keys.
    var lostEpochKey: LostEpochKey?
    /// By group: how often operators may still abandon an attempt, or take over one that runs.
    var interferences: [GroupID: Int] = [:]
    /// By group, the oldest first.
    var backups: [GroupID: [SimulatedBackup]] = [:]
    /// By group and by the name of a backup or a remnant: the commands that led to its rows.
    var ancestries: [GroupID: [String: Set<LogPosition>]] = [:]
    /// By group: copies of the rows from earlier moments.
    var samples: [GroupID: [TrailSample]] = [:]
    /// Whether a group that has a backup gets no further one.
    var areBackupsStopped = false
    /// The groups in which a new epoch was begun to overtake a load.
    var overtaken: Set<GroupID> = []
    /// By group: the disks that a restore has named because its backup does not.
    var laterHolders: [GroupID: [ReplicaID]] = [:]
}
