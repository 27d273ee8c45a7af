import Files
import Sovereignty

/// What a placement needs so that either of its two regions can go on without the other.
extension PlacementRules {
    func checkTwoRegions() throws(LocatedError) {
        guard placement.hasTwoRegions else {
            guard placement.newKeysWhileAlone != nil else { return }
            throw rules.error("\(path).newKeysWhileAlone", "this is only for 2 or 6 replicas in two regions: remove it")
        }
        guard placement.regions.count == 2 else {
            throw rules.error(
                "\(path).regions",
                "\(placement.replicas) replicas are for exactly two regions: list those here, or use 3 or 5 replicas")
        }
        guard placement.newKeysWhileAlone != nil else {
            throw rules.error(
                "\(path).newKeysWhileAlone",
                "choose what happens while one region is alone: with true, a new key or secret exists only there; with "
                    + "false, making one fails")
        }
        let least = topology.timing.election * TwoRegions.leastStaleness
        guard placement.maxStaleness >= least else {
            throw rules.error(
                "\(path).maxStaleness",
                "with two regions it must be at least \(DurationText.describe(least)), which is "
                    + "\(TwoRegions.leastStaleness) election timeouts, or calls fail while one region takes over")
        }
        let regions = placement.regions.compactMap(topology.region(named:))
        for region in regions where !region.liesWithin(placement.servePlaintextAt) {
            throw rules.error(
                "\(path).servePlaintextAt",
                "region '\(region.name)' may be all that is left, so it must be allowed to serve plaintext")
        }
        try checkWitness(of: regions)
    }

    private func checkWitness(of regions: [FederationTopology.Region]) throws(LocatedError) {
        let clouds = regions.map(\.cloud)
        if placement.survive.covers(.cloud), clouds[0] == clouds[1] {
            throw rules.error(
                "\(path).survive", "both regions are in the cloud '\(clouds[0])': use another region, or 'region' here")
        }
        let voters = topology.directoryVoters.compactMap(topology.node(named:)).map(topology.location(of:))
        guard
            let (kind, name) = TwoRegions.domainOfWitness(
                among: voters, regions: placement.regions, clouds: clouds, goal: placement.survive)
        else { return }
        throw rules.error(
            "directory.voters",
            "the directory decides which region of placement '\(placement.name)' goes on, and would have no majority "
                + "without the \(kind.rawValue) '\(name)': give a vote to a node in a third \(kind.rawValue), which "
                + "gets no keys and may be abroad")
    }
}
