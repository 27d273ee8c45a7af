import Testing
import Verification

@Suite struct ReplicaJudgementTests {
    @Test("A quarantined replica rejoins") func quarantine() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.stopped = "this replica is quarantined: its log is shorter" }
        let advice = federation.findings().compactMap(\.advice)
        let rejoins = advice.contains { $0.hasSuffix("'claviger node rejoin n2'. \(DiskAdvice.salvageFirst)") }
        #expect(rejoins)
    }

    @Test("A replica of an abandoned history rejoins with an empty disk") func halted() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.stopped = "the leader lacks entries: acknowledged writes are gone there" }
        let advice = federation.findings().compactMap(\.advice)
        let rejoins = advice.contains {
            $0.hasSuffix("with an empty one, and run 'claviger node rejoin n2'. \(DiskAdvice.salvageFirst)")
        }
        #expect(rejoins)
    }

    @Test("A replica that has diverged is a failure, whatever its words are") func diverged() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) {
            $0.stopped = "this replica is quarantined: its log is shorter"
            $0.hasDiverged = true
        }
        let finding = federation.findings().first { $0.check == .node && $0.severity == .failure }
        #expect(finding?.advice?.hasSuffix("keep this disk, and run 'claviger recover'") == true)
    }

    @Test("Voters that run without a leader are counted as running") func leaderlessVoters() {
        var federation = SampleFederation(down: ["n1", "n2"])
        federation.changeReplicas(of: 0) { $0.leader = "" }
        let finding = federation.findings().first { $0.check == .quorum }
        #expect(finding?.text.hasPrefix("1 of 3 voters run, 1 of them without a confirmed leader: ") == true)
    }

    @Test("The advice to read a log also names the log of a local node") func localLog() {
        var federation = SampleFederation()
        federation.nodes[0].facts.isDraining = true
        #expect(federation.advice(.node, "n0").contains("nodes/NODE/log"))
    }

    @Test("Two leaders are rivals if each has a majority or they share a term") func rivals() {
        func judged(term: UInt64, voters: [String]) -> Bool {
            var federation = SampleFederation()
            federation.changeReplicas(of: 2) {
                $0.leader = "n2"
                $0.term = term
                $0.voters = voters
            }
            return federation.complaints().contains("failure history eu")
        }
        #expect(judged(term: 9, voters: ["n2"]))
        #expect(judged(term: 3, voters: ["n0", "n1", "n2"]))
        #expect(!judged(term: 2, voters: ["n0", "n1", "n2"]))
    }

    @Test("Replicas differ in history if they count other restores at the same entry") func histories() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.generation = 1 }
        #expect(federation.complaints() == ["failure history eu"])
        federation.changeReplicas(of: 2) { $0.applied = 11 }
        #expect(federation.complaints() == [])
    }

    @Test("A placement fails when no holder serves it, although it has a majority") func service() {
        var federation = SampleFederation()
        federation.nodes[0].facts.placements[0].service = .excluded
        #expect(federation.complaints() == [])
        federation.nodes[1].facts.placements[0].service = .refuses("no epoch key")
        #expect(federation.complaints() == ["warning serving eu"])
        federation.nodes[2].facts.placements[0].service = .refuses("no epoch key")
        #expect(federation.complaints() == ["failure serving eu"])
    }

    @Test("A fenced node is no voter") func fencedNodes() {
        var federation = SampleFederation()
        federation.nodes[2].facts.standing = .fenced("replaced")
        #expect(federation.complaints().prefix(2) == ["failure membership n2", "warning quorum eu"])
        federation.nodes[1].silence = "refused"
        #expect(federation.complaints().contains("failure quorum eu"))
    }
}
