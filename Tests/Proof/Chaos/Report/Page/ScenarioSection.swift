import FederationHarness

/// Writes the section about one scenario.
struct ScenarioSection {
    let scenario: ScenarioReport
    let colours: [String: Int]
    /// Further ones are only counted.
    private static let shownFindings = 40
    private static let shownEvents = 400

    var text: String {
        """
        <section id="\(scenario.name.anchor)">
        <div class="head"><h2>\(scenario.name.escaped)</h2>\(ReportPage.badge(scenario.verdict))\
        \(element("span", "soft", scenario.promises.joined(separator: " · ").escaped))</div>
        <p style="margin:4px 0 8px">\(scenario.title.escaped)</p>
        <dl><dt>repeat</dt><dd><code>\(scenario.command.escaped)</code></dd>\(seeds)</dl>
        \(scenario.skipped.map { element("p", "soft", "Skipped: \($0.escaped)") } ?? results)
        </section>
        """
    }

    private var seeds: String {
        guard !scenario.runs.isEmpty else { return "" }
        let all = scenario.runs.map { $0.passed ? "\($0.seed)" : "<b>✗ \($0.seed)</b>" }
        return element("dt", all.count == 1 ? "seed" : "seeds") + element("dd", "seeds", all.joined(separator: ", "))
    }

    private var results: String {
        let bound = table("against bounds", scenario.rows.filter { $0.bound != nil })
        let others = table("also measured", scenario.rows.filter { $0.bound == nil })
        return element("div", "columns", bound + others + trouble) + remarks + timeline
    }

    private var remarks: String {
        let lines = scenario.runs.flatMap { run in run.unjudged.map { "Not judged, seed \(run.seed): \($0)" } }
        return lines.prefix(Self.shownFindings).map { element("p", "soft", $0.escaped) }.joined()
    }

    // MARK: - Figures

    private func table(_ title: String, _ rows: [FigureRow]) -> String {
        if rows.isEmpty { return "" }
        let isMany = scenario.runs.count > 1
        let several = isMany ? "<th>median</th><th class=\"w\">each run</th>" : ""
        let bounds = rows.contains { $0.bound != nil } ? ("<th>bound</th>", "<th></th>") : ("", "")
        return """
            <div class="scroll"><table>
            <thead><tr><th class="w">\(title)</th>\(bounds.0)<th>\(isMany ? "worst" : "measured")</th>\
            \(several)\(bounds.1)</tr></thead>
            <tbody>\(rows.map { row($0, isMany: isMany) }.joined(separator: "\n"))</tbody>
            </table></div>
            """
    }

    private func row(_ row: FigureRow, isMany: Bool) -> String {
        func figure(_ value: Double?, isJudged: Bool) -> String {
            let text = value.map { row.measure.text($0).escaped } ?? "–"
            return element("td", row.passed == false && isJudged ? "miss" : "", text)
        }
        let missing = row.missing > 0 && row.bound != nil ? "<br><b>\(row.missing) not measured</b>" : ""
        var cells =
            "<td class=\"w\" title=\"\(row.measure.meaning.escaped)\">\(row.measure.label.escaped)\(missing)</td>"
        if let bound = row.bound {
            cells += element("td", "soft", (row.isForMiddle ? "median " : "") + row.measure.text(bound: bound).escaped)
        }
        cells += figure(row.worst, isJudged: !row.isForMiddle)
        if isMany {
            cells += figure(row.middle, isJudged: row.isForMiddle)
            cells += element("td", "w", DotStrip.picture(row, runs: scenario.runs))
        }
        if let passed = row.passed { cells += passed ? element("td", "good", "✓") : element("td", "bad", "✗") }
        if row.isUnjudged { cells += element("td", "soft", "not judged") }
        return element("tr", cells)
    }

    // MARK: - What went wrong

    private var trouble: String {
        let lines = scenario.runs.flatMap { run in
            run.mishaps.map { (run.seed, "mishap", $0) } + run.findings.map { (run.seed, $0.kind, $0.text) }
        }
        guard !lines.isEmpty else { return "" }
        let items = lines.prefix(Self.shownFindings).map { seed, kind, text in
            let place = scenario.runs.count > 1 ? element("span", "faint", "seed \(seed)") + " " : ""
            return element("li", "\(place)<b>\(kind.escaped)</b> \(text.escaped)")
        }
        let rest = lines.count - items.count
        let more = rest > 0 ? element("li", "soft", "and \(rest) more, in report.json") : ""
        return """
            <div class="grow"><h3 class="bad" style="margin-top:4px">✗ Found</h3>
            <ul>\(items.joined())\(more)</ul></div>
            """
    }

    // MARK: - Time line

    private var timeline: String {
        guard let run = scenario.worstRun, let timeline = run.timeline else { return "" }
        let which = run.passed ? "run that came nearest to a bound" : "worst run"
        let title = scenario.runs.count > 1 ? "Time line of the \(which), seed \(run.seed)" : "Time line"
        let chart = TimelineChart(timeline, colours: colours).picture(label: "Time line of \(scenario.name)")
        return element("h3", title + (run.stallText.map { "; \($0)" } ?? "")) + chart + events(run)
    }

    private func events(_ run: RunReport) -> String {
        guard !run.events.isEmpty else { return "" }
        let rows = run.events.prefix(Self.shownEvents).map { event in
            element(
                "tr",
                element("td", "\(FigureText.plain(event.at, digits: 3)) s")
                    + element("td", "w soft", Self.word(event.kind)) + element("td", "w wrap", event.text.escaped))
        }
        return element("details", element("summary", "\(run.events.count) events") + element("table", rows.joined()))
    }

    private static func word(_ kind: RunRecord.Event.Kind) -> String {
        switch kind {
        case .nodeStarted: "started"
        case .nodeReady: "ready"
        case .nodeEnded: "ended"
        case .fault, .undone, .leader, .note: kind.rawValue
        }
    }
}
