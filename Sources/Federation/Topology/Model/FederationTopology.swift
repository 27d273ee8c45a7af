import Bytes
import Crypto
package import Files
package import Sovereignty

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
    ///   - directoryVoters: the first nodes in distinct regions, five at most, if absent. They are spread over
    ///     clouds if a placement must survive the loss of one.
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
        self.directoryVoters = directoryVoters ?? Self.defaultVoters(among: nodes, in: regions, for: placements)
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

    /// The failure domains of a node.
    package func location(of node: Node) -> NodeLocation { node.location(among: regions) }

    /// What is allowed, but is probably not what the author wants.
    package var warnings: [String] {
        guard placements.contains(where: { $0.survive.covers(.cloud) }) else { return [] }
        let voters = directoryVoters.compactMap(node(named:)).map(location(of:))
        return FailureDomain.cloud.critical(among: voters).map { cloud in
            "the directory does not survive the loss of cloud \(cloud.name), which has \(cloud.count) of its "
                + "\(voters.count) voters. Placements with `survive: cloud` would keep working, but no node could be "
                + "replaced, no replica moved and no certificate revoked. Spread directory.voters over three clouds."
        }
    }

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

    /// The first nodes of the file that are each in another region: five, or the largest odd number there is. If a
    /// placement must survive the loss of a cloud, the first five or three that survive it too.
    private static func defaultVoters(among nodes: [Node], in regions: [Region], for placements: [Placement])
        -> [String]
    {
        let locations = nodes.map { $0.location(among: regions) }
        if placements.contains(where: { $0.survive.covers(.cloud) }) {
            for count in [5, 3] {
                let voters = first(count, of: locations, surviving: .cloud)
                if voters.count == count { return voters }
            }
        }
        let voters = first(5, of: locations, surviving: .region)
        return voters.count.isMultiple(of: 2) ? voters.dropLast() : voters
    }

    /// The names of up to `count` nodes in different regions.
    private static func first(_ count: Int, of nodes: [NodeLocation], surviving goal: FailureDomain) -> [String] {
        var voters: [NodeLocation] = []
        for node in nodes where voters.count < count && !voters.contains(where: { $0.region == node.region }) {
            if goal.hasRoom(at: node, beside: voters, replicas: count) { voters.append(node) }
        }
        return voters.map(\.node)
    }
}

extension FederationTopology.Node {
    /// The cloud is empty if the region is unknown, which the rules of a topology then refuse.
    fileprivate func location(among regions: [FederationTopology.Region]) -> NodeLocation {
        NodeLocation(node: name, region: region, cloud: regions.first { $0.name == region }?.cloud ?? "")
    }
}
