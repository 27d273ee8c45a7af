package import FederationHarness
import Files
import LocalDeployment
import TestSupport
package import Topology

/// A federation's topology as a run plays it: the file's, on the addresses of a network of our own, or on free ports of
/// this machine.
package enum RunTopology {
    private static let file = "topology.yaml"

    /// Writes the topology into the folder. Returns its path.
    package static func write(
        _ original: FederationTopology, isNetworked: Bool, servesHTTP: Bool = false, to folder: String
    ) throws -> String {
        let span = servesHTTP ? 3 * original.nodes.count : 0
        let nodes = isNetworked ? try networked(original.nodes) : try onLoopback(original.nodes, spare: span)
        var rewritten = try original.with(nodes: nodes)
        if servesHTTP { rewritten = try rewritten.withHTTPPorts(aboveMetrics: UInt16(span)) }
        let path = "\(folder)/\(file)"
        try PrivateFile.write(rewritten.text, to: path, replacing: true)
        guard try FederationTopology.load(from: path) == rewritten else {
            throw TestFailure(path, "does not read as what was written")
        }
        return path
    }

    private static func networked(
        _ nodes: [FederationTopology.Node]
    ) throws(TestFailure) -> [FederationTopology.Node] {
        try nodes.map { (node) throws(TestFailure) in
            let host = try SiteNetwork.address(ofNode: node.number)
            return node.at(host, peerPort: 7100, apiPort: 7200, metricsPort: 7300)
        }
    }

    /// The first block of free ports below those that the system gives to clients. It ends with `spare` unused ones.
    static func onLoopback(
        _ nodes: [FederationTopology.Node], spare: Int = 0
    ) throws(TestFailure) -> [FederationTopology.Node] {
        let host = "127.0.0.1"
        let count = 3 * nodes.count + spare
        for first in stride(from: 17_000, to: 32_000 - count, by: PortBlocks.size) {
            let isFree = (0..<count).allSatisfy { LoopbackProbe.isFree(host: host, port: UInt16(first + $0)) }
            guard isFree, PortBlocks.claim(first..<first + count) else { continue }
            return nodes.enumerated().map { (index, node) in
                let port = UInt16(first + 3 * index)
                return node.at(host, peerPort: port, apiPort: port + 1, metricsPort: port + 2)
            }
        }
        throw TestFailure(host, "no block of \(count) free ports was found")
    }
}

extension FederationTopology {
    /// The same federation on other nodes, or with other placements.
    func with(
        regions: [Region]? = nil, nodes: [Node]? = nil, voters: [String]? = nil, placements: [Placement]? = nil
    ) throws(LocatedError) -> FederationTopology {
        try FederationTopology(
            clusterName: clusterName, clusterID: clusterID, trustDomain: trustDomain, operators: operators,
            regions: regions ?? self.regions, nodes: nodes ?? self.nodes, directoryVoters: voters ?? directoryVoters,
            placements: placements ?? self.placements, timing: timing, source: clusterName)
    }

    /// The topology after a change. Throws if that is not valid.
    ///
    /// - Parameter address: gives a node that needs it a new host or new ports.
    package func after(
        _ change: FederationChange, address: (Node, FederationChange.AddressPart) throws -> Node = { node, _ in node }
    ) throws -> FederationTopology {
        // The checks after a change take every holder for a voter.
        guard placements.allSatisfy(\.nonVoters.isEmpty) else {
            throw TestFailure("a scenario with non-voters accepts no changes")
        }
        switch change {
        case .resize(let name, let replicas):
            return try with(placements: placements.map { $0.name == name ? $0.with(replicas: replicas) : $0 })
        case .move(let name, let regions):
            return try with(placements: placements.map { $0.name == name ? $0.with(regions: regions) : $0 })
        case .replace(let name, let successor):
            let old = try existing(name)
            guard node(named: successor) == nil else { throw TestFailure("'\(successor)' is not a new node") }
            let new = Node(
                name: successor, number: nodes.map(\.number).reduce(0, max) &+ 1, region: old.region, host: old.host,
                peerPort: old.peerPort, apiPort: old.apiPort, metricsPort: old.metricsPort)
            return try with(
                nodes: nodes.map { $0 == old ? try address(new, .host) : $0 },
                voters: directoryVoters.map { $0 == name ? successor : $0 })
        case .readdress(let name, let part):
            let old = try existing(name)
            return try with(nodes: nodes.map { $0 == old ? try address(old, part) : $0 })
        case .install, .completeUpgrade, .rollOverAuthority, .backUp, .restore, .recover, .revive: return self
        }
    }

    func existing(_ name: String) throws(TestFailure) -> Node {
        guard let node = node(named: name) else { throw TestFailure("there is no node '\(name)'") }
        return node
    }
}

extension FederationTopology.Placement {
    /// A region that holds nothing any more is not preferred either.
    fileprivate func with(replicas: Int? = nil, regions: [String]? = nil) -> Self {
        Self(
            name: name, jurisdictions: jurisdictions, replicas: replicas ?? self.replicas,
            regions: regions ?? self.regions,
            leaderPreference: leaderPreference.filter { regions?.contains($0) ?? true }, survive: survive,
            maxStaleness: maxStaleness, servePlaintextAt: servePlaintextAt, policy: policy)
    }
}

extension FederationTopology.Node {
    func at(
        _ host: String, peerPort: UInt16, apiPort: UInt16, metricsPort: UInt16
    ) -> FederationTopology.Node {
        FederationTopology.Node(
            name: name, number: number, region: region, host: host, peerPort: peerPort, apiPort: apiPort,
            metricsPort: metricsPort)
    }
}
