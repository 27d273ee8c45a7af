package import KeyModel
package import KeyReplication

/// Who can open the backups of a placement, and which shares are out.
package struct BackupStatus: Sendable {
    package let settings: BackupSettings
    /// The escrows that a custodian has not confirmed as wiped, the oldest first.
    package let escrows: [EpochEscrow]
    /// The newest whole backup, if it was recorded by its place in the placement's present history.
    package let newest: NewestBackup?
    /// The epoch that encrypts `newest`.
    private let newestEpoch: EpochNumber?
    /// The check values of the epoch keys that open backups which must still be merged or discarded.
    private let sourceKeys: Set<[UInt8]>
    private let isCopy: Bool

    package init(_ view: KeyView, in directory: DirectoryState) {
        self.init(
            view.backupSettings, escrows: view.escrows, featureLevel: view.featureLevel,
            sources: view.history.openSources, isCopy: directory.cluster?.succession.isCopy == true)
    }

    /// - Parameters:
    ///   - escrows: all of the placement, also the wiped ones.
    ///   - sources: the open ones.
    ///   - isCopy: a copy lists only the shares that it has issued, since the others are the original's to wipe.
    package init(
        _ settings: BackupSettings, escrows: [EpochEscrow], featureLevel: UInt32, sources: [MergeSource] = [],
        isCopy: Bool = false
    ) {
        self.settings = settings
        self.isCopy = isCopy
        sourceKeys = Set(sources.flatMap(\.epochKeys).map(\.checkValue))
        self.escrows = escrows.filter { !(isCopy && $0.isRestored) && $0.shares.contains { $0.confirmedAt == nil } }
            .sorted { ($0.lastBackupAt, $0.epoch) < ($1.lastBackupAt, $1.epoch) }
        let opening = escrows.filter { settings.newest?.epochKeys.contains($0.checkValue) == true }
        // A restore brings back the record of the backup before the restored one.
        let isOfThisHistory = !opening.isEmpty && !opening.contains(where: \.isRestored)
        let isKnown = isOfThisHistory && featureLevel >= FeatureLevel.safeRestores
        newest = isKnown ? settings.newest : nil
        newestEpoch = isKnown ? opening.map(\.epoch).max() : nil
    }

    /// Whether the shares open a backup that must still be merged or discarded.
    package func opensSource(_ escrow: EpochEscrow) -> Bool { sourceKeys.contains(escrow.checkValue) }

    /// Whether the custodians owe this federation a wipe once the date has come and a later backup exists.
    package func expectsWipe(of escrow: EpochEscrow) -> Bool { !opensSource(escrow) && !(isCopy && escrow.isRestored) }

    /// Whether the shares are never due: they open a source, the newest whole backup, or a later one that has not
    /// finished. Without `newest` the dates decide.
    package func isNeeded(_ escrow: EpochEscrow) -> Bool {
        guard !opensSource(escrow) else { return true }
        guard let newest, let newestEpoch else {
            return escrow.lastBackupAt >= settings.lastBackupAt
        }
        let isNewerThanBackup = !escrow.isRestored && escrow.epoch > newestEpoch
        return newest.epochKeys.contains(escrow.checkValue) || isNewerThanBackup
    }
}

/// What decides which files of backups may be removed. Times are milliseconds.
package struct BackupRetention: Sendable {
    /// The most check values in `epochKeys`.
    private static let maximumEpochKeys = 1000

    package let cluster: [UInt8]
    package let retention: Int64
    /// The node's clock, since 1970.
    package let now: Int64
    /// The check values of the latest epoch keys that have encrypted backups since the last restore.
    package let epochKeys: [[UInt8]]
    /// Whether a backup has begun within a day, and none has finished since. It may be running or have failed.
    package let hasUnfinishedBackup: Bool
    /// Nil unless the federation is a copy.
    package let copyMark: UInt64?

    init(_ image: KeyImage, cluster: [UInt8], copyMark: UInt64?, now: Int64) {
        self.copyMark = copyMark
        self.cluster = cluster
        self.now = now
        retention = image.lifecycle.settings.backupRetention
        let own = image.escrows.filter { !$0.isRestored }.sorted { $0.epoch < $1.epoch }
        epochKeys = own.suffix(Self.maximumEpochKeys).map(\.checkValue)
        // An epoch keeps the date of a clock that was far ahead, which must not stop pruning until that day.
        let lately = (now - Milliseconds.day)...(now + 5 * Milliseconds.minute)
        hasUnfinishedBackup = own.contains {
            $0.lastBackupAt > image.backupSettings.lastBackupAt && lately.contains($0.lastBackupAt)
        }
    }
}
