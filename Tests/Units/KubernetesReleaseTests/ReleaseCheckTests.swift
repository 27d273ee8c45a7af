import KubernetesRelease
import Testing
import Topology

@Suite("The hooks before an upgrade")
struct ReleaseCheckTests {
    private static let text = """
        cluster: {name: shop}
        trustDomain: keys.example
        operators: [spiffe://keys.example/operator/ann]
        regions:
          west: {cloud: aws, jurisdictions: [EU]}
          north: {cloud: gcp, jurisdictions: [EU]}
          south: {cloud: azure, jurisdictions: [EU]}
        placements:
          eu: {jurisdictions: [EU]}
        nodes:
          - {name: a, number: 1, region: west, host: a.example, listen: 0.0.0.0, httpPort: 7701}
          - {name: b, number: 2, region: north, host: b.example}
          - {name: c, number: 3, region: south, host: c.example}
        """

    @Test(
        arguments: [
            ("b.example", "other.example", []),
            ("httpPort", "peerPort: 30101, listenPorts: {peer: 7101, api: 7201}, httpPort", []),
            ("httpPort", "peerPort: 30101, httpPort", ["listens at the peer port 30101, but ports.peer is 7101"]),
            ("httpPort", "metricsPort: 9000, httpPort", ["listens at the metrics port 9000"]),
            ("0.0.0.0", "'::'", []),
            ("0.0.0.0", "127.0.0.1", ["would not listen at its pod's address"]),
            ("listen: 0.0.0.0, ", "", ["would not listen at its pod's address"]),
            (", httpPort: 7701", "", ["has no http port"]),
            ("name: a,", "name: d,", ["the topology has no node a", "no node of the topology is"]),
            ("name: shop", "name: shpo", ["changes the cluster of node a"]),
            ("number: 1", "number: 4", ["changes the number of node a"]),
            ("west", "east", ["changes the region of node a", "no node of the topology is"]),
            ("keys.example", "key.example", ["changes the trust domain and cluster", "no node of the topology is"]),
        ] as [(String, String, [String])])
    func topology(written: String, replacement: String, expected: [String]) throws {
        let check = ReleaseCheck(
            nodes: ["a"], ports: .init(peer: 7101, api: 7201, metrics: 7301, http: 7701),
            enrolledNames: ["spiffe://keys.example/region/west/node/a"])
        let former = try FederationTopology.parse(Self.text, source: "former")
        let changed = try FederationTopology.parse(Self.text.replacing(written, with: replacement), source: "new")
        let problems = check.problems(of: changed, replacing: former)
        #expect(problems.count == expected.count)
        for (problem, words) in zip(problems, expected) { #expect(problem.contains(words)) }
    }

    @Test(arguments: [["a"], ["a", "b"]], ["peerPort", "apiPort"])
    func `only one node of a release may change a port`(nodes: [String], port: String) throws {
        let text = Self.text.replacing("b.example", with: "b.example, listen: 0.0.0.0")
        let former = try FederationTopology.parse(text, source: "former")
        let changed = try FederationTopology.parse(
            text.replacing("host:", with: "\(port): 7102, host:"), source: "new")
        let check = ReleaseCheck(nodes: nodes, ports: .init(), enrolledNames: [])
        #expect(check.problems(of: changed, replacing: former).count == nodes.count - 1)
    }

    @Test(
        arguments: [
            (201, false, .created), (409, false, .kept), (409, true, .kept), (201, true, .lost), (403, false, nil),
        ] as [(UInt, Bool, PassphraseSecrets.Outcome?)])
    func passphrase(code: UInt, hasVolume: Bool, outcome: PassphraseSecrets.Outcome?) {
        #expect(PassphraseSecrets.Outcome(code: code, hasVolume: hasVolume) == outcome)
    }
}
