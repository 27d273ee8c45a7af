package import KeyModel
import Sovereignty
package import Topology

/// The steps to what a topology file says.
extension TopologySteps {
    /// Throws `invalidRequest` for another cluster's topology, and what the model throws for bad names. `policyProblem`
    /// judges the policies of new placements: those are stored last, when the placement is there already.
    package init(
        from seen: Observation, to topology: FederationTopology, for caller: Caller,
        policyProblem: (String) -> String? = { _ in nil }
    ) throws(KMSError) {
        try self.init(seen, for: caller)
        guard cluster.cluster == topology.clusterID else {
            throw KMSError(.invalidRequest, "the topology belongs to another federation (\(topology.clusterName))")
        }
        let operators = compare(operators: topology.operators.map(\.uri))
        let isCallerKept = topology.operators.contains { $0.uri == caller.principal }
        if let operators, isCallerKept { add(.prepare, "set the operators", .propose(operators)) }
        // A region that is missing in the file stays known, so that its name never gets other jurisdictions.
        for region in topology.regions { compare(region) }
        compareClouds(of: topology)
        for node in topology.nodes { compare(node) }
        remove(
            state.nodes.filter { !$0.isRemoved && topology.node(named: $0.name) == nil }
                + announceAbsentFounders(beside: topology))
        compareVoters(of: topology)
        for placement in topology.placements { try compare(placement, in: topology, policyProblem) }
        for placement in state.placements where topology.placement(named: placement.name.rawValue) == nil {
            remove(placement.name)
        }
        // A caller that gives up its rights needs them until the end.
        if let operators, !isCallerKept { add(.finish, "set the operators", .propose(operators)) }
    }

