import Bytes
import Crypto
package import Files

/// A federation as its file describes it. Every value is valid: all names resolve and all placements can be met.
package struct FederationTopology: Sendable, Equatable {
    package let clusterName: String
    /// 16 bytes. They are bound into every ciphertext, so they never change in the life of a federation.
    package let clusterID: [UInt8]
    /// The SPIFFE trust domain of every node and caller.
    package let trustDomain: String
    /// Who may administer the topology and the policies.
    package let operators: [SPIFFEID]
    /// In the order of the file.
    package let regions: [Region]
    /// In the order of the file.
    package let nodes: [Node]
    /// The names of the nodes that vote in the directory: an odd number, each in another region where there are three.
    package let directoryVoters: [String]
    /// In the order of the file.
    package let placements: [Placement]
    package let timing: Timing

    /// Checks all rules and throws the first problem found.
    ///
    /// - Parameters:
    ///   - clusterID: 16 bytes; derived from the name and the trust domain if absent.
    ///   - directoryVoters: the first nodes in distinct regions, five at most, if absent.
    ///   - source: names the file in errors.
    package init(
        clusterName: String, clusterID: [UInt8]? = nil, trustDomain: String, operators: [SPIFFEID], regions: [Region],
        nodes: [Node], directoryVoters: [String]? = nil, placements: [Placement], timing: Timing = .standard,
        source: String = ""
    ) throws(LocatedError) {
        self.clusterName = clusterName
        self.clusterID = clusterID ?? Self.derivedClusterID(name: clusterName, trustDomain: trustDomain)
        self.trustDomain = trustDomain
        self.operators = operators
        self.regions = regions
        self.nodes = nodes
        self.directoryVoters = directoryVoters ?? Self.defaultVoters(among: nodes)
        self.placements = placements
        self.timing = timing
        try TopologyRules(topology: self, source: source).check()
    }

    /// The node of this name.
    package func node(named name: String) -> Node? { nodes.first { $0.name == name } }

    /// The region of this name.
    package func region(named name: String) -> Region? { regions.first { $0.name == name } }

    /// The placement of this name.
    package func placement(named name: String) -> Placement? { placements.first { $0.name == name } }

    /// The identity that the certificate of a node bears.
    package func identity(of node: Node) -> SPIFFEID {
        SPIFFEID.node(trustDomain: trustDomain, region: node.region, name: node.name)
    }

    /// The cluster id as 32 lower-case hexadecimal digits.
    package var clusterIDText: String { Hexadecimal.encode(clusterID) }
}

// MARK: - Defaults

extension FederationTopology {
    /// The first 16 bytes of SHA-256 over the name, a zero byte and the trust domain.
    private static func derivedClusterID(name: String, trustDomain: String) -> [UInt8] {
        Array(SHA256.hash(data: Array(name.utf8) + [0] + Array(trustDomain.utf8)).prefix(16))
    }

    /// The first nodes of the file that are each in another region: five, or the largest odd number there is.
    private static func defaultVoters(among nodes: [Node]) -> [String] {
        var seen: [String] = []
        var voters: [String] = []
        for node in nodes where voters.count < 5 && !seen.contains(node.region) {
            seen.append(node.region)
            voters.append(node.name)
        }
        if voters.count.isMultiple(of: 2) { _ = voters.popLast() }
        return voters
    }
}
