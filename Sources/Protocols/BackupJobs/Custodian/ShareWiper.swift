import Administration
import Backup
import Bytes
package import ClientAPI
import FoundationEssentials
import ObjectStorage
import ProgramSupport

/// One run of `claviger custodian wipe`.
package struct ShareWiper {
    /// What was done. The lists have the numbers of epochs.
    package struct Outcome: Encodable, Sendable {
        var confirmed: [UInt32] = []
        var present: [UInt32] = []
        var missing: [UInt32] = []
        /// Shares of this federation that the placement does not list, and that are still there.
        var unlisted: [UInt32] = []
        package var problems: [String] = []

        package var text: String { "wipes confirmed: \(confirmed.count)" }
    }

    let shares: CustodianShares
    let location: ShareLocation
    let client: FailoverClient
    let alsoAbsent: Bool
    let alsoUnlisted: Bool
    /// The epochs whose shares the custodian declares gone before their date.
    let lost: [UInt32]

    package init(
        shares: CustodianShares, location: ShareLocation, client: FailoverClient, alsoAbsent: Bool, alsoUnlisted: Bool,
        lost: [UInt32]
    ) {
        self.shares = shares
        self.location = location
        self.client = client
        self.alsoAbsent = alsoAbsent
        self.alsoUnlisted = alsoUnlisted
        self.lost = lost
    }

    private var schedule: ShareSchedule { shares.schedule }

    /// Wipes what is due, and reports the other shares to the placement.
    package func run() async throws -> Outcome {
        var finding = shares.finding
        var outcome = Outcome()
        let missing = schedule.entries.filter { finding.missing.contains($0.checkValue) }
        let givenUp = missing.filter { lost.contains($0.epoch) && !schedule.isOfNewestBackup($0) }
        if let epoch = lost.first(where: { epoch in !givenUp.contains { $0.epoch == epoch } }) {
            throw CommandFailure(
                "--lost \(epoch): the share of this epoch is not missing, or the newest backup may need it")
        }
        var unlisted = unlistedFiles
        if missing.contains(where: schedule.isOfNewestBackup) {
            // An earlier backup may be the last one that still opens.
            outcome.problems.append("no share is wiped while a share of the newest backup is missing")
        } else {
            try await wipe(schedule.entries.filter(schedule.isDue) + givenUp, outcome: &outcome)
            finding.missing.removeAll { checkValue in givenUp.contains { $0.checkValue == checkValue } }
            unlisted = try await wipe(unlisted: unlisted)
        }
        for file in shares.files where file.share == nil && !isListed(file) {
            Console.complain("warning: \(file.complaint); the file is skipped")
        }
        try await finding.report(of: location.placement, to: client)
        outcome.present = epochs(of: finding.present)
        outcome.missing = epochs(of: finding.missing)
        outcome.unlisted = unlisted.compactMap { $0.share?.label.epoch.number }
        outcome.problems = finding.problems(schedule: schedule, files: shares.files) + outcome.problems
        return outcome
    }

    /// Removes every trace of the shares, lists the folders again, and confirms those that are gone.
    private func wipe(_ entries: [ShareSchedule.Entry], outcome: inout Outcome) async throws {
        guard !entries.isEmpty else { return }
        let before = try await traces()
        if let warning = before.warning { Console.complain("warning: \(warning)") }
        var failures: [String: String] = [:]
        for entry in entries {
            for name in before.names[entry.checkValue] ?? [] {
                do throws(ObjectStoreError) {
                    try await location.store.remove(name)
                } catch {
                    failures[entry.checkValue] = error.description
                }
            }
        }
        let after = try await traces()
        for entry in entries {
            let remainder = after.names[entry.checkValue].map { _ in "the location still lists it" }
            if let failure = failures[entry.checkValue] ?? remainder {
                outcome.problems.append("the share of epoch \(entry.epoch) is not wiped: \(failure)")
                continue
            }
            guard entry.heldBy.contains(shares.custodian) else { continue }
            let wasHere = (before.names[entry.checkValue] ?? []).contains { !isOfAnotherCustodian($0) }
            guard wasHere || alsoAbsent || !schedule.isDue(entry) else {
                Console.complain(
                    "warning: the share of epoch \(entry.epoch) is due, but is not at this location; see --also-absent")
                continue
            }
            _ = try await client.backupSettings(of: location.placement, .confirmShareWipe) {
                $0.checkValue = Data(Hexadecimal.decode(entry.checkValue) ?? [])
            }
            outcome.confirmed.append(entry.epoch)
        }
    }

    /// Only a person can tell whether a backup still needs a share that the placement does not list. Returns the files
    /// that stay.
    private func wipe(unlisted files: [ShareFile]) async throws -> [ShareFile] {
        let past = files.filter { $0.share.map { schedule.isPast($0.label) } == true }
        guard !past.isEmpty else { return files }
        guard alsoUnlisted else {
            Console.complain(
                "warning: shares that the placement does not list are past their date: \(past.count). They may open "
                    + "backups from before a restore, or those of a federation with the same id. If nobody needs "
                    + "those, wipe them with --also-unlisted")
            return files
        }
        for file in past { try await location.store.remove(file.name) }
        let after = try await traces()
        if let warning = after.warning { Console.complain("warning: \(warning)") }
        let left = Set(after.names.values.joined())
        if let file = past.first(where: { left.contains($0.name) }) {
            throw ObjectStoreError(file.name, "the location still lists it after its removal")
        }
        return files.filter { left.contains($0.name) }
    }

    /// The names of which the location keeps anything, by check value. A check value is 128 bits of one epoch key, so
    /// no share of another federation has one that this placement lists.
    private func traces() async throws -> (names: [String: [String]], warning: String?) {
        var names: [String: [String]] = [:]
        var warning: String?
        for fingerprint in shares.fingerprints {
            let folder = EpochShare.folder(location.placement, recipient: fingerprint)
            let traces = try await location.store.traces(prefix: folder)
            warning = warning ?? traces.warning
            for name in traces.names {
                let read = shares.files.first { $0.name == name }?.checkValue
                guard let checkValue = read ?? EpochShare.checkValue(inName: name) else { continue }
                names[checkValue, default: []].append(name)
            }
        }
        return (names, warning)
    }

    private var unlistedFiles: [ShareFile] { shares.files.filter { $0.share != nil && !isListed($0) } }

    private func isListed(_ file: ShareFile) -> Bool { schedule.entries.contains { $0.checkValue == file.checkValue } }

    private func isOfAnotherCustodian(_ name: String) -> Bool {
        guard let label = shares.files.first(where: { $0.name == name })?.share?.label else { return false }
        return label.custodian != shares.custodian
    }

    private func epochs(of checkValues: [String]) -> [UInt32] {
        schedule.entries.filter { checkValues.contains($0.checkValue) }.map(\.epoch)
    }
}
