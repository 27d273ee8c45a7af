package import Backup
package import KeyModel
import RecoveryPlanning

/// How the backups at a location stand to the placement that runs.
package struct BackupBranches: Sendable {
    private let history: KnownHistory
    /// The last backup of each branch that has writes which the placement lacks, the furthest first.
    package let sources: [String]

    /// With an empty history, as below feature level 6, nothing is known of any backup.
    package init(_ catalog: BackupCatalog, beside history: KnownHistory) {
        self.history = history
        let open = catalog.backups.filter { history.standing(of: $0) == .source }
        sources = BackupPlace.heads(of: open.map(BackupPlace.init(_:))).map(\.id)
    }

    /// Those of `sources` that the placement's receipts do not wait for yet.
    package var unrecorded: [String] { sources.filter { history.ledger.source(SourceName(backup: $0)) == nil } }

    /// The backups that no prune may remove. A source on record stays too, so that it can be merged by its name.
    package var spared: Set<String> {
        Set(sources + history.openSources.map(\.name).filter { !$0.isRemnant }.map(\.id))
    }

    /// Whether the backup is known to have a write that the placement's own history lacks, merged or not.
    package func isOfOtherBranch(_ backup: BackupSummary) -> Bool { backup.trail?.end.map(history.hasLost) ?? false }

    /// Without the backups that an operator has merged or discarded. Each stands for the unmarked ones before it.
    package func undecided(in catalog: BackupCatalog) -> BackupCatalog {
        let isDecided = { (backup: BackupSummary) in [.merged, .discarded].contains(history.standing(of: backup)) }
        guard let last = catalog.backups.last(where: isDecided) else { return catalog }
        return catalog.filter { backup in
            !isDecided(backup) && !(history.standing(of: backup) == .unknown && backup.sortsBefore(last))
        }
    }
}

extension KnownHistory {
    fileprivate func standing(of backup: BackupSummary) -> SourceStanding {
        standing(of: SourceName(backup: backup.id), endingAt: backup.trail?.end)
    }
}

extension BackupCatalog {
    /// The backups that have branched off from this one's history: neither has all writes of the other.
    package func branches(beside backup: BackupSummary) -> BackupCatalog {
        guard let trail = backup.trail, let end = trail.end else { return BackupCatalog([]) }
        let lacking = backups.filter { $0.owner == backup.owner && trail.contains($0.trail?.end) == .no }
        // Only the last backup under a mark keeps the earlier marks, so it speaks for the others.
        let apart = lacking.compactMap(\.trail).filter { $0.contains(end) == .no || !$0.isRelated(to: trail) }
        let marks = Set(apart.map { $0.end?.mark })
        return BackupCatalog(lacking.filter { marks.contains($0.trail?.end?.mark) })
    }

    /// The names of the last backup of each branch, the furthest first.
    package var heads: [String] { BackupPlace.heads(of: backups.map(BackupPlace.init(_:))).map(\.id) }
}
