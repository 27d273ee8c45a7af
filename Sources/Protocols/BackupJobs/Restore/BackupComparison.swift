import Administration
package import Backup
package import ObjectStorage

/// How the newest backup of a placement stands to the survivor of a recovery.
package struct BackupComparison: Encodable, Sendable {
    /// Where the backup stands, seen from the survivor.
    package enum Standing: String, Encodable, Sendable { case ahead, behind, level, unknown }

    package let standing: Standing
    /// Nil where no backup was read.
    @Nullable var backup: String?
    /// For a person.
    package let text: String

    /// Reads the backups at `location`. Without one it looks in the directories of this host that the survivor names.
    /// The survivor has every write from before the time `confirmed`.
    package init(
        of placement: String, in cluster: String, with survivor: LogEnd, confirmed: Int64, at location: ObjectLocation?,
        known: [String]
    ) async throws {
        if let location {
            guard let manifest = try await Self.newest(of: placement, in: cluster, at: location) else {
                throw location.lacks("backup of placement \(placement)")
            }
            self.init(manifest, at: location, with: survivor, confirmed: confirmed)
            return
        }
        // Only an operator decides which servers get their credentials.
        for place in known.reversed().compactMap(ObjectLocation.init(directoryOfThisHost:)) {
            guard let manifest = try? await Self.newest(of: placement, in: cluster, at: place) else { continue }
            self.init(manifest, at: place, with: survivor, confirmed: confirmed)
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

    /// Compares one backup with the survivor.
    package init(_ manifest: BackupManifest, at location: ObjectLocation, with survivor: LogEnd, confirmed: Int64) {
        let saved = LogEnd(generation: manifest.generation ?? 0, term: manifest.term, index: manifest.index)
        let subject = "backup \(manifest.id) at \(location) ends with entry \(saved.index) of term \(saved.term)"
        guard saved > survivor else {
            let standing = saved == survivor ? Standing.level : .behind
            let words = standing == .level ? "level with" : "behind"
            let caveat =
                survivor.mayFollowRecovery(since: saved)
                ? ". It may be from a history that an earlier recovery gave up, so keep it: it may have other keys" : ""
            let text = "\(subject), and is \(words) the survivor\(caveat)"
            self.init(standing: standing, backup: manifest.id, text: text)
            return
        }
        let caveat =
            manifest.time < confirmed
            ? ". However, the survivor was up to date after the backup was made, so the backup may belong to another "
                + "federation"
            : ""
        self.init(
            standing: .ahead, backup: manifest.id,
            text: "WARNING: \(subject), and is AHEAD of the survivor: the backup has writes that the survivor lacks. "
                + "To use the backup instead, recover with --hold, then run `claviger restore \(manifest.placement) "
                + "--replace`. If you have audit exports, add --redo and --audit to that command\(caveat)")
    }

    private static func newest(of placement: String, in cluster: String, at location: ObjectLocation) async throws
        -> BackupManifest?
    {
        try await BackupArchive.using(location, placement: placement) {
            try await $0.newest(ofCluster: cluster)?.manifest
        }
    }
}

/// Where a log ends in the history of its placement.
package struct LogEnd: Comparable, Sendable {
    package let generation: UInt64
    package let term: UInt64
    package let index: UInt64

    package init(generation: UInt64, term: UInt64, index: UInt64) {
        self.generation = generation
        self.term = term
        self.index = index
    }

    /// The fewest terms that a recovery skips, at any feature level.
    private static let recoveryGap: UInt64 = 1000

    func mayFollowRecovery(since earlier: LogEnd) -> Bool {
        term > earlier.term && term - earlier.term >= Self.recoveryGap
    }

    package static func < (left: LogEnd, right: LogEnd) -> Bool {
        (left.generation, left.term, left.index) < (right.generation, right.term, right.index)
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
