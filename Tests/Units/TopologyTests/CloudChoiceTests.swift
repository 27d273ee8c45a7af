import Files
import Sovereignty
import Testing
import Topology

@Suite("Where the replicas of `survive: cloud` go")
struct CloudChoiceTests {
    /// One node in each region.
    private func topology(_ clouds: [String], replicas: Int = 3, goal: FailureDomain = .cloud) throws(LocatedError)
        -> FederationTopology
    {
        try ReplicaChoiceTests.topology(
            clouds: clouds, nodes: Array(clouds.indices),
            placement: .init(
                name: "p", jurisdictions: ["EU"], replicas: replicas, leaderPreference: ["r0", "r1"], survive: goal))
    }

    @Test func `the goal comes before preferred leaders and present holders`() throws {
        let topology = try topology(["a", "a", "b", "c", "c"])
        let placement = topology.placements[0]
        #expect(topology.replicas(of: placement).map(\.name) == ["n0", "n2", "n3"])
        #expect(topology.replicas(of: placement, keeping: ["n0", "n1", "n4"]).map(\.name) == ["n0", "n4", "n2"])
        #expect(topology.isMet(placement, by: ["n0", "n2", "n4"]))
        #expect(!topology.isMet(placement, by: ["n0", "n1", "n4"]))
    }

    @Test func `five replicas take at most two places in a cloud`() throws {
        let topology = try topology(["a", "a", "a", "b", "b", "c"], replicas: 5)
        #expect(topology.replicas(of: topology.placements[0]).map(\.name).sorted() == ["n0", "n1", "n3", "n4", "n5"])
    }

    @Test(arguments: [
        (["a", "a", "b"], 3, "at most 1, and the nodes in EU are 2 in a, 1 in b; add a node in another cloud"),
        (["a", "a", "a"], 3, "at most 1, and the nodes in EU are 3 in a; add a node in each of 2 other clouds"),
        (["a", "a", "a", "b", "c"], 5, "3 in a, 1 in b, 1 in c; add 1 node in clouds that then have at most 2"),
    ])
    func `a shortage says what to add`(clouds: [String], replicas: Int, ending: String) {
        let error = #expect(throws: LocatedError.self) { try topology(clouds, replicas: replicas) }
        #expect(error?.description.hasSuffix(ending) == true, "\(String(describing: error))")
    }

    @Test func `a cloud's name in capitals is no second cloud`() {
        let error = #expect(throws: LocatedError.self) { try topology(["aws", "AWS", "gcp"]) }
        #expect(error?.description.hasPrefix("regions.r1.cloud: 'AWS' is not a valid name") == true)
    }

    @Test func `the default voters survive a cloud only where a placement must`() throws {
        let clouds = ["a", "a", "a", "b", "c"]
        #expect(try topology(clouds, goal: .region).directoryVoters == ["n0", "n1", "n2", "n3", "n4"])
        #expect(try topology(clouds, goal: .region).warnings.isEmpty)
        #expect(try topology(clouds).directoryVoters == ["n0", "n3", "n4"])
        #expect(try topology(clouds + ["b"]).directoryVoters == ["n0", "n1", "n3", "n4", "n5"])
        #expect(try topology(clouds).warnings.isEmpty)
    }

    @Test func `the goal is written and read back`() throws {
        let topology = try topology(["a", "b", "c"])
        #expect(try FederationTopology.parse(topology.text, source: "").placements[0].survive == .cloud)
    }
}
