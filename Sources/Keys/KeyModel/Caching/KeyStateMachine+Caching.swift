/// The cache policies of keys and tenants.
extension KeyStateMachine {
    static func setCaching<Table: KeyTable>(_ policy: CachePolicy?, of name: KeyName, in table: inout Table)
        throws(Refusal) -> CommandOutcome
    {
        try checkCaching(policy, of: name, in: &table)
        var key = try key(name, in: &table)
        if key.caching.policy == policy { return .updated(key) }
        key.setCaching(policy, tenant: table.tenant(name.tenant))
        let outcome = try update(&key, in: &table)
        noteStaleness(for: key.caching, in: &table)
        return outcome
    }

    static func setCaching<Table: KeyTable>(_ policy: CachePolicy, ofTenant name: TenantName, in table: inout Table)
        throws(Refusal)
    {
        try checkCaching(policy, of: nil, in: &table)
        var tenant = table.tenant(name) ?? Tenant(name: name, keys: [])
        if policy != (tenant.caching.policy ?? .off) { tenant.caching.tenantRevision &+= 1 }
        tenant.caching.adopt(policy.isOff ? nil : policy)
        table.put(tenant)
        noteStaleness(for: tenant.caching, in: &table)
    }

    /// Throws unless the key, or for nil a tenant, can get this policy.
    static func checkCaching<Table: KeyTable>(_ policy: CachePolicy?, of name: KeyName?, in table: inout Table)
        throws(Refusal)
    {
        try FeatureLevel.validate(FeatureLevel.cachedDataKeys, inForce: table.featureLevel())
        try policy?.check()
        guard let name else { return }
        guard try key(name, in: &table).canBeCached else { throw Refusal(.keyNotCacheable, .key(name)) }
    }

    /// Repeats a lost change of a default as far as it lowers a bound. The lost age counts for receipts in any case.
    static func redoCaching<Table: KeyTable>(_ lost: CachePolicy, ofTenant name: TenantName, in table: inout Table) {
        var tenant = table.tenant(name) ?? Tenant(name: name, keys: [])
        let before = tenant.caching
        let lowered = (before.policy ?? .off).limited(to: lost)
        tenant.caching.adopt(lowered.isOff ? nil : lowered)
        tenant.caching.note(age: lost.maxAge)
        guard tenant.caching != before || !lost.isOff else { return }
        tenant.caching.tenantRevision &+= 1
        table.put(tenant)
        noteStaleness(for: tenant.caching, in: &table)
    }

    /// A holder that is cut off goes on serving by the former `maxStaleness`, so receipts must not forget a longer one.
    static func noteStaleness<Table: KeyTable>(from former: Int64, to next: Int64, in table: inout Table) {
        guard table.featureLevel() >= FeatureLevel.cachedDataKeys else { return }
        guard next < former || table.lifecycle().settings.formerStaleness != 0 else { return }
        keepStaleness(max(former, next), in: &table)
    }

    /// A backup has no rule of its placement. So the present `maxStaleness` goes on record once caching is allowed.
    static func noteStaleness<Table: KeyTable>(for caching: CacheRecord, in table: inout Table) {
        guard caching.longestAge > 0, let placement = table.placement()?.placement else { return }
        keepStaleness(placement.maxStaleness, in: &table)
    }

    static func keepStaleness<Table: KeyTable>(_ staleness: Int64, in table: inout Table) {
        var record = table.lifecycle()
        guard staleness > record.settings.formerStaleness else { return }
        record.settings.formerStaleness = staleness
        table.setLifecycle(record)
    }
}

/// Raising a bound needs approval. These lines are stored and signed.
extension ApprovalGate {
    static func describe(caching policy: CachePolicy?, of key: Key, tenant: Tenant?) -> [String] {
        var changed = key
        changed.caching.policy = policy
        let next = CachePolicy(of: changed, tenant: tenant)
        let source = policy == nil ? ", by its tenant's default" : ""
        let subject = "let callers cache data keys of \(key.name) \(bounds(of: next))\(source)"
        let lines = describe(caching: next, after: CachePolicy(of: key, tenant: tenant))
        // The copies follow only a policy of the key's own.
        let partners = policy == nil ? [] : key.publications.filter { $0.state != .revoked }.map(\.partner)
        return [subject] + lines + (partners.isEmpty ? [] : ["also at the partners \(list(partners))"])
    }

    static func describe(caching policy: CachePolicy, ofTenant name: TenantName, tenant: Tenant?) -> [String] {
        ["let callers cache data keys of tenant \(name) \(bounds(of: policy))"]
            + describe(caching: policy, after: tenant?.caching.policy ?? .off)
    }

    /// A list of requests shows only their first lines, so those have the bounds too.
    private static func bounds(of policy: CachePolicy) -> String {
        let messages = policy.maxMessages == 0 ? "no bound on messages" : "at most \(policy.maxMessages) messages"
        return "for \(duration(policy.maxAge)) with \(messages)"
    }

    private static func describe(caching next: CachePolicy, after present: CachePolicy) -> [String] {
        let age = { (policy: CachePolicy) in policy.isOff ? "off" : duration(policy.maxAge) }
        let messages = { (policy: CachePolicy) -> String in
            if policy.isOff { return "off" }
            return policy.maxMessages == 0 ? "no bound" : "\(policy.maxMessages)"
        }
        return ["max age: \(age(present)) -> \(age(next))", "max messages: \(messages(present)) -> \(messages(next))"]
    }
}
