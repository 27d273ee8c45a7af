import FederationHarness

extension RunRecord {
    /// How long a follower may go on refusing after the leader has completed a restore.
    private static let followersLag: Int64 = 1_000_000_000

    /// The record without what its restores declare lost, and without the refusals of a placement that was empty.
    var withoutDeclaredLoss: RunRecord { restores.reduce(self) { $0.without(lossOf: $1) } }

    /// A backup names the last entry that it has. A write is excused only if it stands behind that entry and was
    /// acknowledged after the backup began, so a backup that claims too little excuses nothing.
    private func without(lossOf restore: Restore) -> RunRecord {
        let earlier = calls.filter { $0.placement == restore.placement && $0.end ?? .max < restore.began }
        func isLater(_ call: RecordedCall) -> Bool {
            call.end ?? 0 >= restore.backupBegan && call.revision ?? .max > restore.index
        }
        let lostKeys = Set(earlier.filter { $0.load == .writes && $0.isDone && isLater($0) }.map(\.subject))
        var keptVersions: [String: UInt32] = [:]
        for call in earlier where !isLater(call) {
            keptVersions[call.subject] = max(keptVersions[call.subject] ?? 1, call.version ?? 1)
        }
        let lost = Set(earlier.filter { $0.version ?? 1 > keptVersions[$0.subject] ?? 1 }.map(\.number))

        var record = self
        record.calls.removeAll { call in
            guard case .decrypt(let source) = call.request else {
                return lost.contains(call.number) || lostKeys.contains(call.subject)
            }
            let wasEmpty =
                call.placement == restore.placement && call.end ?? .max >= restore.began
                && call.start <= restore.ended + Self.followersLag
            return !call.isDone && (wasEmpty || lost.contains(source) && call.end ?? .max >= restore.began)
        }
        record.unopened.removeAll(where: lost.contains)
        return record
    }
}

extension RecordedCall {
    /// The version that encrypted, or the primary one of the key in the answer.
    fileprivate var version: UInt32? {
        if case .done(.encrypted(_, let version)) = outcome { version } else { facts?.primary }
    }
}
