import Sovereignty

/// Where the voting replicas of a placement go. The same topology always gives the same choice.
struct ReplicaChoice {
    let topology: FederationTopology
    let placement: FederationTopology.Placement
    /// The nodes that hold it now: among equals they stay.
    var holders: [String] = []

    private var goal: FailureDomain { placement.survive }

    /// Whether the loss of the node's domain would still leave a majority with a replica on it.
    private func hasRoom(for node: FederationTopology.Node, beside others: some Sequence<FederationTopology.Node>)
        -> Bool
    {
        guard !placement.hasTwoRegions else {
            return 2 * others.count { $0.region == node.region } < placement.replicas
        }
        return goal.hasRoom(
            at: topology.location(of: node), beside: others.map(topology.location(of:)), replicas: placement.replicas)
    }

    private var candidates: [FederationTopology.Node] {
        let regions = topology.regions(allowedFor: placement).map(\.name)
        return topology.nodes.filter { regions.contains($0.region) && !placement.nonVoters.contains($0.name) }
    }

    /// Nodes in the order of choice. Of those that the survival goal has room for, each next one is taken from the
    /// region with the fewest replicas so far; among those the preferred leaders' regions come first, then holders,
    /// then the cloud with the fewest replicas, then the order of the file. Shorter than `placement.replicas` if there
    /// is a shortage.
    var nodes: [FederationTopology.Node] {
        var open = candidates
        var chosen: [FederationTopology.Node] = []
        while chosen.count < placement.replicas {
            open.removeAll { !hasRoom(for: $0, beside: chosen) }
            let ranked = open.enumerated().map { (offset, node) in
                (rank: rank(node, after: chosen) + [offset], offset: offset)
            }
            let best = ranked.min { $0.rank.lexicographicallyPrecedes($1.rank) }
            guard let best else { break }
            chosen.append(open.remove(at: best.offset))
        }
        return chosen
    }

    /// Smaller is better: replicas in the region, place among the preferred leaders, being new, replicas in the cloud.
    private func rank(_ node: FederationTopology.Node, after chosen: [FederationTopology.Node]) -> [Int] {
        let preference = placement.leaderPreference.firstIndex(of: node.region) ?? placement.leaderPreference.count
        let cloud = topology.region(named: node.region)?.cloud
        return [
            chosen.count { $0.region == node.region }, preference, holders.contains(node.name) ? 0 : 1,
            chosen.count { topology.region(named: $0.region)?.cloud == cloud },
        ]
    }

    /// Whether nodes that hold the placement can go on doing so: as many as it wants, where it may be, spread as it
    /// asks, and in every region that should lead and would get a replica.
    func isMet(by holders: [FederationTopology.Node]) -> Bool {
        let regions = Set(holders.map(\.region))
        return holders.count == placement.replicas
            && holders.allSatisfy { holder in candidates.contains { $0.name == holder.name } }
            && isSpread(holders.map(topology.location(of:)))
            && nodes.allSatisfy { !placement.leaderPreference.contains($0.region) || regions.contains($0.region) }
    }

    private func isSpread(_ holders: [NodeLocation]) -> Bool {
        placement.hasTwoRegions
            ? TwoRegions.areShared(holders, by: placement.regions) : goal.critical(among: holders).isEmpty
    }

    /// Why the replicas cannot be placed, to follow "3 replicas cannot be placed:"; `nil` if they can.
    var shortage: String? {
        guard nodes.count < placement.replicas else { return nil }
        guard !placement.hasTwoRegions else { return shortageInTwoRegions }
        let place = placement.regions.isEmpty ? JurisdictionText.list(placement.jurisdictions) : "its list of regions"
        switch goal {
        case .node: return shortageOfRegions(in: place, limit: placement.replicas)
        case .region: return shortageOfRegions(in: place, limit: FailureDomain.limit(among: placement.replicas))
        case .cloud: return shortageOfClouds(in: place)
        }
    }

    private var shortageInTwoRegions: String {
        let counts = placement.regions.map { region in "'\(region)' has \(candidates.count { $0.region == region })" }
        let share = placement.replicas / 2
        return "each region needs \(share) \(share == 1 ? "node" : "nodes"), but \(counts.joined(separator: " and "))"
    }

    private func shortageOfClouds(in place: String) -> String {
        let limit = FailureDomain.limit(among: placement.replicas)
        let clouds = goal.census(of: candidates.map(topology.location(of:))).map { "\($0.count) in \($0.name)" }
        let present =
            clouds.isEmpty
            ? "there is no node in \(place)" : "the nodes in \(place) are \(clouds.joined(separator: ", "))"
        let missing = placement.replicas - nodes.count
        let remedy =
            switch (limit, missing) {
            case (1, 1): "add a node in another cloud"
            case (1, _): "add a node in each of \(missing) other clouds"
            default: "add \(missing) \(missing == 1 ? "node" : "nodes") in clouds that then have at most \(limit)"
            }
        return "to survive the loss of a cloud, one cloud may hold at most \(limit), and \(present); \(remedy)"
    }

    private func shortageOfRegions(in place: String, limit regionLimit: Int) -> String {
        let regions = topology.regions(allowedFor: placement)
        let needed = (placement.replicas + regionLimit - 1) / regionLimit
        if regions.count < needed {
            return "only \(regions.count) \(regions.count == 1 ? "region is" : "regions are") in \(place)"
        }
        let inhabited = regions.count { region in candidates.contains { $0.region == region.name } }
        if inhabited < needed {
            return "only \(inhabited) of the regions in \(place) \(inhabited == 1 ? "has" : "have") a node"
        }
        if goal.covers(.region), candidates.count >= placement.replicas {
            return
                "more than \(regionLimit) replicas would be in one region, and the placement must survive the loss of "
                + "a region"
        }
        return "only \(candidates.count) \(candidates.count == 1 ? "node is" : "nodes are") in \(place)"
    }
}

extension FederationTopology {
    /// The regions whose nodes may hold the keys of a placement, in the order of the file.
    package func regions(allowedFor placement: Placement) -> [Region] {
        regions.filter {
            $0.liesWithin(placement.jurisdictions) && (placement.regions.isEmpty || placement.regions.contains($0.name))
        }
    }

    /// The nodes that hold a placement and vote: exactly `placement.replicas`, spread over regions, then clouds,
    /// beginning with the regions that should lead.
    package func replicas(of placement: Placement) -> [Node] {
        ReplicaChoice(topology: self, placement: placement).nodes
    }

    /// The nodes that hold a placement from now on: the present holders if they suit it, else as many of them as do.
    package func replicas(of placement: Placement, keeping holders: [String]) -> [Node] {
        guard !isMet(placement, by: holders) else { return holders.compactMap(node(named:)) }
        return ReplicaChoice(topology: self, placement: placement, holders: holders).nodes
    }

    /// Whether the nodes that hold a placement are right as they are, though others might be chosen today.
    package func isMet(_ placement: Placement, by holders: [String]) -> Bool {
        let nodes = holders.compactMap(node(named:))
        return nodes.count == holders.count && ReplicaChoice(topology: self, placement: placement).isMet(by: nodes)
    }

    /// The holders that may give out plaintext.
    package func plaintextReplicas(of placement: Placement) -> [Node] {
        replicas(of: placement).filter { region(named: $0.region)?.liesWithin(placement.servePlaintextAt) == true }
    }
}
