import KeyModel

/// For records without a mark, and frozen as `RedoPlan` is. A mark says `routine` instead.
extension AuditLine {
    /// Whether the record is of a write to leases. Such a write changes nothing else, so the first note decides. The
    /// last one may be cut off.
    var changesOnlyLeases: Bool {
        let kinds: [Substring] = ["pending-lease", "lease", "ended-lease", "lease-renewal"]
        guard changesResources, let note = effect.split(separator: ";").dropFirst().first else { return false }
        let words = note.split(separator: " ")
        return words.count > 1 && kinds.contains(words[1])
    }

    /// Whether the loss of this write concerns nobody, as that of a login. Thousands of such writes would hide the
    /// others in the list.
    ///
    /// A backup has no tokens, so no write to them matters to a restore. A recovery keeps the tokens that the survivor
    /// has, and must repeat their revocations.
    func isNegligible(inRecovery isRecovery: Bool) -> Bool {
        // Pulls renew leases and bring copies again by themselves, but a delivery cannot be taken back.
        if action == Action.pullKeys.rawValue { return !effect.contains("delivered versions ") }
        let notes = effect.split(separator: ";").dropFirst().map { $0.split(separator: " ") }
        guard changesResources, !notes.isEmpty else { return false }
        if changesOnlyLeases {
            // The leader ends a lease again for the same cause, and claviger-database repeats its work by itself.
            let endsActiveLease = notes.contains { $0.starts(with: ["delete", "lease"]) }
            return !endsActiveLease || principal.hasPrefix("node/")
        }
        return notes.allSatisfy { words in
            guard words.count > 1, let kind = ResourceCatalog.shipped.kind(named: String(words[1])) else {
                return false
            }
            return !kind.has(.backedUp) && (words[0] == "put" || !isRecovery)
        }
    }
}
