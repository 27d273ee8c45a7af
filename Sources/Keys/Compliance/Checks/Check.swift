/// A way in which a placement can depart from what was declared. The raw values stand in metrics, logs and reports.
package enum Check: String, Hashable, Sendable, CaseIterable {
    case holderOutside, epochKeyOutside, destinationOutside, tooFewHolders, regionHasMajority, cloudHasMajority
    case epochKeyMissing, turnoverOverdue, sharesNotWiped, backupOverdue, rotationOverdue, destructionOverdue
    /// This and what follows is looked at by reports only.
    case formerHolderNotWiped, backupTooOld, tooFewApprovers, grantTooLong
    case partnerOutside, partnerNotWiped
    case algorithmNotAllowed, tooWeak, notPostQuantum, versionTooOld, exportable, compromised

    /// What every holder looks at all the time.
    package static let continuous = Array(allCases.prefix { $0 != .formerHolderNotWiped })

    /// What is wrong with the subjects of a finding.
    package var meaning: String {
        switch self {
        case .holderOutside: "holders under a jurisdiction that the placement does not allow"
        case .epochKeyOutside: "epoch keys that were received in a region that the placement does not allow"
        case .destinationOutside: "backup destinations under a jurisdiction that the placement does not allow"
        case .tooFewHolders: "fewer holders than the placement has replicas"
        case .regionHasMajority: "regions whose loss leaves no majority"
        case .cloudHasMajority: "clouds whose loss leaves no majority"
        case .epochKeyMissing: "holders that lack an epoch key in use"
        case .turnoverOverdue: "an epoch key that wraps for longer than its period"
        case .sharesNotWiped: "shares of epoch keys that are past their date and not confirmed as wiped"
        case .backupOverdue: "no backup within the interval of the schedule"
        case .rotationOverdue: "keys that are past a bound of their rotation policy"
        case .destructionOverdue: "keys with a version that is past its date of destruction"
        case .formerHolderNotWiped: "former holders whose wipe is neither confirmed nor attested"
        case .backupTooOld: "no backup within maxBackupAge"
        case .tooFewApprovers: "changes need fewer approvals than minApprovals"
        case .grantTooLong: "grants that last beyond maxGrantTerm from now"
        case .partnerOutside: "copies at a partner that has declared a jurisdiction that the placement does not allow"
        case .partnerNotWiped: "destroyed or revoked copies whose wipe at a partner is neither declared nor attested"
        case .algorithmNotAllowed: "keys of an algorithm that the policy does not list"
        case .tooWeak: "keys with fewer bits of security than minStrength"
        case .notPostQuantum: "keys that a quantum computer would break"
        case .versionTooOld: "keys whose primary version protects for longer than maxAge"
        case .exportable: "keys that can be exported or released"
        case .compromised: "keys with a compromised version that is not scheduled for destruction"
        }
    }
}

/// What checks have found: every subject is counted, and the first few are named.
package struct Findings: Sendable {
    private static let maximumExamples = 5
    private var counts: [Check: Int] = [:]
    private var named: [Check: [String]] = [:]

    package init() {}

    package subscript(check: Check) -> Int { counts[check] ?? 0 }

    /// The first subjects.
    package func examples(of check: Check) -> [String] { named[check] ?? [] }

    /// Counts one subject.
    package mutating func add(_ check: Check, _ subject: @autoclosure () -> String) {
        counts[check, default: 0] += 1
        if self[check] <= Self.maximumExamples { named[check, default: []].append(subject()) }
    }
}
