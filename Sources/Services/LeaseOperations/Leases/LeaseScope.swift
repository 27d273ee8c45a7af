package import KeyModel

/// The leases of a tenant whose IDs begin with some whole segments.
package struct LeaseScope: Hashable, Sendable {
    package let placement: PlacementName
    package let tenant: TenantName
    /// Without a slash at its end; empty for all leases of the tenant.
    package let path: String

    /// Accepts a slash at the end of the path. Throws `invalidRequest` for a path that no ID can begin with.
    package init(placement: PlacementName, tenant: TenantName, path written: String) throws(KMSError) {
        let path = written.utf8.last == UInt8(ascii: "/") ? String(written.dropLast()) : written
        let isWellFormed = (try? SecretName(placement: placement, tenant: tenant, path: path)) != nil
        guard path.isEmpty || isWellFormed, !path.utf8.contains(UInt8(ascii: "*")) else {
            throw KMSError(
                .invalidRequest,
                "a prefix of leases consists of whole segments without wildcards, such as database/creds/shop")
        }
        self.placement = placement
        self.tenant = tenant
        self.path = path
    }

    /// Reads `placement/tenant`, which a path may follow.
    package init(parsing text: String) throws(KMSError) {
        let parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count >= 2 else {
            throw KMSError(
                .invalidRequest, "leases belong to a tenant: name it as placement/tenant, such as eu/acme/database")
        }
        try self.init(
            placement: PlacementName(parts[0]), tenant: TenantName(parts[1]), path: parts.count == 3 ? parts[2] : "")
    }

    /// What policies probably call the scope, as far as that can be told without the mounts.
    var pathAsWritten: String {
        let segments = path.split(separator: "/")
        guard let place = segments.dropFirst().firstIndex(of: "creds") else { return LeaseID.folder(in: path) }
        return place + 1 == segments.count ? path + "/" : segments[...(place + 1)].joined(separator: "/")
    }

    func contains(_ id: LeaseID) -> Bool {
        path.isEmpty || (id.description + "/").utf8.starts(with: (path + "/").utf8)
    }
}
