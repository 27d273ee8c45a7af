import ClientAPI
import FoundationEssentials
package import Verification

/// A node's judgement of itself, as one caller may see it.
package struct HealthReport: Sendable {
    private let standing: NodeFacts.Standing
    private let findings: [Diagnosis.Finding]
    private let seals: [AutomaticSeal]

    package init(standing: NodeFacts.Standing, findings: [Diagnosis.Finding], seals: [AutomaticSeal]) {
        self.standing = standing
        self.findings = findings
        self.seals = seals
    }

    var message: Claviger_V1_HealthReport {
        var message = Claviger_V1_HealthReport()
        message.standing =
            switch standing {
            case .member: .member
            case .unregistered: .unregistered
            case .notJoined: .notJoined
            case .unknown: .unknown
            case .turnedAway: .turnedAway
            case .fenced: .fenced
            }
        message.findings = findings.map { finding in
            var row = Claviger_V1_HealthFinding()
            row.severity = finding.severity.rawValue
            row.check = finding.check.rawValue
            row.placement = finding.placement ?? ""
            row.text = finding.text
            row.advice = finding.advice ?? ""
            row.exporter = finding.exporter ?? ""
            return row
        }
        message.namesPartialExporters = true
        message.seals = seals.map { seal in
            var row = Claviger_V1_HealthSeal()
            row.name = seal.name
            row.service = seal.service
            row.keyDigest = Data(seal.keyDigest)
            row.keyVersion = seal.keyVersion
            return row
        }
        return message
    }
}
