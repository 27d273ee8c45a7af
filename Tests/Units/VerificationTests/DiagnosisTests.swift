import Files
import Sovereignty
import Testing
import Verification

@Suite struct DiagnosisTests {
    private static let day: Int64 = 86_400_000

    private func health(_ regions: [String] = ["a", "b", "c"], down: Set<String> = [], cloud: String? = nil)
        -> SampleFederation
    {
        SampleFederation(regions, down: down, cloud: cloud)
    }

    private func complaints(_ health: SampleFederation, without: [String] = []) -> [String] {
        #expect(health.findings(without: without).allSatisfy { ($0.severity == .ok) == ($0.advice ?? "").isEmpty })
        return health.complaints(without: without)
    }

    private func complaints(_ change: (inout FederationHealth.Node) -> Void) -> [String] {
        var health = health()
        change(&health.nodes[0])
        return complaints(health)
    }

    @Test("With one of three down, each other region is one too many") func margins() {
        #expect(complaints(health()).isEmpty)
        #expect(
            complaints(health(down: ["n0"])) == [
                "failure node n0", "warning quorum eu", "warning loss region b", "warning loss region c",
            ])
        #expect(complaints(health(down: ["n0", "n1"])) == ["failure node n0", "failure node n1", "failure quorum eu"])
    }

    @Test("A remnant is a failure unless the placement is known to have all of it") func remnants() {
        let standings: [RemnantFacts.Standing] = [
            .notCompared, .source(keyVersions: 1, secretVersions: 0), .unreadable, .awaitsFullStrength,
        ]
        let found = standings.map { standing in
            complaints { $0.facts.remnants = [RemnantFacts(of: "eu", in: "remnants/eu/1", standing: standing)] }
        }
        #expect(found == ["failure", "failure", "failure", "warning"].map { ["\($0) remnant n0"] })
    }

    @Test("Of five in three regions, only a region with two working voters is too many") func five() {
        let found = complaints(health(["a", "a", "b", "b", "c"], down: ["n0"]))
        #expect(found == ["failure node n0", "warning quorum eu", "warning loss region b"])
    }

    @Test("Voters that contradict `survive: cloud` are a warning, also those of the directory") func cloudGoal() {
        var federation = SampleFederation(cloud: "aws", withDirectory: true)
        federation.groups[1] = FederationHealth.Group(id: 2, placement: "eu", holders: [], survive: .cloud)
        #expect(complaints(federation) == ["warning loss cloud aws", "warning loss cloud aws"])
        #expect(federation.advice(.loss, "cloud aws").contains("directory.voters"))
    }

    @Test("What the topology does not survive is a note, and a failure for who plans it") func design() {
        #expect(complaints(health(["a", "a", "a"])) == ["note loss region a"])
        #expect(complaints(health(cloud: "aws")) == ["note loss cloud aws"])
        #expect(complaints(health(), without: ["a"]).isEmpty)
        #expect(complaints(health(), without: ["a", "b"]) == ["failure loss a + b"])
    }

    @Test("The clock that differs from most is blamed, and a slow answer is not") func clocks() {
        func judged(_ clocks: [Int64], answered: Int64 = 10) -> [String] {
            var health = health()
            for index in clocks.indices {
                health.nodes[index].clock = .init(clocks[index], asked: 0, answered: answered)
            }
            return complaints(health)
        }
        #expect(judged([5, 5, -1500]) == ["warning clock n2"])
        #expect(judged([5, 5, 2500], answered: 2600).isEmpty)
        #expect(judged([9000, 9010, 8990]) == ["warning clock this host"])
        #expect(judged([9000, 9010, 5]) == ["warning clock this host", "warning clock n2"])
        #expect(judged([.min, 5, .max]) == ["warning clock n0", "warning clock n2"])
    }

    @Test("Disks fail where the node refuses, and warn before") func disks() {
        #expect(complaints { $0.facts.host?.store?.free = 10 << 30 } == [])
        #expect(complaints { $0.facts.host?.store?.free = 512 << 20 } == ["warning disk n0"])
        #expect(complaints { $0.facts.host?.store?.free = 511 << 20 } == ["failure disk n0"])
        #expect(complaints { $0.facts.host?.audit?.free = 64 << 20 } == ["warning disk n0"])
        #expect(complaints { $0.facts.host?.audit?.free = 63 << 20 } == ["failure disk n0"])
        #expect(complaints { $0.facts.host?.audit = nil } == ["warning disk n0"])
        #expect(complaints { $0.facts.host?.isAuditBesideStore = true } == ["note disk n0"])
    }

    @Test("Limits that are low or nearly reached are warned of") func limits() {
        #expect(complaints { $0.facts.host?.descriptorLimit = 1024 } == ["warning limits n0"])
        #expect(complaints { $0.facts.host?.openDescriptors = 14_000 } == ["warning limits n0"])
        #expect(complaints { $0.facts.host?.lockLimit = 65_536 } == ["warning limits n0"])
        #expect(complaints { $0.facts.host?.descriptorLimit = .max } == [])
    }

    @Test("Certificates are warned of a week before their end, authorities a quarter of a year") func certificates() {
        #expect(complaints { $0.facts.certificateEnds = 7 * Self.day }.isEmpty)
        #expect(complaints { $0.facts.certificateEnds = 6 * Self.day } == ["warning certificate n0"])
        #expect(complaints { $0.facts.certificateEnds = .min } == ["failure certificate n0"])
        var diagnosis = Diagnosis()
        for days: Int64 in [90, 89, -1] {
            diagnosis.examine(certificateEnd: days * Self.day, isAuthority: true, of: "ca", now: 0)
        }
        #expect(diagnosis.findings.map(\.severity) == [.ok, .warning, .warning])
    }

    @Test("A program that does not know the federation's level is a failure") func outdated() {
        var upgraded = health()
        for index in 1..<3 { upgraded.nodes[index].highestLevel = 2 }
        upgraded.featureLevel = 2
        #expect(complaints(upgraded) == ["failure version n0"])
    }

    @Test("Older programs and an unfinished upgrade are notes") func versions() {
        var older = health()
        older.older = ["n0"]
        #expect(complaints(older) == ["note version n0"])
        older.older = ["n0", "n1", "n2"]
        #expect(complaints(older).suffix(2) == ["note serving eu", "note backup eu"])
        #expect(complaints { $0.version = "0.1.0" } == ["note version federation"])
        #expect(complaints { $0.highestLevel = 2 }.isEmpty)
        var health = health()
        for index in 0..<3 { health.nodes[index].highestLevel = 2 }
        #expect(complaints(health) == ["note version federation"])
    }
}
