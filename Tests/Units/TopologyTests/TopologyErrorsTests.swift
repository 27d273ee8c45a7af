import Files
import Testing
import Topology

@Suite("Mistakes in a federation's file")
struct TopologyErrorsTests {
    /// One mistake made in the local federation, and the sentence that it gives. The sentence names the line, too: that
    /// of the change, or the one that has another text.
    struct Mistake: CustomTestStringConvertible, Sendable {
        let old: String
        let new: String
        let sentence: String
        let line: String?
        var testDescription: String { sentence }

        init(_ old: String, _ new: String, _ sentence: String, on line: String? = nil) {
            self.old = old
            self.new = new
            self.sentence = sentence
            self.line = line
        }

        func wholeSentence(about text: String, made original: String) -> String {
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            let before = original.split(separator: "\n", omittingEmptySubsequences: false)
            let index = lines.indices.first { index in
                line.map { lines[index].contains($0) }
                    ?? (!before.indices.contains(index) || before[index] != lines[index])
            }
            return "local.yaml: line \((index ?? -1) + 1): \(sentence)"
        }
    }

    static let euNorth = "eu-north: {cloud: azure, jurisdictions: [EU]}"
    static let euNorthNode =
        "  - {name: eu-north, number: 3, region: eu-north, host: 127.0.0.1, peerPort: 7103, apiPort: 7203, "
        + "metricsPort: 7303, httpPort: 7703}\n"
    static let nameRule =
        "is not a valid name: use 1 to 63 characters of a-z, 0-9 and -, and begin and end with a letter or digit"

    static let syntax: [Mistake] = [
        Mistake(
            "trustDomain: claviger.local", "trustDomian: claviger.local",
            "trustDomian: unknown field; did you mean 'trustDomain'? expected one of: cluster, trustDomain, "
                + "operators, clouds, regions, nodes, directory, placements, timing"),
        Mistake(
            "  name: local", "  name: local\n  nmae: x",
            "cluster.nmae: unknown field; did you mean 'name'? expected one of: name, id"),
        Mistake("  name: local", "  name: local\n  name: x", "duplicate field 'name'", on: "  name"),
        Mistake("  name: local", "  {}", "cluster: 'name' is missing", on: "cluster:"),
        Mistake("  name: local", "  name:", "cluster.name: is empty"),
        Mistake("  name: local", "  name: [local]", "cluster.name: expected a string"),
        Mistake("number: 1,", "number: 0,", "nodes[0].number: '0' is not a whole number from 1 to 65535"),
        Mistake("number: 1,", "number: 65536,", "nodes[0].number: '65536' is not a whole number from 1 to 65535"),
        Mistake(
            "maxStaleness: 60s}", "maxStaleness: 1 minute}",
            "placements.eu.maxStaleness: '1 minute' is not a duration; write it as 250ms, 10s, 5m or 24h"),
        Mistake("survive: region", "survive: zone", "placements.eu.survive: 'zone' is not 'cloud', 'region' or 'node'"),
        Mistake(
            "[aws, gcp, azure]", "[aws, gcp, azuer]",
            "regions.eu-north.cloud: 'azure' is not in clouds: aws, gcp, azuer", on: "eu-north: {cloud"),
        Mistake(
            "operators:\n  - spiffe://", "operators:\n  - https://",
            "operators[0]: 'https://claviger.local/operator/admin' does not begin with spiffe://"),
        Mistake(
            "[eu-west, eu-central]", "[eu-west, eu-west]",
            "placements.eu.leaderPreference[1]: 'eu-west' is listed twice"),
        Mistake(
            "  name: local", "  name: local\n  id: abc",
            "cluster.id: the federation's ID must have 32 hexadecimal digits"),
    ]

    static let names: [Mistake] = [
        Mistake("name: local", "name: Local", "cluster.name: 'Local' \(nameRule)"),
        Mistake(
            "trustDomain: claviger.local", "trustDomain: Claviger",
            "trustDomain: 'Claviger' is not a valid trust domain: use only a-z, 0-9, '.', '-' and '_'"),
        Mistake(
            "spiffe://claviger.local/operator/admin", "spiffe://elsewhere/operator/admin",
            "operators[0]: spiffe://elsewhere/operator/admin is not in the trust domain claviger.local"),
        Mistake(
            "local/operator/admin", "local/region/eu-west/node/eu-west",
            "operators[0]: spiffe://claviger.local/region/eu-west/node/eu-west is the identity of a node, "
                + "not of a person"),
        Mistake("name: eu-central, number", "name: eu-west, number", "nodes[1].name: another node is named 'eu-west'"),
        Mistake("number: 2,", "number: 1,", "nodes[1].number: 1 is already the number of 'eu-west'"),
        Mistake("region: eu-west,", "region: eu-wset,", "nodes[0].region: there is no region 'eu-wset'"),
        Mistake("host: 127.0.0.1", "host: a b", "nodes[0].host: 'a b' is not a host name or address"),
        Mistake(
            "host: 127.0.0.1", "host: 0.0.0.0",
            "nodes[0].host: other nodes cannot connect to '0.0.0.0'; specify the address at which they reach the node, "
                + "and move this one to 'listen'"),
        Mistake(
            "host: 127.0.0.1", "host: '::', listen: '::1'",
            "nodes[0].host: other nodes cannot connect to '::'; specify the address at which they reach the node, and "
                + "move this one to 'listen'"),
        Mistake(
            "host: 127.0.0.1", "host: ff02::1",
            "nodes[0].host: 'ff02::1' is a multicast or broadcast address, not the address of a node"),
        Mistake(
            "host: 127.0.0.1", "host: 127.0.0.1, listen: 224.0.0.1",
            "nodes[0].listen: '224.0.0.1' is a multicast or broadcast address, not the address of a node"),
        Mistake(
            "apiPort: 7202", "apiPort: 7101",
            "nodes[1].apiPort: port 7101 of 127.0.0.1 is already used by nodes[0].peerPort"),
        Mistake(
            "[eu-west, eu-central, eu-north, us-east, us-central]", "[eu-west, eu-central]",
            "directory.voters: there are 2 voters, but their number must be odd"),
        Mistake(
            "[eu-west, eu-central, eu-north, us-east, us-central]", "[mars]",
            "directory.voters[0]: there is no node 'mars'"),
        Mistake(
            "region: eu-central,", "region: eu-west,",
            "directory.voters[1]: 'eu-central' is in region 'eu-west', and so is 'eu-west'; put the voters in "
                + "different regions",
            on: "  voters:"),
        Mistake(
            "placements:", "timing: {election: 200ms}\nplacements:",
            "timing.election: 200ms is not in the range from three heartbeats to 10m; ten heartbeats are usual"),
    ]

