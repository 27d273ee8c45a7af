/// The probes of a drill over time, one lane each. Only HTML draws it. Times are milliseconds.
struct DrillChart {
    struct Lane {
        let label: String
        let gaps: [DrillRecord.Span]
        let failures: [DrillRecord.Span]
    }

    let end: UInt32
    let outage: DrillRecord.Span
    let outageLabel: String
    let lanes: [Lane]

    /// The distance of the axis's marks: at most twelve, at round numbers of seconds.
    fileprivate var step: Int {
        let steps = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600].map { $0 * 1000 }
        return steps.first { Int(end) <= 12 * $0 } ?? Int(end) / 12_000 * 1000
    }
}

extension ReportWriter {
    /// Only the report on a drill has these rules.
    static let drillStyle = """
        <style>
        body { max-width: 66rem }
        .banner { font-size: 1.1rem; font-weight: 600; padding: .6rem .9rem; margin: 0 0 1rem; border-left: 6px solid }
        .good { background: #2f9e4426; border-color: #2f9e44 }
        .bad { background: #e0313126; border-color: #e03131 }
        #objectives td:nth-child(-n+4) { white-space: nowrap }
        #objectives td:nth-child(1), #objectives td:nth-child(3), #objectives td:nth-child(4) { font-weight: 600 }
        #problems tbody { background: #e0313126 }
        svg { display: block; width: 100%; min-width: 44rem; margin: .6rem 0; break-inside: avoid }
        svg text { font-size: 13px; fill: currentColor }
        svg line { stroke: #8886 }
        .outage { fill: #8883 } .served { fill: #74b3d8 } .gap { fill: #f08c00 } .failed { fill: #c92a2a }
        </style>

        """

    private static let chartWidth = 1000
    private static let labelWidth = 230
    private static let plotWidth = 745
    private static let laneHeight = 36
    private static let chartTop = 24
    /// A longer label is cut, and stands whole in the table of probes.
    private static let longestLabel = 34

    mutating func html(_ chart: DrillChart) {
        let bottom = Self.chartTop + chart.lanes.count * Self.laneHeight + 6
        put("<svg viewBox=\"0 0 \(Self.chartWidth) \(bottom + 50)\" role=\"img\" ")
        put("aria-label=\"When the calls of each probe were answered\">\n")
        bar("outage", chart.outage, of: chart, top: 0, height: bottom)
        label(chart.outageLabel, x: position(of: Int(chart.outage.from), in: chart) + 6, y: 16)
        for moment in stride(from: 0, through: Int(chart.end), by: chart.step) {
            let x = position(of: moment, in: chart)
            put("<line x1=\"\(x)\" x2=\"\(x)\" y1=\"\(Self.chartTop)\" y2=\"\(bottom + 4)\"/>\n")
            label("\(moment / 1000) s", x: x, y: bottom + 18, anchor: "middle")
        }
        for (index, lane) in chart.lanes.enumerated() {
            html(lane, of: chart, top: Self.chartTop + index * Self.laneHeight + 14)
        }
        let legend = [("served", "calls answered"), ("gap", "no answer"), ("failed", "failed call")]
        for (index, (style, text)) in legend.enumerated() {
            let x = Self.labelWidth + index * 150
            put("<rect class=\"\(style)\" x=\"\(x)\" y=\"\(bottom + 32)\" width=\"14\" height=\"14\"/>\n")
            label(text, x: x + 20, y: bottom + 44)
        }
        put("</svg>\n")
    }

    private mutating func html(_ lane: DrillChart.Lane, of chart: DrillChart, top: Int) {
        let isCut = lane.label.count > Self.longestLabel
        label(isCut ? lane.label.prefix(Self.longestLabel - 1) + "…" : lane.label, x: 0, y: top + 12)
        bar("served", DrillRecord.Span(from: 0, until: chart.end), of: chart, top: top, height: 14)
        for gap in lane.gaps { bar("gap", gap, of: chart, top: top, height: 14) }
        for failure in lane.failures { bar("failed", failure, of: chart, top: top + 15, height: 5) }
        guard let longest = lane.gaps.max(by: { $0.length < $1.length }) else { return }
        let x = min(position(of: Int(longest.from), in: chart), Self.chartWidth - 60)
        label(Report.Value.seconds(UInt64(longest.length)).text, x: x + 3, y: top - 3)
    }

    private func position(of moment: Int, in chart: DrillChart) -> Int {
        Self.labelWidth + min(moment, Int(chart.end)) * Self.plotWidth / max(1, Int(chart.end))
    }

    private mutating func bar(_ style: String, _ span: DrillRecord.Span, of chart: DrillChart, top: Int, height: Int) {
        let x = position(of: Int(span.from), in: chart)
        let width = max(2, position(of: Int(span.until), in: chart) - x)
        put("<rect class=\"\(style)\" x=\"\(x)\" y=\"\(top)\" width=\"\(width)\" height=\"\(height)\"/>\n")
    }

    private mutating func label(_ text: String, x: Int, y: Int, anchor: String = "start") {
        put("<text x=\"\(x)\" y=\"\(y)\" text-anchor=\"\(anchor)\">\(escaped(text))</text>\n")
    }
}
