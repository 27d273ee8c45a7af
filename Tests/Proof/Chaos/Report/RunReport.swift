package import FederationHarness

/// The result of one run of a scenario.
package struct RunReport: Sendable, Codable, Equatable {
    package var seed: UInt64
    /// Whether there are no findings and mishaps, and each bound for single runs is met.
    package var passed: Bool
    /// By the raw value of the measure.
    package var figures: [String: Double] = [:]
    package var findings: [ReportFinding] = []
    /// Reasons why the run was not what the scenario says.
    package var mishaps: [String] = []
    /// Findings and mishaps that a busy machine explains, if the run was not held to them.
    package var unjudged: [String] = []
    package var events: [ReportEvent] = []
    /// Nil if it was dropped because another run's says more.
    package var timeline: Timeline?
    /// The number of calls during the load.
    package var calls = 0
    /// How late the harness itself was woken at worst, in seconds: no figure is more exact.
    package var stall = 0.0
    /// How long the harness's own disk sync took at worst, in seconds.
    package var diskStall = 0.0
}

extension RunReport {
    /// Makes the report of a record. `places` gives the regions of nodes; for others the name of the node tells.
    package init(
        of record: RunRecord, figures: [Measure: Double], findings: [ReportFinding], passed: Bool,
        places: [String: String] = [:]
    ) {
        func seconds(_ time: Duration) -> Double { (time / .milliseconds(1)).rounded() / 1000 }
        self.init(
            seed: record.seed, passed: passed,
            figures: Dictionary(uniqueKeysWithValues: figures.map { ($0.key.rawValue, $0.value) }), findings: findings,
            mishaps: record.mishaps.map(\.text),
            events: record.events.map { ReportEvent(at: Timeline.seconds($0.at), kind: $0.kind, text: $0.text) },
            timeline: Timeline(of: record, places: places), calls: record.calls.count { $0.load != .finalRead },
            stall: seconds(record.stalls.processor), diskStall: seconds(record.stalls.disk))
    }

    /// Judges a record.
    ///
    /// - Parameter staleness: how old the state may be that each placement's nodes serve from.
    package init(
        judging record: RunRecord, strictness: Strictness, places: [String: String] = [:],
        staleness: [String: Duration] = [:]
    ) {
        let judgement = Judgement(of: record, staleness: staleness, strictness: strictness)
        let bounds = ScenarioReport.expectations(of: record.scenario).filter { !$0.isForMiddle }
        let areFiguresGood = bounds.allSatisfy { strictness.accepts(judgement.figures[$0.measure], under: $0) }
        let all = strictness.mishaps(in: record)
        let judged = all.filter { strictness.judges(needsIdleMachine: $0.kind.needsIdleMachine) }
        self.init(
            of: record, figures: judgement.figures,
            findings: judgement.findings.map { ReportFinding(kind: $0.kind.rawValue, text: $0.text) },
            passed: areFiguresGood && judged.isEmpty, places: places)
        mishaps = judged.map(\.text)
        unjudged = all.filter { !judged.contains($0) }.map(\.text) + judgement.unjudged.map(\.text)
    }

    /// The figure of a measure, if the run has it.
    package func figure(_ measure: Measure) -> Double? { figures[measure.rawValue] }

    /// Tells how long the machine itself stalled; nil if it did not.
    package var stallText: String? {
        let waits = [(stall, "processor"), (diskStall, "disk")].filter { $0.0 >= 0.1 }
        guard !waits.isEmpty else { return nil }
        let words = waits.map { "\(FigureText.seconds($0.0)) for its \($0.1)" }
        return "the harness itself waited up to \(words.joined(separator: " and "))"
    }

    /// The largest share of a bound that the figures use: above 1 a bound is not met.
    func boundUsage(_ expectations: [Expectation]) -> Double {
        expectations.map { expectation in
            guard let figure = figure(expectation.measure) else { return 0 }
            let (better, worse) =
                expectation.measure.isMoreBetter ? (figure, expectation.bound) : (expectation.bound, figure)
            if better > 0 { return worse / better }
            return worse > better ? .infinity : 0
        }.max() ?? 0
    }
}

/// A finding of a check.
package struct ReportFinding: Sendable, Codable, Equatable {
    /// The raw value of `Finding.Kind`.
    package var kind: String
    package var text: String

    package init(kind: String, text: String) {
        self.kind = kind
        self.text = text
    }
}

/// An event of the time line.
package struct ReportEvent: Sendable, Codable, Equatable {
    /// Seconds since the beginning of the load.
    package var at: Double
    package var kind: RunRecord.Event.Kind
    package var text: String
}
