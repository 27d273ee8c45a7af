package import Backup
import Bytes
package import ClientAPI
import FoundationEssentials

/// What follows for a prune from the answer of a placement's nodes.
extension Claviger_V1_BackupRetention {
    package var owner: BackupOwner { BackupOwner(cluster: clusterID, copy: copyMark == 0 ? nil : copyMark) }

    /// Whether the placement has made the backup since its last restore. A branch that a recovery has left can have the
    /// same epoch keys.
    func knows(_ backup: BackupSummary, _ branches: BackupBranches) -> Bool {
        let checkValues = backup.epochs.compactMap { Hexadecimal.decode($0.checkValue) }
        return !branches.isOfOtherBranch(backup) && checkValues.contains { epochKeys.contains(Data($0)) }
    }

    /// The backups of this federation, ordered with the knowledge of which ones the running placement has made.
    package func ownBackups(in all: BackupCatalog, _ branches: BackupBranches) -> BackupCatalog {
        all.made(by: owner).joining { knows($0, branches) }
    }

    /// The backups that are past their retention, the oldest first.
    ///
    /// - Parameter localNow: the caller's clock. The earlier of both clocks counts, so that one that is ahead makes no
    ///   backup old.
    package func expired(in own: BackupCatalog, keeping anchor: BackupSummary, localNow: Int64) -> [BackupSummary] {
        PrunePlan.expired(in: own, keeping: anchor, retention: max(0, retentionMs), now: min(now, localNow))
    }
}
