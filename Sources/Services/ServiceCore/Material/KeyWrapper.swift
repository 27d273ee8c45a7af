package import KeyCrypto
package import KeyModel
import KeyReplication

/// Wraps keys for the rows of one placement.
package struct KeyWrapper: KeyWrapping, Sendable {
    private let materials: KeyUnwrapper
    private let runtime: PlacementRuntime

    package init(_ materials: KeyUnwrapper, at runtime: PlacementRuntime) {
        self.materials = materials
        self.runtime = runtime
    }

    /// The material of a new version under a key of its tenant.
    package func wrap(
        _ secret: SharedSecret, as number: KeyVersionNumber, of key: KeyID, tenant: TenantName,
        under tenantKey: TenantKeyNumber, isChecked: Bool = false
    ) throws(KMSError) -> WrappedKeyMaterial {
        let bytes = try wrap(
            secret, under: try materials.tenantSecret(tenant, tenantKey, at: runtime),
            WrapScope(key, number, of: tenant, under: tenantKey, at: runtime), isChecked: isChecked)
        return WrappedKeyMaterial(bytes: bytes, wrapping: .tenantKey(tenantKey))
    }

    package func makeTenantKey(
        _ number: TenantKeyNumber, of tenant: TenantName, under epoch: EpochNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        let secret: SharedSecret
        do {
            secret = SharedSecret(try materials.hierarchy.generateKey())
        } catch {
            throw KMSError(.internalError, "key material could not be made", cause: error)
        }
        return try wrap(secret, as: number, of: tenant, under: epoch)
    }

    package func rewrap(
        _ key: TenantKey, of tenant: TenantName, under epoch: EpochNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        try wrap(try materials.tenantSecret(tenant, key.number, at: runtime), as: key.number, of: tenant, under: epoch)
    }

    package func rewrap(
        _ version: KeyVersion, of key: Key, under tenantKey: TenantKeyNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        do {
            return try wrap(
                try materials.open(version, of: key, at: runtime), as: version.number, of: key.id, tenant: key.tenant,
                under: tenantKey, isChecked: true)
        } catch {
            var located = error
            located.message = "version \(version.number) of key \(key.id): \(error.message)"
            located.cause = error
            throw located
        }
    }

    /// The data key of a resource under a key of its tenant.
    package func wrap(
        dataKey: SharedSecret, of id: ResourceID, under tenantKey: TenantKeyNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        guard let tenant = id.tenant else { throw KMSError(.internalError, "a data key requires a tenant") }
        let bytes = try wrap(
            dataKey, under: try materials.tenantSecret(tenant, tenantKey, at: runtime),
            WrapScope(dataKeyOf: id, under: tenantKey, at: runtime), isChecked: true)
        return WrappedKeyMaterial(bytes: bytes, wrapping: .tenantKey(tenantKey))
    }

    package func rewrapDataKey(
        of resource: Resource, under tenantKey: TenantKeyNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        try wrap(dataKey: materials.openDataKey(of: resource, at: runtime), of: resource.id, under: tenantKey)
    }

    private func wrap(
        _ secret: SharedSecret, as number: TenantKeyNumber, of tenant: TenantName, under epoch: EpochNumber
    ) throws(KMSError) -> WrappedKeyMaterial {
        let bytes = try wrap(
            secret, under: try materials.epochKey(epoch, at: runtime),
            WrapScope(number, of: tenant, under: epoch, at: runtime), isChecked: true)
        return WrappedKeyMaterial(bytes: bytes, wrapping: .epoch(epoch))
    }

    /// A wrap that takes the place of the only other one is checked by opening it.
    private func wrap(
        _ secret: SharedSecret, under key: SharedSecret, _ scope: WrapScope, isChecked: Bool
    ) throws(KMSError) -> [UInt8] {
        do throws(CryptoError) {
            let bytes = try materials.hierarchy.wrap(secret.bytes, under: key.bytes, scope: scope)
            guard isChecked else { return bytes }
            let opened = try materials.hierarchy.unwrap(bytes, under: key.bytes, scope: scope)
            guard opened.constantTimeEquals(secret.bytes) else { throw .wrapRejected }
            return bytes
        } catch {
            throw KMSError(.internalError, "key material could not be wrapped", cause: error)
        }
    }
}

extension WrapScope {
    /// The scope of a version's wrap.
    package init(
        _ key: KeyID, _ version: KeyVersionNumber, of tenant: TenantName, under tenantKey: TenantKeyNumber,
        at runtime: PlacementRuntime
    ) {
        self = .keyVersion(
            placement: runtime.name.rawValue, tenant: tenant.rawValue, keyID: key.bytes, version: version.rawValue,
            tenantKey: tenantKey.rawValue)
    }

    /// The scope of a data key's wrap. No key has a version 0, so neither kind of wrap opens as the other.
    package init(dataKeyOf id: ResourceID, under tenantKey: TenantKeyNumber, at runtime: PlacementRuntime) {
        self = .keyVersion(
            placement: runtime.name.rawValue, tenant: id.tenant?.rawValue ?? "", keyID: Array(id.digest.prefix(16)),
            version: 0, tenantKey: tenantKey.rawValue)
    }

    /// The scope of a tenant key's wrap.
    package init(_ key: TenantKeyNumber, of tenant: TenantName, under epoch: EpochNumber, at runtime: PlacementRuntime)
    {
        self = .tenantKey(
            placement: runtime.name.rawValue, tenant: tenant.rawValue, tenantKey: key.rawValue, epoch: epoch.rawValue)
    }
}
