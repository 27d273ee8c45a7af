import Addressing
import Administration
import Files
import ProgramSupport
import Sealing
package import Topology

/// Finds what would keep a node from starting with the files of a release, before any node has them.
package struct ReleaseCheck {
    /// Where the chart expects a node to listen. A port that is nil is not compared.
    package struct Ports: Sendable {
        package var peer: UInt16?
        package var api: UInt16?
        package var metrics: UInt16?
        package var http: UInt16?

        package init(peer: UInt16? = nil, api: UInt16? = nil, metrics: UInt16? = nil, http: UInt16? = nil) {
            self.peer = peer
            self.api = api
            self.metrics = metrics
            self.http = http
        }
    }

    private let nodes: [String]
    private let ports: Ports
    private let enrolledNames: [String]

    /// - Parameter enrolledNames: the SPIFFE URIs that the nodes ask the signer for.
    package init(nodes: [String], ports: Ports, enrolledNames: [String]) {
        self.nodes = nodes
        self.ports = ports
        self.enrolledNames = enrolledNames
    }

    /// Reads the files as the nodes will, and throws all problems in one error.
    ///
    /// - Parameters:
    ///   - formerPath: the topology that the nodes have now. One that is missing or faulty is not compared.
    ///   - sealsFolder: has a file `NODE.seals.yaml` for each node.
    package func run(topologyPath: String, formerPath: String?, sealsFolder: String?) throws {
        guard TextFile.exists(topologyPath) else {
            throw CommandFailure(
                "\(topologyPath): there is no topology; set the chart's value `topology`, or make the ConfigMap "
                    + "RELEASE-topology with the key topology.yaml")
        }
        let topology = try FederationTopology.load(from: topologyPath)
        for warning in topology.warnings { Console.complain("warning: \(warning)") }
        let former = formerPath.flatMap { try? FederationTopology.load(from: $0) }
        var found = problems(of: topology, replacing: former)
        if let sealsFolder { found += problems(ofSealsIn: sealsFolder, topology) }
        guard found.isEmpty else { throw CommandFailure(found.joined(separator: "\n")) }
    }

    /// Why the release's nodes could not run with a topology that is valid in itself.
    package func problems(of topology: FederationTopology, replacing former: FederationTopology?) -> [String] {
        var problems: [String] = []
        for name in nodes {
            guard let node = topology.node(named: name) else {
                problems.append("the topology has no node \(name): add it there, or take it out of `nodes`")
                continue
            }
            if HostKind(node.listen ?? node.host) != .unspecified {
                problems.append("node \(name) would not listen at its pod's address: give it `listen: 0.0.0.0`")
            }
            problems += mismatchedPorts(of: node)
            if let former { problems += Self.changedIdentity(of: node, in: topology, since: former) }
        }
        if let former, movesPorts(to: topology, from: former) {
            problems.append(
                "the topology changes the peer or API port of several nodes, whose Services would all change before "
                    + "their pods: undo that, or accept an outage with --no-hooks, and then delete the pods")
        }
        let known = topology.nodes.map { topology.identity(of: $0).uri }
        for name in enrolledNames where !known.contains(name) {
            problems.append(
                "no node of the topology is \(name): correct enrollment.trustDomain, or set the node's topologyRegion")
        }
        return problems
    }

    private func problems(ofSealsIn folder: String, _ topology: FederationTopology) -> [String] {
        nodes.compactMap(topology.node(named:)).compactMap { node in
            let jurisdictions = topology.region(named: node.region)?.jurisdictions ?? []
            do {
                _ = try SealDefinition.load(from: "\(folder)/\(node.name).seals.yaml", within: jurisdictions)
                return nil
            } catch {
                return "the seals of node \(node.name) cannot be used: \(error)"
            }
        }
    }

    /// Helm changes all Services at once, so two such nodes are cut off together.
    private func movesPorts(to topology: FederationTopology, from former: FederationTopology) -> Bool {
        nodes.count { name in
            guard let node = topology.node(named: name), let earlier = former.node(named: name) else { return false }
            return node.portsOfPod != earlier.portsOfPod
        } > 1
    }

    private func mismatchedPorts(of node: FederationTopology.Node) -> [String] {
        let pairs: [(name: String, chart: UInt16?, topology: UInt16?)] = [
            ("peer", ports.peer, node.portsOfPod.peer),
            ("api", ports.api, node.portsOfPod.api),
            ("metrics", ports.metrics, node.metricsPort),
            ("http", ports.http, node.httpPort),
        ]
        return pairs.compactMap { pair in
            guard let expected = pair.chart, expected != pair.topology else { return nil }
            let actual = pair.topology.map { "listens at the \(pair.name) port \($0)" } ?? "has no \(pair.name) port"
            let mapped = ["peer", "api"].contains(pair.name) ? ", or give the node listenPorts" : ""
            return "by the topology, node \(node.name) \(actual), but ports.\(pair.name) is \(expected): make them "
                + "equal\(mapped)"
        }
    }

    /// A node's store and certificate are bound to these, so a slip in one of them parses and still stops the node.
    private static func changedIdentity(
        of node: FederationTopology.Node, in topology: FederationTopology, since former: FederationTopology
    ) -> [String] {
        guard let earlier = former.node(named: node.name) else { return [] }
        var changes: [String] = []
        if topology.trustDomain != former.trustDomain { changes.append("trust domain") }
        if topology.clusterID != former.clusterID { changes.append("cluster") }
        if node.number != earlier.number { changes.append("number") }
        if node.region != earlier.region { changes.append("region") }
        guard !changes.isEmpty else { return [] }
        return [
            "the topology changes the \(changes.joined(separator: " and ")) of node \(node.name), which then cannot "
                + "use its volume: undo that, or if the present topology is the wrong one, delete the ConfigMap "
                + "RELEASE-topology first"
        ]
    }
}

extension FederationTopology.Node {
    fileprivate var portsOfPod: (peer: UInt16, api: UInt16) {
        (listenPorts?.peer ?? peerPort, listenPorts?.api ?? apiPort)
    }
}
