import Files
import Testing
import Topology

@Suite("Placements in two regions in a topology")
struct TwoRegionRuleTests {
    /// A placement's fields, and a part of the sentence that refuses them.
    struct Mistake: Sendable, CustomTestStringConvertible {
        let fields: String
        let words: String
        let voters: String
        var testDescription: String { words }

        init(_ fields: String, _ words: String, voters: String = TwoRegionRuleTests.spread) {
            self.fields = fields
            self.words = words
            self.voters = voters
        }
    }

    static let spread = "zurich-1, geneva-1, paris-1"
    private static let pair = "replicas: 2, regions: [zurich, geneva], newKeysWhileAlone: true"

    /// Zurich and Geneva have four nodes each, and the others one. Zurich, Bern and Milan share a cloud.
    private func topology(_ fields: String, voters: String = TwoRegionRuleTests.spread) throws(LocatedError)
        -> FederationTopology
    {
        let sizes: [(region: String, count: Int)] = [
            ("zurich", 4), ("geneva", 4), ("bern", 1), ("paris", 1), ("milan", 1),
        ]
        var nodes: [String] = []
        for (region, count) in sizes {
            for place in 1...count {
                let number = nodes.count + 1
                nodes.append(
                    "  - {name: \(region)-\(place), number: \(number), region: \(region), host: 10.0.0.\(number)}")
            }
        }
        let text = """
            cluster: {name: rules}
            trustDomain: d
            operators: ["spiffe://d/operator/ann"]
            regions:
              zurich: {cloud: aws, jurisdictions: [CH]}
              geneva: {cloud: azure, jurisdictions: [CH]}
              bern: {cloud: aws, jurisdictions: [CH]}
              paris: {cloud: gcp, jurisdictions: [EU]}
              milan: {cloud: aws, jurisdictions: [EU]}
            nodes:
            \(nodes.joined(separator: "\n"))
            directory: {voters: [\(voters)]}
            placements:
              ch: {jurisdictions: [\(fields.contains("paris") ? "CH, EU" : "CH")], \(fields)}
            """
        return try FederationTopology.parse(text, source: "rules")
    }

    @Test func `each region gets half of the voters, whoever should lead or holds the placement now`() throws {
        let six = try topology(
            "replicas: 6, regions: [zurich, geneva], leaderPreference: [zurich], newKeysWhileAlone: false")
        let rule = six.placements[0]
        let lopsided = ["zurich-1", "zurich-2", "zurich-3", "zurich-4", "geneva-3", "geneva-4"]
        let chosen = six.replicas(of: rule).map(\.name).sorted()
        let kept = six.replicas(of: rule, keeping: lopsided).map(\.name).sorted()
        #expect(chosen == ["geneva-1", "geneva-2", "geneva-3", "zurich-1", "zurich-2", "zurich-3"])
        #expect(kept == ["geneva-1", "geneva-3", "geneva-4", "zurich-1", "zurich-2", "zurich-3"])
        #expect(six.isMet(rule, by: kept))
        #expect(!six.isMet(rule, by: lopsided))
    }

    @Test(arguments: [true, false])
    func `the choice about new keys is written as it was read`(choice: Bool) throws {
        let file = try topology("replicas: 2, regions: [zurich, geneva], newKeysWhileAlone: \(choice)")
        let again = try FederationTopology.parse(file.text, source: "again")
        #expect(again == file)
        #expect(again.placements[0].newKeysWhileAlone == choice)
    }

    @Test func `the text of an ordinary placement has no field that earlier releases refuse`() throws {
        let text = try topology("replicas: 3").text
        #expect(!text.contains("newKeysWhileAlone"))
    }

    @Test func `the limits themselves are accepted, and clouds count only for their goal`() throws {
        _ = try topology("\(Self.pair), maxStaleness: 15s, survive: cloud, servePlaintextAt: [CH]")
        _ = try topology("replicas: 2, regions: [zurich, bern], newKeysWhileAlone: true")
        _ = try topology(Self.pair, voters: "zurich-1, geneva-1, milan-1")
        _ = try topology(Self.pair, voters: "paris-1")
    }

    static let mistakes: [Mistake] = [
        Mistake("replicas: 4, regions: [zurich, geneva]", "replicas: 4 is neither 3 nor 5, nor 2 or 6 in two regions"),
        Mistake("replicas: 2, newKeysWhileAlone: true", "regions: 2 replicas are for exactly two regions"),
        Mistake(
            "replicas: 6, regions: [zurich, geneva, bern], newKeysWhileAlone: true",
            "regions: 6 replicas are for exactly two regions"),
        Mistake("replicas: 2, regions: [zurich, zurich], newKeysWhileAlone: true", "'zurich' is listed twice"),
        Mistake("replicas: 2, regions: [zurich, geneva]", "newKeysWhileAlone: choose what happens"),
        Mistake("replicas: 3, newKeysWhileAlone: false", "newKeysWhileAlone: this is only for 2 or 6 replicas"),
        Mistake("\(pair), maxStaleness: 14s", "maxStaleness: with two regions it must be at least 15s"),
        Mistake(
            "replicas: 2, regions: [zurich, paris], newKeysWhileAlone: true, servePlaintextAt: [CH]",
            "servePlaintextAt: region 'paris' may be all that is left"),
        Mistake(
            "replicas: 2, regions: [zurich, bern], newKeysWhileAlone: true, survive: cloud",
            "survive: both regions are in the cloud 'aws'"),
        Mistake(
            "replicas: 6, regions: [zurich, bern], newKeysWhileAlone: true",
            "each region needs 3 nodes, but 'zurich' has 4 and 'bern' has 1"),
        Mistake(
            "\(pair), nonVoters: [geneva-1, geneva-2, geneva-3, geneva-4]",
            "each region needs 1 node, but 'zurich' has 4 and 'geneva' has 0"),
        Mistake(pair, "no majority without the region 'geneva'", voters: "geneva-1"),
        Mistake(pair, "no majority without the region 'zurich'", voters: "zurich-1"),
        Mistake(
            "\(pair), survive: cloud", "no majority without the cloud 'aws'", voters: "zurich-1, geneva-1, milan-1"),
    ]

    @Test(arguments: mistakes)
    func `a mistake is refused with its cause`(mistake: Mistake) {
        let error = #expect(throws: LocatedError.self) { try topology(mistake.fields, voters: mistake.voters) }
        #expect(error?.description.contains(mistake.words) == true, "\(String(describing: error))")
    }
}
