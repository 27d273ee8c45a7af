import Backup
import Bytes
import KeyModel
import KeyReplication
import ServiceCore

/// Finds what a recovered placement would lose to a backup that seems ahead of it. Positions say nothing about a backup
/// of another history.
struct SurvivorComparison {
    /// The view is locked while a page is read.
    private static let pageSize = 1000

    let view: KeyView

    func checkIsReplaceable(by backup: BackupManifest) throws(KMSError) {
        if let later = firstKey(withVersionAfter: backup.time) ?? firstSecret(withVersionAfter: backup.time) {
            throw KMSError(
                reason: .placementNotEmpty,
                "the survivor has a version of \(later) that was made after backup \(backup.id), and would lose it: "
                    + "the backup seems to be from another setup of the federation. Use a later backup, or open the "
                    + "placement as it is")
        }
        guard let founding = backup.founding, let first = view.epochs.first, view.hasIrreplaceableData,
            founding != Hexadecimal.encode(first.keyCheckValue)
        else { return }
        throw KMSError(
            reason: .placementNotEmpty,
            "backup \(backup.id) is from another setup or restore of the placement, and may lack all of the survivor's "
                + "keys and secrets. Use another backup, or open the placement as it is. To give the survivor's data "
                + "up, set the holders' disks aside and restore into empty ones")
    }

    private func firstKey(withVersionAfter time: Int64) -> String? {
        var after: KeyName?
        while case let page = view.keys(after: after, limit: Self.pageSize).map(\.key), !page.isEmpty {
            if let key = page.first(where: { $0.versions.contains { $0.createdAt > time } }) { return "\(key.name)" }
            after = page.last?.name
        }
        return nil
    }

    /// A path can be confidential, and the caller may have no right to list it, so only the tenant is named.
    private func firstSecret(withVersionAfter time: Int64) -> String? {
        var after: ResourceID?
        while case let page = view.resources(.all(.secret), after: after, limit: Self.pageSize), !page.isEmpty {
            let later = page.first { Secret(body: $0.body)?.versions.contains { $0.writtenAt > time } == true }
            if let tenant = later?.id.tenant { return "a secret of tenant \(tenant)" }
            after = page.last?.id
        }
        return nil
    }
}
