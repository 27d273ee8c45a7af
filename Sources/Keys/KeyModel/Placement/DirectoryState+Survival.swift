import Raft
package import Sovereignty

/// What keeps `survive: cloud` true: while a placement has that goal, no cloud holds so many of its replicas that the
/// others are no majority. The state machine enforces these rules, and the planner asks them ahead of time.
///
/// The directory does not enforce the smaller goals. Released programs accept any spread, and replicas must agree.
extension DirectoryState {
    /// Nil for an unknown node.
    package func location(of number: UInt16) -> NodeLocation? {
        node(number).flatMap { NodeLocation(node: $0.name, region: $0.region, among: regions) }
    }

    /// Whether any placement must survive the loss of a cloud.
    package var hasCloudGoal: Bool { placements.contains { $0.survive.covers(.cloud) } }

    /// Why a placement with this rule may not be assigned to the replicas, or nil.
    package func problem(assigning replicas: [UInt64], to placement: Placement) -> Refusal? {
        guard placement.survive.covers(.cloud), !placement.hasTwoRegions else { return nil }
        let locations = replicas.compactMap { location(of: ReplicaID($0).node) }
        return FailureDomain.cloud.critical(among: locations).first.map { cloud in
            Refusal(
                .cloudHoldsTooMany, .placement(placement.name), .name(cloud.name), .count(cloud.count),
                .count(replicas.count))
        }
    }

    /// Why a placement may not get the goal of this rule yet, or nil. Its replicas must meet the goal first.
    package func problem(raisingGoalTo placement: Placement) -> Refusal? {
        guard placement.survive.covers(.cloud), self.placement(placement.name)?.survive.covers(.cloud) == false
        else { return nil }
        return groups(of: placement.name).lazy.compactMap { problem(of: $0, under: placement) }.first
    }

    /// Why a known region may not be put into the cloud that `region` names, or nil.
    package func problem(changingCloudOf region: Region) -> Refusal? {
        var next = self
        next.regions = regions.map { $0.name == region.name ? region : $0 }
        for group in groups {
            guard let placement = placement(group.placement), placement.survive.covers(.cloud),
                group.possibleVoters.contains(where: { node($0)?.region == region.name }),
                let problem = next.problem(of: group, under: placement)
            else { continue }
            return Refusal(.cloudChangeRefused, .name(region.name), .detail(problem))
        }
        return problem(witnessingIn: next).map { Refusal(.cloudChangeRefused, .name(region.name), .detail($0)) }
    }

    /// During a move the directory does not know who votes, so only a settled group can be judged.
    private func problem(of group: DirectoryGroup, under placement: Placement) -> Refusal? {
        problem(assigning: group.replicas, to: placement)
            ?? (group.isSettled ? nil : Refusal(.replicasStillMoving, .placement(placement.name)))
    }
}

extension DirectoryGroup {
    /// The nodes that may vote at this moment. A voter that leaves or becomes a non-voter votes until the change ends.
    package var possibleVoters: [UInt16] {
        isSettled ? nodes : holderNodes + departures.filter { $0.state == .leaving }.map(\.node)
    }
}

extension NodeLocation {
    /// Nil if the node's region is not among the regions.
    package init?(node: String, region name: String, among regions: [Region]) {
        guard let region = regions.first(where: { NameRules.same($0.name, name) }) else { return nil }
        self.init(node: node, region: name, cloud: region.cloud)
    }
}

extension PlacementRecord {
    /// Where the holders are. The record has the region of every holder.
    package func locations(of holders: [Holder]) -> [NodeLocation] {
        holders.compactMap { NodeLocation(node: $0.node, region: $0.region, among: regions) }
    }
}
