import Files
import Testing
import Verification

@Suite("Non-voters in diagnoses and drills")
struct NonVoterJudgementTests {
    /// Nodes n0 to n2 vote, and n3 and n4 do not.
    private func sample(down: Set<String>) -> SampleFederation {
        let voters = ["n0", "n1", "n2"]
        var federation = SampleFederation(["a", "b", "c", "d", "e"], down: down)
        federation.groups = [FederationHealth.Group(id: 2, placement: "eu", holders: voters, nonVoters: ["n3", "n4"])]
        for index in 0..<5 { federation.changeReplicas(of: index) { $0.voters = voters } }
        return federation
    }

    private func quorumFindings(down: Set<String>) -> [String] {
        sample(down: down).findings().filter { $0.check == .quorum }.map { "\($0.severity) \($0.text)" }
    }

    @Test func `absent non-voters cost no margin, and the doctor says what waits for them`() {
        #expect(
            quorumFindings(down: ["n3", "n4"]) == [
                "ok 3 of 3 voters work: 1 may fail",
                "warning 0 of 2 non-voters work: writes go on, but rotations, wipes and destruction receipts wait for "
                    + "n3, n4",
            ])
    }

    @Test func `working non-voters make no majority`() {
        #expect(
            quorumFindings(down: ["n1", "n2"]) == ["failure 1 of 3 voters work: there is no majority, so writes fail"])
    }

    private func drill(_ region: String, voters: [String], broken: String = "") throws -> DrillPlan {
        let places = [("a", "west"), ("b", "central"), ("c", "north"), ("a2", "west"), ("d", "south"), ("e", "east")]
        let nodes = places.map { DrillPlan.Node(name: $0.0, region: $0.1, problem: $0.0 == broken ? "is down" : nil) }
        let placement = DrillPlan.Placement(name: "eu", holders: voters, nonVoters: ["d", "e"])
        return try DrillPlan(.region(region), nodes: nodes, placements: [placement])
    }

    @Test func `a drill counts voters only`() throws {
        let besideBroken = try drill("west", voters: ["a", "b", "c"], broken: "d")
        let crowded = try drill("west", voters: ["a", "a2", "b"])
        #expect(besideBroken.objections.isEmpty)
        #expect(crowded.objections == ["placement eu: 1 of 3 holders would remain, which is not a majority"])
    }

    @Test func `a region with only a non-voter can be drilled`() throws {
        let plan = try drill("south", voters: ["a", "b", "c"])
        #expect(plan.leaving == ["d"] && plan.objections.isEmpty)
        #expect(plan.regions(of: plan.placements[0]).contains("south"))
    }
}
