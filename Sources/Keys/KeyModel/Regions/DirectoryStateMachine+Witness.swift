import Raft
import Sovereignty

/// The directory as the witness of groups in two regions. From feature level `twoRegions` on.
extension DirectoryStateMachine {
    /// Terms of commands stay far from overflow, as those of claims do.
    private static let termLimit: UInt64 = 1 << 61

    /// `now` is the proposer's date, because one wrong clock leaves the directory's own ahead for good.
    static func apply<Table: DirectoryTable>(
        _ command: WitnessCommand, at now: Int64, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        var group: DirectoryGroup
        switch command {
        case .goAlone(let id, let replica, let term, let lastLogTerm, let lineage):
            group = try witnessed(id, term: term, under: lineage, record: record, in: &table)
            let number = ReplicaID(replica).node
            // A voter that is leaving may be all that a region has, while its successor is still a learner.
            guard let node = table.node(number), !node.isRemoved, node.replica == replica,
                group.possibleVoters.contains(number)
            else { throw Refusal(.askerDoesNotVote, .number(replica)) }
            if let objection = group.witness.objection(toAlone: node.region, in: term, lastLogTerm: lastLogTerm) {
                throw objection
            }
            group.witness = group.witness.entering(.alone(node.region), in: term, at: now)
        case .reportBoth(let id, let term, let lineage):
            group = try witnessed(id, term: term, under: lineage, record: record, in: &table)
            if let objection = group.witness.objection(toBothIn: term) { throw objection }
            group.witness = group.witness.entering(.both, in: term, at: now)
        }
        table.put(group)
        return .group(group)
    }

    /// An abandoned directory may still grant, and an abandoned group still ask. So only the present lineage counts.
    private static func witnessed<Table: DirectoryTable>(
        _ id: UInt64, term: UInt64, under lineage: WitnessLineage, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryGroup {
        guard let group = table.group(id) else { throw Refusal(.noSuchGroup, .number(id)) }
        guard group.regionMode != nil else { throw Refusal(.groupHasNoWitness, .placement(group.placement)) }
        guard term < termLimit else { throw Refusal(.malformedClaim) }
        guard lineage == record.witnessLineage(of: group) else { throw Refusal(.anotherWitness) }
        return group
    }

    /// A recovered directory may have forgotten a grant.
    static func endAllFailovers<Table: DirectoryTable>(at now: Int64, in table: inout Table) {
        for var group in table.groups() where group.witness.mode != .noFailover {
            group.witness = group.witness.withoutFailover(at: now)
            table.put(group)
        }
    }

    /// Of two operators at once, one may assign the voters of two regions before the other stores that rule.
    static func divideGroups<Table: DirectoryTable>(under rule: Placement, in table: inout Table) {
        guard rule.hasTwoRegions else { return }
        for var group in table.groups() where group.placement == rule.name && !group.hasTwoRegions {
            group.regions = (try? regions(of: group.replicas, under: rule, in: &table)) ?? []
            if group.hasTwoRegions { table.put(group) }
        }
    }

    /// The two regions of these voters under a rule that asks for two, and none under any other rule.
    static func regions<Table: DirectoryTable>(
        of voters: [UInt64], under rule: Placement, in table: inout Table
    ) throws(Refusal) -> [String] {
        guard rule.hasTwoRegions else { return [] }
        let state = DirectoryState(nodes: table.nodes(), regions: table.regions())
        let locations = voters.compactMap { state.location(of: ReplicaID($0).node) }
        guard voters.count == rule.replicas, TwoRegions.areShared(locations, by: rule.regions) else {
            throw Refusal(.regionsNotBalanced, .placement(rule.name), .count(rule.replicas / 2), .names(rule.regions))
        }
        return rule.regions
    }
}

extension DirectoryState {
    /// Why this directory cannot be the witness of a placement in two regions, or nil.
    package func problem(witnessing placement: Placement) -> Refusal? {
        guard placement.hasTwoRegions else { return nil }
        let voters = (cluster?.voters ?? []).compactMap(location(of:))
        guard !voters.isEmpty else { return Refusal(.witnessVotersUnnamed, .placement(placement.name)) }
        let clouds = placement.regions.compactMap { region(named: $0)?.cloud }
        if placement.survive.covers(.cloud), Set(clouds).count < 2 {
            return Refusal(.regionsInOneCloud, .names(placement.regions))
        }
        let critical = TwoRegions.domainOfWitness(
            among: voters, regions: placement.regions, clouds: clouds, goal: placement.survive)
        return critical.map { Refusal(.witnessNotApart, .placement(placement.name), .name($0.name)) }
    }

    /// Why a placement would lose its witness in that state, or nil. One that has none now does not hold up a recovery.
    package func problem(witnessingIn next: DirectoryState) -> Refusal? {
        placements.lazy.filter { problem(witnessing: $0) == nil }.compactMap(next.problem(witnessing:)).first
    }
}
