package import KeyModel
import Sovereignty

/// The steps that take one node out of the federation, without a file.
extension TopologySteps {
    /// Its replicas and its vote go to `successor`, or else each to the node that suits best. A replica without a
    /// vote goes only to a `successor`. There are no steps for a node that was removed before.
    package init(from seen: Observation, removing name: String, successor: String?, for caller: Caller) throws(KMSError)
    {
        try self.init(seen, for: caller)
        guard let node = state.node(named: name) else {
            guard state.nodes.contains(where: { $0.name == name }) else {
                throw KMSError(reason: .notFound(.node), "there is no node \(name)")
            }
            return
        }
        var candidates = state.nodes.filter { !$0.isRemoved && $0.number != node.number }
        if let successor {
            candidates.removeAll { $0.name != successor }
            guard !candidates.isEmpty else {
                throw KMSError(
                    reason: .notFound(.node),
                    "there is no other node \(successor): add it to the topology and apply that")
            }
        } else {
            candidates.removeAll { !$0.hasJoined || seen.unreachable.contains($0.number) }
        }
        remove([node])
        handOnVote(of: node, to: candidates, mayShrink: successor == nil)
        for group in state.groups where group.involves(node.number) {
            if group.nonVoterNodes.contains(node.number) {
                handOn(nonVoter: node, of: group, to: successor == nil ? nil : candidates.first)
            } else {
                // The topology names a non-voter, so it gets a vote only if the operator names it too.
                let heirs = candidates.filter { successor != nil || !group.nonVoterNodes.contains($0.number) }
                handOn(group, of: node, to: heirs)
            }
        }
    }

    private mutating func handOn(nonVoter node: DirectoryNode, of group: DirectoryGroup, to heir: DirectoryNode?) {
        let others = group.nonVoterNodes.filter { $0 != node.number }
        guard let heir, !group.holderNodes.contains(heir.number), let placement = state.placement(group.placement)
        else { return move(group, to: group.nodes, nonVoters: others) }
        guard mayHold(heir, placement) else {
            let places = placement.regions.isEmpty ? placement.allowedJurisdictions : placement.regions
            return refuse(
                "placements.\(placement.name) non-voter at \(node.name)",
                because: "node \(heir.name) is not in \(Self.list(places)): name another node, or remove the non-voter "
                    + "from the topology first")
        }
        move(group, to: group.nodes, nonVoters: others + [heir.number])
    }

    private func mayHold(_ node: DirectoryNode, _ placement: Placement) -> Bool {
        let isPermitted = state.region(named: node.region).map(placement.permits(region:)) == true
        return isPermitted && (placement.regions.isEmpty || placement.regions.contains(node.region))
    }

    private func count(_ nodes: [UInt16], in region: String) -> Int { nodes.count { state.node($0)?.region == region } }

    private func hasRoom(
        for candidate: DirectoryNode, beside others: [UInt16], of total: Int, surviving goal: FailureDomain
    ) -> Bool {
        guard let location = state.location(of: candidate.number) else { return false }
        return goal.hasRoom(at: location, beside: others.compactMap(state.location(of:)), replicas: total)
    }

    /// The candidate in the region with the fewest of `others`; then one in the same region as the node that leaves,
    /// then the one that holds least.
    private func best(of candidates: [DirectoryNode], for node: DirectoryNode, beside others: [UInt16]) -> UInt16? {
        let rank = { (candidate: DirectoryNode) in
            (
                count(others, in: candidate.region), candidate.region == node.region ? 0 : 1,
                state.groups.count { $0.holderNodes.contains(candidate.number) }
            )
        }
        return candidates.filter { !others.contains($0.number) }.min { rank($0) < rank($1) }?.number
    }

    private mutating func handOnVote(of node: DirectoryNode, to candidates: [DirectoryNode], mayShrink: Bool) {
        let others = voters.filter { $0 != node.number }
        guard others != voters else { return setVoters(voters) }
        let spread = candidates.filter { candidate in
            (candidate.region == node.region || count(others, in: candidate.region) == 0)
                && keepsWitnesses(voters: others + [candidate.number])
        }
        // Where a placement survives the loss of a cloud, the directory should too.
        let acrossClouds = spread.filter {
            state.hasCloudGoal && hasRoom(for: $0, beside: others, of: voters.count, surviving: .cloud)
        }
        if let heir = best(of: acrossClouds, for: node, beside: others) ?? best(of: spread, for: node, beside: others) {
            setVoters(others + [heir])
        } else if mayShrink, others.count > 3 {
            let crowded = FailureDomain.cloud.critical(among: others.compactMap(state.location(of:))).map(\.name)
            let inCrowdedCloud = others.last {
                state.hasCloudGoal && crowded.contains(state.location(of: $0)?.cloud ?? "")
            }
            let surplus = others.last(where: seen.unreachable.contains) ?? inCrowdedCloud ?? others.last
            setVoters(others.filter { $0 != surplus })
        } else {
            refuse(
                "directory.voters: \(node.name)",
                because: "its vote needs a node that has none, in a region without a voter")
        }
    }

    private mutating func handOn(_ group: DirectoryGroup, of node: DirectoryNode, to candidates: [DirectoryNode]) {
        let others = group.nodes.filter { $0 != node.number }
        guard others != group.nodes, let placement = state.placement(group.placement) else {
            return move(group, to: others, nonVoters: group.nonVoterNodes)
        }
        guard !placement.hasTwoRegions else { return handOn(group, withinRegionOf: node, to: candidates) }
        let servesPlaintext = { [state] (name: String?) in
            name.flatMap(state.region(named:)).map(placement.permitsPlaintext(region:)) ?? false
        }
        let isServed = others.contains { servesPlaintext(state.node($0)?.region) }
        let suitable = candidates.filter { candidate in
            let isSpread =
                !placement.survive.covers(.region)
                || hasRoom(for: candidate, beside: others, of: placement.replicas, surviving: placement.survive)
            let keepsPlaintextServed = isServed || servesPlaintext(candidate.region)
            return mayHold(candidate, placement) && isSpread && keepsPlaintextServed
        }
        guard let heir = best(of: suitable, for: node, beside: others) else {
            let places = placement.regions.isEmpty ? placement.allowedJurisdictions : placement.regions
            let advice =
                placement.survive.covers(.cloud)
                ? ": add a node in a cloud that has room, or first apply a topology with `survive: region`" : ""
            return refuse(
                "placements.\(placement.name) replica at \(node.name)",
                because:
                    "it needs a node in \(Self.list(places)) that has none, so that the placement "
                    + "survives the loss of a "
                    + placement.survive.rawValue + advice)
        }
        move(group, to: others + [heir], nonVoters: group.nonVoterNodes.filter { $0 != heir })
    }

    /// Each of two regions keeps its half of the voters.
    private mutating func handOn(
        _ group: DirectoryGroup, withinRegionOf node: DirectoryNode, to candidates: [DirectoryNode]
    ) {
        let others = group.nodes.filter { $0 != node.number }
        guard let heir = best(of: candidates.filter { $0.region == node.region }, for: node, beside: others) else {
            return refuse(
                "placements.\(group.placement) replica at \(node.name)",
                because: "it needs a node in region \(node.region) that has none: add one, or apply a topology with "
                    + "other `regions`")
        }
        move(group, to: others + [heir], nonVoters: group.nonVoterNodes.filter { $0 != heir })
    }
}
