/// The backups of one placement at one location, in the order of their history.
///
/// A date never decides which backup is the newest, because one node's clock can be wrong. Where the history does not
/// decide either, the catalog refuses.
package struct BackupCatalog: Sendable {
    /// A manifest that cannot be read.
    package struct Damage: Hashable, Sendable {
        package let id: String
        package let problem: String
        let claim: BackupSummary?

        /// `file` is what is left of the manifest.
        package init(id: String, problem: String, file: [UInt8]) {
            self.id = id
            self.problem = problem
            claim = BackupSummary(salvaging: file)
        }
    }

    /// How far ahead of the reader's clock a date may be and still count as right, in milliseconds.
    package static let clockTolerance: Int64 = 5 * 60_000
    private static let advice = "choose one of `claviger backup list` with --backup"

    /// The oldest first, and one federation after the other.
    package let backups: [BackupSummary]
    /// By name.
    package let damaged: [Damage]

    package init(_ backups: [BackupSummary], damaged: [Damage] = []) {
        // No epoch key outlasts a restore, so backups with the same one have the same generation.
        var generations: [BackupManifest.Epoch: UInt64] = [:]
        for backup in backups {
            guard let generation = backup.generation else { continue }
            for epoch in backup.epochs { generations[epoch] = max(generation, generations[epoch] ?? 0) }
        }
        var counted = backups
        for place in counted.indices where counted[place].generation == nil {
            counted[place].generation = counted[place].epochs.compactMap { generations[$0] }.max()
        }
        self.backups = counted.sorted { $0.cluster == $1.cluster ? $0.sortsBefore($1) : $0.cluster < $1.cluster }
        self.damaged = damaged.sorted { $0.id < $1.id }
    }

    /// The cluster ids of the federations that have backups here, sorted.
    package var clusters: [String] { Set(backups.map(\.cluster)).sorted() }

    /// Zero if no backup counts a restore.
    package var highestGeneration: UInt64 { backups.compactMap(\.generation).max() ?? 0 }

    /// The generation of a restore from a backup: one above the highest of its federation ID, so that the next backup
    /// is the newest one here.
    package func nextGeneration(after chosen: BackupManifest) -> UInt64 {
        let highest = max(chosen.generation ?? 0, filter { $0.cluster == chosen.cluster }.highestGeneration)
        return highest == .max ? highest : highest + 1
    }

    /// Without the other backups. Nothing says what a damaged manifest is, so those stay.
    package func filter(_ isKept: (BackupSummary) -> Bool) -> BackupCatalog {
        BackupCatalog(backups.filter(isKept), damaged: damaged)
    }

    /// Without other federations' backups, and without those of copies.
    package func of(cluster: String) -> BackupCatalog { made(by: BackupOwner(cluster: cluster)) }

    /// The backups that the federation continues and prunes.
    package func made(by owner: BackupOwner) -> BackupCatalog { filter { $0.owner == owner } }

    /// The backups that the federation may restore or merge unasked.
    package func readable(by reader: BackupOwner) -> BackupCatalog { filter { reader.reads($0.owner) } }

    /// For a reader that is no federation: the backups of copies count only where there are no others.
    package var withoutCopies: BackupCatalog {
        let isOfOneFederation = backups.allSatisfy { $0.owner == backups.first?.owner }
        return isOfOneFederation ? self : filter { $0.owner.copy == nil }
    }

    /// With the knowledge that no restore lies between some backups, whether they have a generation or not. Where none
    /// of them has one, they follow all others.
    package func joining(where isOfOneHistory: (BackupSummary) -> Bool) -> BackupCatalog {
        let generation = backups.filter(isOfOneHistory).compactMap(\.generation).max() ?? highestGeneration + 1
        var joined = backups
        for place in joined.indices where isOfOneHistory(joined[place]) { joined[place].generation = generation }
        return BackupCatalog(joined, damaged: damaged)
    }

    /// The backup that is furthest in history; nil if there is none. Throws where it might be another one.
    ///
    /// - Parameters:
    ///   - bound: only backups dated up to this time count.
    ///   - now: the reader's clock. Both are milliseconds since 1970.
    package func newest(upTo bound: Int64? = nil, now: Int64) throws(BackupError) -> BackupSummary? {
        let clusters = clusters
        guard clusters.count <= 1 else {
            throw BackupError(
                "it has backups of \(clusters.count) federations, such as cluster \(clusters[0]) and cluster "
                    + "\(clusters[1]): \(Self.advice)")
        }
        let eligible = backups.filter { $0.time <= bound ?? .max }
        try checkDamage(beside: eligible.last, upTo: bound, now: now)
        guard let newest = eligible.last else { return nil }
        if let rival = Self.heads(of: eligible).last(where: { $0 != newest && $0.order(to: newest) == .unknown }) {
            throw BackupError(
                "it cannot be told which backup is the newest: \(newest.id) is further in history, at \(newest.place), "
                    + "and \(rival.id) has the later date, at \(rival.place). A clock was wrong, or a restore lies "
                    + "between them: \(Self.advice)")
        }
        // A date that has not come yet is the wrong one of the two.
        let contradicting = backups.first { other in
            let isAfterBound = other.time > bound ?? .max && other.time <= now + Self.clockTolerance
            return isAfterBound && other.order(to: newest) == .earlier
        }
        if let contradicting {
            throw BackupError(
                "backup \(newest.id) is dated before that time, but follows \(contradicting.id), which is dated after "
                    + "it. A clock was wrong: \(Self.advice)")
        }
        return newest
    }

    /// The names of the same federation's backups that are later than this one, or may be. The oldest is first.
    package func ids(after id: String) -> [String] {
        guard let backup = backups.first(where: { $0.id == id }) else { return [] }
        let later = backups.filter { $0.id != id && $0.owner == backup.owner && $0.order(to: backup) != .earlier }
        return later.map(\.id) + damaged.filter { $0.mayFollow(backup) }.map(\.id)
    }

    /// The last backup of each epoch key, which stands for the others of that key.
    private static func heads(of backups: [BackupSummary]) -> [BackupSummary] {
        var last: [BackupManifest.Epoch?: String] = [:]
        for backup in backups { last[backup.epochs.last] = backup.id }
        return backups.filter { last[$0.epochs.last] == $0.id }
    }

    /// Only its date speaks for a damaged manifest, and only beside a backup whose own date can be right.
    private func checkDamage(beside newest: BackupSummary?, upTo bound: Int64?, now: Int64) throws(BackupError) {
        let lastID = bound.map(BackupManifest.id(at:))
        let witness = newest.flatMap { $0.time <= now + Self.clockTolerance ? $0 : nil }
        let suspect = damaged.last { damage in
            damage.id <= lastID ?? damage.id && witness.map(damage.mayFollow) ?? true
        }
        guard let suspect else { return }
        throw BackupError("backup \(suspect.id): \(suspect.problem). It may be the newest: \(Self.advice)")
    }
}

extension BackupCatalog.Damage {
    fileprivate func mayFollow(_ backup: BackupSummary) -> Bool {
        id > backup.id || claim.map(backup.sortsBefore) == true
    }
}
