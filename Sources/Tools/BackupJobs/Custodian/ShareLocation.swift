package import Backup
import Bytes
package import ClientAPI
import FoundationEssentials
package import KeyCrypto
package import ObjectStorage
import ProgramSupport

/// A file in a custodian's folder.
package struct ShareFile: Sendable {
    package let name: String
    let writtenAt: Int64?
    /// Nil for a file that is of no use.
    package var share: EpochShare?
    /// Why it is of no use.
    var problem = "the file is damaged, or is not a share"

    package init(name: String, writtenAt: Int64?, share: EpochShare? = nil) {
        self.name = name
        self.writtenAt = writtenAt
        self.share = share
    }

    /// The check value of the epoch key. For a damaged file it comes from the name, if that has one.
    package var checkValue: String? { share?.label.epoch.checkValue ?? EpochShare.checkValue(inName: name) }

    /// The name and the problem, safe for a terminal.
    package var complaint: String { ObjectStoreError(name, problem).description }
}

/// The shares of one placement at one location.
package struct ShareLocation: Sendable {
    let store: any ObjectStore
    let location: ObjectLocation
    package let placement: String

    package init(store: any ObjectStore, location: ObjectLocation, placement: String) {
        self.store = store
        self.location = location
        self.placement = placement
    }

    /// The files in the folder of a key. A private key, if there is one, has opened each share of the result.
    package func files(of fingerprint: String, openedBy secret: SharedSecret?) async throws -> [ShareFile] {
        var files: [ShareFile] = []
        for object in try await store.objects(prefix: EpochShare.folder(placement, recipient: fingerprint)) {
            var file = ShareFile(name: object.name, writtenAt: object.writtenAt)
            do throws(ObjectStoreError) {
                if object.size <= EpochShare.sizeLimit { file.share = try await share(named: object.name) }
            } catch {
                // One unreadable file keeps no other from being used. A bucket's failure says nothing about the file.
                guard location.isDirectory else { throw error }
                file.problem = error.description
            }
            if let share = file.share {
                let isUsable = secret.map { share.opens(by: $0) } ?? share.isWhole
                let isInPlace = share.recipient == fingerprint && share.label.placement == placement
                if !isUsable || !isInPlace { file.share = nil }
            }
            files.append(file)
        }
        return files
    }

    /// The fingerprints of further keys to which a custodian's shares are sealed, as far as the caller may look.
    func formerFingerprints(of custodian: String, cluster: String, besides known: Set<String>) async throws -> [String]
    {
        let names: [String]
        do throws(ObjectStoreError) {
            names = try await store.traces(prefix: placement + "/").names
        } catch {
            // Custodians need no right to look beyond their own folder.
            guard location.isDirectory || error.code == "AccessDenied" else { throw error }
            return []
        }
        let folders = Dictionary(grouping: names) { String($0.dropFirst(placement.count + 1).prefix { $0 != "/" }) }
        var found: [String] = []
        for (fingerprint, names) in folders where !known.contains(fingerprint) {
            for name in names {
                guard let label = (try? await share(named: name))?.label, label.cluster == cluster else { continue }
                if label.custodian == custodian { found.append(fingerprint) }
                break
            }
        }
        return found.sorted()
    }

    private func share(named name: String) async throws(ObjectStoreError) -> EpochShare? {
        try await store.get(name, limit: EpochShare.sizeLimit).flatMap { try? EpochShare(file: $0) }
    }
}

extension [ShareFile] {
    /// Leaves out the shares of other federations, and says so.
    package func without(federationsOtherThan cluster: String) -> [ShareFile] {
        let own = filter { $0.share.map { $0.label.cluster == cluster } ?? true }
        if own.count < count {
            Console.complain("note: shares of another federation are skipped: \(count - own.count)")
        }
        return own
    }
}

extension ShareSchedule {
    /// `files` tell in which order the location received the shares.
    package init(_ settings: Claviger_V1_BackupSettings, files: [ShareFile] = []) {
        let entries = settings.escrows.map { escrow in
            var entry = Entry(
                epoch: escrow.epoch, checkValue: Hexadecimal.encode(escrow.checkValue), lastBackup: escrow.lastBackup,
                wipeAfter: escrow.wipeAfter, heldBy: escrow.heldBy)
            entry.opensSource = escrow.opensSource
            if settings.isOrderedByHistory {
                let isUnfinished = escrow.isNeeded && !escrow.opensSource
                entry.standing = escrow.opensNewest ? .newest : isUnfinished ? .unfinished : .superseded
            }
            return entry
        }
        var writtenAt: [String: Int64] = [:]
        for file in files {
            guard let checkValue = file.checkValue, let time = file.writtenAt else { continue }
            writtenAt[checkValue] = max(writtenAt[checkValue] ?? time, time)
        }
        let now = Int64(Date().timeIntervalSince1970 * 1000)
        self.init(entries: entries, lastBackup: settings.lastBackup, now: now, writtenAt: writtenAt)
    }
}
