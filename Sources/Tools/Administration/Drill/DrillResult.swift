package import ClientAPI
package import Compliance
import FoundationEssentials
package import Verification

/// What a drill has measured: as the record for its report, and as the summary that a soft drill prints.
package struct DrillResult: Sendable {
    package let record: DrillRecord
    package let outcome: DrillOutcome

    /// - Parameter started: in seconds since 1970.
    init(_ record: DrillRecord, started: Double, rows: [DrillOutcome.Row], written: [DrillOutcome.Written]) {
        let drill = "\(record.scope.rawValue)-loss\(record.isHard ? "-hard" : "")"
        let make = { (problems: [String]) in
            DrillOutcome(
                drill: drill, region: record.name, started: started, isolated: record.nodes, rows: rows,
                written: written, problems: problems)
        }
        // The summary knows fewer objectives than the record, and must not pass where that fails.
        let summary = make(record.problems)
        outcome = summary.isGood ? make(record.missedObjectives.map { "the objective '\($0)' is missed" }) : summary
        self.record = record
    }

    /// The report on the drill, which a holder of its first placement writes and signs.
    package func signedReport(as format: ReportFormat, by client: FailoverClient) async throws -> [UInt8] {
        try await client.signedDrillReport(
            Array(try JSONEncoder().encode(record)), format: format.rawValue,
            signedIn: record.placements.first?.name ?? "")
    }

    /// Prometheus text.
    package var metrics: String {
        let points = record.placements.compactMap { placement in
            placement.recoveryPoint.map { (placement: placement.name, seconds: Double($0.age) / 1000) }
        }
        let audit = record.unexported.filter(\.hasExporter).map { part in
            DrillMetrics.AuditLoss(
                node: part.node, placement: part.placement, seconds: Double(part.age) / 1000, records: Int(part.records)
            )
        }
        return DrillMetrics.text(outcome, recoveryPoints: points, auditLosses: audit)
    }

    /// For a person: a line for each probe, what was written and read back, and the verdict.
    package var summary: String {
        let table = Output.table(Self.columns, of: outcome.rows)
        let writes = outcome.written.map { written in
            let found = written.isVerified ? "\(written.lost) lost" : "which could not be verified"
            return "\(written.placement): \(written.acknowledged) acknowledged writes, \(found)"
        }
        let nodes = outcome.isolated.joined(separator: ", ")
        let verdict = "\(outcome.isGood ? "PASS" : "FAIL"): loss of \(outcome.region) (\(nodes) out of service)"
        return ([table, ""] + writes + outcome.problems + [verdict]).joined(separator: "\n")
    }

    private static let columns: [Column<DrillOutcome.Row>] = [
        Column("placement") { $0.placement }, Column("probe") { $0.kind.rawValue },
        Column("clients in") { $0.clients.isEmpty ? "-" : $0.clients }, Column("calls") { "\($0.calls)" },
        Column("failed") { $0.failed == 0 ? "0" : "\($0.failed) (\(codes($0)))" },
        Column("longest gap") { "\($0.longestGap) s" }, Column("bound") { "\($0.bound) s" },
        Column("met") { $0.isMet ? "yes" : "NO" },
    ]

    private static func codes(_ row: DrillOutcome.Row) -> String {
        row.failures.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }
}
