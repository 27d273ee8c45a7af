import Sovereignty
import Testing
import Verification

extension SampleFederation {
    /// The placement has half of its voters in each of the regions a and b, and the last node is in region w. The first
    /// node of each region votes in the directory. An empty `leader` stands for none.
    fileprivate init(voters count: Int = 2, _ mode: RegionMode, down: Set<String> = [], leader: String = "n0") {
        let regions: [String] = (0..<count).map { $0 < count / 2 ? "a" : "b" }
        self.init(regions + ["w"], down: down, withDirectory: true)
        let holders = (0..<count).map { "n\($0)" }
        let witnesses = ["n0", "n\(count / 2)", "n\(count)"]
        groups = [
            FederationHealth.Group(id: 1, placement: "", holders: witnesses),
            FederationHealth.Group(id: 2, placement: "eu", holders: holders),
        ]
        groups[1].witness = WitnessFacts(mode, since: mode.region == nil ? 0 : Self.minute)
        for index in nodes.indices {
            nodes[index].facts.replicas[0].voters = witnesses
            nodes[index].facts.replicas[1].voters = holders
            nodes[index].facts.replicas[1].leader = leader
            nodes[index].facts.replicas[1].leadsAlone = mode.region != nil && leader == "n\(index)"
        }
        nodes[count].facts.replicas.removeLast()
        nodes[count].facts.placements = []
    }

    fileprivate func text(_ check: Diagnosis.Check) -> String {
        findings().first { $0.check == check && $0.subject == "eu" }?.text ?? ""
    }

    fileprivate func verdict(onRestartOf node: String) -> RestartVerdict {
        var diagnosis = Diagnosis()
        for finding in findings() { diagnosis.add(finding) }
        let health = FederationHealth(nodes: nodes, groups: groups, featureLevel: featureLevel)
        return RestartVerdict(for: node, in: health, diagnosis: diagnosis)
    }
}

@Suite("The judgement of a placement in two regions")
struct TwoRegionJudgementTests {
    // MARK: The doctor

    @Test(arguments: [2, 6])
    func `with both regions on record, any one region can be spared, and no two`(voters: Int) {
        let federation = SampleFederation(voters: voters, .both)
        #expect(federation.complaints() == [])
        #expect(federation.text(.regions) == "both regions have every write")
        for region in ["a", "b", "w"] { #expect(federation.complaints(without: [region]) == []) }
        #expect(federation.complaints(without: ["a", "w"]) == ["failure loss a + w"])
    }

    @Test func `the loss of one node of six leaves the failover as it is`() {
        let federation = SampleFederation(voters: 6, .both, down: ["n1"])
        #expect(federation.complaints() == ["failure node n1", "warning quorum eu"])
    }

    @Test func `without a failover, each region is one too many, and the advice is to wait`() {
        let federation = SampleFederation(.noFailover)
        let expected = ["warning quorum eu", "warning regions eu", "warning loss region a", "warning loss region b"]
        #expect(federation.complaints() == expected)
        #expect(federation.complaints(without: ["b"]).last == "failure loss b")
        #expect(federation.advice(.loss, "region a") == "wait until both regions have every write of eu")
    }

    @Test func `without the third region, neither of the two can be spared`() {
        let federation = SampleFederation(.both, down: ["n2"])
        let losses = federation.findings().filter { $0.check == .loss && $0.severity == .warning }
        let expected = "if it failed now, no majority would be left in directory, eu"
        #expect(losses.map(\.subject) == ["region a", "region b"])
        #expect(losses.map(\.text) == [expected, expected])
        #expect(federation.advice(.loss, "region a") == "get n2 working first")
    }

    @Test func `a voter may not fail if the witness would lose its majority with it`() {
        let federation = SampleFederation(.both, down: ["n2"])
        #expect(federation.text(.quorum) == "2 of 2 voters work: no further voter may fail")
    }

    @Test func `a region that is alone is named with its date, and needs no witness while its leader lasts`() {
        let federation = SampleFederation(.alone("a"), down: ["n1"])
        let withoutWitness = federation.findings().first { $0.subject == "region w" }
        #expect(federation.text(.regions) == "alone in a since 1970-01-01T00:01:00Z")
        #expect(federation.text(.quorum) == "1 of 2 voters work: no further voter may fail")
        #expect(federation.advice(.regions, "eu").hasPrefix("bring the other region or the link"))
        #expect(withoutWitness?.text == "if it failed now, no majority would be left in directory")
    }

    @Test func `the outdated region has no quorum, and the advice is to bring the other one back`() {
        let federation = SampleFederation(.alone("a"), down: ["n0"], leader: "")
        #expect(federation.complaints().contains("failure quorum eu"))
        #expect(federation.advice(.regions, "eu").hasPrefix("bring a back"))
    }

    @Test func `two regions that are both alone are rivals, and a deposed leader of both is none`() {
        var federation = SampleFederation(.alone("a"))
        federation.nodes[1].facts.replicas[1].leader = "n1"
        federation.nodes[1].facts.replicas[1].term = 2
        #expect(!federation.complaints().contains("failure history eu"))
        federation.nodes[1].facts.replicas[1].leadsAlone = true
        #expect(federation.complaints().contains("failure history eu"))
    }

    @Test func `writes that only one region has are shown once, with the backup that covers them`() {
        var federation = SampleFederation(voters: 6, .alone("a"), down: ["n3", "n4", "n5"])
        for index in 0..<3 { federation.nodes[index].facts.placements[0].unsharedWrites = 2 }
        let found = federation.findings().filter { $0.check == .backup && $0.severity == .warning }
        #expect(found.map(\.text) == ["2 writes of keys and secrets are in one region only, and in no backup"])
        #expect(found.first?.advice?.hasPrefix("run 'claviger backup create eu'") == true)
    }

    // MARK: Restarts

    @Test(arguments: ["n0", "n1", "n2"])
    func `any node may restart while both regions are on record`(node: String) {
        #expect(SampleFederation(.both).verdict(onRestartOf: node) == RestartVerdict())
    }

    @Test func `a restart waits for the record, which is no dependence for good`() {
        let unrecorded = SampleFederation(.noFailover).verdict(onRestartOf: "n1")
        let ahead = SampleFederation(.alone("a")).verdict(onRestartOf: "n0")
        let returning = SampleFederation(.alone("a")).verdict(onRestartOf: "n1")
        #expect(unrecorded.obstacles == ["eu would stop: no region may go on alone"])
        #expect(ahead.obstacles == ["eu would stop: alone in a since 1970-01-01T00:01:00Z"])
        #expect(unrecorded.dependents.isEmpty && ahead.dependents.isEmpty)
        #expect(returning == RestartVerdict())
    }
}
