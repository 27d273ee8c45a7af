extension KeyStateMachine {
    static func putPolicy<Table: KeyTable>(
        _ policy: Policy, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        table.put(try nextPolicy(policy, now: now, in: &table))
        return .accepted
    }

    /// The policy as it would be stored.
    static func nextPolicy<Table: KeyTable>(
        _ policy: Policy, now: Int64, in table: inout Table
    ) throws(Refusal) -> Policy {
        let record = try placement(of: &table)
        try policy.validateActions(at: table.featureLevel())
        if let problem = policy.problem(atLevel: table.featureLevel()) { throw problem }
        for statement in policy.statements {
            if let named = statement.keys.placement, named != record.placement.name {
                throw Refusal(.policyOutsidePlacement, .placement(record.placement.name))
            }
        }
        let present = table.policy(named: policy.name)
        let isTimed = table.featureLevel() >= FeatureLevel.guardedCommands
        return try PolicyRows.next(
            policy, after: present, count: table.policies().count, whenFull: .tooManyPlacementPolicies,
            changedAt: isTimed ? now : 0)
    }

    static func deletePolicy<Table: KeyTable>(_ name: String, in table: inout Table) throws(Refusal) -> CommandOutcome {
        _ = try placement(of: &table)
        guard table.policy(named: name) != nil else { throw Refusal(.noSuchPolicy) }
        table.removePolicy(named: name)
        return .accepted
    }
}
