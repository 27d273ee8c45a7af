import Administration
package import Backup
package import ClientAPI
import HistoryMessages
package import KeyModel
import ProgramSupport

/// What the commands for backups ask and tell a placement about its other histories.
package protocol SourceLedger {
    /// Empty where the nodes keep none.
    func knownHistory(ofPlacement placement: String) async throws -> KnownHistory
    /// Makes the placement's receipts wait for the backup with this manifest.
    func note(_ manifest: [UInt8], in placement: String) async throws
}

extension FailoverClient: SourceLedger {
    package func knownHistory(ofPlacement placement: String) async throws -> KnownHistory {
        do throws(ClientError) {
            return KnownHistory(try await history(of: placement))
        } catch {
            guard error.code == .unsupported else { throw error }
            return KnownHistory()
        }
    }

    package func note(_ manifest: [UInt8], in placement: String) async throws {
        try await noteBackup(manifest, of: placement)
    }
}

extension BackupArchive {
    /// Compares backups with the placement, and warns of the sources among them.
    ///
    /// - Parameters:
    ///   - own: read before this call, because a backup that is newer than the history would pass for a source.
    ///   - notes: whether the placement is told of the sources.
    package func compare(_ own: BackupCatalog, with ledger: any SourceLedger, notes: Bool = true) async throws
        -> BackupBranches
    {
        let history = own.backups.isEmpty ? KnownHistory() : try await ledger.knownHistory(ofPlacement: placement)
        let branches = BackupBranches(own, beside: history)
        for id in branches.sources {
            Console.complain("warning: backup \(id) has writes that placement \(placement) lacks: \(adviceForSources)")
        }
        for id in branches.unrecorded where notes {
            do {
                try await ledger.note(manifest(id).file, in: placement)
            } catch {
                Console.complain("warning: the placement has not recorded backup \(id), so no receipt waits: \(error)")
            }
        }
        return branches
    }

    /// As `compare`, for a command whose own work must not fail with it.
    @discardableResult
    package func tryToCompare(_ own: BackupCatalog, with ledger: any SourceLedger) async -> BackupBranches {
        do {
            return try await compare(own, with: ledger)
        } catch {
            Console.complain("warning: the backups at \(location) were not compared with the placement: \(error)")
            return BackupBranches(own, beside: KnownHistory())
        }
    }

    /// What an operator does about a backup that the placement does not contain.
    package var adviceForSources: String {
        "merge or discard it with `claviger recover \(placement) --backups \(location)`"
    }
}
