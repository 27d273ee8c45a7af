import Sovereignty

/// Applies the directory's commands. Pure, as `KeyStateMachine`. Every command may be repeated: the second time it
/// finds what it wanted and is accepted.
package enum DirectoryStateMachine {
    static let maximumNodes = 1024
    static let maximumRegions = 256
    static let maximumPlacements = 256
    static let maximumGroups = 1024
    static let maximumOperators = 64

    /// Whether a program that knows behaviour up to `highest` can apply the command; as in `KeyStateMachine`, one that
    /// cannot must halt.
    package static func understands(_ command: DirectoryCommand, upTo highest: UInt32 = FeatureLevel.highest) -> Bool {
        if case .raiseFeatureLevel(let level) = command.body { level <= highest } else { true }
    }

    package static func apply<Table: DirectoryTable>(
        _ command: DirectoryCommand, at position: (term: UInt64, index: UInt64), to table: inout Table,
        enforcement: PlacementEnforcement = .strict
    ) -> DirectoryOutcome {
        if let problem = command.header.problem { return .rejected(problem) }
        if var record = table.cluster(), record.clock < command.header.proposedAt {
            record.clock = command.header.proposedAt
            table.setCluster(record)
        }
        do {
            try checkGeneration(command, in: &table)
            let outcome = try dispatch(command, in: &table, enforcement)
            if var record = table.cluster(), record.featureLevel >= FeatureLevel.markedHistories {
                record.noteWrite(by: command.header, at: position)
                if case .unrevoke(let subject) = command.body { record.noteLift(of: subject) }
                if Redo(of: command.body).narrows || record.lastNarrowing == nil {
                    record.lastNarrowing = record.trail.end
                }
                table.setCluster(record)
            }
            return outcome
        } catch {
            return .rejected(error)
        }
    }

    private static func dispatch<Table: DirectoryTable>(
        _ command: DirectoryCommand, in table: inout Table, _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> DirectoryOutcome {
        if case .bootstrap(let cluster, let regions, let nodes, let operators) = command.body {
            let record = ClusterRecord(cluster: cluster, operators: operators, clock: command.header.proposedAt)
            return try bootstrap(record, regions: regions, nodes: nodes, in: &table)
        }
        guard let record = table.cluster() else {
            throw Refusal(.federationNotStarted)
        }
        if let level = command.body.featureLevel { try FeatureLevel.validate(level, inForce: record.featureLevel) }
        switch command.body {
        case .bootstrap: return .accepted
        case .registerNode(let node): return try register(node, in: &table)
        case .renewNode(let node): return try renew(node, in: &table)
        case .putRegion(let region): return try put(region, record: record, in: &table)
        case .putPlacement(let placement): return try put(placement, record: record, in: &table)
        case .putGroup(let group): return try put(group, record: record, in: &table, enforcement)
        case .setGroupReplicas(let id, let replicas):
            return try assign(group: id, voters: replicas, nonVoters: nil, record: record, in: &table, enforcement)
        case .setGroupHolders(let id, let voters, let nonVoters):
            return try assign(group: id, voters: voters, nonVoters: nonVoters, record: record, in: &table, enforcement)
        case .removeNode(let number): return try removeNode(number, record: record, in: &table)
        case .raiseFeatureLevel(let level): return try raiseFeatureLevel(level, of: record, in: &table)
        case .setOperators(let operators): return try setOperators(operators, of: record, in: &table)
        case .putPolicy(let policy): return try put(policy, record: record, in: &table)
        case .revoke(let subject, let reason, let last):
            return try revoke(subject, reason: reason, after: last, record: record, in: &table)
        case .unrevoke(let subject): return try unrevoke(subject, record: record, in: &table)
        case .deletePolicy(let name): return try deletePolicy(name, record: record, in: &table)
        case .announceNode(let node): return try announce(node, in: &table)
        case .assignEndpoints(let number, let endpoints): return try assign(endpoints, to: number, in: &table)
        case .setVoters(let voters): return try setVoters(voters, of: record, in: &table)
        case .settleGroup(let id, let version): return try settle(group: id, version: version, in: &table)
        case .confirmWipe(let id, let node, let version): return confirmWipe(of: id, at: node, version, in: &table)
        case .abandonNode(let number): return abandon(number, in: &table)
        case .removePlacement(let name, let id): return try removePlacement(name, group: id, in: &table)
        case .claimGroup(let request): return try claim(request, record: record, in: &table)
        case .adoptGroup(let adoption): return try adopt(adoption, record: record, in: &table, enforcement)
        case .restoreFederation(let revocations, let stores):
            return try restore(revocations: revocations, lostStores: stores, record: record, in: &table)
        case .restorePolicy(let policy, let backup, let isLast):
            return try restore(policy, of: backup, isLast: isLast, record: record, in: &table)
        case .succession(let change): return apply(change, in: &table)
        case .witness(let step): return try apply(step, at: command.header.proposedAt, record: record, in: &table)
        }
    }

    private static func bootstrap<Table: DirectoryTable>(
        _ record: ClusterRecord, regions: [Region], nodes: [DirectoryNode], in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        if let present = table.cluster() {
            guard present.cluster == record.cluster else {
                throw Refusal(.anotherFederationStarted)
            }
            return .accepted
        }
        guard record.cluster.count == 16 else { throw Refusal(.federationIDLength) }
        guard (1...maximumOperators).contains(record.operators.count) else {
            throw Refusal(.operatorCount, .count(maximumOperators))
        }
        for one in record.operators { _ = try PrincipalPattern(validating: one) }
        guard (1...maximumRegions).contains(regions.count), (1...maximumNodes).contains(nodes.count) else {
            throw Refusal(.regionOrNodeCount, .count(maximumRegions), .count(maximumNodes))
        }
        for (position, region) in regions.enumerated() {
            if let problem = region.problem { throw problem }
            guard !regions[..<position].contains(where: { $0.name == region.name }) else {
                throw Refusal(.duplicateRegion, .name(region.name))
            }
        }
        for (position, node) in nodes.enumerated() {
            if let problem = node.problem { throw problem }
            guard regions.contains(where: { $0.name == node.region }) else {
                throw Refusal(.foundingRegionUnknown, .name(node.name))
            }
            guard !nodes[..<position].contains(where: { $0.number == node.number || $0.name == node.name }) else {
                throw Refusal(.duplicateFoundingNode, .name(node.name))
            }
        }
        table.setCluster(record)
        for region in regions { table.put(region) }
        for node in nodes { table.put(node) }
        return .accepted
    }

    private static func put<Table: DirectoryTable>(
        _ region: Region, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        if let problem = region.problem { throw problem }
        if let present = table.region(named: region.name) {
            // Groups were admitted under the old ones.
            guard present.jurisdictions == region.jurisdictions else {
                throw Refusal(.regionJurisdictionsFixed, .name(region.name))
            }
            if present.cloud != region.cloud, record.featureLevel >= FeatureLevel.cloudSurvival {
                try changeCloud(of: region, in: &table)
            }
        } else if table.regions().count >= maximumRegions {
            throw Refusal(.tooManyRegions, .count(maximumRegions))
        }
        table.put(region)
        return .accepted
    }

    /// A group copies the regions with each version of its rule, so the rules that the region concerns get a new one.
    private static func changeCloud<Table: DirectoryTable>(of region: Region, in table: inout Table) throws(Refusal) {
        if let problem = table.layout().problem(changingCloudOf: region) { throw problem }
        let concerned = table.placements().filter { $0.permits(region: region) }
        guard concerned.allSatisfy({ $0.version < .max }) else { throw Refusal(.placementVersionExhausted) }
        for var placement in concerned {
            placement.version += 1
            table.put(placement)
        }
    }

    /// Checks that the directory can take this rule. Returns the one that it replaces, or nil for a new placement.
    static func checkRule<Table: DirectoryTable>(
        _ placement: Placement, in table: inout Table
    ) throws(Refusal) -> Placement? {
        let candidates = DirectoryState(nodes: table.nodes()).candidates
        if let problem = placement.problems(regions: table.regions(), nodes: candidates).first {
            throw Refusal(.invalidPlacement, .placement(placement.name), .detail(problem))
        }
        guard let present = table.placement(placement.name) else {
            guard table.placements().count < maximumPlacements else {
                throw Refusal(.tooManyPlacements, .count(maximumPlacements))
            }
            return nil
        }
        guard present.allowedJurisdictions == placement.allowedJurisdictions else {
            throw Refusal(.directoryJurisdictionsFixed, .placement(placement.name))
        }
        return present
    }

    private static func put<Table: DirectoryTable>(
        _ placement: Placement, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try placement.validateGoal(atLevel: record.featureLevel)
        let known = try checkRule(placement, in: &table)
        if placement.hasTwoRegions, let problem = table.layout().problem(witnessing: placement) { throw problem }
        guard let present = known else {
            var first = placement
            first.version = 1
            table.put(first)
            return .placement(first)
        }
        if placement.survive.covers(.cloud), let problem = table.layout().problem(raisingGoalTo: placement) {
            throw problem
        }
        var next = placement
        next.version = present.version
        if next == present { return .placement(present) }
        let (version, isFull) = present.version.addingReportingOverflow(1)
        guard !isFull else { throw Refusal(.placementVersionExhausted) }
        next.version = version
        table.put(next)
        divideGroups(under: next, in: &table)
        return .placement(next)
    }
}

extension DirectoryCommand.Body {
    /// The level that the command requires; nil where it checks that itself or requires none.
    fileprivate var featureLevel: UInt32? {
        switch self {
        case .announceNode, .assignEndpoints, .setVoters, .settleGroup, .confirmWipe, .abandonNode, .removePlacement:
            FeatureLevel.reconfiguration
        case .claimGroup, .adoptGroup, .restoreFederation, .restorePolicy: FeatureLevel.safeRestores
        case .setGroupHolders: FeatureLevel.nonVoters
        case .succession: FeatureLevel.markedHistories
        case .witness: FeatureLevel.twoRegions
        default: nil
        }
    }
}
