import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
import Synchronization

/// Opens wrapped keys: epoch key, then tenant key, then version. Opened keys are kept in locked memory for a while.
package final class KeyUnwrapper: Sendable {
    private struct TenantSlot: Hashable {
        var placement: PlacementName
        var tenant: TenantName
        var number: TenantKeyNumber
        var epoch: EpochNumber
        /// After a restore was replaced, the same numbers can stand for another key.
        var wrap: [UInt8]
    }

    package let hierarchy: KeyHierarchy
    package let epochs: EpochStore
    private let cluster: [UInt8]
    private let versions: KeyCache
    private let tenants = Mutex<[TenantSlot: SharedSecret]>([:])
    private static let tenantLimit = 4096
    private static let versionLimit = 16_384
    /// The most keys that are open at a time.
    package static let openLimit = tenantLimit + versionLimit

    /// `capacity` opened versions are kept, each until it was not used for `idle` nanoseconds.
    package init(cluster: [UInt8], epochs: EpochStore, capacity: Int = versionLimit, idle: UInt64 = 600_000_000_000)
        throws(CryptoError)
    {
        self.cluster = cluster
        self.epochs = epochs
        hierarchy = try KeyHierarchy(cluster: cluster)
        versions = KeyCache(capacity: capacity, idleTime: idle)
    }

    /// The key of a version. Throws `sealed` when this holder has not received the epoch key yet, `corruption` when a
    /// wrap does not open.
    package func secret(of version: KeyVersion, in key: Key, at runtime: PlacementRuntime, now: UInt64) throws(KMSError)
        -> SharedSecret
    {
        try secret(.material, of: version, in: key, at: runtime, now: now)
    }

    /// As above for the material or the HMAC key.
    package func secret(
        _ part: VersionPart, of version: KeyVersion, in key: Key, at runtime: PlacementRuntime, now: UInt64
    ) throws(KMSError) -> SharedSecret {
        let tag = version.wrapped?.bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) } ?? 0
        let identifier = KeyCache.Identifier(
            keyID: key.id.bytes, version: version.number.rawValue, wrapTag: part == .material ? tag : ~tag)
        if let cached = versions.value(identifier, generation: key.generation, now: now) { return cached }
        let ticket = versions.ticket()
        let secret = try part.extract(from: open(version, of: key, at: runtime), version, of: key)
        versions.insert(secret, for: identifier, generation: key.generation, now: now, ticket: ticket)
        return secret
    }

    /// Unwraps a version without the cache of versions. That of a version from Vault includes its HMAC key.
    package func open(_ version: KeyVersion, of key: Key, at runtime: PlacementRuntime) throws(KMSError) -> SharedSecret
    {
        guard let wrapped = version.wrapped, let number = version.tenantKey else {
            throw KMSError(reason: .destroyed, "version \(version.number) of the key has no material any more")
        }
        let tenant: SharedSecret
        do {
            tenant = try tenantSecret(key.tenant, number, at: runtime)
        } catch {
            // A turnover may have moved the version since the caller read it.
            guard let moved = runtime.view.key(key.id)?.key.version(version.number), moved.tenantKey != number
            else { throw error }
            return try open(moved, of: key, at: runtime)
        }
        do {
            let scope = WrapScope(key.id, version.number, of: key.tenant, under: number, at: runtime)
            return SharedSecret(try hierarchy.unwrap(wrapped.bytes, under: tenant.bytes, scope: scope))
        } catch {
            throw KMSError(.corruption, "the key's material cannot be opened", cause: error)
        }
    }

    /// Unwraps the data key of a resource. It is not cached, so it leaves memory with its last user.
    package func openDataKey(of resource: Resource, at runtime: PlacementRuntime) throws(KMSError) -> SharedSecret {
        guard let wrapped = resource.dataKey, let number = resource.tenantKey, let name = resource.id.tenant else {
            throw KMSError(.internalError, "the resource has no data key")
        }
        let tenant: SharedSecret
        do {
            tenant = try tenantSecret(name, number, at: runtime)
        } catch {
            // A turnover may have moved the data key since the caller read it. A rewrap keeps the generation.
            guard let moved = runtime.view.resource(resource.id), moved.generation == resource.generation,
                moved.tenantKey != number
            else { throw error }
            return try openDataKey(of: moved, at: runtime)
        }
        do {
            let scope = WrapScope(dataKeyOf: resource.id, under: number, at: runtime)
            return SharedSecret(try hierarchy.unwrap(wrapped.bytes, under: tenant.bytes, scope: scope))
        } catch {
            throw KMSError(.corruption, "the data key of \(resource.id.path) cannot be opened", cause: error)
        }
    }

    /// Wipes versions that were not used for their idle time. Returns how many.
    @discardableResult
    package func wipeIdle(now: UInt64) -> Int { versions.sweep(now: now) }

    /// Wipes idle versions once a minute, until cancelled.
    package func wipeIdleKeys() async {
        await repeatUntilCancelled(every: .seconds(60)) { wipeIdle(now: monotonicNow()) }
    }

    /// A tenant's key by number.
    package func tenantSecret(_ name: TenantName, _ number: TenantKeyNumber, at runtime: PlacementRuntime)
        throws(KMSError)
        -> SharedSecret
    {
        guard let record = runtime.view.tenant(name)?.key(number), let epoch = record.epoch else {
            let isReplaced = runtime.view.tenant(name)?.current.map { $0.number > number } ?? false
            throw KMSError(isReplaced ? .stale : .corruption, "the tenant's key \(number) is missing")
        }
        let slot = TenantSlot(
            placement: runtime.name, tenant: name, number: number, epoch: epoch, wrap: record.wrapped.bytes)
        if let cached = tenants.withLock({ $0[slot] }) { return cached }
        let wrapping = try epochKey(epoch, at: runtime)
        do {
            let scope = WrapScope(number, of: name, under: epoch, at: runtime)
            let secret = SharedSecret(try hierarchy.unwrap(record.wrapped.bytes, under: wrapping.bytes, scope: scope))
            tenants.withLock { tenants in
                // The epoch may have been wiped since the key was opened.
                guard epochs.get(placement: runtime.name.rawValue, epoch: epoch.rawValue) != nil else { return }
                if tenants.count >= Self.tenantLimit { tenants.removeAll() }
                tenants[slot] = secret
            }
            return secret
        } catch {
            throw KMSError(.corruption, "the tenant's key cannot be opened", cause: error)
        }
    }

    /// Throws unless this node can open every tenant key: what it vouches for before an old epoch key goes.
    package func checkTenantKeys(at runtime: PlacementRuntime) async throws(KMSError) {
        for tenant in runtime.view.tenants {
            for key in tenant.keys { _ = try tenantSecret(tenant.name, key.number, at: runtime) }
            await Task.yield()
        }
    }

    /// Throws `sealed` while this node lacks the key.
    package func epochKey(_ epoch: EpochNumber, at runtime: PlacementRuntime) throws(KMSError) -> SharedSecret {
        if let key = epochs.get(placement: runtime.name.rawValue, epoch: epoch.rawValue) { return key }
        throw KMSError(.sealed, "this node has not received epoch key \(epoch) of placement \(runtime.name) yet")
    }

    /// Removes an epoch key from disk and memory, and all that was opened with it.
    package func wipe(_ placement: PlacementName, epoch: EpochNumber) throws(CryptoError) {
        guard try epochs.remove(placement: placement.rawValue, epoch: epoch.rawValue) else { return }
        tenants.withLock { $0 = $0.filter { $0.key.placement != placement } }
        // Versions are cached without their placement; those of others are opened again.
        versions.invalidateAll()
    }

    /// Forgets the opened versions of a key, for example when it was disabled.
    package func forget(_ key: KeyID) { versions.invalidate(keyID: key.bytes) }
}
