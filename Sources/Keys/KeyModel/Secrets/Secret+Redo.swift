/// Tells the versions that a destruction has meant from others of the same numbers, which a restore hands out again.
extension Secret {
    /// The period in which the versions with these numbers were written. Nil stands for a removal. Times are
    /// milliseconds since 1970.
    package func writingPeriod(of numbers: VersionSet?, now: Int64) -> ClosedRange<Int64> {
        let newest = max(versions.map(\.writtenAt).max() ?? 0, 0)
        guard let lowest = numbers?.runs.first?.lowerBound, let highest = numbers?.runs.last?.upperBound,
            let oldest = versions.first
        else { return 0...max(newest, now) }
        let times = versions.filter { numbers?.contains($0.number) == true }.map(\.writtenAt)
        // A backup can have versions that were dropped since, and the leader can have some that this replica lacks.
        let start = lowest < oldest.number ? 0 : max(times.min() ?? newest, 0)
        let end = highest > currentVersion ? max(newest, now) : times.max() ?? oldest.writtenAt
        return start...max(start, end)
    }

    /// The versions that the redo of a destruction destroys. Nil stands for a removal, which becomes a destruction of
    /// the earlier versions if the secret has later ones.
    package func versions(toRedo numbers: VersionSet?, writtenIn period: ClosedRange<Int64>) -> VersionSet? {
        let meant = versions.filter { period.contains($0.writtenAt) && numbers?.contains($0.number) != false }
        return numbers == nil && meant.count == versions.count ? nil : VersionSet(meant.map(\.number))
    }
}
