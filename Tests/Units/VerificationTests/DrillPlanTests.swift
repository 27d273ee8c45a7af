import Files
import Sovereignty
import Testing
import Verification

@Suite("Plans of drills")
struct DrillPlanTests {
    private static func plan(
        _ region: String = "eu-west", problems: [String: String] = [:], holders: [String] = ["a", "b", "c"]
    ) throws -> DrillPlan {
        let nodes = [("a", "eu-west"), ("b", "eu-central"), ("c", "eu-north"), ("d", "us-east"), ("a2", "eu-west")]
        return try DrillPlan(
            .region(region), nodes: nodes.map { .init(name: $0.0, region: $0.1, problem: problems[$0.0]) },
            placements: [.init(name: "eu", holders: holders), .init(name: "us", holders: ["d"])])
    }

    @Test func `all nodes of the region leave; only placements with a replica there are looked at`() throws {
        let plan = try Self.plan()
        #expect(plan.leaving == ["a", "a2"])
        #expect(plan.placements.map(\.name) == ["eu"])
        #expect(plan.objections.isEmpty)
        #expect(plan.regions(of: plan.placements[0]) == ["eu-west", "eu-central", "eu-north"])
    }

    @Test func `whoever stays must be well`() throws {
        let plan = try Self.plan(problems: ["b": "is unreachable"])
        #expect(plan.objections == ["placement eu: b would remain, but is unreachable"])
        let stranger = try Self.plan(holders: ["a", "b", "x"])
        #expect(stranger.objections == ["placement eu: x would remain, but is not known"])
    }

    @Test func `a majority must stay`() throws {
        let single = try Self.plan("us-east")
        #expect(single.objections == ["placement us: 0 of 1 holders would remain, which is not a majority"])
        let pair = try Self.plan(holders: ["a", "a2", "b"])
        #expect(pair.objections == ["placement eu: 1 of 3 holders would remain, which is not a majority"])
        let half = try Self.plan(holders: ["a", "b"])
        #expect(half.objections == ["placement eu: 1 of 2 holders would remain, which is not a majority"])
    }

    @Test func `a node that cannot be asked does not leave, and that speaks against the drill`() throws {
        let plan = try Self.plan(problems: ["a2": "is unreachable"])
        #expect(plan.leaving == ["a"])
        #expect(plan.objections == ["a2 must leave service for the drill, but cannot be asked: is unreachable"])
    }

    @Test func `nothing to be lost, nothing to be seen`() {
        #expect(throws: LocatedError.self) { try Self.plan("mars") }
        #expect(throws: LocatedError.self) { try Self.plan("eu-west", holders: ["b", "c"]) }
    }

    @Test func `one of two regions may leave only while both are on record, and the directory stays`() throws {
        func objections(_ mode: RegionMode, losing target: DrillPlan.Target = .region("a"), witnesses: [String])
            throws -> [String]
        {
            let nodes = [("a1", "a"), ("a2", "a"), ("b1", "b"), ("w1", "w")].map { name, region in
                DrillPlan.Node(name: name, region: region, cloud: region == "w" ? "gcp" : "aws")
            }
            let placement = DrillPlan.Placement(name: "eu", holders: ["a1", "b1"], mode: mode)
            return try DrillPlan(target, nodes: nodes, placements: [placement], directoryVoters: witnesses).objections
        }
        let spread = ["a1", "b1", "w1"]
        let crowded = try objections(.both, witnesses: ["a1", "a2", "w1"])
        let oneCloud = try objections(.both, losing: .cloud("aws"), witnesses: ["w1"])
        #expect(try objections(.both, witnesses: spread).isEmpty)
        #expect(try objections(.noFailover, witnesses: spread) == ["placement eu: no region may go on alone"])
        #expect(try objections(.alone("b"), witnesses: spread) == ["placement eu: alone in b"])
        #expect(crowded == ["the directory: 1 of 3 voters would remain, which is not a majority"])
        #expect(oneCloud == ["placement eu: 0 of 2 holders would remain, which is not a majority"])
    }

    @Test func `a cloud takes all its regions, and the directory needs a majority too`() throws {
        let nodes = [("a", "aws"), ("b", "aws"), ("c", "gcp"), ("d", "azure")].map {
            DrillPlan.Node(name: $0.0, region: "region-\($0.0)", cloud: $0.1)
        }
        let plan = try DrillPlan(
            .cloud("aws"), nodes: nodes, placements: [.init(name: "eu", holders: ["a", "c", "d"])],
            directoryVoters: ["a", "b", "c"])
        #expect(plan.leaving == ["a", "b"] && plan.lostRegions == ["region-a", "region-b"])
        #expect(plan.objections == ["the directory: 1 of 3 voters would remain, which is not a majority"])
    }
}
