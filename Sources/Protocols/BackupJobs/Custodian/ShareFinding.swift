package import Backup
import Bytes
package import ClientAPI

/// Which of the shares that a custodian should have are at the location, by the check values of their epoch keys in
/// hexadecimal.
package struct ShareFinding {
    var present: [String] = []
    /// Absent, damaged or unreadable.
    var missing: [String] = []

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

    /// Tells the placement, so that the doctor and the alerts know. Older nodes take no reports.
    package func report(of placement: String, to client: FailoverClient) async throws {
        let bytes = { (values: [String]) in values.suffix(500).compactMap { Hexadecimal.decode($0) } }
        do throws(ClientError) {
            _ = try await client.reportShares(of: placement, present: bytes(present), missing: bytes(missing))
        } catch {
            // A placement that is closed for a restore takes none either.
            guard error.code == .unsupported || error.code == .stale else { throw error }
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
