import Simulation
import TestSupport
import Testing

@Suite("Pinned seeds")
struct PinnedSeedTests {
    private static let path = "\(SourceTree.root)/\(PinnedSituations.path)"
    /// Empty if the file is unusable, which a test of its own reports.
    static let situations = (try? PinnedSituations(contentsOf: path))?.all ?? []

    @Test func `the file has situations for both builds`() throws {
        #expect(try PinnedSituations(contentsOf: Self.path).all.contains(where: \.quick))
    }

    @Test(
        "Each seed brings its situation about, and every invariant holds",
        arguments: cases(situations, quick: situations.filter(\.quick)))
    func pinned(situation: PinnedSituation) {
        for problem in situation.problems() { Issue.record("\(problem)") }
    }

    // MARK: The rules of pins

    private static let text = """
        [{"name": "crash", "reason": "", "events": ["leader-crash"], "plan": {"faults": "crashes"}, "quick": true,
          "count": 1, "seeds": [7]}]
        """

    private static func situation(_ part: String = "[7]", _ instead: String = "[7]") throws -> PinnedSituation {
        try #require(try PinnedSituations(parsing: text.replacing(part, with: instead)).all.first)
    }

    /// A run that nobody has played.
    private static func result(_ seed: UInt64, crashes: Bool, steps: UInt64 = 1, fails: Bool = false)
        -> SimulationResult
    {
        var result = SimulationResult(plan: SimulationPlan(seed: seed))
        if crashes { result.events.note(.leaderCrash) }
        if fails { result.violation = Violation("I99", "planted") }
        result.coreSteps = steps
        return result
    }

    @Test func `a seed without its situation fails, and names the search`() throws {
        let situation = try Self.situation()
        let sound = situation.problems { Self.result($0.seed, crashes: true) }
        #expect(sound.isEmpty)
        let stale = situation.problems { Self.result($0.seed, crashes: false) }
        #expect(stale == ["seed 7 no longer has leader-crash: find another seed with `claviger-sim pin --only crash`"])
        let failing = situation.problems { Self.result($0.seed, crashes: true, fails: true) }
        #expect(failing.first?.contains("I99: planted") == true)
        #expect(try Self.situation("[7]", "[]").problems().count == 1)
    }

    @Test(arguments: [
        ("[\"leader-crash\"]", "[]", "it names no event"), ("leader-crash", "leader-cash", "leader-cash is no event"),
        ("crashes", "cashes", "cashes is no fault"), ("\"count\": 1", "\"count\": 0", "at least 1"),
        ("\"events\"", "\"omens\"", "no list of situations"),
    ])
    func `a seed cannot be pinned without a situation`(part: String, instead: String, reason: String) {
        let error = #expect(throws: PinnedSituations.Unusable.self) {
            try PinnedSituations(parsing: Self.text.replacing(part, with: instead))
        }
        #expect(error?.description.contains(reason) == true)
    }

    @Test func `a search replaces a stale seed with the shortest sound run`() throws {
        var search = SituationSearch(for: try Self.situation(), least: 4)
        search.take(pinned: Self.result(7, crashes: false))
        search.take(candidate: Self.result(1, crashes: false))
        #expect(search.seeds == nil)
        search.take(candidate: Self.result(2, crashes: true, steps: 30))
        search.take(candidate: Self.result(3, crashes: true, steps: 10, fails: true))
        #expect(!search.isOver)
        search.take(candidate: Self.result(4, crashes: true, steps: 20))
        #expect(search.isOver && search.seeds == [4] && search.violations == 1)
    }

    @Test func `a search never replaces a seed that fails`() throws {
        var search = SituationSearch(for: try Self.situation(), least: 1)
        search.take(pinned: Self.result(7, crashes: false, fails: true))
        #expect(search.isOver && search.seeds == [7] && search.violations == 1)
    }
}
