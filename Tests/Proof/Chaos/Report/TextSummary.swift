import FederationHarness

/// The report for a terminal: a line for each scenario, then the verdict.
package struct TextSummary: Sendable {
    private let report: ChaosReport

    package init(_ report: ChaosReport) { self.report = report }

    package var lines: [String] {
        let titles = ["SCENARIO", "RUNS", "VERDICT", "WRITES BACK", "LONGEST CRYPTO GAP", "LOST", "VIOLATIONS"]
        let rows = [titles] + report.scenarios.map(Self.row)
        let widths = titles.indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        let table = rows.map { row in
            let cells = zip(row, widths).map { $0 + String(repeating: " ", count: $1 - $0.count) }
            // No blanks follow the last column.
            return (cells.dropLast() + row.suffix(1)).joined(separator: "  ")
        }
        let details = report.scenarios.flatMap { Self.unjudged($0) + Self.reasons($0) }
        let remains = report.leftBehind.map { "left behind: \($0)" }
        return table + details + remains + [verdict]
    }

    /// `PASS: 34 of 34 scenarios, 102 runs, 0 acknowledged writes lost, 0 violations`.
    private var verdict: String {
        let ran = report.scenarios.filter { $0.verdict != .skipped }
        let passed = ran.count { $0.verdict == .passed }
        let skipped = report.scenarios.count - ran.count
        var parts = ["\(passed) of \(ran.count) scenarios", "\(report.runs) runs"]
        if skipped > 0 { parts.insert("\(skipped) skipped", at: 1) }
        if let lost = report.total(.lostWrites) {
            parts.append("\(Measure.lostWrites.text(lost)) acknowledged writes lost")
        }
        if let found = report.total(.violations) { parts.append("\(Measure.violations.text(found)) violations") }
        if !report.leftBehind.isEmpty { parts.append("\(report.leftBehind.count) things left behind") }
        let notice = report.strictness == .withBounds ? "" : "; \(ChaosReport.withoutBoundsNotice)"
        return "\(report.passed ? "PASS" : "FAIL"): \(parts.joined(separator: ", "))\(notice)"
    }

    private static func row(_ scenario: ScenarioReport) -> [String] {
        func worst(_ measures: Measure...) -> String {
            let figures = measures.compactMap { measure in scenario.row(measure)?.worst.map { (measure, $0) } }
            return figures.max { $0.1 < $1.1 }.map { $0.text($1) } ?? "-"
        }
        let passed = scenario.runs.count { $0.passed }
        let runs = passed == scenario.runs.count ? "\(passed)" : "\(passed)/\(scenario.runs.count)"
        return [
            scenario.name, scenario.skipped == nil ? runs : "-", scenario.verdict.rawValue, worst(.writesBack),
            worst(.cryptoGap, .affectedCryptoGap), worst(.lostWrites), worst(.violations),
        ]
    }

    /// What a scenario was not held to.
    private static func unjudged(_ scenario: ScenarioReport) -> [String] {
        let figures = scenario.rows.filter(\.isUnjudged).map(comparison)
        let remarks = scenario.runs.flatMap { run in run.unjudged.map { "seed \(run.seed): \($0)" } }
        return (figures + remarks).map { "\(scenario.name): not judged: \($0)" }
    }

    /// Reasons why a scenario failed or was skipped.
    private static func reasons(_ scenario: ScenarioReport) -> [String] {
        if let reason = scenario.skipped { return ["\(scenario.name): skipped: \(reason)"] }
        guard scenario.verdict == .failed else { return [] }
        var lines = scenario.rows.filter { $0.passed == false }.map(comparison)
        for run in scenario.runs {
            let stall = run.passed ? [] : [run.stallText].compactMap(\.self)
            let findings = run.findings.map { "\($0.kind): \($0.text)" }
            lines += (stall + run.mishaps + findings).map { "seed \(run.seed): \($0)" }
        }
        var shown = Array(lines.prefix(8))
        if lines.count > shown.count { shown.append("\(lines.count - shown.count) more in report.json") }
        shown.append("again: \(scenario.command)")
        return shown.map { "\(scenario.name): \($0)" }
    }

    private static func comparison(_ row: FigureRow) -> String {
        let bound = row.bound.map { row.measure.text(bound: $0) } ?? "none"
        guard row.missing == 0, let figure = row.judged else {
            return "\(row.measure.label): not measured in \(row.missing) runs, bound \(bound)"
        }
        return "\(row.isForMiddle ? "median of " : "")\(row.measure.label): \(row.measure.text(figure)), bound \(bound)"
    }
}