    private mutating func compare(operators wanted: [String]) -> DirectoryCommand.Body? {
        guard Set(wanted) != Set(cluster.operators) else { return nil }
        let old = Self.list(cluster.operators)
        let new = Self.list(wanted)
        do throws(KMSError) {
            try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: cluster.featureLevel)
            for action in [KeyModel.Action.applyTopology, .putPolicy]
            where !LockoutCheck.isAnyoneAllowed(action, on: .cluster, policies: state.policies, operators: wanted) {
                throw KMSError(.invalidRequest, "the federation's policies forbid \(action.rawValue) to all of them")
            }
        } catch {
            refuse("operators", from: old, to: new, because: Self.obstacle(error))
            return nil
        }
        return change("operators", from: old, to: new) ? .setOperators(wanted) : nil
    }

    private mutating func compare(_ region: FederationTopology.Region) {
        let path = "regions.\(region.name)"
        let wanted = KeyModel.Region(name: region.name, cloud: region.cloud, jurisdictions: region.jurisdictions)
        guard let present = state.region(named: region.name) else {
            lines.append("+ region \(region.name) (\(region.cloud), \(region.jurisdictions.joined(separator: ", ")))")
            addedRegions.append(wanted)
            return add(.prepare, "add region \(region.name)", .propose(.putRegion(wanted)))
        }
        if present.jurisdictions != wanted.jurisdictions {
            refuse(
                "\(path).jurisdictions", from: Self.list(present.jurisdictions), to: Self.list(region.jurisdictions),
                because: "a region's jurisdictions never change")
        }
    }

    // MARK: Nodes

    private mutating func compare(_ node: FederationTopology.Node) {
        let path = "nodes.\(node.name)"
        let wanted = EndpointPair(peer: node.peerEndpoint, api: node.apiEndpoint)
        guard let present = state.node(named: node.name) else {
            let entry = DirectoryNode(announcing: node.name, number: node.number, region: node.region, at: wanted)
            announced.append(entry)
            if let other = state.node(node.number) {
                let owner = other.isRemoved ? "the removed node \(other.name)" : "node \(other.name)"
                refuse(
                    "\(path).number: \(node.number)", because: "it belongs to \(owner), and no number is given twice")
            } else if seen.members.numbers.contains(node.number) {
                lines.append("+ node \(node.name) (joins when it starts)")
            } else if reconfigure("+", "node \(node.name) in \(node.region) at \(wanted.peer)") {
                add(.prepare, "admit node \(node.name)", .propose(.announceNode(entry)))
            }
            return
        }
        refuse("\(path).number", from: "\(present.number)", to: "\(node.number)", because: "a node keeps its number")
        refuse("\(path).region", from: present.region, to: node.region, because: "a node keeps its region")
        let assigned = present.override?.assigned ?? present.endpoints
        for (kind, old, new) in [("peer", assigned.peer, wanted.peer), ("API", assigned.api, wanted.api)]
        where old != new && reconfigure("~", "\(path) \(kind) endpoint: \(old) -> \(new)") {
            add(
                .prepare, "assign node \(node.name) its endpoints",
                .propose(.assignEndpoints(number: present.number, wanted)))
        }
        guard present.hasJoined, present.endpoints != wanted else { return }
        add(.awaitMoves, "wait until node \(node.name) is reached at \(wanted.peer) and \(wanted.api)")
    }

    /// Founders that never started have no entry. They get one, so that they can be removed like any node.
    private mutating func announceAbsentFounders(beside topology: FederationTopology) -> [DirectoryNode] {
        guard state.canReconfigure, let region = state.regions.first else { return [] }
        let absent = seen.members.numbers.filter { state.node($0) == nil && !topology.nodes.map(\.number).contains($0) }
        return absent.map { number in
            let entry = DirectoryNode(
                announcing: "founder-\(number)", number: number, region: region.name,
                at: EndpointPair(peer: "none", api: "none"))
            add(.prepare, "note that node \(number) never joined", .propose(.announceNode(entry)))
            return entry
        }
    }

    private mutating func compareVoters(of topology: FederationTopology) {
        guard !voters.isEmpty else { return }
        let wanted = topology.directoryVoters.compactMap { topology.node(named: $0)?.number }
        let known = wanted.count { state.node($0).map { !$0.storeID.isEmpty } ?? seen.members.numbers.contains($0) }
        guard known > wanted.count / 2 else {
            return refuse(
                "directory.voters: [\(names(voters))] -> [\(names(wanted))]",
                because: "new nodes that are a majority could found a second federation: let them join first, then vote"
            )
        }
        guard keepsWitnesses(voters: wanted) else {
            return refuse(
                "directory.voters: [\(names(voters))] -> [\(names(wanted))]",
                because: "a placement that is in two regions now would lose its witness: apply the change of that "
                    + "placement first, and then that of the voters")
        }
        setVoters(wanted)
        nameVoters(wanted, asWitnessIn: topology)
    }

    // MARK: Placements

    private mutating func compare(
        _ placement: FederationTopology.Placement, in topology: FederationTopology, _ policyProblem: (String) -> String?
    ) throws(KMSError) {
        let path = "placements.\(placement.name)"
        var wanted = try Self.placement(placement)
        if state.canReconfigure || wanted.hasTwoRegions { wanted.regions = placement.regions.sorted() }
        for problem in wanted.problemsInItself() { refuse(path, because: problem.message) }
        checkLevel(for: wanted)
        checkLevel(ofTwoRegions: wanted)
        let group = state.groups(of: wanted.name).first
        guard group?.replicas.isEmpty != true else {
            return refuse(path, because: "it is being removed: finish that first")
        }
        let holders = topology.replicas(of: placement, keeping: group?.nodes.map(name) ?? [])
        let nodes = holders.map(\.number)
        let nonVoters = placement.nonVoters.compactMap { topology.node(named: $0)?.number }
        let isMoved = Set(nodes) != Set(group?.nodes ?? [])
        let absent = nodes.filter { state.node($0)?.hasJoined != true }
        // A placement does not wait for nodes that only others need.
        let phase: Phase = (group == nil ? !absent.isEmpty : isMoved) || awaitsWitness(wanted) ? .move : .prepare
        let interim = interimRule(before: wanted, isMoved: isMoved)
        if differs(wanted), !isStored(interim) {
            add(phase, "store the rule of placement \(wanted.name)", .propose(.putPlacement(interim ?? wanted)))
        }
        if let group {
            let regions = holders.compactMap { topology.region(named: $0.region) }
            if isMoved, !regions.contains(where: { $0.liesWithin(placement.servePlaintextAt) }) {
                refuse("\(path) replicas at: [\(names(nodes))]", because: "none of them may serve plaintext")
            }
            move(group, to: nodes, nonVoters: nonVoters)
            awaitFailover(of: wanted, on: nodes, group: group)
            awaitService(by: nonVoters, of: group)
            if interim != nil { raiseGoalAfterMove(to: wanted) }
            return
        }
        let text = "group of placement \(placement.name) on \(holders.map(\.name).joined(separator: ", "))"
        lines.append("+ \(text)")
        if let reason = placement.policy.flatMap(policyProblem) { refuse("\(path).policy", because: reason) }
        awaitNodes(absent)
        add(phase, "create the \(text)", .createGroup(wanted.name, replicas: nodes.map(replica)))
        addAfterFounding(nonVoters: nonVoters, to: wanted.name)
        awaitFailover(of: wanted, on: nodes, group: nil)
    }

    private func isStored(_ rule: KeyModel.Placement?) -> Bool {
        guard var rule, let present = state.placement(rule.name) else { return false }
        rule.version = present.version
        return rule == present
    }

    private mutating func differs(_ wanted: KeyModel.Placement) -> Bool {
        guard let present = state.placement(wanted.name) else {
            let place = wanted.allowedJurisdictions.joined(separator: ", ")
            lines.append("+ placement \(wanted.name) in \(place), \(wanted.replicas) replicas")
            return true
        }
        let path = "placements.\(wanted.name)"
        refuse(
            "\(path).jurisdictions", from: Self.list(present.allowedJurisdictions),
            to: Self.list(wanted.allowedJurisdictions),
            because: "a placement's jurisdictions never change")
        let duration = { (milliseconds: Int64) in DurationText.describe(.milliseconds(milliseconds)) }
        let changes = [
            change("\(path).replicas", from: "\(present.replicas)", to: "\(wanted.replicas)"),
            change("\(path).regions", from: Self.list(present.regions), to: Self.list(wanted.regions)),
            change(
                "\(path).leaderPreference", from: Self.list(present.leaderPreference),
                to: Self.list(wanted.leaderPreference)),
            change("\(path).survive", from: present.survive.rawValue, to: wanted.survive.rawValue),
            change("\(path).maxStaleness", from: duration(present.maxStaleness), to: duration(wanted.maxStaleness)),
            change(
                "\(path).servePlaintextAt", from: Self.list(present.servePlaintextAt),
                to: Self.list(wanted.servePlaintextAt)),
            change("\(path).newKeysWhileAlone", from: Self.choice(of: present), to: Self.choice(of: wanted)),
        ]
        return changes.contains(true)
    }

    private static func choice(of rule: KeyModel.Placement) -> String {
        rule.hasTwoRegions ? "\(rule.newKeysWhileAlone)" : "none"
    }

    static func placement(_ source: FederationTopology.Placement) throws(KMSError) -> KeyModel.Placement {
        var rule = KeyModel.Placement(
            name: try PlacementName(source.name), version: 0, allowedJurisdictions: source.jurisdictions,
            replicas: source.replicas,
            leaderPreference: source.leaderPreference, survive: source.survive,
            maxStaleness: Int64(source.maxStaleness / .milliseconds(1)), servePlaintextAt: source.servePlaintextAt)
        rule.newKeysWhileAlone = source.newKeysWhileAlone ?? false
        return rule
    }
}

extension DirectoryNode {
    fileprivate init(announcing name: String, number: UInt16, region: String, at endpoints: EndpointPair) {
        self.init(
            name: name, number: number, incarnation: 1, region: region, storeID: [], sealingKey: [],
            peerEndpoint: endpoints.peer, apiEndpoint: endpoints.api)
    }
}
