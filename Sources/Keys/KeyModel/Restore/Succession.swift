/// What a directory knows of the federation whose backups it has restored. From feature level `markedHistories` on.
package struct Succession: Hashable, Sendable {
    /// Whether this federation is a copy of one that may still run. That never ends.
    package var isCopy = false
    /// Whether a restore is on record.
    package var hasBegun = false
    /// The placements that existed at the first restore, and were neither restored, released nor removed since.
    package var unrestored: [PlacementName] = []
    /// Those of `unrestored` that another federation had.
    package var awaited: [PlacementName] = []

    package init() {}

    mutating func release(_ name: PlacementName) {
        unrestored.removeAll { $0 == name }
        awaited.removeAll { $0 == name }
    }
}

/// A change of a directory's `Succession`.
package enum SuccessionCommand: Hashable, Sendable {
    /// A backup is restored into the placement. `beside` are the placements of the backup's federation, if that is
    /// another one.
    case noteRestore(PlacementName, beside: [PlacementName], asCopy: Bool)
    /// The placement goes on without what the other federation had in it.
    case forgoRestore(PlacementName)
}

extension ClusterRecord {
    /// The number that marks the backups of a copy. Nil for a federation that is none.
    package var copyMark: UInt64? { succession.isCopy ? firstLineage : nil }

    /// Whether a restore has turned the disks of another federation away.
    package var hasReplacedAnother: Bool { !lostStores.isEmpty }

    /// Whether the directory had this lineage at some time. A recovery from a fenced node begins a new one at its date.
    package func hasHad(lineage other: UInt64) -> Bool {
        other == firstLineage || other == lineage || recoveries.contains(other)
    }

    /// The succession after the command, in a directory with these placements.
    package func succession(after command: SuccessionCommand, among placements: [PlacementName]) -> Succession {
        var next = succession
        switch command {
        case .forgoRestore(let name): next.release(name)
        case .noteRestore(let name, let others, let asCopy):
            // Restores below this feature level have left no record of their placements, so any may be restored.
            if !next.hasBegun, !hasReplacedAnother { next.unrestored = placements }
            next.hasBegun = true
            next.isCopy = next.isCopy || asCopy && !hasReplacedAnother
            next.release(name)
            next.awaited = next.unrestored.filter { succession.awaited.contains($0) || others.contains($0) }
        }
        return next
    }
}

extension DirectoryStateMachine {
    static func apply<Table: DirectoryTable>(_ command: SuccessionCommand, in table: inout Table) -> DirectoryOutcome {
        guard var record = table.cluster() else { return .accepted }
        let next = record.succession(after: command, among: table.placements().map(\.name))
        guard next != record.succession else { return .accepted }
        record.succession = next
        table.setCluster(record)
        return .accepted
    }
}
