package import FederationHarness

/// The result of all runs of a scenario.
package struct ScenarioReport: Sendable, Codable, Equatable {
    /// The result in a word.
    package enum Verdict: String, Sendable, Codable { case passed, failed, skipped }

    package var name: String
    package var title: String
    /// As `R1`.
    package var promises: [String]
    package var seeds: [UInt64]
    /// The command that repeats the runs.
    package var command: String
    /// The reason why it was not run.
    package var skipped: String?
    package var runs: [RunReport]
    /// Bounds in the order of the scenario, then other figures in the order of `Measure`.
    package var rows: [FigureRow]
    /// Stored, so that `report.json` has it.
    package let verdict: Verdict

    /// Compares the runs with the scenario's expectations and with what must always hold of Claviger. Of many runs only
    /// the time lines of the worst and of the first that failed are kept.
    package init(
        _ scenario: Scenario, seeds: [UInt64], command: String, runs: [RunReport], skipped: String? = nil,
        strictness: Strictness = .withBounds
    ) {
        name = scenario.name
        title = scenario.title
        promises = scenario.promises
        self.seeds = seeds
        self.command = command
        self.skipped = skipped
        self.runs = runs
        let bounds = Self.expectations(of: scenario)
        let bound = Set(bounds.map(\.measure))
        let others = Measure.allCases.filter { measure in
            !bound.contains(measure) && runs.contains { $0.figure(measure) != nil }
        }
        let boundRows = bounds.map { FigureRow($0.measure, $0, runs, strictness) }
        let otherRows = others.map { FigureRow($0, nil, runs, strictness) }
        rows = skipped == nil ? boundRows + otherRows : []
        let isGood = !runs.isEmpty && runs.allSatisfy(\.passed) && boundRows.allSatisfy { $0.passed != false }
        if skipped == nil {
            verdict = isGood ? .passed : .failed
        } else {
            verdict = .skipped
        }
        guard runs.count > 5 else { return }
        let worst = Self.worst(of: runs, bounds)
        let failed = runs.indices.filter { !runs[$0].passed }.prefix(4)
        for index in runs.indices where index != worst && !failed.contains(index) { self.runs[index].timeline = nil }
    }

    /// The row of a measure.
    package func row(_ measure: Measure) -> FigureRow? { rows.first { $0.measure == measure } }

    /// The run that failed worst, or came nearest to it.
    package var worstRun: RunReport? {
        let bounds = rows.compactMap { row in row.bound.map { Expectation(row.measure, $0) } }
        return Self.worst(of: runs, bounds).map { runs[$0] }
    }

    static func expectations(of scenario: Scenario) -> [Expectation] {
        let named = Set(scenario.expectations.map(\.measure))
        let always = scenario.subject == .claviger ? Measure.always : []
        return scenario.expectations + always.filter { !named.contains($0.measure) }
    }

    /// The first of equally bad runs, so that the same runs give the same report.
    private static func worst(of runs: [RunReport], _ bounds: [Expectation]) -> Int? {
        let ranks = runs.map { run in (run.passed ? 0 : 1, run.boundUsage(bounds)) }
        return runs.indices.max { one, other in
            (ranks[one].0, ranks[one].1, -one) < (ranks[other].0, ranks[other].1, -other)
        }
    }
}

/// One figure over all runs of a scenario, against its bound.
package struct FigureRow: Sendable, Codable, Equatable {
    package var measure: Measure
    /// Nil if nothing is expected.
    package var bound: Double?
    /// Whether the bound holds for the median of all runs instead of each.
    package var isForMiddle: Bool
    /// Nil if no run has the figure.
    package var worst: Double?
    package var middle: Double?
    /// The number of runs without the figure.
    package var missing: Int
    /// Nil without a bound, or if the bound was not judged. A missing figure fails even then.
    package var passed: Bool?

    init(_ measure: Measure, _ expectation: Expectation?, _ runs: [RunReport], _ strictness: Strictness) {
        let known = runs.compactMap { $0.figure(measure) }.sorted()
        self.measure = measure
        bound = expectation?.bound
        isForMiddle = expectation?.isForMiddle ?? false
        worst = measure.isMoreBetter ? known.first : known.last
        middle = known.isEmpty ? nil : (known[(known.count - 1) / 2] + known[known.count / 2]) / 2
        missing = runs.count - known.count
        guard let expectation else { return }
        if missing > 0 || !strictness.accepts(judged, under: expectation) {
            passed = false
        } else if strictness.judges(needsIdleMachine: measure.needsIdleMachine) {
            passed = true
        }
    }

    /// Whether the figure has a bound that it was not held to.
    var isUnjudged: Bool { bound != nil && passed == nil }

    /// The figure that the bound applies to.
    var judged: Double? { isForMiddle ? middle : worst }
}
