import Raft
import Sovereignty

extension DirectoryStateMachine {
    static func put<Table: DirectoryTable>(
        _ group: DirectoryGroup, record: ClusterRecord, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> DirectoryOutcome {
        if let present = table.group(group.id) {
            guard present.placement == group.placement, present.replicas == group.replicas else {
                throw Refusal(.groupDiffers, .number(group.id))
            }
            return .group(present)
        }
        guard group.id == record.nextGroup else {
            throw Refusal(.groupOutOfSequence, .number(record.nextGroup))
        }
        guard table.groups().count < maximumGroups else {
            throw Refusal(.tooManyGroups, .count(maximumGroups))
        }
        let placement = try check(group.replicas, placement: group.placement, in: &table, enforcement)
        guard group.replicas.count == placement.replicas else {
            throw Refusal(.replicaCountDiffers, .placement(placement.name), .count(placement.replicas))
        }
        var stored = DirectoryGroup(id: group.id, placement: group.placement, replicas: group.replicas)
        stored.regions = try regions(of: stored.replicas, under: placement, in: &table)
        var next = record
        next.nextGroup = group.id + 1
        table.setCluster(next)
        table.put(stored)
        return .group(stored)
    }

    /// Without `nonVoters`, the group keeps those that it has.
    static func assign<Table: DirectoryTable>(
        group id: UInt64, voters: [UInt64], nonVoters: [UInt64]?, record: ClusterRecord, in table: inout Table,
        _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> DirectoryOutcome {
        guard var group = table.group(id) else { throw Refusal(.noSuchGroup, .number(id)) }
        let sorted = voters.sorted()
        let others = nonVoters?.sorted() ?? group.nonVoters
        if group.replicas == sorted, group.nonVoters == others { return .group(group) }
        let placement = try check(sorted, placement: group.placement, in: &table, enforcement)
        // A rule changes before its voters do, and until then non-voters and incarnations may still change.
        if group.nodes != sorted.map({ ReplicaID($0).node }) {
            group.regions = try regions(of: sorted, under: placement, in: &table)
        }
        try ReplicaAssignment.validate(nonVoters: others, beside: sorted)
        // A non-voter that stays may have an outdated incarnation, and must not keep the voters from changing.
        try checkNodes(others.filter { !group.nonVoters.contains($0) }, for: placement, in: &table, enforcement)
        if record.featureLevel >= FeatureLevel.reconfiguration { try beginChange(of: &group, to: sorted + others) }
        group.version = try nextVersion(of: group)
        group.replicas = sorted
        group.nonVoters = others
        table.put(group)
        return .group(group)
    }

    static func nextVersion(of group: DirectoryGroup) throws(Refusal) -> UInt64 {
        guard group.version < .max else { throw Refusal(.groupVersionExhausted) }
        return group.version + 1
    }

    /// Notes who leaves. A released node may be wiping at this moment, so it cannot come back before it is done.
    static func beginChange(of group: inout DirectoryGroup, to replicas: [UInt64]) throws(Refusal) {
        guard !group.replicas.isEmpty else {
            throw Refusal(.placementBeingRemoved, .placement(group.placement))
        }
        let nodes = replicas.map { ReplicaID($0).node }
        for departure in group.departures
        where nodes.contains(departure.node) && [.released, .abandoned].contains(departure.state) {
            throw Refusal(.formerReplicaNotWiped, .number(UInt64(departure.node)))
        }
        let version = try nextVersion(of: group)
        let leaving = group.holderNodes.map {
            Departure(node: $0, version: version, state: .leaving)
        }
        group.departures = (group.departures + leaving).filter { !nodes.contains($0.node) }.sorted { $0.node < $1.node }
        if group.isSettled { group.previous = group.replicas }
    }

    private static func endChange(of group: inout DirectoryGroup) {
        group.previous = []
        for place in group.departures.indices where group.departures[place].state == .leaving {
            group.departures[place].state = .released
        }
    }

    static func settle<Table: DirectoryTable>(
        group id: UInt64, version: UInt64, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard var group = table.group(id) else { throw Refusal(.noSuchGroup, .number(id)) }
        guard group.version == version else { throw Refusal(.groupChanged, .number(id)) }
        endChange(of: &group)
        if !group.hasTwoRegions { group.witness = group.witness.withoutFailover(at: table.cluster()?.clock ?? 0) }
        table.put(group)
        return .group(group)
    }

    static func confirmWipe<Table: DirectoryTable>(
        of id: UInt64, at node: UInt16, _ version: UInt64, in table: inout Table
    ) -> DirectoryOutcome {
        if let group = table.group(id), let departure = group.departure(of: node), departure.version == version,
            departure.state != .leaving
        {
            endDeparture(of: node, from: group, as: .wiped, in: &table)
        }
        return .accepted
    }

    static func abandon<Table: DirectoryTable>(_ node: UInt16, in table: inout Table) -> DirectoryOutcome {
        for group in table.groups() where group.departure(of: node)?.state == .released {
            endDeparture(of: node, from: group, as: .abandoned, in: &table)
        }
        return .accepted
    }

    private static func endDeparture<Table: DirectoryTable>(
        of node: UInt16, from group: DirectoryGroup, as state: Departure.State, in table: inout Table
    ) {
        var group = group
        for place in group.departures.indices where group.departures[place].node == node {
            group.departures[place].state = state
        }
        guard group.replicas.isEmpty, group.departures.allSatisfy(\.isComplete) else { return table.put(group) }
        table.removeGroup(group.id)
        table.removePlacement(group.placement)
    }

    static func removePlacement<Table: DirectoryTable>(
        _ name: PlacementName, group id: UInt64, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard table.placement(name) != nil else { return .accepted }
        let groups = table.groups().filter { $0.placement == name }
        guard groups.map(\.id) == (id == 0 ? [] : [id]) else {
            throw Refusal(.placementHasAnotherGroup, .placement(name))
        }
        // A later placement of this name is a new one, and awaits nothing.
        _ = apply(.forgoRestore(name), in: &table)
        if groups.isEmpty { table.removePlacement(name) }
        for var group in groups where !group.replicas.isEmpty {
            try beginChange(of: &group, to: [])
            endChange(of: &group)
            group.version = try nextVersion(of: group)
            group.replicas = []
            group.nonVoters = []
            table.put(group)
        }
        return .accepted
    }

    private static func check<Table: DirectoryTable>(
        _ replicas: [UInt64], placement name: PlacementName, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> Placement {
        guard let placement = table.placement(name) else {
            throw Refusal(.noSuchPlacement, .placement(name))
        }
        try check(replicas, against: placement, in: &table, enforcement)
        return placement
    }

    /// The voters must be on different nodes that may hold the placement, and no cloud may hold too many.
    static func check<Table: DirectoryTable>(
        _ replicas: [UInt64], against placement: Placement, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) {
        guard (1...KeyStateMachine.maximumHolders).contains(replicas.count) else {
            throw Refusal(.replicaCount, .count(KeyStateMachine.maximumHolders))
        }
        for (replica, next) in zip(replicas, replicas.dropFirst())
        where ReplicaID(replica).sharesNode(with: ReplicaID(next)) {
            throw Refusal(.duplicateReplicaNode, .number(UInt64(ReplicaID(replica).node)))
        }
        try checkNodes(replicas, for: placement, in: &table, enforcement)
        if placement.survive.covers(.cloud), let problem = table.layout().problem(assigning: replicas, to: placement) {
            throw problem
        }
    }

    /// Every replica must be a node's present incarnation, in a region that the placement permits.
    static func checkNodes<Table: DirectoryTable>(
        _ replicas: [UInt64], for placement: Placement, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) {
        for replica in replicas {
            guard ReplicaID(replica).isWellFormed, let node = table.node(ReplicaID(replica).node), !node.isRemoved,
                node.replica == replica
            else {
                throw Refusal(.unknownReplica, .number(replica))
            }
            guard enforcement == .off || table.region(named: node.region).map({ placement.permits(region: $0) }) == true
            else {
                throw Refusal(.nodeOutsidePlacement, .name(node.name), .placement(placement.name))
            }
        }
    }
}
