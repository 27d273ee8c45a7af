package import KeyModel

extension DisasterFacts {
    /// A remnant at a node that answers, or a backup at a location that the operator has named.
    package struct Source: Hashable, Sendable {
        /// How it stands to the placement that serves.
        package enum State: Hashable, Sendable {
            /// No holder has compared it yet.
            case notCompared
            /// It is contained, merged or discarded.
            case settled
            /// It has writes that the placement lacks.
            case open
            /// Marks cannot tell whether it is an ancestor.
            case unknown
            /// A remnant of which marks cannot tell, and that has keys or secrets which the placement lacks.
            case unknownAndNeeded
            /// A merge has left something in it.
            case partlyMerged
            /// A remnant whose files cannot be read or written.
            case broken
        }

        package let name: SourceName
        package var state: State
        package var position: HistoryPosition
        /// Whether it shares no mark with the placement.
        package var isUnrelated = false
        /// Whether it has all that the survivor of an unopened recovery has, and more.
        package var isAheadOfSurvivor = false
        /// Whether it is known to have a key or a secret.
        package var hasKeys = true
        /// The feature level that a restore of it needs.
        package var featureLevel = FeatureLevel.first

        package init(_ name: SourceName, _ state: State, position: HistoryPosition) {
            self.name = name
            self.state = state
            self.position = position
        }
    }
}

/// What the manifest of a backup says of its place among the histories of a placement.
package struct BackupPlace: Hashable, Sendable {
    package let id: String
    package var position: HistoryPosition
    /// The last marks. Nil for a backup from below feature level `markedHistories`.
    package var trail: Trail?
    package var hasKeys = true
    /// The feature level that a restore of it needs.
    package var featureLevel = FeatureLevel.first

    package init(id: String, position: HistoryPosition, trail: Trail?) {
        self.id = id
        self.position = position
        self.trail = trail
    }

    package var name: SourceName { SourceName(backup: id) }

    /// Whether the other backup has no write that this one lacks.
    package func contains(_ other: BackupPlace) -> Bool { trail?.contains(other.trail?.end) == .yes }

    /// Whether it has the survivor's last write, and more. A rank decides only where marks cannot.
    package func isAhead(ofSurvivorAt rank: HistoryPosition, end: TrailPlace?) -> Bool {
        switch trail?.contains(end) ?? .unknown {
        case .yes: trail?.end != end
        case .no: false
        case .unknown: position > rank
        }
    }

    /// The last backup of each branch, the furthest first. Backups without marks count as one branch.
    package static func heads(of backups: [BackupPlace]) -> [BackupPlace] {
        var heads: [BackupPlace] = []
        for backup in backups.sorted(by: { ($0.position, $0.id) > ($1.position, $1.id) }) {
            let isCovered = heads.contains { head in
                guard let end = backup.trail?.end else { return true }
                // A manifest has only the last marks, and those that it lacks are older.
                return head.trail?.contains(end) ?? .no != .no && head.trail?.root == backup.trail?.root
            }
            if !isCovered { heads.append(backup) }
        }
        return heads
    }

    /// How the backups stand to a placement.
    ///
    /// - Parameters:
    ///   - history: nil if the placement has no majority.
    ///   - survivor: where the survivor ended, while a recovery can still be given up.
    ///   - named: backups that are listed even if a later one contains them.
    package static func sources(
        among backups: [BackupPlace], beside history: KnownHistory?,
        survivor: (position: HistoryPosition, end: TrailPlace?)? = nil, named: [SourceName] = []
    ) -> [DisasterFacts.Source] {
        let all = backups.map { ($0, $0.source(beside: history, survivor: survivor)) }
        // A source that is discarded stands for none of the backups before it.
        let open = Set(heads(of: all.filter { $0.1.state == .open }.map(\.0)).map(\.id))
        let last = Set(heads(of: backups).map(\.id))
        return all.filter { open.contains($0.0.id) || last.contains($0.0.id) || named.contains($0.0.name) }.map(\.1)
    }

    private func source(beside history: KnownHistory?, survivor: (position: HistoryPosition, end: TrailPlace?)?)
        -> DisasterFacts.Source
    {
        var source = DisasterFacts.Source(name, .notCompared, position: position)
        source.hasKeys = hasKeys
        source.featureLevel = featureLevel
        guard let history else { return source }
        source.state =
            switch history.standing(of: name, endingAt: trail?.end) {
            case .contained, .merged, .discarded: .settled
            case .source: .open
            case .unknown: .unknown
            }
        if source.state != .settled, history.ledger.source(name)?.state == .partlyMerged {
            source.state = .partlyMerged
        }
        source.isUnrelated = trail.map { !history.trail.isRelated(to: $0) } ?? false
        guard let survivor, source.state != .settled else { return source }
        source.isAheadOfSurvivor = isAhead(ofSurvivorAt: survivor.position, end: survivor.end)
        return source
    }
}
