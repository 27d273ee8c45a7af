package import KeyModel

/// A placement, a tenant in it, or a mount, a folder or a secret of that tenant.
package struct SecretScope: Sendable {
    let placement: PlacementName
    let tenant: TenantName?
    /// Begins with the mount.
    let path: String?

    /// Reads `placement`, `placement/tenant` or `placement/tenant/path`.
    package init(parsing text: String) throws(KMSError) {
        let parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        placement = try PlacementName(parts.first ?? "")
        tenant = parts.count > 1 ? try TenantName(parts[1]) : nil
        path = parts.count > 2 ? try SecretName(parsing: text).path : nil
    }

    /// All that is in the scope, as policies select it.
    var target: AccessTarget {
        var target = AccessTarget(placement: placement, tenant: tenant)
        target.secret = path.map { $0 + "/" }
        return target
    }

    /// The secret that has the scope's own path. Nil for a placement and for a tenant.
    var ownSecret: AccessTarget? {
        guard let tenant, let path else { return nil }
        return AccessTarget(placement: placement, tenant: tenant, secret: path)
    }

    /// Whether the secret with this path is the scope, or is below it.
    func contains(_ secret: String) -> Bool {
        path.map { (secret + "/").utf8.starts(with: ($0 + "/").utf8) } ?? true
    }

    /// Throws unless the scope is exactly a tenant.
    func wholeTenant() throws(KMSError) -> TenantName {
        guard let tenant, path == nil else {
            throw KMSError(.invalidRequest, "rules belong to a tenant: name it as placement/tenant, such as eu/acme")
        }
        return tenant
    }
}
