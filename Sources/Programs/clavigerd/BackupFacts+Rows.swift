import KeyModel
import KeyReplication
import RecoveryOperations
import Verification

/// Gathers what the doctor judges about the backups of a placement.
extension BackupFacts {
    init(_ view: KeyView, generation: UInt64, in directory: DirectoryState) {
        self.init()
        let settings = view.backupSettings
        hasCustodians = !settings.custodians.isEmpty
        required = Int(settings.required)
        interval = settings.interval
        lastBackupAt = settings.lastBackupAt
        isRestoredSinceBackup = generation > settings.newest?.position.generation ?? 0
        let opening = Self.escrows(openingNewestIn: view)
        let status = BackupStatus(view, in: directory)
        sources = view.history.openSources.map(\.name).filter { !$0.isRemnant }.map(\.id)
        escrows = view.escrows.map { row in
            let shares = row.shares.filter { $0.confirmedAt == nil }.map {
                Share(custodian: $0.custodian, checkedAt: $0.checkedAt, isMissing: $0.isMissing)
            }
            var escrow = Escrow(epoch: row.epoch.rawValue, shares: shares)
            escrow.opensNewest = opening.contains(row)
            escrow.hasFormerCustodians = row.isClosed
            escrow.issuedAt = row.lastBackupAt
            escrow.wipeAfter = status.expectsWipe(of: row) ? row.wipeAfter : 0
            return escrow
        }
    }

    private static func escrows(openingNewestIn view: KeyView) -> [EpochEscrow] {
        let settings = view.backupSettings
        let recorded = view.escrows.filter { row in
            // Below feature level 5 only the dates say which keys the newest backup needs.
            let isLatest = settings.lastBackupAt > 0 && row.lastBackupAt >= settings.lastBackupAt
            return settings.newest?.epochKeys.contains(row.checkValue) ?? isLatest
        }
        guard recorded.contains(where: \.isRestored) else { return recorded }
        // A restore brings back the record of the backup before the restored one, whose shares were issued later.
        let own = recorded.filter { !$0.isRestored }
        let restored = view.escrows.filter(\.isRestored)
        let issuedAt = restored.map(\.lastBackupAt).max()
        return own.isEmpty ? restored.filter { $0.lastBackupAt == issuedAt } : own
    }
}
