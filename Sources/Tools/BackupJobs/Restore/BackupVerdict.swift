import Administration
package import Backup
package import KeyModel
package import ObjectStorage
import RecoveryPlanning

/// What `placement recover` says of the newest backup. It plans nothing, and leaves that to `claviger recover`.
package struct BackupVerdict: Encodable, Sendable {
    /// Where the backup stands, seen from the survivor.
    package enum Standing: String, Encodable, Sendable { case ahead, behind, level, unknown }

    /// The replica that a recovery continues.
    package struct Survivor: Sendable {
        /// Where its log ends.
        let position: HistoryPosition
        /// Its last write that is applied. Nil below feature level `markedHistories`.
        let end: TrailPlace?
        /// Whether it has applied its whole log.
        let isApplied: Bool
        /// It has every write from before this time.
        let confirmed: Int64

        package init(position: HistoryPosition, end: TrailPlace?, isApplied: Bool, confirmed: Int64) {
            self.position = position
            self.end = end
            self.isApplied = isApplied
            self.confirmed = confirmed
        }
    }

    /// The fewest terms that a recovery skips, at any feature level.
    private static let recoveryGap: UInt64 = 1000

    package let standing: Standing
    /// Nil where no backup was read.
    @Nullable var backup: String?
    /// For a person.
    package let text: String

    /// Reads the backups at `location`. Without one it looks in the directories of this host that the survivor names.
    package init(
        of placement: String, in cluster: String, with survivor: Survivor, at location: ObjectLocation?,
        known: [String]
    ) async throws {
        if let location {
            guard let manifest = try await Self.newest(of: placement, in: cluster, at: location) else {
                throw location.lacks("backup of placement \(placement)")
            }
            self.init(manifest, at: location, with: survivor)
            return
        }
        // Only an operator decides which servers get their credentials.
        for place in known.reversed().compactMap(ObjectLocation.init(directoryOfThisHost:)) {
            guard let manifest = try? await Self.newest(of: placement, in: cluster, at: place) else { continue }
            self.init(manifest, at: place, with: survivor)
            return
        }
        self.init(
            standing: .unknown, backup: nil,
            text: "no backup was compared, although a backup may be ahead of the survivor: specify the location of the "
                + "backups with --backups")
    }

    private init(standing: Standing, backup: String?, text: String) {
        self.standing = standing
        self.backup = backup
        self.text = text
    }

    /// Puts the verdict of `BackupPlace` into words.
    package init(_ manifest: BackupManifest, at location: ObjectLocation, with survivor: Survivor) {
        let saved = HistoryPosition(generation: manifest.generation ?? 0, term: manifest.term, index: manifest.index)
        let place = BackupPlace(id: manifest.id, position: saved, trail: manifest.trail)
        let subject = "backup \(manifest.id) at \(location) ends with entry \(saved.index) of term \(saved.term)"
        let command = "`claviger recover \(manifest.placement)` with --backups"
        let isRankedHigher = saved > survivor.position
        // The end leaves out what the survivor has not applied, and a recovery keeps that too.
        if place.isAhead(ofSurvivorAt: survivor.position, end: survivor.end), isRankedHigher || survivor.isApplied {
            let caveat =
                manifest.time < survivor.confirmed && (survivor.end == nil || manifest.trail == nil)
                ? ". However, the survivor was up to date after the backup was made, so the backup may belong to "
                    + "another federation"
                : ""
            self.init(
                standing: .ahead, backup: manifest.id,
                text: "WARNING: \(subject), and is AHEAD of the survivor: the backup has writes that the survivor "
                    + "lacks. To keep them, run \(command) instead of this command\(caveat)")
        } else if isRankedHigher, manifest.trail?.end != survivor.end {
            self.init(
                standing: .unknown, backup: manifest.id,
                text: "WARNING: \(subject), and lacks the survivor's last write: it is from a history that a recovery "
                    + "gave up, or may belong to another federation. To keep the keys of both, run \(command)")
        } else {
            let standing: Standing = saved < survivor.position ? .behind : .level
            let caveat =
                survivor.position.term > saved.term && survivor.position.term - saved.term >= Self.recoveryGap
                ? ". It may be from a history that an earlier recovery gave up, so keep it: it may have other keys" : ""
            let text = "\(subject), and is \(standing == .level ? "level with" : "behind") the survivor\(caveat)"
            self.init(standing: standing, backup: manifest.id, text: text)
        }
    }

    private static func newest(of placement: String, in cluster: String, at location: ObjectLocation) async throws
        -> BackupManifest?
    {
        try await BackupArchive.using(location, placement: placement) {
            try await $0.newest(ofCluster: cluster)?.manifest
        }
    }
}

extension ObjectLocation {
    /// The directory that a node names as `file://HOST/PATH`, if that is this host.
    fileprivate init?(directoryOfThisHost text: String) {
        guard text.hasPrefix("file://"), let slash = text.dropFirst(7).firstIndex(of: "/"),
            let location = try? ObjectLocation(parsing: String(text[slash...])), location.description == text
        else { return nil }
        self = location
    }
}
