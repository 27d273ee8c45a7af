import Backup
import Bytes
import KeyCrypto
import KeyModel
import KeyReplication
import RemnantOperations
import ServiceCore

extension RestoreJob {
    /// Refuses a backup that is to replace a recovery, and lacks a version that the survivor has. Call it in a
    /// rehearsal, once all chunks have come.
    func checkContainsSurvivor() async throws(KMSError) {
        guard options.replaces, !options.givesWay(at: runtime), runtime.view.placement?.hasReplaceableSurvivor == true,
            let scratch, let backup = source.backup
        else { return }
        let survivor = runtime.view
        let ofSurvivor = MaterialDigests(of: runtime.name, at: core)
        let ofBackup = MaterialDigests(of: runtime.name, at: core) { [key = scratch.key] _ in key }
        // Only a backup of the same founding can have had a secret, and deleted it.
        let founding = survivor.epochs.first.map { Hexadecimal.encode($0.keyCheckValue) }
        let deletableUntil = backup.founding == nil || backup.founding == founding ? backup.time : nil
        let lost = try await WorkerPool.walks.run(for: nil, in: runtime.name) { [rows = scratch.group.view] _ in
            let versions = HeldVersion.all(in: survivor.image(), digest: ofSurvivor.digest)
            return rows.firstLost(among: versions, deletableUntil: deletableUntil, digest: ofBackup.digest)
        }
        guard let lost else { return }
        throw KMSError(
            reason: .placementNotEmpty,
            "the survivor has \(Self.describe(lost, in: survivor)), which backup \(backup.id) lacks: they are from "
                + "different histories of the placement. Open the placement as it is, and restore single tenants of "
                + "the backup into it")
    }

    /// A path can be confidential, and the caller may have no right to list it, so only its tenant is named.
    private static func describe(_ version: HeldVersion, in view: KeyView) -> String {
        switch version {
        case .key(let id, let number, _, _): "version \(number) of \(view.key(id)?.key.name.description ?? "\(id)")"
        case .secret(let id, _, _, _, _): "a version of a secret of tenant \(id.tenant?.rawValue ?? "")"
        }
    }
}
