import FederationOperations
import KeyModel
import Raft
import Sovereignty
import Testing
import Topology

/// The nodes n1 to n3 are in the regions a to c, and vote in the directory.
@Suite("Steps to a topology with a placement in two regions")
struct TwoRegionStepsTests {
    private static let pair = "replicas: 2, regions: [a, b], newKeysWhileAlone: true"
    private static let failover = "placement eu: record that both regions have every write"

    private func topology(_ fields: String) throws -> FederationTopology {
        let text = """
            cluster: {name: steps}
            trustDomain: d
            operators: ["spiffe://d/operator/ann"]
            regions:
              a: {cloud: aws, jurisdictions: [EU]}
              b: {cloud: gcp, jurisdictions: [EU]}
              c: {cloud: azure, jurisdictions: [EU]}
            nodes:
              - {name: n1, number: 1, region: a, host: 10.0.0.1}
              - {name: n2, number: 2, region: b, host: 10.0.0.2}
              - {name: n3, number: 3, region: c, host: 10.0.0.3}
            directory: {voters: [n1, n2, n3]}
            placements:
              eu: {jurisdictions: [EU], \(fields)}
            """
        return try FederationTopology.parse(text, source: "steps")
    }

    /// A directory without placements, whose founders vote without being named.
    private func founded(level: UInt32 = FeatureLevel.twoRegions) throws -> DirectoryState {
        let file = try topology(Self.pair)
        let cluster = ClusterRecord(
            cluster: file.clusterID, operators: file.operators.map(\.uri), clock: 5, featureLevel: level)
        let nodes = file.nodes.map { node in
            DirectoryNode(
                name: node.name, number: node.number, incarnation: 1, region: node.region,
                storeID: [UInt8](repeating: 1, count: 16), sealingKey: [1], peerEndpoint: node.peerEndpoint,
                apiEndpoint: node.apiEndpoint)
        }
        let regions = file.regions.map { region in
            KeyModel.Region(name: region.name, cloud: region.cloud, jurisdictions: region.jurisdictions)
        }
        return DirectoryState(cluster: cluster, nodes: nodes, regions: regions)
    }

    /// The placement is on n1 and n2.
    private func running(_ mode: RegionMode) throws -> DirectoryState {
        var rule = KeyModel.Placement(name: try PlacementName("eu"), allowedJurisdictions: ["EU"], replicas: 2)
        rule.regions = ["a", "b"]
        rule.newKeysWhileAlone = true
        let voters = [ReplicaID(node: 1).rawValue, ReplicaID(node: 2).rawValue]
        var group = DirectoryGroup(id: 2, placement: rule.name, replicas: voters)
        group.regions = rule.regions
        group.witness = WitnessRecord(mode: mode, term: 4, bothTerm: 3, since: 1)
        var state = try founded()
        state.cluster?.voters = [1, 2, 3]
        state.placements = [rule]
        state.groups = [group]
        return state
    }

    private func plan(from state: DirectoryState, to fields: String, unreachable: [UInt16] = []) throws -> TopologySteps
    {
        var seen = TopologySteps.Observation(state: state, members: .init(numbers: [1, 2, 3], voters: [1, 2, 3]))
        seen.reports = [2: GroupReport(hasKeys: true)]
        seen.unreachable = unreachable
        let caller = TopologySteps.Caller(principal: "spiffe://d/operator/ann", repeats: true)
        return try TopologySteps(from: seen, to: try topology(fields), for: caller)
    }

    @Test func `the witness is named before the rule, and the plan ends with the failover`() throws {
        let expected = [
            "name the directory's voters, which are the witness", "store the rule of placement eu",
            "create the group of placement eu on n1, n2", Self.failover,
        ]
        let founding = try plan(from: founded(), to: Self.pair)
        #expect(founding.obstacles.isEmpty)
        #expect(founding.steps.map(\.text) == expected)
    }

    @Test func `two regions need their feature level`() throws {
        let early = try plan(from: founded(level: FeatureLevel.twoRegions - 1), to: Self.pair)
        #expect(early.obstacles.first?.hasSuffix("run `claviger federation upgrade`") == true)
    }

    @Test func `a plan waits for a failover that is about to come, and not for a region that is down`() throws {
        let recorded = try plan(from: running(.both), to: Self.pair)
        let expected = try plan(from: running(.noFailover), to: Self.pair)
        let alone = try plan(from: running(.alone("a")), to: Self.pair, unreachable: [2])
        #expect(recorded.lines.isEmpty && recorded.steps.isEmpty && recorded.unawaitedSteps.isEmpty)
        #expect(expected.steps.map(\.text) == [Self.failover])
        #expect(try plan(from: running(.alone("a")), to: Self.pair).steps.map(\.text) == [Self.failover])
        #expect(alone.steps.isEmpty && alone.unawaitedSteps == [Self.failover])
    }

    @Test func `the choice about new keys can change while one region is alone`() throws {
        let fields = "replicas: 2, regions: [a, b], newKeysWhileAlone: false"
        let change = try plan(from: running(.alone("a")), to: fields, unreachable: [2])
        #expect(change.lines == ["~ placements.eu.newKeysWhileAlone: true -> false"])
        #expect(change.steps.map(\.text) == ["store the rule of placement eu"])
    }

    @Test func `a new region and a conversion store the rule before they assign the voters`() throws {
        let other = try plan(from: running(.both), to: "replicas: 2, regions: [a, c], newKeysWhileAlone: true")
        let ordinary = try plan(from: running(.both), to: "replicas: 3")
        let replacement = other.steps.map(\.text)
        let conversion = ordinary.steps.map(\.text)
        #expect(Array(replacement.prefix(2)) == ["store the rule of placement eu", "assign placement eu to n1, n3"])
        #expect(Array(conversion.prefix(2)) == ["store the rule of placement eu", "assign placement eu to n1, n2, n3"])
        #expect(replacement.last == Self.failover && !conversion.contains(Self.failover))
    }
}
