extension KeyStateMachine {
    static func putPolicy<Table: KeyTable>(
        _ policy: Policy, now: Int64, in table: inout Table
    ) throws(KMSError) -> CommandOutcome {
        table.put(try nextPolicy(policy, now: now, in: &table))
        return .accepted
    }

    /// The policy as it would be stored.
    static func nextPolicy<Table: KeyTable>(
        _ policy: Policy, now: Int64, in table: inout Table
    ) throws(KMSError) -> Policy {
        let record = try placement(of: &table)
        try policy.requireKnown(at: table.featureLevel())
        if let problem = policy.problem { throw KMSError(.invalidRequest, problem) }
        for statement in policy.statements {
            if let named = statement.keys.placement, named != record.placement.name {
                throw KMSError(
                    .sovereigntyViolation, "a policy here can speak of placement \(record.placement.name) only")
            }
        }
        let present = table.policy(named: policy.name)
        let isTimed = table.featureLevel() >= FeatureLevel.guardedCommands
        return try PolicyRows.next(
            policy, after: present, count: table.policies().count, owner: "a placement",
            changedAt: isTimed ? now : 0)
    }

    static func deletePolicy<Table: KeyTable>(_ name: String, in table: inout Table) throws(KMSError) -> CommandOutcome
    {
        _ = try placement(of: &table)
        guard table.policy(named: name) != nil else { throw KMSError(.keyNotFound, "there is no such policy") }
        table.removePolicy(named: name)
        return .accepted
    }
}
