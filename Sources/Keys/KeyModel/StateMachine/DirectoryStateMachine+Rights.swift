/// Who may do what to the cluster, and which behaviour is switched on.
extension DirectoryStateMachine {
    static func checkGeneration<Table: DirectoryTable>(
        _ command: DirectoryCommand, in table: inout Table
    ) throws(KMSError) {
        let expected = command.header.expectedGeneration
        guard expected != 0 else { return }
        guard case .deletePolicy(let name) = command.body else {
            throw KMSError(.invalidRequest, "this command expects no generation")
        }
        guard let present = table.policy(named: name) else { return }
        try PolicyRows.check(expected, of: name, present: present)
    }

    static func raiseFeatureLevel<Table: DirectoryTable>(
        _ level: UInt32, of record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        guard level >= record.featureLevel else {
            throw KMSError(.invalidRequest, "the feature level is higher already and never falls")
        }
        var next = record
        next.featureLevel = level
        table.setCluster(next)
        return .accepted
    }

    static func setOperators<Table: DirectoryTable>(
        _ operators: [String], of record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        guard (1...mostOperators).contains(operators.count) else {
            throw KMSError(.invalidRequest, "1 to \(mostOperators) operators are needed")
        }
        for one in operators { _ = try PrincipalPattern(parsing: one) }
        var next = record
        next.operators = operators
        table.setCluster(next)
        return .accepted
    }

    static func put<Table: DirectoryTable>(
        _ policy: Policy, record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        try policy.requireKnown(at: record.featureLevel)
        if let problem = policy.problem { throw KMSError(.invalidRequest, problem) }
        let present = table.policy(named: policy.name)
        // A repetition finds what it wanted, one version on from the one that its writer saw.
        if let present, present.statements == policy.statements, present.document == policy.document,
            [0, present.version, present.version &- 1].contains(policy.version)
        {
            return .policy(present)
        }
        let stored = try PolicyRows.next(
            policy, after: present, count: table.policies().count, owner: "the directory", changedAt: record.clock)
        table.put(stored)
        return .policy(stored)
    }

    static func deletePolicy<Table: DirectoryTable>(
        _ name: String, record: ClusterRecord, in table: inout Table
    ) throws(KMSError) -> DirectoryOutcome {
        try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: record.featureLevel)
        if table.policy(named: name) != nil { table.removePolicy(named: name) }
        return .accepted
    }
}
