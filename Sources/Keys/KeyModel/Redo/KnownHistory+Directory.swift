/// Judges the directory's writes for a placement. A federation that was set up anew has a new trail, so the placement's
/// ledger keeps which writes of the former directory its backup has brought along.
extension KnownHistory {
    /// Whether a write of the directory with this root is lost, and the placement has not dealt with it.
    package func lacks(_ place: TrailPlace, ofDirectory root: MarkID, beside directory: Trail) -> Bool {
        guard directory.root != root || directory.contains(place) == .no else { return false }
        // A node that lags has not heard of the latest writes. A recovery would have begun another mark.
        guard directory.end?.mark != place.mark else { return false }
        return !hasRepeated(place) && place.number > ledger.branch(root)?.mergedThrough ?? 0
    }

    /// The history after the restore of a backup whose directory had this trail.
    package func restoring(directory saved: Trail, into present: Trail) -> KnownHistory {
        var restored = self
        for branch in saved.branches(beside: present) { restored.ledger.absorb(branch) }
        return restored
    }
}

extension Trail {
    /// The writes of a backup's directory as entries of a ledger. There are none if the present directory has the same
    /// root: a restore leaves its policies alone, so its own trail tells what it has.
    ///
    /// Nothing of a directory is ever merged. So `mergedThrough` of its root counts the dropped marks.
    package func branches(beside present: Trail) -> [Branch] {
        guard let root, root != present.root else { return [] }
        var older = Branch(mark: root)
        older.mergedThrough = dropped
        return marks.filter { $0.first <= $0.last }.map { Branch(mark: $0.id, repeated: [$0.first...$0.last]) } + [
            older
        ]
    }
}
