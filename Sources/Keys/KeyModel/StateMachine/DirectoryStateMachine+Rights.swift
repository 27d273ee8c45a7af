/// Who may do what to the cluster, and which behaviour is switched on.
extension DirectoryStateMachine {
    static func checkGeneration<Table: DirectoryTable>(
        _ command: DirectoryCommand, in table: inout Table
    ) throws(Refusal) {
        let expected = command.header.expectedGeneration
        guard expected != 0 else { return }
        guard case .deletePolicy(let name) = command.body else {
            throw Refusal(.unexpectedGeneration)
        }
        guard let present = table.policy(named: name) else { return }
        try PolicyRows.check(expected, of: name, present: present)
    }

    static func raiseFeatureLevel<Table: DirectoryTable>(
        _ level: UInt32, of record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard level >= record.featureLevel else {
            throw Refusal(.featureLevelFalls)
        }
        var next = record
        next.featureLevel = level
        if level >= FeatureLevel.safeRestores, next.lineage == 0 {
            next.lineage = UInt64(max(1, record.clock))
            next.firstLineage = next.lineage
        }
        table.setCluster(next)
        return .accepted
    }

    static func setOperators<Table: DirectoryTable>(
        _ operators: [String], of record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try FeatureLevel.validate(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        guard (1...maximumOperators).contains(operators.count) else {
            throw Refusal(.operatorCount, .count(maximumOperators))
        }
        for one in operators { _ = try PrincipalPattern(validating: one) }
        var next = record
        next.operators = operators
        table.setCluster(next)
        return .accepted
    }

    static func put<Table: DirectoryTable>(
        _ policy: Policy, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try FeatureLevel.validate(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        try policy.validateActions(at: record.featureLevel)
        if let problem = policy.problem(atLevel: record.featureLevel) { throw problem }
        let present = table.policy(named: policy.name)
        // A repetition finds what it wanted, one version on from the one that its writer saw.
        if let present, present.statements == policy.statements, present.document == policy.document,
            [0, present.version, present.version &- 1].contains(policy.version)
        {
            return .policy(present)
        }
        let stored = try PolicyRows.next(
            policy, after: present, count: table.policies().count, whenFull: .tooManyDirectoryPolicies,
            changedAt: record.clock)
        table.put(stored)
        return .policy(stored)
    }

    static func deletePolicy<Table: DirectoryTable>(
        _ name: String, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        try FeatureLevel.validate(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        if table.policy(named: name) != nil { table.removePolicy(named: name) }
        return .accepted
    }
}
