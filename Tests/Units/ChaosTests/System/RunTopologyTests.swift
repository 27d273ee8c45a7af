import Chaos
import TestSupport
import Testing
import Topology

@Suite("The topology of a run")
struct RunTopologyTests {
    private static func original() throws -> FederationTopology {
        try FederationTopology.load(from: "\(SourceTree.root)/topology/local.yaml")
    }

    @Test("In a network of its own each node has an address by its number and all have the same ports")
    func networked() throws {
        let scratch = try TemporaryFolder()
        let original = try Self.original()
        let path = try RunTopology.write(original, isNetworked: true, to: scratch.path)
        let written = try FederationTopology.load(from: path)
        #expect(written.nodes.map(\.host) == (1...6).map { "10.86.1.\($0)" })
        #expect(Set(written.nodes.map(\.peerPort)) == [7100])
        #expect(Set(written.nodes.map(\.apiPort)) == [7200])
        #expect(Set(written.nodes.map(\.metricsPort)) == [7300])
    }

    @Test("Nodes have an HTTP port only where it is asked for", arguments: [false, true], [false, true])
    func httpPorts(isNetworked: Bool, servesHTTP: Bool) throws {
        let scratch = try TemporaryFolder()
        let path = try RunTopology.write(
            Self.original(), isNetworked: isNetworked, servesHTTP: servesHTTP, to: scratch.path)
        let endpoints = Set(try FederationTopology.load(from: path).nodes.compactMap(\.httpEndpoint))
        #expect(endpoints.count == (servesHTTP ? 6 : 0))
    }

    @Test("Nothing else of the file changes")
    func rest() throws {
        let scratch = try TemporaryFolder()
        let original = try Self.original()
        let path = try RunTopology.write(original, isNetworked: false, to: scratch.path)
        let written = try FederationTopology.load(from: path)
        #expect(written.clusterID == original.clusterID)
        #expect(written.operators == original.operators)
        #expect(written.regions == original.regions)
        #expect(written.placements == original.placements)
        #expect(written.directoryVoters == original.directoryVoters)
        #expect(written.timing == original.timing)
        #expect(written.nodes.map(\.name) == original.nodes.map(\.name))
        #expect(written.nodes.map(\.number) == original.nodes.map(\.number))
        let ports = written.nodes.flatMap { [$0.peerPort, $0.apiPort, $0.metricsPort] }
        #expect(Set(ports).count == ports.count)
        #expect(written.nodes.allSatisfy { $0.host == "127.0.0.1" })
    }
}
