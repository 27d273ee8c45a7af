/// How long callers' caches can outlast the last use of a version at a node.
package struct CacheExposure: Hashable, Sendable {
    /// The longest age that the key ever allowed, in milliseconds.
    package let longestAge: Int64
    /// The longest `maxStaleness` that the placement ever had, in milliseconds.
    package let staleness: Int64

    /// Nil for an age of zero.
    package init?(longestAge: Int64, staleness: Int64) {
        guard longestAge > 0 else { return nil }
        self.longestAge = longestAge
        self.staleness = staleness
    }

    /// Nil for a key that never allowed caching.
    package init?(of key: Key, tenant: Tenant?, placement: Placement, settings: LifecycleSettings) {
        self.init(
            longestAge: key.longestCacheAge(tenant: tenant),
            staleness: max(placement.maxStaleness, settings.formerStaleness))
    }

    /// The end of the last cache entry of a version that became unusable then. Both are milliseconds since 1970.
    package func end(after unusableSince: Int64) -> Int64 { unusableSince + staleness + longestAge }

    /// Until when caches may seal under a version that has stopped protecting, in milliseconds since 1970. Nil for a
    /// version that still protects, or never did.
    package func sealingEnd(of version: KeyVersion, in key: Key) -> Int64? {
        guard version.activatedAt != nil, let stop = key.protectionEnd(of: version) else { return nil }
        var last = end(after: stop)
        // A partner may miss the rotation until its lease ends, and none of its caches outlasts the lease.
        for publication in key.publications where version.delivery(to: publication.partner) != nil {
            if key.caching.longestAge > 0 { last = max(last, stop + publication.terms.leaseLength) }
        }
        return min(last, version.expiry?.date ?? last)
    }
}

extension Key {
    /// When the version stopped protecting. A date beyond all sound ones is cut, so that sums cannot overflow.
    fileprivate func protectionEnd(of version: KeyVersion) -> Int64? {
        var date = version.deactivatedAt
        if date == nil, version.state != .active {
            let successor = versions.first { $0.number > version.number && $0.madeAs == nil && $0.activatedAt != nil }
            let dates: [Int64?] = [successor?.activatedAt, version.compromisedAt, version.destruction?.unusableSince]
            date = dates.compactMap(\.self).min()
        }
        return date.map { min($0, Milliseconds.latest) }
    }
}
