import KeyModel

/// What periodic work and KMIP ask about all keys of a placement, kept up to date key by key.
struct KeySummaries: Sendable {
    private struct TenantKeyName: Hashable {
        let tenant: TenantName
        let number: TenantKeyNumber
    }

    /// The slots of keys with a version that waits for its activation.
    private(set) var pending: Set<Int> = []
    private(set) var versionsPendingDestruction = 0
    private(set) var hasRotationPolicies = false
    /// Of versions that wait for their destruction or have an end date.
    private(set) var deadlines = DeadlineIndex()
    /// The slots of keys that have or had a publication, and of copies. Neither ever becomes another kind of key.
    private(set) var published: Set<Int> = []
    private(set) var copies: Set<Int> = []
    private(set) var leases = DeadlineIndex()
    private(set) var objects = ObjectIndex()
    /// The longest cache age on record in a key of each tenant. Neither this nor the next ever loses a tenant.
    private(set) var longestCacheAges: [TenantName: Int64] = [:]
    private(set) var tenantsWithReleasableKeys: Set<TenantName> = []
    private var versionCounts: [TenantKeyName: Int] = [:]

    func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        versionCounts[TenantKeyName(tenant: tenant, number: number)] ?? 0
    }

    /// Takes in that `key` stands in the slot where `old` stood.
    mutating func replace(_ old: Key?, with key: Key, at slot: Int) {
        if key.rotation != nil { hasRotationPolicies = true }
        if key.caching.longestAge > 0 {
            longestCacheAges[key.tenant] = max(key.caching.longestAge, longestCacheAges[key.tenant] ?? 0)
        }
        if key.isReleasable { tenantsWithReleasableKeys.insert(key.tenant) }
        if key.object != nil { objects.replace(old, with: key) }
        if !key.publications.isEmpty || key.origin != nil {
            if key.origin == nil { published.insert(slot) } else { copies.insert(slot) }
            leases.replace(old, with: key, at: slot, deadlines: \.leaseDeadlines)
        }
        if let old, old.primary == key.primary, old.versions == key.versions { return }
        if key.pendingVersion != nil { pending.insert(slot) } else if !pending.isEmpty { pending.remove(slot) }
        count(key, by: 1)
        if let old { count(old, by: -1) }
        deadlines.replace(old, with: key, at: slot) { key in
            key.versions.flatMap { $0.expiry == nil && $0.destruction == nil ? [] : $0.deadlines }
        }
    }

    private mutating func count(_ key: Key, by step: Int) {
        // Neighbours are mostly under one tenant key, and are counted together.
        var run: (number: TenantKeyNumber, sum: Int)?
        for version in key.versions {
            if case .pendingDestruction = version.state { versionsPendingDestruction += step }
            guard let number = version.tenantKey else { continue }
            if let ended = run, ended.number != number {
                add(ended.sum, under: ended.number, of: key.tenant)
                run = nil
            }
            run = (number, (run?.sum ?? 0) + step)
        }
        if let run { add(run.sum, under: run.number, of: key.tenant) }
    }

    private mutating func add(_ versions: Int, under number: TenantKeyNumber, of tenant: TenantName) {
        let name = TenantKeyName(tenant: tenant, number: number)
        versionCounts[name, default: 0] += versions
        if versions < 0, versionCounts[name] == 0 { versionCounts[name] = nil }
    }
}
