import Administration
package import Backup

/// Decides which of a custodian's shares are wiped, and which wipes the placement is told of.
package struct WipePlan {
    /// What the placement is told once the location has nothing left of a share.
    package enum Confirmation: Sendable {
        case given
        /// The placement expects none from this custodian.
        case notOwed
        /// The share was not at this location, so it may still be at another one.
        case withheld
    }

    /// Whether a share of the newest backup is missing. An earlier backup may then be the last one that still opens,
    /// so nothing is wiped.
    package let isBlocked: Bool
    /// The listed shares to wipe: those that are due, then those that the custodian gives up.
    package let entries: [ShareSchedule.Entry]
    /// What the placement is told of the other shares.
    package let finding: ShareFinding
    /// Shares of this federation that the placement does not list.
    package let unlisted: [ShareFile]
    /// Those of `unlisted` that may be wiped if a person asks for it.
    package let pastUnlisted: [ShareFile]
    /// Files that are neither a share nor named like a listed one. They are never wiped.
    package let strays: [ShareFile]

    private let shares: CustodianShares

    /// - Parameter lost: the epochs whose shares the custodian declares gone before their date.
    package init(_ shares: CustodianShares, lost: [UInt32]) throws {
        let schedule = shares.schedule
        var finding = shares.finding
        let missing = schedule.entries.filter { finding.missing.contains($0.checkValue) }
        let givenUp = missing.filter { lost.contains($0.epoch) && !schedule.isOfNewestBackup($0) }
        if let epoch = lost.first(where: { epoch in !givenUp.contains { $0.epoch == epoch } }) {
            throw CommandFailure(
                "--lost \(epoch): the share of this epoch is not missing, or the newest backup may need it")
        }
        let isBlocked = missing.contains(where: schedule.isOfNewestBackup)
        let entries = isBlocked ? [] : schedule.entries.filter(schedule.isDue) + givenUp
        finding.missing.removeAll { checkValue in entries.contains { $0.checkValue == checkValue } }
        let others = shares.files.filter { file in !schedule.entries.contains { $0.checkValue == file.checkValue } }
        let past = others.filter { file in file.share.map { schedule.isPast($0.label) } == true }

        self.shares = shares
        self.isBlocked = isBlocked
        self.entries = entries
        self.finding = finding
        unlisted = others.filter { $0.share != nil }
        pastUnlisted = isBlocked || shares.isOfCopy ? [] : past
        strays = others.filter { $0.share == nil }
    }

    /// The check value of the epoch key that a name at the location belongs to. The content of a file counts before its
    /// name, so that a renamed share is not wiped in the place of another.
    package func checkValue(of name: String) -> String? {
        file(named: name)?.checkValue ?? EpochShare.checkValue(inName: name)
    }

    /// Decides about one of `entries`, after the files with the names `removed` have gone.
    package func confirmation(of entry: ShareSchedule.Entry, removed: [String], alsoAbsent: Bool) -> Confirmation {
        guard entry.heldBy.contains(shares.custodian) else { return .notOwed }
        let wasHere = removed.contains { !isOfAnotherCustodian($0) }
        let isGivenUp = !shares.schedule.isDue(entry)
        return wasHere || alsoAbsent || isGivenUp ? .given : .withheld
    }

    private func isOfAnotherCustodian(_ name: String) -> Bool {
        guard let label = file(named: name)?.share?.label else { return false }
        return label.custodian != shares.custodian
    }

    private func file(named name: String) -> ShareFile? { shares.files.first { $0.name == name } }
}
