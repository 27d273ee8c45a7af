import KeyModel

/// The steps around holders without a vote.
extension TopologySteps {
    /// Notes a difference in a placement's non-voters, or refuses it. Older programs cannot read the command, so it
    /// must reach no log before all nodes know it.
    mutating func reconfigure(nonVotersOf placement: PlacementName, from old: [UInt16], to new: [UInt16]) -> Bool {
        let difference = "placements.\(placement).nonVoters: [\(names(old))] -> [\(names(new))]"
        if seen.awaitsFirstLevel {
            lines.append("~ \(difference)")
            return true
        }
        guard cluster.featureLevel >= FeatureLevel.nonVoters else {
            refuse(
                difference,
                because: "it requires feature level \(FeatureLevel.nonVoters): when every node is running version 0.3 "
                    + "or later, run `claviger federation upgrade`")
            return false
        }
        return reconfigure("~", difference)
    }

    /// A group is founded by its voters alone. The next call finds the group, and assigns the non-voters.
    mutating func addAfterFounding(nonVoters: [UInt16], to placement: PlacementName) {
        guard !nonVoters.isEmpty, reconfigure(nonVotersOf: placement, from: [], to: nonVoters) else { return }
        add(.awaitMoves, "placement \(placement): add the non-voters \(names(nonVoters))")
    }

    /// Waits until the non-voters that run can serve. One that is down must not hold up every later change, and this
    /// wait comes last for the same reason.
    mutating func awaitService(by nonVoters: [UInt16], of group: DirectoryGroup) {
        let serving = seen.servingNonVoters[group.id]
        for number in nonVoters where !group.nodes.contains(number) {
            let isNew = !group.nonVoterNodes.contains(number)
            guard isNew || serving?.contains(replica(number)) != true else { continue }
            let isRunning = state.node(number)?.hasJoined == true && !seen.unreachable.contains(number)
            let text = "placement \(group.placement): copy rows and epoch keys to \(name(number)), as a non-voter"
            if isNew || isRunning && serving != nil { add(.finish, text) } else { unawaitedSteps.append(text) }
        }
    }
}
