/// Decides which backups of a location are past their retention.
package enum PrunePlan {
    /// The backups that may be removed, the oldest first. Times are milliseconds.
    ///
    /// Age needs dates, and one of them may be wrong. So a backup counts as no older than those before it, and a date
    /// that has not come yet is replaced by that of the next backup.
    ///
    /// - Parameters:
    ///   - catalog: the backups of one federation.
    ///   - anchor: the newest whole backup. It stays, with all that follow it.
    package static func expired(
        in catalog: BackupCatalog, keeping anchor: BackupSummary, retention: Int64, now: Int64
    ) -> [BackupSummary] {
        let backups = catalog.backups
        var dates = [Int64](repeating: now, count: backups.count)
        var next: Int64?
        for place in backups.indices.reversed() {
            if backups[place].time <= now + BackupCatalog.clockTolerance { next = backups[place].time }
            dates[place] = next ?? .max
        }
        var expired: [BackupSummary] = []
        var latest = Int64.min
        for (backup, date) in zip(backups, dates) {
            // A backup from before a restore that nothing counts can sort anywhere, so it goes by its own date.
            let order = backup.id == anchor.id ? .later : backup.order(to: anchor)
            if order == .earlier { latest = max(latest, date) }
            let age = order == .earlier ? latest : date
            if order != .later, age <= now - retention { expired.append(backup) }
        }
        return expired
    }
}
