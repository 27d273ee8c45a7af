import Backup
import ObjectStorage
import ProgramSupport

/// One run of `claviger custodian wipe`.
package struct ShareWiper {
    /// What was done. The lists have the numbers of epochs.
    package struct Outcome: Encodable, Sendable {
        package var confirmed: [UInt32] = []
        package var present: [UInt32] = []
        package var missing: [UInt32] = []
        /// Shares of this federation that the placement does not list, and that are still there.
        package var unlisted: [UInt32] = []
        package var problems: [String] = []

        package var text: String { "wipes confirmed: \(confirmed.count)" }
    }

    let shares: CustodianShares
    let location: ShareLocation
    let ledger: any ShareLedger
    let alsoAbsent: Bool
    let alsoUnlisted: Bool
    /// The epochs whose shares the custodian declares gone before their date.
    let lost: [UInt32]

    package init(
        shares: CustodianShares, location: ShareLocation, ledger: any ShareLedger, alsoAbsent: Bool, alsoUnlisted: Bool,
        lost: [UInt32]
    ) {
        self.shares = shares
        self.location = location
        self.ledger = ledger
        self.alsoAbsent = alsoAbsent
        self.alsoUnlisted = alsoUnlisted
        self.lost = lost
    }

    private var schedule: ShareSchedule { shares.schedule }

    /// Wipes what is due, and reports the other shares to the placement.
    package func run() async throws -> Outcome {
        let plan = try WipePlan(shares, lost: lost)
        let finding = plan.finding
        var outcome = Outcome()
        if plan.isBlocked { outcome.problems.append("no share is wiped while a share of the newest backup is missing") }
        try await wipeListed(by: plan, outcome: &outcome)
        let unlisted = try await wipeUnlisted(by: plan)
        for file in plan.strays { Console.complain("warning: \(file.complaint); the file is skipped") }
        try await ledger.report(finding, in: location.placement)
        outcome.present = epochs(of: finding.present)
        outcome.missing = epochs(of: finding.missing)
        outcome.unlisted = unlisted.compactMap { $0.share?.label.epoch.number }
        outcome.problems = finding.problems(schedule: schedule, files: shares.files) + outcome.problems
        return outcome
    }

    /// Removes every trace of the shares, lists the folders again, and confirms those that are gone.
    private func wipeListed(by plan: WipePlan, outcome: inout Outcome) async throws {
        guard !plan.entries.isEmpty else { return }
        let before = try await traces(by: plan)
        if let warning = before.warning { Console.complain("warning: \(warning)") }
        var failures: [String: String] = [:]
        for entry in plan.entries {
            for name in before.names[entry.checkValue] ?? [] {
                do throws(ObjectStoreError) {
                    try await location.store.remove(name)
                } catch {
                    failures[entry.checkValue] = error.description
                }
            }
        }
        let after = try await traces(by: plan)
        for entry in plan.entries {
            let remainder = after.names[entry.checkValue].map { _ in "the location still lists it" }
            if let failure = failures[entry.checkValue] ?? remainder {
                outcome.problems.append("the share of epoch \(entry.epoch) is not wiped: \(failure)")
                continue
            }
            switch plan.confirmation(of: entry, removed: before.names[entry.checkValue] ?? [], alsoAbsent: alsoAbsent) {
            case .given:
                try await ledger.confirmWipe(of: entry.checkValue, in: location.placement)
                outcome.confirmed.append(entry.epoch)
            case .withheld:
                Console.complain(
                    "warning: the share of epoch \(entry.epoch) is due, but is not at this location; see --also-absent")
            case .notOwed: break
            }
        }
    }

    /// Only a person can tell whether a backup still needs a share that the placement does not list. Returns the files
    /// that stay.
    private func wipeUnlisted(by plan: WipePlan) async throws -> [ShareFile] {
        let files = plan.unlisted
        let past = plan.pastUnlisted
        guard !past.isEmpty else { return files }
        guard alsoUnlisted else {
            Console.complain(
                "warning: shares that the placement does not list are past their date: \(past.count). They may open "
                    + "backups from before a restore, or those of a federation with the same id. If nobody needs "
                    + "those, wipe them with --also-unlisted")
            return files
        }
        for file in past { try await location.store.remove(file.name) }
        let after = try await traces(by: plan)
        if let warning = after.warning { Console.complain("warning: \(warning)") }
        let left = Set(after.names.values.joined())
        if let file = past.first(where: { left.contains($0.name) }) {
            throw ObjectStoreError(file.name, "the location still lists it after its removal")
        }
        return files.filter { left.contains($0.name) }
    }

    /// The names of which the location keeps anything, by check value. A check value is 128 bits of one epoch key, so
    /// no share of another federation has one that this placement lists.
    private func traces(by plan: WipePlan) async throws -> (names: [String: [String]], warning: String?) {
        var names: [String: [String]] = [:]
        var warning: String?
        for fingerprint in shares.fingerprints {
            let folder = EpochShare.folder(location.placement, recipient: fingerprint)
            let traces = try await location.store.traces(prefix: folder)
            warning = warning ?? traces.warning
            for name in traces.names {
                guard let checkValue = plan.checkValue(of: name) else { continue }
                names[checkValue, default: []].append(name)
            }
        }
        return (names, warning)
    }

    private func epochs(of checkValues: [String]) -> [UInt32] {
        schedule.entries.filter { checkValues.contains($0.checkValue) }.map(\.epoch)
    }
}
