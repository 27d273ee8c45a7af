package import KeyModel
import KeyReplication
import ServiceCore

/// What callers' caches may still do with the data keys of a key. Dates are milliseconds since 1970.
package struct CacheOutlook: Sendable {
    package let policy: CachePolicy
    /// Until when caches may use the data keys of a version that becomes unusable now.
    package let serveUntil: Int64
    /// The versions that no longer protect, and under which caches may still seal.
    package let sealing: [(version: KeyVersionNumber, until: Int64)]
}

extension NodeCore {
    /// Nil for a key that never allowed caching.
    func cacheExposure(of key: Key) -> CacheExposure? {
        guard let view = placements[key.placement]?.view, let rule = view.placement?.placement else { return nil }
        return CacheExposure(
            of: key, tenant: view.tenant(key.tenant), placement: rule, settings: view.lifecycle.settings)
    }

    fileprivate func cacheOutlook(of key: Key) -> CacheOutlook? {
        guard let exposure = cacheExposure(of: key) else { return nil }
        let now = wallClock()
        var sealing: [(version: KeyVersionNumber, until: Int64)] = []
        for version in key.versions {
            guard let end = exposure.sealingEnd(of: version, in: key), end > now else { continue }
            sealing.append((version: version.number, until: end))
        }
        let policy = CachePolicy(of: key, tenant: placements[key.placement]?.view.tenant(key.tenant))
        return CacheOutlook(policy: policy, serveUntil: exposure.end(after: now), sealing: sealing)
    }
}

extension KeyService {
    /// For a key that a call has just returned. Nil if it never allowed caching.
    package func cacheOutlook(of key: Key) -> CacheOutlook? { core.cacheOutlook(of: key) }
}

extension LifecycleService {
    /// For a key that a call has just returned. Nil if it never allowed caching.
    package func cacheOutlook(of key: Key) -> CacheOutlook? { core.cacheOutlook(of: key) }
}
