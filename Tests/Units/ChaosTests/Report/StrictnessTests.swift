import Chaos
import FederationHarness
import FoundationEssentials
import Testing

@Suite("Runs without bounds") struct StrictnessTests {
    /// A minute in which a leader is killed at 1 s, and the next write is acknowledged at 30 s.
    private func slowRun(expecting bounds: [FederationHarness.Expectation] = []) -> HistoryBuilder {
        var history = HistoryBuilder([.writes])
        history.record.scenario.expectations = bounds
        history.wrote("eu/acme/before", 0.5)
        history.event(1, .fault, "kill eu-west", nodes: ["eu-west"], fault: .kill([.node("eu-west")]))
        history.wrote("eu/acme/after", 30)
        return history
    }

    private func report(_ history: HistoryBuilder, _ strictness: Strictness = .withoutBounds) -> ScenarioReport {
        let run = RunReport(judging: history.record, strictness: strictness)
        return ScenarioReport(history.record.scenario, seeds: [1], command: "c", runs: [run], strictness: strictness)
    }

    private func campaign(_ scenarios: [ScenarioReport]) -> ChaosReport {
        var report = ReportFixture.report(scenarios)
        report.strictness = .withoutBounds
        return report
    }

    @Test func `a time is reported and not judged`() throws {
        let history = slowRun(expecting: [Expectation(.writesBack, 3), Expectation(.writeErrors, 0)])
        #expect(report(history, .withBounds).verdict == .failed)
        let lenient = report(history)
        #expect(lenient.verdict == .passed)
        let gap = try #require(lenient.row(.writesBack))
        #expect(gap.worst == 30 && gap.bound == 3 && gap.passed == nil)
        #expect(lenient.row(.writeErrors)?.passed == true)
        #expect(lenient.row(.lostWrites)?.passed == true)
    }

    @Test func `a lost write fails the run`() {
        var history = slowRun()
        history.wrote("eu/acme/lost", 40, exists: false)
        #expect(report(history).verdict == .failed)
    }

    @Test func `a count that the file bounds fails the run`() {
        var history = slowRun(expecting: [Expectation(.writeErrors, 0)])
        history.call(.writes, .create(tags: [:]), 2, 12, .refused(code: "unavailable"), subject: "eu/acme/refused")
        #expect(report(history).row(.writeErrors)?.passed == false)
        #expect(report(history).verdict == .failed)
    }

    @Test func `no time or rate is judged, and all that must always hold is`() {
        for measure in Measure.allCases where measure.unit != .count { #expect(measure.needsIdleMachine) }
        for measure in Measure.always.map(\.measure) + [.writers, .nodesEnded] { #expect(!measure.needsIdleMachine) }
    }

    @Test func `a figure that was not measured fails, and so does a minimum of which nothing was reached`() {
        #expect(report(slowRun(expecting: [Expectation(.refusalAfterFull, 1)])).verdict == .failed)
        var history = slowRun(expecting: [Expectation(.turnovers, 5)])
        history.record.turnovers = 1
        #expect(report(history).verdict == .passed)
        history.record.turnovers = 0
        #expect(report(history).verdict == .failed)
    }

    @Test func `a load without an answer after the last fault fails the run`() {
        var history = slowRun()
        history.event(31, .fault, "kill eu-north", nodes: ["eu-north"], fault: .kill([.node("eu-north")]))
        let silent = report(history)
        #expect(silent.verdict == .failed)
        #expect(silent.runs.first?.mishaps.first?.hasPrefix("the load writes of eu got no answer after") == true)
    }

    @Test(arguments: Mishap.Kind.allCases)
    func `of the mishaps only a late fault lets the run pass`(kind: Mishap.Kind) {
        var history = slowRun()
        history.record.mishaps = [Mishap(kind, "it happened")]
        #expect(report(history, .withBounds).verdict == .failed)
        let lenient = report(history)
        #expect(lenient.verdict == (kind == .lateFault ? .passed : .failed))
        #expect(lenient.runs.first?.unjudged == (kind == .lateFault ? ["it happened"] : []))
    }

    @Test func `a skipped scenario fails the command, and the report has each verdict`() throws {
        let passed = report(slowRun())
        let skipped = ReportFixture.scenarioReport("b", [], skipped: "no root")
        #expect(campaign([passed]).passed)
        #expect(!campaign([passed, skipped]).passed)
        let json = String(decoding: try campaign([passed, skipped]).json(), as: UTF8.self)
        let fields = [#""verdict":"passed""#, #""verdict":"skipped""#, #""skipped":"no root""#]
        for field in fields + [#""strictness":"withoutBounds""#] { #expect(json.contains(field)) }
    }

    @Test func `the terminal and the page say what was not judged`() {
        let whole = campaign([report(slowRun(expecting: [Expectation(.writesBack, 3)]))])
        let lines = TextSummary(whole).lines
        #expect(lines.contains("made-up: not judged: writes back: 30 s, bound ≤ 3 s"))
        #expect(lines.last?.hasSuffix("0 violations; bounds on times and rates were not judged") == true)
        #expect(whole.html().contains("bounds on times and rates were not judged"))
    }
}
