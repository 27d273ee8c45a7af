import KeyModel
import Sovereignty
import Topology

/// The steps around placements in two regions, whose witness is the directory.
extension TopologySteps {
    /// Older programs cannot read such a rule, so it must reach no log before all nodes know it.
    mutating func checkLevel(ofTwoRegions wanted: KeyModel.Placement) {
        guard wanted.hasTwoRegions, cluster.featureLevel < FeatureLevel.twoRegions, !seen.awaitsFirstLevel else {
            return
        }
        refuse(
            "placements.\(wanted.name).replicas: \(wanted.replicas)",
            because: "it requires feature level \(FeatureLevel.twoRegions): when every node is running version 0.4 or "
                + "later, run `claviger federation upgrade`")
    }

    /// Founders vote without being named in a row, and the directory can judge only voters that it has a row for.
    mutating func nameVoters(_ wanted: [UInt16], asWitnessIn topology: FederationTopology) {
        guard cluster.voters.isEmpty, Set(wanted) == Set(voters), topology.placements.contains(where: \.hasTwoRegions)
        else { return }
        awaitNodes(wanted.filter { state.node($0) == nil })
        add(.move, "name the directory's voters, which are the witness", .propose(.setVoters(wanted)))
    }

    /// Whether the rule has to wait for the step that gives the directory its voters.
    func awaitsWitness(_ wanted: KeyModel.Placement) -> Bool {
        wanted.hasTwoRegions && state.problem(witnessing: wanted) != nil
    }

    /// An operator who has applied the file relies on the failover from then on. One that is missing because a region
    /// is down must not hold up every later change, such as the one that replaces that region.
    mutating func awaitFailover(of wanted: KeyModel.Placement, on nodes: [UInt16], group: DirectoryGroup?) {
        guard wanted.hasTwoRegions, group?.witness.mode != .both || Set(nodes) != Set(group?.nodes ?? []) else {
            return
        }
        let text = "placement \(wanted.name): record that both regions have every write"
        let isNew = Set(nodes) != Set(group?.nodes ?? []) || group?.isSettled == false
        if isNew || !nodes.contains(where: seen.unreachable.contains) {
            add(.finish, text)
        } else {
            unawaitedSteps.append(text)
        }
    }

    /// Whether every placement in two regions would still have its witness with these voters.
    func keepsWitnesses(voters: [UInt16]) -> Bool {
        var next = state
        next.nodes += announced
        next.regions += addedRegions
        next.cluster?.voters = voters
        return state.problem(witnessingIn: next) == nil
    }
}
