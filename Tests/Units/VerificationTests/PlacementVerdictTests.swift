import Testing
import Topology
import Verification

@Suite("Where material is, judged")
struct PlacementVerdictTests {
    private typealias Evidence = PlacementEvidence

    private static let regions = [
        FederationTopology.Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"]),
        FederationTopology.Region(name: "eu-north", cloud: "azure", jurisdictions: ["EU"]),
        FederationTopology.Region(name: "eu-base", cloud: "aws", jurisdictions: ["EU", "US"]),
        FederationTopology.Region(name: "us-east", cloud: "aws", jurisdictions: ["US"]),
    ]

    private static func holding(_ placement: String, groups: [UInt64] = [2], epochs: [UInt32] = [1]) -> Evidence.Holding
    {
        Evidence.Holding(placement: placement, groups: groups, epochs: epochs)
    }

    private static func node(
        _ name: String, certified: String? = nil, answering: String? = nil, _ holdings: [Evidence.Holding]
    ) -> Evidence.Node {
        Evidence.Node(
            name: name, region: name,
            answer: Evidence.Answer(node: answering ?? name, certifiedRegion: certified ?? name, holdings: holdings))
    }

    private static func verdict(_ nodes: [Evidence.Node], holders: [String] = ["eu-west", "eu-north"])
        -> PlacementVerdict
    {
        PlacementVerdict(
            Evidence(
                regions: regions, rules: [.init(placement: "eu", jurisdictions: ["EU"], holders: holders)], nodes: nodes
            ))
    }

    @Test func `holders inside and others with nothing are clean`() {
        let verdict = Self.verdict([
            Self.node("eu-west", [Self.holding("eu")]), Self.node("eu-north", [Self.holding("eu")]),
            Self.node("us-east", []),
        ])
        #expect(verdict.isClean(allowingGaps: false))
        #expect(verdict.rows.map(\.node) == ["eu-west", "eu-north"])
        #expect(verdict.rows.allSatisfy { $0.standing == .holder })
    }

    @Test(arguments: [
        holding("eu"), holding("eu", groups: [], epochs: [7]), holding("eu", groups: [], epochs: []),
    ])
    func `a node outside that holds anything is a violation`(_ holding: PlacementEvidence.Holding) {
        let verdict = Self.verdict([Self.node("eu-west", [Self.holding("eu")]), Self.node("us-east", [holding])])
        #expect(!verdict.isClean(allowingGaps: true))
        #expect(verdict.rows.last?.standing == .outside)
        #expect(verdict.violations.count == 1)
    }

    @Test func `an epoch key that counts as wiped is a violation even at a holder`() {
        let rule = Evidence.Rule(
            placement: "eu", jurisdictions: ["EU"], holders: ["eu-west", "eu-north"], wipedThrough: 2)
        let nodes = [
            Self.node("eu-west", [Self.holding("eu", epochs: [3])]),
            Self.node("eu-north", [Self.holding("eu", epochs: [1, 2, 3])]),
        ]
        let violations = PlacementVerdict(Evidence(regions: Self.regions, rules: [rule], nodes: nodes)).violations
        #expect(violations.count == 1)
        #expect(violations.first?.hasPrefix("eu-north holds epoch keys of 'eu' that count as wiped (1, 2)") == true)
    }

    @Test func `a region that a foreign jurisdiction can lay hands on is outside`() {
        let verdict = Self.verdict([Self.node("eu-base", [Self.holding("eu")])])
        #expect(verdict.rows.first?.standing == .outside)
    }

    @Test func `a certificate of another region than the directory's is a violation, and the certificate counts`() {
        let verdict = Self.verdict([Self.node("eu-west", certified: "us-east", [Self.holding("eu")])])
        #expect(verdict.violations.count == 2)
        #expect(verdict.rows.first?.standing == .outside)
        #expect(verdict.rows.first?.region == "us-east")
    }

    @Test func `a certified region that nobody knows is outside of everything`() {
        let verdict = Self.verdict([Self.node("eu-west", certified: "atlantis", [Self.holding("eu")])])
        #expect(verdict.rows.first?.standing == .outside)
        #expect(!verdict.isClean(allowingGaps: true))
    }

    @Test func `a node that does not answer is a gap, which is clean only if gaps are allowed`() {
        let silent = Evidence.Node(name: "eu-north", region: "eu-north", answer: nil, silence: "unreachable")
        let verdict = Self.verdict([Self.node("eu-west", [Self.holding("eu")]), silent])
        #expect(verdict.gaps.count == 1)
        #expect(verdict.rows.last?.standing == .silent)
        #expect(!verdict.isClean(allowingGaps: false))
        #expect(verdict.isClean(allowingGaps: true))
    }

    @Test func `another node's answer, and a placement that nobody knows, are violations`() {
        #expect(!Self.verdict([Self.node("eu-west", answering: "us-east", [])]).isClean(allowingGaps: true))
        #expect(!Self.verdict([Self.node("eu-west", [Self.holding("moon")])]).isClean(allowingGaps: true))
    }

    @Test func `a listed holder outside is a violation before it holds anything`() {
        let verdict = Self.verdict([Self.node("us-east", [])], holders: ["us-east"])
        #expect(verdict.rows.first?.standing == .outside)
        #expect(!verdict.isClean(allowingGaps: true))
    }

    @Test func `a replica inside that is not listed, and a holder without material, are shown and clean`() {
        let verdict = Self.verdict(
            [Self.node("eu-west", [Self.holding("eu")]), Self.node("eu-north", [])], holders: ["eu-north"])
        #expect(verdict.rows.map(\.standing) == [.inside, .empty])
        #expect(verdict.isClean(allowingGaps: false))
    }
}
