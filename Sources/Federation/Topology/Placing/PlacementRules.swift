import Files
import Sovereignty

/// The rules of one placement within its topology.
struct PlacementRules {
    let rules: TopologyRules
    let placement: FederationTopology.Placement

    var path: String { "placements.\(placement.name)" }
    var topology: FederationTopology { rules.topology }

    func check() throws(LocatedError) {
        try rules.checkName(placement.name, at: path)
        guard topology.placements.count(where: { $0.name == placement.name }) == 1 else {
            throw rules.error(path, "the placement is listed twice")
        }
        try checkJurisdictions()
        guard placement.replicas == 3 || placement.replicas == 5 || placement.hasTwoRegions else {
            throw rules.error("\(path).replicas", "\(placement.replicas) is neither 3 nor 5, nor 2 or 6 in two regions")
        }
        try checkRegions(placement.regions, at: "regions")
        try checkRegions(placement.leaderPreference, at: "leaderPreference")
        guard FederationTopology.Placement.staleness.contains(placement.maxStaleness) else {
            throw rules.error(
                "\(path).maxStaleness", "\(DurationText.describe(placement.maxStaleness)) is not in the range 5s to 24h"
            )
        }
        try checkTwoRegions()
        try checkNonVoters()
        if let shortage = ReplicaChoice(topology: topology, placement: placement).shortage {
            let note = placement.nonVoters.isEmpty ? "" : " (the nodes in nonVoters do not count)"
            throw rules.error(
                "\(path).replicas", "\(placement.replicas) replicas cannot be placed: \(shortage)\(note)")
        }
        try checkPlaintext()
    }

    /// A non-voter has every key, so it may stand only where a voter may.
    private func checkNonVoters() throws(LocatedError) {
        let names = placement.nonVoters
        guard names.count <= PlacementLimits.nonVoters else {
            throw rules.error(
                "\(path).nonVoters", "there are \(names.count) nodes, and the limit is \(PlacementLimits.nonVoters)")
        }
        for (index, name) in names.enumerated() {
            let path = "\(path).nonVoters[\(index)]"
            guard let node = topology.node(named: name) else { throw rules.error(path, "there is no node '\(name)'") }
            let place = "'\(name)' is in region '\(node.region)'"
            guard topology.region(named: node.region)?.liesWithin(placement.jurisdictions) == true else {
                throw rules.error(path, "\(place), which is not in \(JurisdictionText.list(placement.jurisdictions))")
            }
            guard placement.regions.isEmpty || placement.regions.contains(node.region) else {
                throw rules.error(path, "\(place), which is not among the placement's regions")
            }
            guard !names[..<index].contains(name) else { throw rules.error(path, "'\(name)' is listed twice") }
        }
    }

    private func checkJurisdictions() throws(LocatedError) {
        try rules.checkJurisdictions(placement.jurisdictions, at: "\(path).jurisdictions")
        for (index, jurisdiction) in placement.jurisdictions.enumerated()
        where !topology.regions.contains(where: { $0.jurisdictions.contains(jurisdiction) }) {
            throw rules.error("\(path).jurisdictions[\(index)]", "no region is in \(jurisdiction)")
        }
    }

    private func checkRegions(_ names: [String], at key: String) throws(LocatedError) {
        for (index, name) in names.enumerated() {
            let path = "\(path).\(key)[\(index)]"
            guard let region = topology.region(named: name) else {
                throw rules.error(path, "there is no region '\(name)'")
            }
            guard region.liesWithin(placement.jurisdictions) else {
                throw rules.error(path, "'\(name)' is not in \(JurisdictionText.list(placement.jurisdictions))")
            }
            guard placement.regions.isEmpty || placement.regions.contains(name) else {
                throw rules.error(path, "'\(name)' is not among the placement's regions")
            }
            guard !names[..<index].contains(name) else {
                throw rules.error(path, "'\(name)' is listed twice")
            }
        }
    }

    /// Plaintext can only come from where the key may be: each jurisdiction must have a region that may hold it.
    private func checkPlaintext() throws(LocatedError) {
        let path = "\(path).servePlaintextAt"
        try rules.checkJurisdictions(placement.servePlaintextAt, at: path)
        let allowed = topology.regions(allowedFor: placement)
        for (index, jurisdiction) in placement.servePlaintextAt.enumerated()
        where !allowed.contains(where: { $0.jurisdictions.contains(jurisdiction) }) {
            throw rules.error(
                "\(path)[\(index)]",
                "no region that may hold the keys (\(JurisdictionText.list(placement.jurisdictions))) "
                    + "is in \(jurisdiction)")
        }
    }
}

/// Jurisdictions in a sentence.
enum JurisdictionText {
    /// `EU`, `EU or US`, `EU, US or CH`.
    static func list(_ jurisdictions: [String]) -> String {
        guard let last = jurisdictions.last, jurisdictions.count > 1 else { return jurisdictions.first ?? "" }
        return "\(jurisdictions.dropLast().joined(separator: ", ")) or \(last)"
    }
}
