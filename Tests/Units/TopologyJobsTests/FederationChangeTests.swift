import Administration
import ClientAPI
import Testing
import TopologyJobs

@Suite("A change of the federation that takes steps")
struct FederationChangeTests {
    private func answer(diff: [String] = [], steps: [String] = [], unawaited: [String] = []) -> FederationChange.Answer
    {
        var answer = FederationChange.Answer()
        answer.diff = diff
        answer.unawaitedSteps = unawaited
        answer.steps = steps.map { text in
            var step = Claviger_V1_TopologyStep()
            step.text = text
            step.waits = true
            return step
        }
        return answer
    }

    @Test func `the removals of a node that names none are taken from its lines`() {
        let plan = answer(
            diff: ["+ node c", "- node b"], steps: ["move eu to c", "abandon node b: it keeps its keys"])

        #expect(FederationChange(plan).removals == ["remove node b", "abandon node b"])
        #expect(throws: CommandFailure.self) { try FederationChange(plan).refuseRemovals() }
    }

    @Test func `a plan with an obstacle has no steps, and is refused`() {
        var plan = answer(diff: ["+ node c"], steps: ["move eu to c"])
        plan.obstacles = ["c is outside the placement"]

        #expect(FederationChange(plan).steps == [])
        #expect(throws: CommandFailure.self) { try FederationChange(plan).checkObstacles() }
    }

    @Test func `a step has ended when the answer lacks it, whatever its hint`() {
        let table: [(next: FederationChange.Answer, lines: [String])] = [
            (answer(steps: ["move eu (80 %)", "wipe b"]), []),
            (answer(steps: ["wipe b (no answer)"]), ["done: move eu"]),
            (answer(unawaited: ["wipe b"]), ["done: move eu", FederationChange.line(ofNotDone: "wipe b")]),
        ]
        for (next, lines) in table {
            #expect(FederationChange.endings(of: ["move eu (10 %)", "wipe b"], in: next) == lines)
        }
    }

    @Test func `a change is not in force while a step is left that nothing waits for`() throws {
        try FederationChange(answer()).requireAll(of: "topology.yaml")

        let open = FederationChange(answer(unawaited: ["wipe b"]))
        #expect(throws: CommandFailure.self) { try open.requireAll(of: "topology.yaml") }
    }
}
