package import Sovereignty

/// What the harness knows of a placement in two regions and of its witness.
package struct WitnessedRegions: Sendable {
    /// By the names of nodes.
    package let regions: [String: String]
    /// The directory's voters.
    package let witnesses: [String]
    /// The last one that the schedule has waited for.
    package var mode = RegionMode.both
    /// The leader that was seen alone, until its process ends. It needs no witness.
    package var loneLeader: String?

    package init(regions: [String: String], witnesses: [String]) {
        self.regions = regions
        self.witnesses = witnesses
    }

    /// The voters, with a witness if the nodes that are within reach make a majority of the directory.
    func electorate(of voters: [String], reaching isReached: (String) -> Bool) -> Electorate<String> {
        var electorate = Electorate(voters, mode: mode) { regions[$0] }
        electorate.hasWitness = Electorate(witnesses).canGoOn(with: isReached)
        electorate.loneLeader = loneLeader
        return electorate
    }
}
