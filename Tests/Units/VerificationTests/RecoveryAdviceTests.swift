import Testing
import Verification

@Suite struct RecoveryAdviceTests {
    @Test("A silent node is replaced only while all its groups have a majority") func silentNodes() {
        #expect(SampleFederation(down: ["n2"]).advice(.node, "n2").contains("--abandon n2"))
        let advice = SampleFederation(down: ["n1", "n2"]).findings().compactMap(\.advice)
        #expect(!advice.contains { $0.contains("--abandon") || $0.contains("node replace") })
    }

    @Test("A quarantined replica rejoins") func quarantine() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.stopped = "this replica is quarantined: its log is shorter" }
        let advice = federation.findings().compactMap(\.advice)
        let rejoins = advice.contains { $0.hasSuffix("'claviger node rejoin n2'") }
        #expect(rejoins)
    }

    @Test("A replica of an abandoned history rejoins with an empty disk") func halted() {
        var federation = SampleFederation()
        federation.changeReplicas(of: 2) { $0.stopped = "the leader lacks entries: acknowledged writes are gone there" }
        let advice = federation.findings().compactMap(\.advice)
        let rejoins = advice.contains { $0.hasSuffix("with an empty one, and run 'claviger node rejoin n2'") }
        #expect(rejoins)
    }

    @Test("The directory is recovered before a placement") func directoryFirst() {
        let lost = SampleFederation(down: ["n1", "n2"], withDirectory: true)
        #expect(lost.advice(.quorum, "directory").hasSuffix("'claviger placement recover --directory'"))
        #expect(lost.advice(.quorum, "eu").hasSuffix("--directory', then 'claviger placement recover eu'"))
    }

    @Test("A placement without a survivor is restored") func noSurvivor() {
        var empty = SampleFederation()
        for index in 0..<3 {
            empty.changeReplicas(of: index) {
                $0.leader = ""
                $0.applied = 0
            }
        }
        for lost in [empty, SampleFederation(down: ["n0", "n1", "n2"])] {
            #expect(lost.advice(.quorum, "eu").hasSuffix("'claviger restore eu'"))
        }
    }

    @Test("A kept replica beside empty ones is recovered") func keptBesideEmpty() {
        var federation = SampleFederation()
        for index in 0..<3 {
            federation.changeReplicas(of: index) {
                $0.leader = ""
                $0.isFenced = index == 0
                $0.stopped = index == 0 ? "fenced: this replica is kept for a recovery" : nil
                $0.applied = index == 0 ? 10 : 0
            }
        }
        #expect(federation.advice(.quorum, "eu") == "run 'claviger placement recover eu'")
    }

    @Test("Only disks that are away are to be brought back", arguments: ["n1", "the former n1"], [true, false])
    func returnedDisks(voter: String, hasRejoined: Bool) {
        var federation = SampleFederation(down: ["n2"])
        federation.changeReplicas(of: 0) {
            $0.leader = ""
            $0.voters = ["n0", voter, "n2"]
        }
        federation.changeReplicas(of: 1) {
            $0.isFenced = true
            $0.stopped = "fenced: this replica is kept for a recovery"
        }
        if !hasRejoined { federation.nodes[1].facts.standing = .fenced("replaced") }
        #expect(federation.advice(.quorum, "eu").hasPrefix("bring back n2 with"))
    }

    @Test("After a missed move, the present holders are to be brought back") func missedMove() {
        var federation = SampleFederation(["a", "b", "c", "d", "e"], down: ["n2", "n3", "n4"])
        federation.groups = [.init(id: 2, placement: "eu", holders: ["n0", "n3", "n4"], wiped: ["n1", "n2"])]
        federation.nodes[1].facts.replicas = []
        federation.changeReplicas(of: 0) {
            $0.leader = ""
            $0.voters = ["n0", "n1", "n2"]
        }
        #expect(federation.advice(.quorum, "eu").hasPrefix("bring back n3, n4 with"))
    }

    @Test("The steps of a restore read as a sentence") func restoreSteps() {
        let advice = SampleFederation(down: ["n0", "n1", "n2"]).advice(.quorum, "eu")
        #expect(advice.contains("permanently lost, start the holders with empty disks, run 'claviger node rejoin"))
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

    @Test("Voters that run and elect nobody are not recovered") func partition() {
        var split = SampleFederation()
        for index in 0..<3 { split.changeReplicas(of: index) { $0.leader = "" } }
        #expect(split.advice(.quorum, "eu").contains("do not recover"))
    }

    @Test("A fenced node is no voter, and keeps its disk while its placement has no majority") func fencedNodes() {
        var federation = SampleFederation()
        federation.nodes[2].facts.standing = .fenced("replaced")
        #expect(federation.complaints().prefix(2) == ["failure membership n2", "warning quorum eu"])
        #expect(federation.advice(.membership, "n2").contains("remove 'store'"))

        federation.nodes[1].silence = "refused"
        #expect(federation.complaints().contains("failure quorum eu"))
        let advice = federation.advice(.membership, "n2")
        #expect(advice.contains("'claviger node rejoin n2 --keep-stores', then 'claviger placement recover eu'"))
        #expect(!advice.contains("remove"))
    }

    @Test("A fenced node keeps its disk while its placement is being restored") func fencedDuringRestore() {
        var federation = SampleFederation()
        federation.nodes[2].facts.standing = .fenced("replaced")
        for index in 0..<2 { federation.nodes[index].facts.placements[0].restore = .loading }
        #expect(federation.advice(.membership, "n2").hasPrefix("keep its disk"))
    }

    @Test("A fenced disk is copied before its store is removed") func copyFirst() {
        var federation = SampleFederation()
        federation.nodes[2].facts.standing = .fenced("replaced")
        #expect(federation.advice(.membership, "n2").contains("copy its data directory to a safe place, remove"))
    }

    @Test("A disk from before a restore is not told to come back with its stores") func supersededDisk() {
        var federation = SampleFederation(down: ["n1"])
        federation.nodes[2].facts.standing = .fenced("fenced: n2 has a disk from before the federation was restored")
        #expect(!federation.findings().compactMap(\.advice).contains { $0.contains("--keep-stores") })
    }

    @Test("The only restored node keeps its disk when former disks turn it away") func displacedNode() {
        var federation = SampleFederation()
        federation.nodes[0].facts.standing = .turnedAway
        federation.changeReplicas(of: 0) { $0.generation = 1 }
        #expect(federation.advice(.history, "eu").hasPrefix("stop n1, n2"))
        #expect(federation.advice(.membership, "n0").hasPrefix("keep its disk"))
    }

    @Test("A silent node that a recovery gave up is told to take an empty disk") func givenUp() {
        var federation = SampleFederation(down: ["n1", "n2"])
        federation.changeReplicas(of: 0) {
            $0.leader = "n0"
            $0.voters = ["n0"]
        }
        #expect(federation.advice(.node, "n2").contains("empty one"))
        #expect(!SampleFederation(down: ["n2"]).advice(.node, "n2").contains("empty one"))
    }

    @Test("A later history that is not in service is a failure", arguments: [true, false])
    func laterHistory(hasRejoined: Bool) {
        func federation(lastTerm: UInt64) -> SampleFederation {
            var federation = SampleFederation()
            federation.changeReplicas(of: 2) {
                $0.isFenced = true
                $0.stopped = "fenced: this replica is kept for a recovery"
                $0.lastTerm = lastTerm
            }
            if !hasRejoined { federation.nodes[2].facts.standing = .fenced("replaced") }
            return federation
        }
        let divided = federation(lastTerm: 2_000_000)
        let advice = divided.findings().compactMap(\.advice).joined(separator: "\n")
        #expect(divided.complaints().contains("failure history eu"))
        #expect(divided.advice(.history, "eu").contains("'claviger node rejoin n2 --keep-stores'") == !hasRejoined)
        #expect(!advice.contains("remove 'store'"))
        #expect(!federation(lastTerm: 3).complaints().contains("failure history eu"))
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
}