    static let placements: [Mistake] = [
        Mistake(
            euNorth, "eu-north: {cloud: azure, jurisdictions: [NO]}",
            "placements.eu.replicas: 3 replicas cannot be placed: only 2 regions are in EU", on: "  eu: {"),
        Mistake(
            "jurisdictions: [EU], replicas: 3", "jurisdictions: [EU, US], replicas: 4",
            "placements.eu.replicas: 4 is neither 3 nor 5, nor 2 or 6 in two regions"),
        Mistake(
            "replicas: 3, leaderPreference: [eu-west, eu-central], survive: region",
            "replicas: 5, leaderPreference: [eu-west, eu-central], survive: node",
            "placements.eu.replicas: 5 replicas cannot be placed: only 3 nodes are in EU"),
        Mistake(
            "replicas: 3, leaderPreference: [eu-west, eu-central]", "replicas: 3, leaderPreference: [us-east]",
            "placements.eu.leaderPreference[0]: 'us-east' is not in EU"),
        Mistake("[EU], replicas", "[], replicas", "placements.eu.jurisdictions: at least one jurisdiction is required"),
        Mistake(
            "[EU], replicas", "[eu], replicas",
            "placements.eu.jurisdictions[0]: 'eu' is not a valid jurisdiction: use A-Z, 0-9 and -, as in EU or US-CA"),
        Mistake("[EU], replicas", "[EU, CH], replicas", "placements.eu.jurisdictions[1]: no region is in CH"),
        Mistake(
            "maxStaleness: 60s}", "maxStaleness: 4s}", "placements.eu.maxStaleness: 4s is not in the range 5s to 24h"),
        Mistake(
            "maxStaleness: 60s}", "maxStaleness: 25h}",
            "placements.eu.maxStaleness: 25h is not in the range 5s to "
                + "24h"),
        Mistake(
            "maxStaleness: 60s}", "maxStaleness: 60s, servePlaintextAt: [US]}",
            "placements.eu.servePlaintextAt[0]: no region that may hold the keys (EU) is in US"),
        Mistake("  eu: {", "  EU: {", "placements.EU: 'EU' \(nameRule)"),
    ]

    @Test(arguments: syntax + names + placements)
    func `each mistake gives one sentence with the path of the value`(_ mistake: Mistake) throws {
        let text = try LocalTopology.text(replacing: mistake.old, with: mistake.new)
        let error = #expect(throws: LocatedError.self) { try FederationTopology.parse(text, source: "local.yaml") }
        #expect(error?.description == mistake.wholeSentence(about: text, made: try LocalTopology.text()))
    }

    @Test func `a region without a node cannot take a replica`() throws {
        let text = try LocalTopology.text(replacing: Self.euNorthNode, with: "")
            .split(separator: "\n").filter { !$0.contains("voters") && !$0.hasPrefix("directory") }
            .joined(separator: "\n")
        let error = #expect(throws: LocatedError.self) { try FederationTopology.parse(text, source: "t") }
        #expect(
            error?.description
                == "t: line 22: placements.eu.replicas: 3 replicas cannot be placed: only 2 of the regions in EU "
                + "have a node")
    }

    @Test(arguments: ["cluster: [", "a: b: c", "\t- x", ""])
    func `text that is no YAML gives its line`(_ text: String) {
        let error = #expect(throws: LocatedError.self) { try FederationTopology.parse(text, source: "t") }
        #expect(error?.place.hasPrefix("t") == true)
        #expect(error?.problem.isEmpty == false)
    }

    @Test func `aliases that multiply are refused, not expanded`() {
        var text = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n"
        for level in 1...20 {
            let items = Array(repeating: "*a\(level - 1)", count: 9).joined(separator: ", ")
            text += "a\(level): &a\(level) [\(items)]\n"
        }
        #expect(throws: LocatedError.self) { try FederationTopology.parse(text, source: "t") }
    }
}
