/// A set of nodes that can fail at once. Each kind contains the kinds before it: a node is in one region, and a region
/// is in one cloud. A placement's survival goal is the largest domain whose loss must leave a majority of its replicas.
///
/// Ask a goal what it `covers`, or switch over it. A test for equality would miss the larger goals.
package enum FailureDomain: String, Hashable, Sendable, CaseIterable {
    case node, region, cloud

    private var rank: Int {
        switch self {
        case .node: 0
        case .region: 1
        case .cloud: 2
        }
    }

    /// Whether whatever survives the loss of this domain also survives the loss of `other`.
    package func covers(_ other: FailureDomain) -> Bool { rank >= other.rank }

    /// How many of the replicas one domain may hold so that a majority outlives it.
    package static func limit(among replicas: Int) -> Int { (replicas - 1) / 2 }

    /// Whether a placement of `replicas` replicas with this goal has room for one at `location`, beside the `others`.
    package func hasRoom(at location: NodeLocation, beside others: [NodeLocation], replicas: Int) -> Bool {
        others.count { $0[self] == location[self] } < Self.limit(among: replicas)
    }

    /// How many of a placement's replicas fit on the candidates with this goal.
    package func room(on candidates: [NodeLocation], replicas: Int) -> Int {
        census(of: candidates).reduce(0) { $0 + min($1.count, Self.limit(among: replicas)) }
    }

    /// The domains of this kind whose loss leaves no majority of the voters, by name.
    package func critical(among voters: [NodeLocation]) -> [(name: String, count: Int)] {
        census(of: voters).filter { $0.count > Self.limit(among: voters.count) }
    }

    /// The domains of this kind that have any of the nodes, by name, each with the number that it has.
    package func census(of nodes: [NodeLocation]) -> [(name: String, count: Int)] {
        var counts: [String: Int] = [:]
        for node in nodes { counts[node[self], default: 0] += 1 }
        return counts.map { (name: $0.key, count: $0.value) }.sorted { NameRules.precedes($0.name, $1.name) }
    }
}

/// The failure domains in which a node is.
package struct NodeLocation: Hashable, Sendable {
    package let node: String
    package let region: String
    package let cloud: String

    package init(node: String, region: String, cloud: String) {
        self.node = node
        self.region = region
        self.cloud = cloud
    }

    /// The name of the node's domain of this kind.
    package subscript(domain: FailureDomain) -> String {
        switch domain {
        case .node: node
        case .region: region
        case .cloud: cloud
        }
    }
}
