import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// The cache policy that is in force for a key or a tenant.
package struct CacheStatus: Sendable {
    package let policy: CachePolicy
    package let isInherited: Bool
    /// The longest age that was ever allowed, in milliseconds.
    package let longestAge: Int64
    /// The owner, if the key is a copy.
    package let partner: String?
    /// Whether this is the default of a tenant that has never had a key, as after a misspelling.
    package let isTenantUnknown: Bool

    init(of key: Key, tenant: Tenant?) {
        policy = CachePolicy(of: key, tenant: tenant)
        isInherited = key.inheritsCaching
        longestAge = key.longestCacheAge(tenant: tenant)
        partner = key.origin?.partner
        isTenantUnknown = false
    }

    init(default policy: CachePolicy, of tenant: Tenant?) {
        self.policy = policy
        isInherited = false
        longestAge = max(policy.maxAge, tenant?.caching.longestAge ?? 0)
        partner = nil
        isTenantUnknown = tenant?.keys.isEmpty ?? true
    }
}

extension LifecycleService {
    /// Gives a key a cache policy of its own, or with nil its tenant's. `placement/tenant` names that default.
    package func setCaching(
        _ policy: CachePolicy?, of text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<CacheStatus> {
        try await core.serve(.setCachePolicy, in: context) { call in
            call.record.effect = .key(policy.map(KeyEffect.cachePolicy) ?? .inherited)
            if let (runtime, tenant) = try await admitToTenant(text, call: &call) {
                guard let policy else { throw KMSError(.invalidRequest, "a tenant has no default to inherit") }
                try await core.requireFeatureLevel(FeatureLevel.cachedDataKeys, at: runtime, in: context)
                let written = try await core.proposer.propose(
                    .lifecycle(.setTenantCaching(tenant, policy)), idempotencyKey: idempotencyKey, call: &call)
                return Written(CacheStatus(default: policy, of: runtime.view.tenant(tenant)), token: written.token)
            }
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            try await core.requireFeatureLevel(FeatureLevel.cachedDataKeys, at: runtime, in: context)
            let written = try await write(.setCaching(key.name, policy), idempotencyKey: idempotencyKey, call: &call)
            let status = CacheStatus(of: written.value, tenant: runtime.view.tenant(key.tenant))
            return Written(status, token: written.token)
        }
    }

    /// The cache policy in force for a key, or the default of `placement/tenant`.
    package func caching(of text: String, in context: RequestContext) async throws(KMSError) -> CacheStatus {
        try await core.serve(.describeKey, in: context) { call in
            if let (runtime, name) = try await admitToTenant(text, call: &call) {
                let tenant = runtime.view.tenant(name)
                return CacheStatus(default: tenant?.caching.policy ?? .off, of: tenant)
            }
            let (runtime, key) = try await core.admitToKey(text, reading: .localForChange, call: &call)
            return CacheStatus(of: key, tenant: runtime.view.tenant(key.tenant))
        }
    }
}
