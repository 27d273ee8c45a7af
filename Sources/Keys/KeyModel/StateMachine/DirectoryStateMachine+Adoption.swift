import Raft
import Sovereignty

extension DirectoryStateMachine {
    /// Takes a forgotten placement or move from one of its replicas. From feature level `safeRestores` on.
    static func adopt<Table: DirectoryTable>(
        _ adoption: GroupAdoption, record: ClusterRecord, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> DirectoryOutcome {
        let assigned = adoption.group
        guard assigned.id > GroupClaim.directory, assigned.placement == adoption.rule.name,
            max(assigned.id, assigned.version, adoption.rule.version) < 1 << 60
        else { throw Refusal(.malformedClaim) }
        let others = table.groups().filter { $0.placement == assigned.placement && $0.id != assigned.id }
        guard others.allSatisfy({ $0.id == adoption.displaced }) else {
            throw Refusal(.placementHasAnotherGroup, .placement(assigned.placement))
        }
        let rule = try adoptedRule(adoption.rule, in: &table)
        try check(assigned.replicas, against: rule, in: &table, enforcement)
        try ReplicaAssignment.validate(nonVoters: assigned.nonVoters, beside: assigned.replicas)
        try checkNodes(assigned.nonVoters, for: rule, in: &table, enforcement)
        var group = try adoptedGroup(adoption, in: &table)
        // In the midst of a conversion, the voters are not yet those of the rule.
        group.regions = (try? regions(of: group.replicas, under: rule, in: &table)) ?? []
        group.witness = group.witness.withoutFailover(at: record.clock)
        var next = record
        next.nextGroup = max(record.nextGroup, group.id + 1)
        table.setCluster(next)
        for other in others { table.removeGroup(other.id) }
        table.put(rule)
        table.put(group)
        return .group(group)
    }

    private static func adoptedRule<Table: DirectoryTable>(
        _ rule: Placement, in table: inout Table
    ) throws(Refusal) -> Placement {
        guard let present = try checkRule(rule, in: &table) else { return rule }
        guard present.version < .max else { throw Refusal(.placementVersionExhausted) }
        var next = rule
        next.version = max(rule.version, present.version) + 1
        return next
    }

    private static func adoptedGroup<Table: DirectoryTable>(
        _ adoption: GroupAdoption, in table: inout Table
    ) throws(Refusal) -> DirectoryGroup {
        let assigned = adoption.group
        var group = DirectoryGroup(id: assigned.id, placement: assigned.placement, replicas: assigned.replicas)
        if let known = table.group(assigned.id) {
            guard known.placement == assigned.placement else { throw Refusal(.groupDiffers, .number(known.id)) }
            guard known.hasForgotten(assigned, lastTerm: adoption.lastTerm) else {
                throw Refusal(.groupChanged, .number(known.id))
            }
            group = known
        } else if table.groups().count >= maximumGroups {
            throw Refusal(.tooManyGroups, .count(maximumGroups))
        }
        group.version = max(group.version, assigned.version)
        let version = try nextVersion(of: group)
        for node in assigned.departures.map(\.node) where !group.involves(node) {
            guard table.node(node)?.isRemoved == false else { continue }
            group.departures.removeAll { $0.node == node }
            group.departures.append(Departure(node: node, version: version, state: .leaving))
        }
        try beginChange(of: &group, to: assigned.holders)
        group.version = version
        group.replicas = assigned.replicas
        group.nonVoters = assigned.nonVoters
        return group
    }
}
