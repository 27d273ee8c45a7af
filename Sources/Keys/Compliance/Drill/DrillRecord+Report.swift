extension DrillRecord {
    /// What the signing node knows by itself.
    package struct Attestation: Sendable {
        package var cluster = ""
        package var node = ""
        /// The placement whose holders' public keys verify the report.
        package var placement = ""
        package var requester = ""
        /// Milliseconds since 1970.
        package var now: Int64 = 0

        package init() {}
    }

    /// The report, in no format yet.
    package func report(_ attestation: Attestation) -> Report {
        let verdict = verdictText
        var report = Report(
            title: "\(isHard ? "Hard" : "Soft") drill: loss of \(scope.rawValue) \(name)",
            facts: [
                ("result", .text(verdict)), ("passed", .flag(isGood)),
                ("mode", .text(isHard ? "hard" : "soft")), (scope.rawValue, .text(name)),
                ("nodes", .list(nodes)), ("started", .date(started)),
                ("outage", .seconds(UInt64(outage.length))), ("federation", .text(attestation.cluster)),
                ("measuredBy", .text(attestation.requester)),
                ("signedBy", .text("\(attestation.node), a holder of placement \(attestation.placement)")),
                ("signedAt", .date(attestation.now)),
            ],
            tables: [objectiveTable, problemTable, eventTable, probeTable, writeTable]
                + (isHard ? [auditTable] : []) + [omissionTable],
            findingCount: problems.count + missedObjectives.count)
        report.purpose = .drill
        report.banner = (verdict, isGood)
        return report
    }

    private var verdictText: String {
        let unmeasured = results.filter { $0.verdict == .notMeasured }.map(\.name)
        let parts = [
            isGood ? "every measured objective was met" : nil,
            missedObjectives.isEmpty ? nil : "missed: \(missedObjectives.joined(separator: ", "))",
            problems.isEmpty ? nil : Report.counted(problems.count, "problem"),
            unmeasured.isEmpty ? nil : "not measured: \(unmeasured.joined(separator: ", "))",
        ]
        return "\(isGood ? "PASS" : "FAIL"): \(parts.compactMap(\.self).joined(separator: "; "))"
    }

    private var objectiveTable: Report.Table {
        Report.Table(
            "objectives", ["objective", "limit", "measured", "verdict", "meaning"],
            note: "The command measured these figures. The signature shows who submitted them and when, and that "
                + "they have not changed since.", of: results
        ) { [.text($0.name), $0.limit, $0.measured, .text($0.verdict.rawValue), .text($0.meaning)] }
    }

    private var problemTable: Report.Table { Report.Table("problems", ["problem"], of: problems) { [.text($0)] } }

    private var eventTable: Report.Table {
        var table = Report.Table(
            "timeLine", ["time", "event"], note: "Times count from the start of the probes.",
            of: events.sorted { $0.moment < $1.moment }
        ) { [.seconds(UInt64($0.moment)), .text($0.text)] }
        table.chart = DrillChart(
            end: end, outage: outage, outageLabel: isHard ? "nodes silent" : "nodes out of service",
            lanes: probes.map { probe in
                let label = probe.writes ? "writes" : "crypto from \(probe.clients)"
                return DrillChart.Lane(
                    label: "\(probe.placement): \(label)", gaps: probe.gaps, failures: probe.failedCalls)
            })
        return table
    }

    private var probeTable: Report.Table {
        Report.Table(
            "probes", ["placement", "probe", "clientsIn", "calls", "failed", "errors", "longestGap"],
            note: "A call counts as failed if the client's own failover gave it no answer within 3 s.", of: probes
        ) { probe in
            [
                .text(probe.placement), .text(probe.writes ? "writes" : "crypto"), .unlessEmpty(probe.clients),
                .number(UInt64(probe.calls)), .number(probe.failed),
                .list(probe.failures.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }),
                .seconds(UInt64(probe.longestGap)),
            ]
        }
    }

    private var writeTable: Report.Table {
        Report.Table(
            "writes", ["placement", "leaderBefore", "beforeSilence", "missingInSilence", "acknowledged", "lost"],
            note: isHard
                ? "The writes from before the silence were looked for at a quorum of the remaining nodes, while the "
                    + "others were silent. All acknowledged writes were looked for after the drill."
                : "All acknowledged writes were looked for after the drill.", of: placements
        ) { placement in
            let counts = [
                placement.recoveryPoint?.writes, placement.recoveryPoint?.missing, placement.acknowledged,
                placement.lost,
            ]
            return [.text(placement.name), .unlessEmpty(placement.leaderBefore)]
                + counts.map { $0.map { .number(UInt64($0)) } ?? .absent }
        }
    }

    private var auditTable: Report.Table {
        Report.Table(
            "auditRecords", ["node", "placement", "exporter", "notExported", "oldest"],
            note: "What a real loss would have taken along. A node learns of a delivery with the exporter's next "
                + "request, so the figures are upper bounds.", of: unexported
        ) { part in
            let names: [Report.Value] = [.text(part.node), .text(part.placement), .flag(part.hasExporter)]
            guard part.hasExporter else { return names + [.absent, .absent] }
            let count: Report.Value = part.hasMore ? .text("at least \(part.records)") : .number(UInt64(part.records))
            return names + [count, .seconds(UInt64(part.age))]
        }
    }

    private var omissionTable: Report.Table { Report.Table("notMeasured", ["subject"], of: omissions) { [.text($0)] } }
}
