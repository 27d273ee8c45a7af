import Raft
import Sovereignty

/// The second lock: whatever would put a replica or a wrap outside the placement is refused here, alike on every
/// replica.
extension KeyStateMachine {
    /// Most holders of one group, leaving room for a change of all of them.
    static let maximumHolders = 32
    static let maximumRegions = 256

    static func initialize<Table: KeyTable>(
        _ record: PlacementRecord, holders: [Holder], in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> CommandOutcome {
        if let present = table.placement() {
            guard present == record, table.holders() == holders.sorted(by: { $0.replica < $1.replica }) else {
                throw Refusal(.groupAlreadyInitialized, .placement(present.placement.name))
            }
            return .accepted
        }
        try check(record)
        guard (1...maximumHolders).contains(holders.count) else {
            throw Refusal(.holderCount, .count(maximumHolders))
        }
        for (position, holder) in holders.enumerated() {
            try check(holder, against: record, enforcement)
            if holders[..<position].contains(where: {
                ReplicaID($0.replica).sharesNode(with: ReplicaID(holder.replica)) || $0.node == holder.node
            }) {
                throw Refusal(.duplicateHolder, .name(holder.node))
            }
        }
        table.setPlacement(record)
        table.setFeatureLevel(1)
        for holder in holders { table.put(holder) }
        return .accepted
    }

    static func admit<Table: KeyTable>(
        _ holder: Holder, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> CommandOutcome {
        let record = try placement(of: &table)
        try check(holder, against: record, enforcement)
        if let present = table.holder(holder.replica) {
            // The sealing key of a holder never changes: whoever could swap it would be given the epoch key.
            guard present == holder else {
                throw Refusal(.holderDiffers)
            }
            return .accepted
        }
        guard record.assignment?.contains(holder.replica) ?? true else {
            throw Refusal(.holderNotAssigned, .name(holder.node))
        }
        let holders = table.holders()
        guard holders.count < maximumHolders else {
            throw Refusal(.tooManyHolders, .count(maximumHolders))
        }
        if holders.contains(where: {
            ReplicaID($0.replica).sharesNode(with: ReplicaID(holder.replica)) && $0.replica > holder.replica
        }) {
            throw Refusal(.holderHasLaterIncarnation, .name(holder.node))
        }
        table.put(holder)
        return .accepted
    }

    static func removeHolder<Table: KeyTable>(_ replica: UInt64, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        var record = try placement(of: &table)
        guard let holder = table.holder(replica) else { return .accepted }
        guard table.holders().count > 1 else {
            throw Refusal(.lastHolder)
        }
        guard record.assignment?.contains(replica) != true else {
            throw Refusal(.holderStillAssigned)
        }
        if table.featureLevel() >= FeatureLevel.keyLifecycle { try release(holder, of: record, in: &table) }
        if record.assignment != nil {
            // Its keys will be wiped: if it comes back, it has to receive them again.
            for var epoch in table.epochsInUse() {
                epoch.receipts.removeAll { $0.replica == replica }
                table.put(epoch)
            }
        }
        if record.leavingNonVoters.contains(replica) {
            record.leavingNonVoters.removeAll { $0 == replica }
            table.setPlacement(record)
        }
        table.removeHolder(replica)
        return .accepted
    }

    static func assign<Table: KeyTable>(
        _ assignment: ReplicaAssignment, regions: [Region], in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let present = try placement(of: &table)
        try FeatureLevel.validate(FeatureLevel.reconfiguration, inForce: table.featureLevel())
        if present.assignment == assignment { return .accepted }
        guard assignment.version > present.assignment?.version ?? 0 else {
            throw Refusal(.assignmentOutdated)
        }
        guard (1...maximumHolders).contains(assignment.replicas.count) else {
            throw Refusal(.replicaCount, .count(maximumHolders))
        }
        if !assignment.nonVoters.isEmpty {
            try FeatureLevel.validate(FeatureLevel.nonVoters, inForce: table.featureLevel())
            try ReplicaAssignment.validate(nonVoters: assignment.nonVoters, beside: assignment.replicas)
        }
        // Known regions stay as they are: their jurisdictions never change.
        let added = regions.filter { region in !present.regions.contains { NameRules.same($0.name, region.name) } }
        var record = present.adopting(PlacementRecord(placement: present.placement, regions: present.regions + added))
        record.assignment = assignment
        // A non-voter that leaves is a holder for a while longer, and must not begin to count for epochs.
        record.leavingNonVoters =
            present.nonVotingReplicas.filter { !assignment.contains($0) && table.holder($0) != nil }.sorted()
        try check(record)
        table.setPlacement(record)
        return .accepted
    }

    static func close<Table: KeyTable>(_ table: inout Table) throws(Refusal) -> CommandOutcome {
        var record = try placement(of: &table)
        try FeatureLevel.validate(FeatureLevel.reconfiguration, inForce: table.featureLevel())
        guard !table.hasKeys() else { throw Refusal(.placementHasKeys, .placement(record.placement.name)) }
        try checkNoResources(with: .blocksRemoval, in: record.placement.name, &table)
        if table.featureLevel() >= FeatureLevel.guardedEvidence, !table.approvers().isEmpty {
            throw Refusal(.placementHasApprovers, .placement(record.placement.name))
        }
        record.isClosed = true
        table.setPlacement(record)
        return .accepted
    }

    static func update<Table: KeyTable>(_ record: PlacementRecord, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        let present = try placement(of: &table)
        let record = present.adopting(record)
        if present == record { return .accepted }
        try check(record)
        try record.placement.validateGoal(atLevel: table.featureLevel())
        guard record.placement.name == present.placement.name else {
            throw Refusal(.otherPlacement, .placement(present.placement.name))
        }
        guard record.placement.allowedJurisdictions == present.placement.allowedJurisdictions else {
            throw Refusal(.placementJurisdictionsFixed)
        }
        guard record.placement.version > present.placement.version else {
            throw Refusal(.placementVersionOutdated, .number(present.placement.version))
        }
        for region in present.regions {
            guard let next = record.regions.first(where: { $0.name == region.name }) else {
                if table.holders().contains(where: { $0.region == region.name }) {
                    throw Refusal(.regionHasHolders, .name(region.name))
                }
                continue
            }
            guard next.jurisdictions == region.jurisdictions else {
                throw Refusal(.regionJurisdictionsFixed, .name(region.name))
            }
        }
        noteStaleness(from: present.placement.maxStaleness, to: record.placement.maxStaleness, in: &table)
        table.setPlacement(record)
        return .accepted
    }

    private static func check(_ record: PlacementRecord) throws(Refusal) {
        guard record.placement.version >= 1 else {
            throw Refusal(.placementVersionZero)
        }
        if let problem = record.placement.problemsInItself().first { throw problem }
        guard (1...maximumRegions).contains(record.regions.count) else {
            throw Refusal(.regionCount, .count(maximumRegions))
        }
        for region in record.regions {
            if let problem = region.problem { throw problem }
        }
        for (region, next) in zip(record.regions, record.regions.dropFirst())
        where NameRules.same(region.name, next.name) {
            throw Refusal(.duplicateRegion, .name(region.name))
        }
    }

    private static func check(
        _ holder: Holder, against record: PlacementRecord, _ enforcement: PlacementEnforcement
    ) throws(Refusal) {
        guard NameRules.isName(holder.node), NameRules.isName(holder.region), ReplicaID(holder.replica).isWellFormed
        else {
            throw Refusal(.malformedHolder)
        }
        if let problem = Jurisdictions.problem(holder.jurisdictions) {
            throw Refusal(.holderJurisdictions, .name(holder.node), .detail(problem))
        }
        guard (1...4096).contains(holder.sealingKey.count) else {
            throw Refusal(.holderSealingKeyLength)
        }
        guard let region = record.regions.first(where: { $0.name == holder.region }) else {
            throw Refusal(.holderRegionUnknown, .name(holder.node))
        }
        guard region.jurisdictions == holder.jurisdictions else {
            throw Refusal(.holderJurisdictionsDiffer, .name(holder.node))
        }
        guard enforcement == .off || record.placement.permits(region: region) else {
            throw Refusal(.regionOutsidePlacement, .name(region.name), .placement(record.placement.name))
        }
    }
}
