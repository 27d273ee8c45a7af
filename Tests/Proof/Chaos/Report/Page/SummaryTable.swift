import FederationHarness

/// Writes a row for each scenario: the worst figure of all runs over its bound.
struct SummaryTable {
    let report: ChaosReport
    private static let usual: [(measure: Measure, title: String)] = [
        (.writesBack, "writes back<br>(RTO)"), (.lostWrites, "lost writes<br>(RPO)"),
        (.cryptoGap, "crypto gap,<br>other regions"), (.affectedCryptoGap, "crypto gap,<br>hit regions"),
        (.kubernetesGap, "Kubernetes<br>gap"), (.revocationLag, "revocation<br>lag"), (.violations, "violations"),
    ]

    var text: String {
        // Empty columns are left out.
        let columns = Self.usual.filter { column in report.scenarios.contains { $0.row(column.measure)?.worst != nil } }
        let rows = report.scenarios.map { row($0, columns.map(\.measure)) }
        return """
            <h3>Worst of all runs, over what is promised</h3>
            <div class="scroll"><table class="all">
            <thead><tr><th class="w">scenario</th><th class="w">verdict</th><th>runs</th>\
            \(columns.map { element("th", $0.title) }.joined())</tr></thead>
            <tbody>
            \(rows.joined(separator: "\n"))
            </tbody>
            </table></div>
            """
    }

    private func row(_ scenario: ScenarioReport, _ columns: [Measure]) -> String {
        let promises = scenario.promises.joined(separator: ", ").escaped
        let name = "<a href=\"#\(scenario.name.anchor)\">\(scenario.name.escaped)</a>"
        let passed = scenario.runs.count { $0.passed }
        let runs = passed == scenario.runs.count ? "\(passed)" : "\(passed) of \(scenario.runs.count)"
        let results =
            scenario.skipped.map {
                "<td></td><td class=\"w wrap soft\" colspan=\"\(columns.count)\">\($0.escaped)</td>"
            }
            ?? element("td", runs) + columns.map { cell(scenario.row($0)) }.joined()
        return element(
            "tr",
            element("td", "w", name + (promises.isEmpty ? "" : element("small", promises)))
                + element("td", "w", ReportPage.badge(scenario.verdict)) + results)
    }

    private func cell(_ row: FigureRow?) -> String {
        guard let row, let worst = row.worst else {
            return row?.bound == nil ? element("td", "faint", "·") : element("td", "miss", "✗ none")
        }
        // The figure that the bound applies to, so that a worst figure beyond a bound for the median is not marked.
        let judged = row.judged ?? worst
        let isMissed = row.passed == false
        var content = (isMissed ? "✗ " : "") + row.measure.text(judged).escaped
        if let bound = row.bound, bound > 0 {
            // The share of the bound that is used.
            let share = judged.isFinite ? min(100, max(0, judged / bound * 100)) : 100
            content += "<span class=\"bar\"><i style=\"width:\(FigureText.plain(share, digits: 0))%\"></i></span>"
            content += element("small", (row.isForMiddle ? "median " : "") + row.measure.text(bound: bound).escaped)
        }
        if row.isUnjudged { content += element("small", "not judged") }
        return element("td", isMissed ? "miss" : "", content)
    }
}
