import KeyModel
import Sovereignty
import Topology

/// The steps around `survive: cloud`. The directory keeps that goal true after every command, so a goal is lowered
/// before anything that would break it, and raised after the replicas meet it.
extension TopologySteps {
    /// Changes the clouds of known regions, in an order in which no change breaks a goal.
    mutating func compareClouds(of topology: FederationTopology) {
        var changes = topology.regions.compactMap { region -> KeyModel.Region? in
            guard let present = state.region(named: region.name), present.cloud != region.cloud else { return nil }
            return KeyModel.Region(name: region.name, cloud: region.cloud, jurisdictions: present.jurisdictions)
        }
        guard !changes.isEmpty else { return }
        var expected = state
        expected.placements = state.placements.map { lowerGoal(of: $0, in: topology) }
        while let next = changes.firstIndex(where: { expected.problem(changingCloudOf: $0) == nil }) {
            let region = changes.remove(at: next)
            lines.append("~ \(difference(to: region))")
            add(.prepare, "change region \(region.name)", .propose(.putRegion(region)))
            expected.regions = expected.regions.map { $0.name == region.name ? region : $0 }
        }
        var result = expected
        result.regions = expected.regions.map { region in changes.first { $0.name == region.name } ?? region }
        let isResultSound = changes.allSatisfy { result.problem(changingCloudOf: $0) == nil }
        let advice =
            ". The file's clouds meet the goal, but regions change one at a time: apply the file with "
            + "`survive: region`, then again with `survive: cloud`"
        for region in changes {
            guard let problem = expected.problem(changingCloudOf: region) else { continue }
            refuse(difference(to: region), because: problem.message + (isResultSound ? advice : ""))
        }
    }

    private func difference(to region: KeyModel.Region) -> String {
        "regions.\(region.name).cloud: \(state.region(named: region.name)?.cloud ?? "") -> \(region.cloud)"
    }

    /// Gives up the goal `cloud` at once if the file does. Returns the rule that is in force after that.
    private mutating func lowerGoal(of present: KeyModel.Placement, in topology: FederationTopology)
        -> KeyModel.Placement
    {
        guard present.survive.covers(.cloud), let wanted = topology.placement(named: present.name.rawValue),
            !wanted.survive.covers(.cloud)
        else { return present }
        var rule = present
        rule.survive = wanted.survive
        add(.prepare, "lower the survival goal of placement \(rule.name)", .propose(.putPlacement(rule)))
        return rule
    }

    /// Older programs cannot read the goal `cloud`, so it must reach no log before all nodes know it.
    mutating func checkLevel(for wanted: KeyModel.Placement) {
        guard wanted.survive.covers(.cloud), cluster.featureLevel < FeatureLevel.cloudSurvival, !seen.awaitsFirstLevel
        else { return }
        refuse(
            "placements.\(wanted.name).survive: \(wanted.survive.rawValue)",
            because: "it requires feature level \(FeatureLevel.cloudSurvival): when every node is running version 0.3 "
                + "or later, run `claviger federation upgrade`")
    }

    /// The rule that holds until the replicas meet the wanted goal, or nil if the wanted rule can be stored at once.
    func interimRule(before wanted: KeyModel.Placement, isMoved: Bool) -> KeyModel.Placement? {
        guard wanted.survive.covers(.cloud), let present = state.placement(wanted.name),
            !present.survive.covers(.cloud), let group = state.groups(of: wanted.name).first,
            isMoved || !group.isSettled
        else { return nil }
        var rule = wanted
        rule.survive = present.survive
        return rule
    }

    mutating func raiseGoalAfterMove(to wanted: KeyModel.Placement) {
        add(.awaitMoves, "placement \(wanted.name): finish the move before the survival goal rises")
        add(.awaitMoves, "raise the survival goal of placement \(wanted.name)", .propose(.putPlacement(wanted)))
    }
}
