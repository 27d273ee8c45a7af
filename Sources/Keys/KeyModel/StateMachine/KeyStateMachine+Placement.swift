import Raft
import Sovereignty

/// The second lock: whatever would put a replica or a wrap outside the placement is refused here, alike on every
/// replica.
extension KeyStateMachine {
    /// Most holders of one group, leaving room for a change of all of them.
    static let mostHolders = 32
    static let mostRegions = 256

    static func initialize<Table: KeyTable>(
        _ record: PlacementRecord, holders: [Holder], in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(KMSError) -> CommandOutcome {
        if let present = table.placement() {
            guard present == record, table.holders() == holders.sorted(by: { $0.replica < $1.replica }) else {
                throw KMSError(.alreadyExists, "this group is tied to placement \(present.placement.name) already")
            }
            return .accepted
        }
        try check(record)
        guard (1...mostHolders).contains(holders.count) else {
            throw KMSError(.invalidRequest, "a group begins with 1 to \(mostHolders) holders")
        }
        for (position, holder) in holders.enumerated() {
            try check(holder, against: record, enforcement)
            if holders[..<position].contains(where: {
                ReplicaID($0.replica).sharesNode(with: ReplicaID(holder.replica)) || $0.node == holder.node
            }) {
                throw KMSError(.invalidRequest, "node \(holder.node) is named twice as a holder")
            }
        }
        table.setPlacement(record)
        table.setFeatureLevel(1)
        for holder in holders { table.put(holder) }
        return .accepted
    }

    static func admit<Table: KeyTable>(
        _ holder: Holder, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(KMSError) -> CommandOutcome {
        let record = try placement(of: &table)
        try check(holder, against: record, enforcement)
        if let present = table.holder(holder.replica) {
            // The sealing key of a holder never changes: whoever could swap it would be given the epoch key.
            guard present == holder else {
                throw KMSError(.alreadyExists, "the replica is a holder with other properties")
            }
            return .accepted
        }
        guard record.assignment?.replicas.contains(holder.replica) ?? true else {
            throw KMSError(.generationConflict, "node \(holder.node) is not assigned to the group")
        }
        let holders = table.holders()
        guard holders.count < mostHolders else {
            throw KMSError(.quotaExceeded, "a group has at most \(mostHolders) holders")
        }
        if holders.contains(where: {
            ReplicaID($0.replica).sharesNode(with: ReplicaID(holder.replica)) && $0.replica > holder.replica
        }) {
            throw KMSError(.invalidRequest, "node \(holder.node) is a holder with a later incarnation")
        }
        table.put(holder)
        return .accepted
    }

    static func removeHolder<Table: KeyTable>(_ replica: UInt64, in table: inout Table) throws(KMSError)
        -> CommandOutcome
    {
        let record = try placement(of: &table)
        guard let holder = table.holder(replica) else { return .accepted }
        guard table.holders().count > 1 else {
            throw KMSError(.invalidRequest, "the last holder cannot be removed: every key would be lost")
        }
        guard record.assignment?.replicas.contains(replica) != true else {
            throw KMSError(.generationConflict, "the holder is assigned to the group")
        }
        if table.featureLevel() >= FeatureLevel.keyLifecycle { try release(holder, of: record, in: &table) }
        if record.assignment != nil {
            // Its keys will be wiped: if it comes back, it has to receive them again.
            for var epoch in table.epochsInUse() {
                epoch.receipts.removeAll { $0.replica == replica }
                table.put(epoch)
            }
        }
        table.removeHolder(replica)
        return .accepted
    }

    static func assign<Table: KeyTable>(
        _ assignment: ReplicaAssignment, regions: [Region], in table: inout Table
    ) throws(KMSError) -> CommandOutcome {
        let present = try placement(of: &table)
        try FeatureLevel.require(FeatureLevel.reconfiguration, inForce: table.featureLevel())
        if present.assignment == assignment { return .accepted }
        guard assignment.version > present.assignment?.version ?? 0 else {
            throw KMSError(.generationConflict, "the group has a newer assignment")
        }
        guard (1...mostHolders).contains(assignment.replicas.count) else {
            throw KMSError(.invalidRequest, "a group has 1 to \(mostHolders) replicas")
        }
        // Known regions stay as they are: their jurisdictions never change.
        let added = regions.filter { region in !present.regions.contains { NameRules.same($0.name, region.name) } }
        var record = PlacementRecord(placement: present.placement, regions: present.regions + added)
        (record.assignment, record.isClosed, record.restoring) = (assignment, present.isClosed, present.restoring)
        try check(record)
        table.setPlacement(record)
        return .accepted
    }

    static func close<Table: KeyTable>(_ table: inout Table) throws(KMSError) -> CommandOutcome {
        var record = try placement(of: &table)
        try FeatureLevel.require(FeatureLevel.reconfiguration, inForce: table.featureLevel())
        guard !table.hasKeys() else { throw KMSError(.invalidKeyState, "placement \(record.placement.name) has keys") }
        record.isClosed = true
        table.setPlacement(record)
        return .accepted
    }

    static func update<Table: KeyTable>(_ record: PlacementRecord, in table: inout Table) throws(KMSError)
        -> CommandOutcome
    {
        let present = try placement(of: &table)
        var record = record
        (record.assignment, record.isClosed, record.restoring) = (
            present.assignment, present.isClosed, present.restoring
        )
        if present == record { return .accepted }
        try check(record)
        guard record.placement.name == present.placement.name else {
            throw KMSError(.sovereigntyViolation, "this group belongs to placement \(present.placement.name)")
        }
        guard record.placement.allowedJurisdictions == present.placement.allowedJurisdictions else {
            throw KMSError(.sovereigntyViolation, "the jurisdictions of a placement never change")
        }
        guard record.placement.version > present.placement.version else {
            throw KMSError(.generationConflict, "the placement's version is \(present.placement.version) already")
        }
        for region in present.regions {
            guard let next = record.regions.first(where: { $0.name == region.name }) else {
                if table.holders().contains(where: { $0.region == region.name }) {
                    throw KMSError(.invalidRequest, "region \(region.name) has holders and cannot be left out")
                }
                continue
            }
            guard next.jurisdictions == region.jurisdictions else {
                throw KMSError(.sovereigntyViolation, "the jurisdictions of region \(region.name) never change")
            }
        }
        table.setPlacement(record)
        return .accepted
    }

    private static func check(_ record: PlacementRecord) throws(KMSError) {
        guard record.placement.version >= 1 else {
            throw KMSError(.invalidRequest, "a placement's version begins at 1")
        }
        if let problem = record.placement.problemsInItself().first { throw KMSError(.invalidRequest, problem) }
        guard (1...mostRegions).contains(record.regions.count) else {
            throw KMSError(.invalidRequest, "1 to \(mostRegions) regions are needed")
        }
        for region in record.regions {
            if let problem = region.problem { throw KMSError(.invalidRequest, problem) }
        }
        for (region, next) in zip(record.regions, record.regions.dropFirst())
        where NameRules.same(region.name, next.name) {
            throw KMSError(.invalidRequest, "region \(region.name) is named twice")
        }
    }

    private static func check(
        _ holder: Holder, against record: PlacementRecord, _ enforcement: PlacementEnforcement
    ) throws(KMSError) {
        guard NameRules.isName(holder.node), NameRules.isName(holder.region), ReplicaID(holder.replica).isWellFormed
        else {
            throw KMSError(
                .invalidRequest, "a holder needs names of node and region, and a replica of node and incarnation from 1"
            )
        }
        if let problem = Jurisdictions.problem(holder.jurisdictions) {
            throw KMSError(.invalidRequest, "node \(holder.node): \(problem)")
        }
        guard (1...4096).contains(holder.sealingKey.count) else {
            throw KMSError(.invalidRequest, "a holder's sealing key has 1 to 4096 bytes")
        }
        guard let region = record.regions.first(where: { $0.name == holder.region }) else {
            throw KMSError(.sovereigntyViolation, "the region of node \(holder.node) is not known to the placement")
        }
        guard region.jurisdictions == holder.jurisdictions else {
            throw KMSError(.sovereigntyViolation, "node \(holder.node) claims other jurisdictions than its region has")
        }
        guard enforcement == .off || record.placement.permits(region: region) else {
            throw KMSError(.sovereigntyViolation, "region \(region.name) is outside placement \(record.placement.name)")
        }
    }
}
