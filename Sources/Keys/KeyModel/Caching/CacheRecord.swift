/// What a key or a tenant keeps about cached data keys. From feature level `cachedDataKeys` on.
package struct CacheRecord: Hashable, Sendable {
    /// For a key, nil leaves the bounds to its tenant's default. For a tenant, nil allows no caching.
    package var policy: CachePolicy?
    /// The longest age that was ever allowed, in milliseconds. It never falls, because a cache that has got a data key
    /// does not hear of a lower bound. While a key inherits, its tenant's record counts too.
    package var longestAge: Int64
    /// A tenant counts the changes of its default. A key that was created after a default was lowered has the count of
    /// that time: until the next change, no cache can have got its data keys under an earlier default.
    package var tenantRevision: UInt64 = 0

    package init(policy: CachePolicy? = nil, longestAge: Int64 = 0) {
        self.policy = policy
        self.longestAge = longestAge
    }

    /// Whether nobody has ever set a policy.
    package var isUnused: Bool { policy == nil && longestAge == 0 && tenantRevision == 0 }

    /// Whether commands can have made the record.
    package var isWellFormed: Bool {
        let policy = policy ?? .off
        return policy.isWellFormed && (policy.maxAge...CachePolicy.ages.upperBound).contains(longestAge)
    }

    /// Notes that callers may have been allowed this age.
    package mutating func note(age: Int64) { longestAge = max(longestAge, age) }

    mutating func adopt(_ next: CachePolicy?) {
        policy = next
        note(age: next?.maxAge ?? 0)
    }

    /// Throws unless a placement at this feature level can have the record of a backup.
    func checkRestored(featureLevel: UInt32) throws(Refusal) {
        guard !isUnused else { return }
        try FeatureLevel.validate(FeatureLevel.cachedDataKeys, inForce: featureLevel)
        guard isWellFormed else { throw Refusal(.cacheAgeOutOfRange) }
    }
}

extension Key {
    /// Only these keys make data keys.
    package var canBeCached: Bool { algorithm == .aes256 }

    /// Whether the tenant's default is in force. A copy follows its owner's key, and no default of its own placement.
    package var inheritsCaching: Bool { caching.policy == nil && canBeCached && origin == nil }

    /// The longest age that callers were ever allowed for the key's data keys, in milliseconds.
    package func longestCacheAge(tenant: Tenant?) -> Int64 {
        guard let inherited = inheritedCaching(from: tenant) else { return caching.longestAge }
        let knowsOneDefault = caching.tenantRevision != 0 && caching.tenantRevision == inherited.tenantRevision
        return max(caching.longestAge, knowsOneDefault ? (inherited.policy ?? .off).maxAge : inherited.longestAge)
    }

    /// What a caller may do with a data key that this version protects, from `now` on, in milliseconds since 1970. No
    /// cache outlasts a date at which the version is known to stop.
    package func cacheBounds(of number: KeyVersionNumber, tenant: Tenant?, now: Int64) -> CachePolicy {
        guard let version = version(number), version.state != .compromised else { return .off }
        var bounds = CachePolicy(of: self, tenant: tenant)
        if let end = version.expiry?.date { bounds.maxAge = min(bounds.maxAge, end - now) }
        if let end = origin?.lease?.date { bounds.maxAge = min(bounds.maxAge, end - now) }
        return bounds.maxAge > 0 ? bounds : .off
    }

    func inheritedCaching(from tenant: Tenant?) -> CacheRecord? { inheritsCaching ? tenant?.caching : nil }

    /// Keeps the longer ages that its tenant allowed before from counting for a new key.
    mutating func skipEarlierCaching(of tenant: Tenant?) {
        guard let inherited = inheritedCaching(from: tenant) else { return }
        if inherited.longestAge > (inherited.policy ?? .off).maxAge {
            caching.tenantRevision = inherited.tenantRevision
        }
    }

    /// Whether the key has a field that needs the feature level `cachedDataKeys`.
    var concernsCaches: Bool { !caching.isUnused || versions.contains { $0.destruction?.caches != nil } }

    /// Throws unless a placement at this feature level can have what this key of a backup says about caches.
    func checkRestoredCaching(featureLevel: UInt32) throws(Refusal) {
        if concernsCaches { try FeatureLevel.validate(FeatureLevel.cachedDataKeys, inForce: featureLevel) }
        try caching.checkRestored(featureLevel: featureLevel)
    }

    /// Gives the key a policy of its own, or with nil its tenant's.
    mutating func setCaching(_ policy: CachePolicy?, tenant: Tenant?) {
        caching.note(age: longestCacheAge(tenant: tenant))
        caching.adopt(policy)
    }

    /// Repeats a lost change of the policy as far as it lowers a bound. The lost age counts for receipts in any case.
    mutating func redoCaching(_ lost: CachePolicy?, tenant: Tenant?) {
        guard canBeCached, origin == nil else { return }
        let present = CachePolicy(of: self, tenant: tenant)
        if let lost {
            setCaching(present.limited(to: lost), tenant: tenant)
            return caching.note(age: lost.maxAge)
        }
        let inherited = tenant?.caching.policy ?? .off
        guard inherited.isLooser(than: present) else { return setCaching(nil, tenant: tenant) }
        setCaching(present.limited(to: inherited), tenant: tenant)
        // The key does not inherit here, so it would miss the defaults that its tenant had afterwards.
        caching.note(age: CachePolicy.ages.upperBound)
    }

    /// Prepares a key of a backup for a placement whose tenant may lack the history of the backup's. `changes` are
    /// those that were lost since.
    package mutating func keepCacheHistory(of tenant: Tenant?, changes: [RepeatedChange]) {
        guard canBeCached, origin == nil else { return }
        caching.note(age: longestCacheAge(tenant: tenant))
        caching.tenantRevision = 0
        for case .limitTenantCaching(let owner, let lost) in changes where owner == name.tenant {
            caching.note(age: lost.maxAge)
        }
    }
}
