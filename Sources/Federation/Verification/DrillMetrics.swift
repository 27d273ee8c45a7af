/// A drill's outcome as Prometheus text, for the textfile collector of a node exporter.
package enum DrillMetrics {
    /// The audit records of one placement that a silent node had not exported.
    package struct AuditLoss: Sendable {
        let node: String
        let placement: String
        let seconds: Double
        let records: Int

        package init(node: String, placement: String, seconds: Double, records: Int) {
            self.node = node
            self.placement = placement
            self.seconds = seconds
            self.records = records
        }
    }

    /// Families in a fixed order; each with its help and type. Only a hard drill has recovery points and audit losses.
    package static func text(
        _ outcome: DrillOutcome, recoveryPoints: [(placement: String, seconds: Double)] = [],
        auditLosses: [AuditLoss] = []
    ) -> String {
        let drill = [("drill", outcome.drill), ("region", outcome.region)]
        let rows = outcome.rows.map { row in
            (row, drill + [("placement", row.placement), ("kind", row.kind.rawValue), ("clients", row.clients)])
        }
        var lines: [String] = []
        func family(_ name: String, _ help: String, _ samples: [Sample]) { lines += Self.family(name, help, samples) }
        family("last_run_timestamp_seconds", "When the last drill began.", [(drill, outcome.started)])
        family("success", "1 when every bound was met and nothing was lost.", [(drill, outcome.isGood ? 1 : 0)])
        family(
            "longest_gap_seconds", "Longest time without an answer after the first node left.",
            rows.map { ($1, $0.longestGap) })
        family("gap_bound_seconds", "How long such a gap may be.", rows.map { ($1, $0.bound) })
        family("calls", "Calls that probes made.", rows.map { ($1, Double($0.calls)) })
        family("failed_calls", "Calls that got no answer.", rows.map { ($1, Double($0.failed)) })
        let written = outcome.written.map { ($0, drill + [("placement", $0.placement)]) }
        family("acknowledged_writes", "Writes that were acknowledged.", written.map { ($1, Double($0.acknowledged)) })
        family("lost_writes", "Acknowledged writes that are gone.", written.map { ($1, Double($0.lost)) })
        if !recoveryPoints.isEmpty {
            family(
                "rpo_seconds", "How far back the remaining nodes lacked acknowledged writes.",
                recoveryPoints.map { (drill + [("placement", $0.placement)], $0.seconds) })
        }
        if !auditLosses.isEmpty {
            let losses = auditLosses.map { ($0, drill + [("placement", $0.placement), ("node", $0.node)]) }
            family("audit_rpo_seconds", "Age of the oldest unexported audit record.", losses.map { ($1, $0.seconds) })
            family("unexported_records", "Audit records not exported.", losses.map { ($1, Double($0.records)) })
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The figures of a rehearsed restore; without an outcome it has failed.
    package static func text(restoreOf placement: String, started: Double, _ outcome: RestoreOutcome?) -> String {
        let labels = [("drill", "restore"), ("placement", placement)]
        let families: [(name: String, help: String, value: Double?)] = [
            ("last_run_timestamp_seconds", "When the last drill began.", started),
            ("success", "1 when every bound was met and nothing was lost.", outcome == nil ? 0 : 1),
            ("restore_rto_seconds", "Time to read, restore and open the backup.", outcome?.recoverySeconds),
            ("restore_rpo_seconds", "Age of the backup when the drill began.", outcome?.dataLossSeconds),
            ("restore_keys", "Keys that the backup has.", outcome.map { Double($0.keys) }),
            (
                "restore_shares_checked", "1 when the drill found enough shares of custodians, 0 when it did not look.",
                outcome.map { $0.sharesChecked ? 1 : 0 }
            ),
        ]
        return families.flatMap { name, help, value in value.map { family(name, help, [(labels, $0)]) } ?? [] }
            .joined(separator: "\n") + "\n"
    }

    private typealias Sample = (labels: [(String, String)], value: Double)

    private static func family(_ name: String, _ help: String, _ samples: [Sample]) -> [String] {
        let name = "claviger_drill_\(name)"
        return ["# HELP \(name) \(help)", "# TYPE \(name) gauge"]
            + samples.map { "\(name){\(labels($0.labels))} \(number($0.value))" }
    }

    private static func labels(_ labels: [(String, String)]) -> String {
        labels.map { name, value in
            let escaped = value.map { character -> String in
                switch character {
                case "\\": "\\\\"
                case "\"": "\\\""
                case "\n": "\\n"
                default: String(character)
                }
            }
            return "\(name)=\"\(escaped.joined())\""
        }.joined(separator: ",")
    }

    /// Without an exponent, which old collectors do not read.
    private static func number(_ value: Double) -> String {
        guard value.isFinite, abs(value) < 1e15 else { return value.isNaN ? "NaN" : value > 0 ? "+Inf" : "-Inf" }
        let thousandths = Int64((abs(value) * 1000).rounded())
        let (whole, part) = thousandths.quotientAndRemainder(dividingBy: 1000)
        let sign = value < 0 && thousandths != 0 ? "-" : ""
        return part == 0 ? "\(sign)\(whole)" : "\(sign)\(whole).\(String(part + 1000).dropFirst())"
    }
}

/// What the rehearsal of a restore came to.
package struct RestoreOutcome: Encodable, Sendable {
    package let backup: String
    package let keys: Int
    package let versions: UInt64
    package let recoverySeconds: Double
    /// The age of the backup: what a loss at the beginning of the drill would have cost.
    package let dataLossSeconds: Double
    /// Whether enough custodians' shares were found or tried. Without that the drill says nothing of a total loss.
    package let sharesChecked: Bool

    package init(
        backup: String, keys: Int, versions: UInt64, recoverySeconds: Double, dataLossSeconds: Double,
        sharesChecked: Bool
    ) {
        self.backup = backup
        self.keys = keys
        self.versions = versions
        self.recoverySeconds = recoverySeconds
        self.dataLossSeconds = dataLossSeconds
        self.sharesChecked = sharesChecked
    }

    package var text: String {
        "PASS: backup \(backup), \(keys) \(keys == 1 ? "key" : "keys"), "
            + "\(versions) \(versions == 1 ? "version" : "versions") opened; "
            + "RTO \(recoverySeconds) s, RPO \(dataLossSeconds) s"
    }
}
