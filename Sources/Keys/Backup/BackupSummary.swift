import FoundationEssentials
package import KeyModel

/// What places a backup in its placement's history. It is a manifest without the list of chunks, so that many
/// thousands fit into memory.
package struct BackupSummary: Hashable, Sendable {
    /// Where one backup stands relative to another.
    package enum Order: Sendable { case earlier, later, unknown }

    package let id: String
    package let owner: BackupOwner
    package let group: UInt64
    /// Nil for format 1, unless a catalog has taken it from another backup of the same epoch.
    package internal(set) var generation: UInt64?
    package let term: UInt64
    package let index: UInt64
    /// Milliseconds since 1970, by the clock of the node that served the backup.
    package let time: Int64
    package let keys: Int
    package let founding: String?
    package let epochs: [BackupManifest.Epoch]
    package let featureLevel: UInt32
    /// The last marks, or only the very last one. Nil below format 3.
    package private(set) var trail: Trail?

    package init(_ manifest: BackupManifest) {
        id = manifest.id
        owner = BackupOwner(cluster: manifest.cluster, copy: manifest.copy)
        group = manifest.group
        generation = manifest.generation
        term = manifest.term
        index = manifest.index
        time = manifest.time
        keys = manifest.keys
        founding = manifest.founding
        epochs = manifest.epochs
        featureLevel = manifest.featureLevel
        trail = manifest.trail
    }

    package var cluster: String { owner.cluster }

    /// Saves memory where a later backup that ends under the same mark has the others.
    mutating func dropEarlierMarks() { trail = trail?.suffix(1) }

    /// What a damaged manifest still claims, if its first line can be read. It may only ever be a reason to refuse.
    package init?(salvaging file: [UInt8]) {
        let line = Data(file.prefix { $0 != 0x0a })
        guard var manifest = try? JSONDecoder().decode(BackupManifest.self, from: line) else { return nil }
        manifest.time = 0
        self.init(manifest)
    }

    /// As `entry 40 of term 2 after restore 1`.
    package var place: String {
        "entry \(index) of term \(term)" + (generation.flatMap { $0 == 0 ? nil : " after restore \($0)" } ?? "")
    }

    /// Compares generation, term and index, with zero for a generation that is not known. Backups of the same entry
    /// have the same keys, and go by their names.
    package func sortsBefore(_ other: BackupSummary) -> Bool {
        (generation ?? 0, term, index, id) < (other.generation ?? 0, other.term, other.index, other.id)
    }

    /// Whether this backup is of a placement that was founded anew and not restored, so that it would pass for a
    /// successor of `other` and lack its keys. Only a recovery, which skips a thousand terms, loses keys otherwise.
    package func wouldBury(_ other: BackupSummary) -> Bool {
        guard other.keys > 0 else { return false }
        guard keys > 0 else { return true }
        guard let generation, generation <= other.generation ?? 0 else { return false }
        if let founding, let former = other.founding { return founding != former }
        return keys < other.keys && term < other.term + 1000
    }

    /// Terms and indexes begin anew in a federation that is made anew. Unless both backups count their restores or
    /// share an epoch key, only dates that agree show that nothing of the kind lies between them.
    package func order(to other: BackupSummary) -> Order {
        guard cluster == other.cluster else { return .unknown }
        let isEarlier = sortsBefore(other)
        let areBothCounted = generation != nil && other.generation != nil
        let isComparable = areBothCounted && (generation != other.generation || group == other.group)
        let sharesEpoch = epochs.contains(where: other.epochs.contains)
        let doDatesAgree = isEarlier == (time < other.time)
        guard isComparable || sharesEpoch || doDatesAgree else { return .unknown }
        return isEarlier ? .earlier : .later
    }
}
