import FederationHarness

/// Writes `report.html`: the verdict, a table of all scenarios, and a section for each.
struct ReportPage {
    let report: ChaosReport

    var text: String {
        let colours = RegionColours.assign(report.scenarios)
        let sections = report.scenarios.map { ScenarioSection(scenario: $0, colours: colours).text }
        return """
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Claviger chaos: \(report.passed ? "PASS" : "FAIL")</title>
            <style>\(ReportStyle.sheet)</style>
            </head>
            <body>
            <main>
            <div class="head"><h1>Claviger under faults</h1>\(Self.badge(report.passed ? .passed : .failed))</div>
            \(notice)<div class="facts">\(facts)</div>
            <dl>\(origin)</dl>
            \(leftBehind)
            \(SummaryTable(report: report).text)
            \(sections.joined(separator: "\n"))
            </main>
            <script>\(ReportStyle.script)</script>
            </body>
            </html>

            """
    }

    private var notice: String {
        report.strictness == .withBounds ? "" : element("p", "In these runs, \(ChaosReport.withoutBoundsNotice).")
    }

    private var facts: String {
        let passed = report.scenarios.count { $0.verdict == .passed }
        let skipped = report.scenarios.count { $0.verdict == .skipped }
        let ran = report.scenarios.count - skipped
        let calls = report.scenarios.flatMap(\.runs).reduce(0) { $0 + $1.calls }
        let left = report.leftBehind.count
        return fact(
            "\(passed) of \(ran)", "scenarios passed" + (skipped > 0 ? ", \(skipped) skipped" : ""), passed < ran)
            + fact(FigureText.grouped(report.runs), "runs") + fact(FigureText.grouped(calls), "calls checked")
            + total(.lostWrites, "acknowledged writes lost") + total(.violations, "violations of consistency")
            + total(.leaks, "leaks") + total(.auditMismatches, "audit mismatches")
            + fact(left == 0 ? "clean" : "\(left) left", "after the runs", left > 0)
    }

    private func total(_ measure: Measure, _ label: String) -> String {
        guard let figure = report.total(measure) else { return fact("not measured", label) }
        return fact(measure.text(figure), label, figure > 0)
    }

    private func fact(_ value: String, _ label: String, _ isBad: Bool = false) -> String {
        element("div", element("b", isBad ? "bad" : "", value.escaped) + element("span", label.escaped))
    }

    private var origin: String {
        let machine = report.machine
        let memory = machine.memory > 0 ? ", \(FigureText.significant(Double(machine.memory) / 1e9)) GB" : ""
        let took = report.seconds > 0 ? ", took \(FigureText.length(report.seconds))" : ""
        let rows = [
            ("begun", report.started + took),
            ("machine", "\(machine.processor), \(machine.cores) cores\(memory), Linux \(machine.kernel)"),
            ("version", report.version),
        ].filter { !$0.1.isEmpty }
        return rows.map { element("dt", $0) + element("dd", $1.escaped) }.joined()
            + "<dt>command</dt><dd><code>\(report.command.joined(separator: " ").escaped)</code></dd>"
    }

    private var leftBehind: String {
        guard !report.leftBehind.isEmpty else { return "" }
        let lines = report.leftBehind.map { element("li", $0.escaped) }
        return element("h3", "bad", "✗ Left behind") + element("ul", lines.joined())
    }

    /// The verdict in a word, with a sign for those who do not see its colour.
    static func badge(_ verdict: ScenarioReport.Verdict) -> String {
        switch verdict {
        case .passed: element("span", "verdict good", "✓ PASS")
        case .failed: element("span", "verdict bad", "✗ FAIL")
        case .skipped: element("span", "verdict soft", "– SKIPPED")
        }
    }
}
