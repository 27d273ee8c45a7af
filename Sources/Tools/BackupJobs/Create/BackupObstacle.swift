package import Backup

/// Why a location must not take a new backup.
package enum BackupObstacle: Hashable, Sendable {
    /// The new backup lacks the keys of this one, and would pass for its successor. A prune would then remove it.
    case wouldBury(BackupSummary)
    /// This backup is further in history, so a restore would never choose the new one.
    case isBehind(BackupSummary)

    /// Nil if the backup may follow those that are present, which are all of its own federation.
    package init?(to backup: BackupSummary, in present: BackupCatalog) {
        if let newest = present.backups.last, backup.wouldBury(newest) {
            self = .wouldBury(newest)
            return
        }
        // Without generations, a lower term may also be that of a restored placement.
        guard backup.generation != nil,
            let ahead = present.backups.last(where: { $0.generation != nil && backup.sortsBefore($0) })
        else { return nil }
        self = .isBehind(ahead)
    }
}
