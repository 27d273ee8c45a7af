import Testing
import Verification

@Suite("Whether a node may restart")
struct RestartVerdictTests {
    private func verdict(_ sample: SampleFederation) -> RestartVerdict {
        var diagnosis = Diagnosis()
        for finding in sample.findings() { diagnosis.add(finding) }
        let health = FederationHealth(nodes: sample.nodes, groups: sample.groups, featureLevel: sample.featureLevel)
        return RestartVerdict(for: "n0", in: health, diagnosis: diagnosis)
    }

    @Test("It may in a healthy federation") func healthy() {
        #expect(verdict(SampleFederation(withDirectory: true)) == RestartVerdict())
    }

    @Test("It waits for another voter, even if a majority would be left") func secondVoter() {
        let five = ["a", "b", "c", "d", "e"]
        #expect(verdict(SampleFederation(five, down: ["n4"])).obstacles == ["eu lacks n4", "node of n4: refused"])
        var leaderless = SampleFederation(five)
        leaderless.changeReplicas(of: 4) { $0.leader = "" }
        #expect(verdict(leaderless).obstacles == ["eu lacks n4"])
        var cutOff = SampleFederation(five)
        cutOff.changeReplicas(of: 4) { $0.age = 20_000 }
        #expect(verdict(cutOff).obstacles == ["eu lacks n4"])
    }

    @Test("It waits for a node that has begun to stop") func draining() {
        var sample = SampleFederation()
        sample.nodes[1].facts.isDraining = true
        #expect(verdict(sample).obstacles.first == "n1 is draining or in a drill")
    }

    @Test("It must not while it would stay sealed") func ownFailure() {
        var sample = SampleFederation()
        sample.nodes[0].report = [Diagnosis.Finding(.failure, .seal, "n0", "the seal fails", advice: "")]
        #expect(verdict(sample).obstacles == ["seal of n0: the seal fails"])
    }

    @Test("One that is out may, unless another is out too") func out() {
        let alone = verdict(SampleFederation(down: ["n0"]))
        #expect(alone.isOut && alone.obstacles.isEmpty)
        #expect(verdict(SampleFederation(down: ["n0", "n1"])).obstacles == ["eu lacks n1"])
    }

    @Test("A group of one or two voters depends on each", arguments: [["a"], ["a", "b"]])
    func dependents(regions: [String]) {
        #expect(verdict(SampleFederation(regions, withDirectory: true)).dependents == ["directory", "eu"])
    }
}
