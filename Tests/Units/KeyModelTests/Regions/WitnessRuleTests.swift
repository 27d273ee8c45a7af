import KeyModel
import Sovereignty
import Testing

@Suite("What the directory requires of a placement in two regions")
struct WitnessRuleTests {
    private typealias Site = WitnessFixture

    @Test func `the rule and the commands need their feature level, and the rule needs named voters`() {
        var site = Site()
        site.play([
            (.raiseFeatureLevel(FeatureLevel.twoRegions - 1), nil), (.putPlacement(Site.rule()), .upgradeNotFinished),
            (Site.both(3), .upgradeNotFinished), (Site.upgrade, nil),
            (.putPlacement(Site.rule()), .witnessVotersUnnamed), (.setVoters([1, 2, 3]), nil),
            (.putPlacement(Site.rule()), nil), (Site.both(3), .noSuchGroup),
        ])
    }

    @Test func `the directory keeps a majority without either region, before the rule and after it`() {
        var site = Site()
        site.play([
            (Site.upgrade, nil), (.setVoters([1, 3, 4]), nil), (.putPlacement(Site.rule()), .witnessNotApart),
            (.setVoters([3]), nil), (.putPlacement(Site.rule()), nil), (.setVoters([2, 3, 5]), .witnessNotApart),
            (.setVoters([1]), .witnessNotApart), (.setVoters([1, 2, 3, 4, 5]), nil),
        ])
    }

    @Test func `only the goal of a cloud keeps the regions and the witness in different clouds`() {
        let acrossClouds = DirectoryCommand.Body.putPlacement(Site.rule(survive: .cloud))
        var site = Site.withGroup()
        site.play([
            (.putRegion(Site.region("b", in: "aws")), nil), (acrossClouds, .regionsInOneCloud),
            (.putRegion(Site.region("b", in: "ovh")), nil), (acrossClouds, .witnessNotApart),
            (.putRegion(Site.region("b", in: "gcp")), nil), (acrossClouds, nil),
            (.putRegion(Site.region("b", in: "aws")), .cloudChangeRefused),
            (.putRegion(Site.region("b", in: "ovh")), .cloudChangeRefused), (Site.move(to: 2, 4), nil),
        ])
    }

    @Test func `each region has half of the voters`() {
        var site = Site()
        site.play([
            (Site.upgrade, nil), (.setVoters([1, 2, 3]), nil), (.putPlacement(Site.rule()), nil),
            (Site.found(on: 1, 4), .regionsNotBalanced), (Site.found(on: 1, 6), .regionsNotBalanced),
            (Site.found(on: 1, 2), nil), (Site.move(to: 1), .regionsNotBalanced),
            (Site.move(to: 1, 2, 4, 5), .regionsNotBalanced), (Site.move(to: 4, 5), nil),
        ])
    }

    @Test func `a rule names exactly two regions, each of which can serve by itself`() {
        let places = ["a", "a", "a", "b", "b", "w"]
        let nodes = places.indices.map { PlacementCandidate(node: "n\($0)", region: places[$0]) }
        var abroad = Placement(
            name: KeyFixture.eu, allowedJurisdictions: ["EU", "US"], replicas: 2, servePlaintextAt: ["EU"])
        abroad.regions = ["a", "w"]
        let rows: [(rule: Placement, reason: Refusal.Reason?)] = [
            (Site.rule(), nil), (Site.rule(in: ["a"]), .unsupportedReplicaCount),
            (Site.rule(in: ["a", "a"]), .unsupportedReplicaCount), (Site.rule(replicas: 4), .unsupportedReplicaCount),
            (Site.rule(in: ["a", "mars"]), .regionCannotServeAlone), (abroad, .regionCannotServeAlone),
            (Site.rule(in: ["a", "c"]), .regionLacksNodes),
        ]
        for (rule, reason) in rows {
            let problems = rule.problems(regions: Site.regions, nodes: nodes)
            #expect(problems.first?.reason == reason, "\(rule)")
        }
    }
}
