/// A recovered directory does not know what its lost entries gave away, so it takes new numbers from the date.
extension ClusterRecord {
    /// The most recoveries that are remembered. A node that has missed more than these is fenced.
    static let maximumRecoveries = 256

    /// The record with which the directory goes on after this claim. The date is in milliseconds since 1970.
    package func recovered(by claim: GroupClaim, at date: Int64) -> ClusterRecord {
        let now = UInt64(clamping: max(date, clock))
        var next = self
        // A replica of a forgotten group must never pass for a new group's.
        next.nextGroup = max(nextGroup, now)
        next.recoveries = recoveries.suffix(Self.maximumRecoveries - 1)
        next.recoveries.append(max((recoveries.last ?? 0) &+ 1, now))
        // Clients compare incarnations within one lineage, and those of this one have gone back.
        if claim.reinstated != nil { next.lineage = max(lineage &+ 1, now) }
        return next
    }

    /// A bound on the terms of histories that a recovery has lost, because logs and backups are ranked by term.
    ///
    /// The date in microseconds grows faster than claims can follow each other. A recovery from a fenced node counts
    /// twice, so that it outranks the recovery that fenced the node even with a wrong clock.
    package var highestForgottenTerm: UInt64 {
        let latestDate: UInt64 = 1 << 48
        let lastRecovery = min(recoveries.last ?? 0, latestDate)
        let lastFromFenced = lineage == firstLineage ? 0 : min(lineage, latestDate)
        return (lastRecovery + lastFromFenced) * 1000
    }
}
