import Administration
import Backup
import ClientAPI
import HistoryMessages
import KeyModel

extension FederationConnector {
    /// Whose backups count. Nil if no node tells it; the command's own calls then say why.
    func backupOwner() async -> BackupOwner? {
        let described = try? await use { try await $0.describeFederation() }
        return described.flatMap { $0.clusterID.isEmpty ? nil : BackupOwner($0) }
    }

    /// Reads exports of audit logs, and throws if one is from a copy that is not this federation.
    func evidence(in exports: [String], placement: String) async throws -> AuditEvidence {
        let evidence = try AuditEvidence.read(exports, placement: placement)
        guard evidence.hasRecordsOfCopies else { return evidence }
        // A redo would refuse them too, but only after the placement was closed.
        let own = try await use { Trail(try await $0.describeFederation().directoryTrail).root }
        try evidence.filesOfStrangers(to: Ancestry(own: own))
        return evidence
    }
}
