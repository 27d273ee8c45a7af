import Files
import Testing
import Topology

@Suite("Non-voters in a topology")
struct NonVoterRuleTests {
    /// Nodes n1 to n3 are in the regions a to c, n4 to n21 are in d, and n22 is outside the EU.
    private func topology(_ fields: String) throws(LocatedError) -> FederationTopology {
        let regions = ["a", "b", "c"] + [String](repeating: "d", count: 18) + ["us"]
        let nodes = regions.enumerated().map { offset, region in
            "  - {name: n\(offset + 1), number: \(offset + 1), region: \(region), host: 10.0.0.\(offset + 1)}"
        }
        let text = """
            cluster: {name: rules}
            trustDomain: d
            operators: ["spiffe://d/operator/ann"]
            regions:
              a: {cloud: aws, jurisdictions: [EU]}
              b: {cloud: aws, jurisdictions: [EU]}
              c: {cloud: aws, jurisdictions: [EU]}
              d: {cloud: aws, jurisdictions: [EU]}
              us: {cloud: aws, jurisdictions: [US]}
            nodes:
            \(nodes.joined(separator: "\n"))
            placements:
              eu: {jurisdictions: [EU], \(fields)}
            """
        return try FederationTopology.parse(text, source: "rules")
    }

    @Test func `a non-voter is not chosen to vote, even if it votes now`() throws {
        let file = try topology("nonVoters: [n1, n4]")
        let voters = file.replicas(of: file.placements[0], keeping: ["n1", "n2", "n3"]).map(\.name)
        #expect(voters == ["n2", "n3", "n5"])
    }

    @Test func `the list is written as it was read`() throws {
        let file = try topology("nonVoters: [n5, n4]")
        let again = try FederationTopology.parse(file.text, source: "again")
        #expect(again.placements[0].nonVoters == ["n5", "n4"])
    }

    static let seventeen = (4...20).map { "n\($0)" }.joined(separator: ", ")
    static let mistakes: [(fields: String, ending: String)] = [
        ("nonVoters: [n99]", "there is no node 'n99'"),
        ("nonVoters: [n4, n4]", "'n4' is listed twice"),
        ("nonVoters: [n22]", "'n22' is in region 'us', which is not in EU"),
        ("regions: [a, b, c], nonVoters: [n4]", "'n4' is in region 'd', which is not among the placement's regions"),
        ("nonVoters: [\(seventeen)]", "there are 17 nodes, and the limit is 16"),
        ("nonVoters: [n1, n2]", "(the nodes in nonVoters do not count)"),
    ]

    @Test(arguments: mistakes)
    func `a mistake is refused with its cause`(fields: String, ending: String) {
        let error = #expect(throws: LocatedError.self) { try topology(fields) }
        #expect(error?.description.hasSuffix(ending) == true, "\(String(describing: error))")
    }
}
