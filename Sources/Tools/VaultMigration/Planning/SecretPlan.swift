import ClientAPI
import FoundationEssentials

/// What brings a secret of KV version 2 up to date with the source. Making it performs no I/O.
struct SecretPlan {
    /// The versions to add, in ascending order.
    private(set) var versions: [SourceSecret.Version]
    /// Nil if the settings in Claviger stay.
    private(set) var settings: KVSettings?
    private(set) var origin: Origin
    /// The versions that have arrived as destroyed, or were destroyed here, and that the source has not destroyed.
    private(set) var missing: [SourceSecret.Version] = []
    private(set) var problems: [Problem] = []

    /// Throws a `Problem` if the secret must not be touched.
    ///
    /// - Parameters:
    ///   - source: of the UUID of the secret's mount.
    ///   - now: nanoseconds since 1970.
    init(_ secret: SourceSecret, from source: Digest, here: Claviger_V1_Secret?, now: Int64) throws {
        guard let here else {
            versions = secret.versions
            settings = secret.settings
            origin = Origin(source: source)
            return
        }
        let origin = try Origin(Array(here.origin), requiring: source)
        self.origin = origin
        versions = secret.versions.filter { $0.number > origin.version }
        guard secret.created == 0 || secret.created == here.createdNanos else {
            throw Problem(.begunAnew, "the source has deleted it and created it again")
        }
        guard secret.currentVersion >= origin.version else {
            throw Problem(.begunAnew, "the source is back at version \(secret.currentVersion), from \(origin.version)")
        }
        try compare(secret.versions.filter { $0.number <= origin.version }, with: here.versions, now: now)
        if here.currentVersion > origin.version {
            guard versions.isEmpty else {
                throw Problem(.changedOnBothSides, "both sides have written it since version \(origin.version)")
            }
            problems.append(Problem(.changedHere, "it was written in Claviger since version \(origin.version)"))
        }
        try planSettings(secret.settings, of: here)
    }

    /// Versions that one side has dropped because of `max_versions` are no difference.
    private mutating func compare(
        _ moved: [SourceSecret.Version], with present: [Claviger_V1_SecretVersion], now: Int64
    ) throws(Problem) {
        let byNumber = Dictionary(present.map { ($0.number, $0) }) { first, _ in first }
        var destroyed: [UInt32] = []
        var deleted: [UInt32] = []
        var deletedHere: [UInt32] = []
        for version in moved {
            guard let here = byNumber[UInt64(version.number)] else { continue }
            guard version.created == 0 || version.created == here.createdNanos else {
                throw Problem(.begunAnew, "version \(version.number) at the source is not the one that has moved")
            }
            // Equal times mean equal states, whatever the clocks say.
            let isDeleted = version.deletion != 0 && version.deletion <= now
            let hasOtherDeletion = version.deletion != here.deletionNanos
            if here.destroyed {
                if !version.isDestroyed { missing.append(version) }
            } else if version.isDestroyed {
                destroyed.append(version.number)
            } else if hasOtherDeletion, isDeleted, !here.deleted {
                deleted.append(version.number)
            } else if hasOtherDeletion, !isDeleted, here.deleted {
                deletedHere.append(version.number)
            }
        }
        problems.add(.goneAtSource, versions: destroyed, "destroyed at the source, and still in Claviger")
        problems.add(.goneAtSource, versions: deleted, "deleted at the source, and still readable in Claviger")
        problems.add(.changedHere, versions: deletedHere, "deleted in Claviger, and readable at the source")
    }

    private mutating func planSettings(_ wanted: KVSettings, of here: Claviger_V1_Secret) throws {
        var present = KVSettings(here.settings)
        present.customMetadata = here.customMetadata.entries.map { ($0.name, $0.value) }
        let digest = try Digest(of: wanted)
        switch Change(source: digest, here: try Digest(of: present), lastRun: origin.settings) {
        case .neither: origin.settings = digest
        case .atSource: settings = wanted
        case .here: problems.append(Problem(.changedHere, "its metadata was changed in Claviger"))
        case .onBothSides: throw Problem(.changedOnBothSides, "both sides have changed its metadata")
        }
    }
}
