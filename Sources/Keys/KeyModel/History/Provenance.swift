/// The federation that an audit record or a disk comes from. Names do not tell, because a successor and a copy have
/// those of the original. From feature level `markedHistories` on.
package struct Provenance: Hashable, Sendable {
    /// The first mark of its directory's trail.
    package let root: MarkID
    package let isCopy: Bool

    package init(root: MarkID, isCopy: Bool = false) {
        self.root = root
        self.isCopy = isCopy
    }
}

extension ClusterRecord {
    /// Nil below the feature level.
    package var provenance: Provenance? { trail.root.map { Provenance(root: $0, isCopy: succession.isCopy) } }
}

/// The federations whose writes this one can have lost. What any other one has taken away must not be repeated.
package struct Ancestry: Hashable, Sendable {
    /// What evidence is to this federation.
    package enum Standing: Hashable, Sendable {
        case kin
        /// It counts only if an operator says that this federation replaces another one.
        case stranger
        /// It is of a rehearsal, and never counts.
        case copy
    }

    private let own: MarkID?
    private let ancestors: Set<MarkID>
    private let replacesAnother: Bool

    /// `own` is the root of the directory's trail. A placement's ledger has the roots of the directories whose backups
    /// it descends from.
    package init(own: MarkID?, ledgers: [HistoryLedger] = [], replacesAnother: Bool = false) {
        self.own = own
        ancestors = Set(ledgers.flatMap { $0.branches.map(\.mark) })
        self.replacesAnother = replacesAnother
    }

    /// An ancestor counts even if it was a copy, because an operator has named its backup.
    package func standing(of other: Provenance) -> Standing {
        if other.root == own || ancestors.contains(other.root) { return .kin }
        if other.isCopy { return .copy }
        // A directory without marks may have lost the very upgrade that began them.
        return replacesAnother || own == nil ? .kin : .stranger
    }
}
