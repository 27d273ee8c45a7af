import Crypto
package import KeyCrypto
package import KeyModel
package import ServiceCore

/// Tells whether two wraps have the same material. Wraps differ with every turnover, and two histories can give the
/// same number and the same date to different material.
package struct MaterialDigests: Sendable {
    private static let label = Array("claviger/material digest/1".utf8)

    private let placement: String
    private let hierarchy: KeyHierarchy
    private let epochKey: @Sendable (EpochNumber) -> KeyCrypto.SharedSecret?

    /// For rows under epoch keys that are not in the node's store.
    package init(
        of placement: PlacementName, at core: NodeCore,
        epochKey: @escaping @Sendable (EpochNumber) -> KeyCrypto.SharedSecret?
    ) {
        self.placement = placement.rawValue
        hierarchy = core.materials.hierarchy
        self.epochKey = epochKey
    }

    /// For the rows of the node's own replica.
    package init(of placement: PlacementName, at core: NodeCore) {
        self.init(of: placement, at: core) { [epochs = core.materials.epochs] number in
            epochs.get(placement: placement.rawValue, epoch: number.rawValue)
        }
    }

    /// Nil if the version does not open. Nothing stays in a cache, since all versions are opened once.
    package func digest(of version: KeyVersion, of key: Key, under tenant: Tenant?) -> [UInt8]? {
        guard let wrapped = version.wrapped, let tenantKey = version.tenantKey.flatMap({ tenant?.key($0) }),
            let epoch = tenantKey.epoch, let outer = epochKey(epoch)
        else { return nil }
        let ofTenantKey = WrapScope.tenantKey(
            placement: placement, tenant: key.tenant.rawValue, tenantKey: tenantKey.number.rawValue,
            epoch: epoch.rawValue)
        let ofVersion = WrapScope.keyVersion(
            placement: placement, tenant: key.tenant.rawValue, keyID: key.id.bytes, version: version.number.rawValue,
            tenantKey: tenantKey.number.rawValue)
        do {
            let inner = try hierarchy.unwrap(tenantKey.wrapped.bytes, under: outer.bytes, scope: ofTenantKey)
            let material = try hierarchy.unwrap(wrapped.bytes, under: inner, scope: ofVersion)
            var hash = SHA256()
            hash.update(data: Self.label + key.id.bytes)
            material.withUnsafeBytes { hash.update(bufferPointer: $0) }
            return Array(hash.finalize())
        } catch {
            return nil
        }
    }
}
