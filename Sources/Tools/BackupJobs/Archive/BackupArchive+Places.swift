package import Backup
package import ClientAPI
import KeyModel
package import RecoveryPlanning

extension BackupArchive {
    /// The readable backups that count for the federation. Those of a copy count only for that copy.
    ///
    /// Read them before the placement's history, because a backup that is newer than that would pass for a source.
    package func places(for federation: Claviger_V1_DescribeFederationResponse) async throws -> [BackupPlace] {
        try await catalog().readable(by: BackupOwner(federation)).backups.map(BackupPlace.init(_:))
    }
}

extension BackupOwner {
    package init(_ federation: Claviger_V1_DescribeFederationResponse) {
        self.init(cluster: federation.clusterID, copy: federation.copyMark == 0 ? nil : federation.copyMark)
    }
}

extension BackupPlace {
    package init(_ backup: BackupSummary) {
        let position = HistoryPosition(generation: backup.generation ?? 0, term: backup.term, index: backup.index)
        self.init(id: backup.id, position: position, trail: backup.trail)
        hasKeys = backup.keys > 0
        featureLevel = backup.featureLevel
    }
}
