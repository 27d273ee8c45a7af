package import Backup

/// Which of the shares that a custodian should have are at the location, by the check values of their epoch keys in
/// hexadecimal.
package struct ShareFinding: Sendable {
    package var present: [String] = []
    /// Absent, damaged or unreadable.
    package var missing: [String] = []

    /// Expects each share that the custodian holds and that is not due. One that only an unfinished backup has issued
    /// is expected once a file of it exists.
    init(for custodian: String, schedule: ShareSchedule, files: [ShareFile]) {
        for entry in schedule.entries where entry.heldBy.contains(custodian) && !schedule.isDue(entry) {
            let own = files.filter { $0.checkValue == entry.checkValue }
            if own.contains(where: { $0.share?.label.custodian == custodian }) {
                present.append(entry.checkValue)
            } else if !own.isEmpty || !schedule.isUnfinished(entry) {
                missing.append(entry.checkValue)
            }
        }
    }

    /// A sentence for each missing share, with the next step.
    package func problems(schedule: ShareSchedule, files: [ShareFile]) -> [String] {
        schedule.entries.filter { missing.contains($0.checkValue) }.map { entry in
            let damaged = files.first { $0.checkValue == entry.checkValue && $0.share == nil }
            let state = damaged.map { "is unusable (\($0.complaint))" } ?? "is missing"
            guard schedule.isOfNewestBackup(entry) else {
                return
                    "the share of epoch \(entry.epoch) is not yet due and \(state); if it is permanently lost, run "
                    + "`claviger custodian wipe` with --lost \(entry.epoch)"
            }
            return
                "the share of epoch \(entry.epoch), which the newest backup may need, \(state); check --shares, or "
                + "have a new backup created with `claviger backup create`"
        }
    }
}
