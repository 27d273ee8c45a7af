import TestSupport
package import Topology

/// A system whose nodes a topology names, and which can be asked one by one.
package protocol FederationSystem: SystemUnderTest {
    var topology: FederationTopology { get }
    /// Throws unless the federation runs.
    var statusClient: NodeStatusClient { get throws }
}

extension FederationSystem {
    package var nodes: [String] { topology.nodes.map(\.name) }

    package var trustDomain: String { topology.trustDomain }

    /// Empty for a node that there is not.
    package func region(of node: String) -> String { topology.node(named: node)?.region ?? "" }

    package func nodes(of placement: String) -> [String] { chosenNodes(of: placement) }

    /// The nodes that the topology chooses for a placement, or to vote in the directory, in the order of succession.
    package func chosenNodes(of placement: String) -> [String] {
        if placement == NodeStatusClient.directory { return topology.directoryVoters }
        return (topology.placement(named: placement).map(topology.replicas) ?? []).map(\.name)
    }

    /// In the topology's order.
    package func regions(of placement: String) -> [String] {
        let holding = Set(nodes(of: placement).map(region(of:)))
        return topology.regions.map(\.name).filter(holding.contains)
    }

    package func resolve(_ targets: [Target]) async throws -> FaultTargets {
        var place = FaultTargets()
        for target in targets { place.add(try await resolve(target)) }
        return place
    }

    private func resolve(_ target: Target) async throws -> FaultTargets {
        switch target {
        case .node(let name):
            guard topology.node(named: name) != nil else { throw TestFailure(name, "there is no such node") }
            return FaultTargets(nodes: [name])
        case .region(let name):
            try check(region: name)
            return FaultTargets(nodes: topology.nodes.filter { $0.region == name }.map(\.name))
        case .cloud(let name):
            let found = topology.nodes.filter { topology.region(named: $0.region)?.cloud == name }.map(\.name)
            guard !found.isEmpty else { throw TestFailure(name, "no node is in such a cloud") }
            return FaultTargets(nodes: found)
        case .clients(let name):
            try check(region: name)
            return FaultTargets(clients: [name])
        case .leader(let group):
            return FaultTargets(nodes: [try await leader(of: group).node])
        case .followers(let group, let count):
            let leader = try await leader(of: group).node
            let followers = nodes(of: group).filter { $0 != leader }
            guard count > 0, count <= followers.count else {
                throw TestFailure(group, "it has \(followers.count) followers, not \(count)")
            }
            return FaultTargets(nodes: Array(followers.reversed().prefix(count)))
        case .holders(let group):
            let holders = nodes(of: group)
            guard !holders.isEmpty else { throw TestFailure(group, "there is no such placement") }
            return FaultTargets(nodes: holders)
        case .all:
            return FaultTargets(nodes: nodes)
        case .ofPartner(let target):
            guard let partner else { throw TestFailure("partner", "this system has none") }
            return try await partner.resolve([target])
        case .same:
            throw TestFailure("same", "no fault before this one was about anybody")
        }
    }

    private func check(region: String) throws(TestFailure) {
        guard topology.region(named: region) != nil else { throw TestFailure(region, "there is no such region") }
    }

    /// Who leads a placement or the directory, in which term.
    package func leader(of group: String) async throws -> NodeStatusClient.Claim {
        guard !nodes(of: group).isEmpty else { throw TestFailure(group, "there is no such placement") }
        return try await statusClient.leader(of: group)
    }
}
