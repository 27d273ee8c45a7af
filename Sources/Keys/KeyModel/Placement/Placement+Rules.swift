import Sovereignty

// What a placement must satisfy, in the order in which it is asked: the first problem is the refusal that replicas
// agree on.
extension Placement {
    /// Everything that is wrong with the rule by itself.
    package func problemsInItself() -> [Refusal] {
        let plaintext =
            Jurisdictions.problem(servePlaintextAt).map { Refusal(.plaintextJurisdictions, .detail($0)) }
            ?? (Jurisdictions.all(servePlaintextAt, in: allowedJurisdictions)
                ? nil : Refusal(.plaintextOutsidePlacement))
        let hasNamedLeaders = leaderPreference.count <= 32 && leaderPreference.allSatisfy(NameRules.isName)
        let problems: [Refusal?] = [
            Jurisdictions.problem(allowedJurisdictions).map { Refusal(.allowedJurisdictions, .detail($0)) },
            plaintext,
            // Without a witness, an even number of voters survives no more failures than the odd one below it.
            [1, 3, 5, 7].contains(replicas) || hasTwoRegions && Set(regions).count == 2 && regions.count == 2
                ? nil : Refusal(.unsupportedReplicaCount),
            PlacementLimits.staleness.contains(maxStaleness)
                ? nil : Refusal(.stalenessOutOfRange),
            hasNamedLeaders ? nil : Refusal(.malformedLeaderPreference),
        ]
        return problems.compactMap(\.self)
    }

    /// Everything that keeps the rule from being met by these regions and nodes; empty when it can be met.
    package func problems(regions: [Region], nodes: [PlacementCandidate]) -> [Refusal] {
        let permitted = nodes.filter { node in
            regions.first { $0.name == node.region }.map { permits(region: $0) } ?? false
        }
        var problems = problemsInItself() + leaderPreference.compactMap { problem(ofLeader: $0, regions) }
        if permitted.count < replicas {
            problems.append(Refusal(.tooFewPermittedNodes, .count(replicas), .count(permitted.count)))
        }
        let locations = permitted.compactMap { NodeLocation(node: $0.node, region: $0.region, among: regions) }
        guard !hasTwoRegions else {
            return problems + self.regions.compactMap { problem(ofRegion: $0, regions, locations) }
        }
        return problems + [problemOfSurvival(on: locations)].compactMap(\.self)
    }

    /// Throws if the programs of this feature level do not know the survival goal, or two regions.
    func validateGoal(atLevel level: UInt32) throws(Refusal) {
        if hasTwoRegions { try FeatureLevel.validate(FeatureLevel.twoRegions, inForce: level) }
        if survive.covers(.cloud) { try FeatureLevel.validate(FeatureLevel.cloudSurvival, inForce: level) }
    }

    /// A leader is a replica, so it may stand where replicas may.
    private func problem(ofLeader name: String, _ regions: [Region]) -> Refusal? {
        guard let region = regions.first(where: { $0.name == name }) else {
            return NameRules.isName(name) ? Refusal(.preferredRegionUnknown, .name(name)) : nil
        }
        return permits(region: region) ? nil : Refusal(.preferredRegionOutside, .name(name))
    }

    /// Each of two regions must be able to serve the placement by itself.
    private func problem(ofRegion name: String, _ regions: [Region], _ nodes: [NodeLocation]) -> Refusal? {
        guard let region = regions.first(where: { $0.name == name }), permitsPlaintext(region: region) else {
            return Refusal(.regionCannotServeAlone, .name(name))
        }
        let count = nodes.count { $0.region == name }
        return 2 * count >= replicas
            ? nil : Refusal(.regionLacksNodes, .name(name), .count(replicas / 2), .count(count))
    }

    /// After the largest failure that the owner wants to survive, a majority of replicas must still be there.
    private func problemOfSurvival(on nodes: [NodeLocation]) -> Refusal? {
        let hasRoom = survive.room(on: nodes, replicas: replicas) >= replicas
        let domains = survive.census(of: nodes).count
        switch survive {
        case .node:
            // With a single node there is nothing to survive: that is a federation for development.
            return replicas > 1 || nodes.count == 1 ? nil : Refusal(.nodeLossNotSurvived)
        case .region: return hasRoom ? nil : Refusal(.regionLossNotSurvived, .count(replicas), .count(domains))
        case .cloud: return hasRoom ? nil : Refusal(.cloudLossNotSurvived, .count(replicas), .count(domains))
        }
    }
}
