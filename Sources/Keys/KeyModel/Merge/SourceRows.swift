/// Puts the items of a source together again: keys with all their versions and grants, resources with their parts.
package struct SourceRows: Sendable {
    /// What one or several items stand for.
    package enum Row: Sendable {
        case key(Key, grants: [Grant])
        case resource(Resource, parts: [ResourcePart])
        /// An item that is whole by itself.
        case other(BackupItem)
    }

    private static let maximumTenantKeys = 1000

    /// With their keys. They precede all that those wrap.
    package private(set) var tenants: [TenantName: Tenant] = [:]
    /// The key whose versions and grants are coming in. They may go on in the next chunk.
    private var key: Key?
    private var grants: [Grant] = []
    private var parts: [ResourcePart] = []

    package init() {}

    /// The rows that are complete with these items. Throws if one is larger than any placement can have it.
    package mutating func take(_ items: [BackupItem], isLast: Bool) throws(KMSError) -> [Row] {
        var rows: [Row] = []
        for item in items {
            switch item {
            case .key(let part) where part.id == key?.id: key?.versions += part.versions
            case .grant(let id, let grant): if id == key?.id { grants.append(grant) }
            default:
                rows += endKey()
                if let row = begin(item) { rows.append(row) }
            }
            guard key?.versions.count ?? 0 <= Key.maximumVersions, grants.count <= Grant.most,
                parts.count * ResourceLimits.partBytes < ResourceLimits.storedBodyBytes + ResourceLimits.partBytes
            else { throw Self.oversized }
            if case .tenant(let part) = item, tenants[part.name]?.keys.count ?? 0 > Self.maximumTenantKeys {
                throw Self.oversized
            }
        }
        return isLast ? rows + endKey() : rows
    }

    private static var oversized: KMSError {
        KMSError(.invalidRequest, "a key, a tenant or a resource of the source exceeds the maximum size")
    }

    private mutating func begin(_ item: BackupItem) -> Row? {
        switch item {
        case .key(let part): key = part
        case .resourcePart(let part): parts.append(part)
        case .resource(let resource): return .resource(resource, parts: exchange(&parts, with: []))
        case .tenant(var tenant):
            tenant.keys = (tenants[tenant.name]?.keys ?? []) + tenant.keys
            tenants[tenant.name] = tenant
        default: return .other(item)
        }
        return nil
    }

    private mutating func endKey() -> [Row] {
        guard var whole = exchange(&key, with: nil) else { return [] }
        whole.keepCacheHistory(of: tenants[whole.tenant], changes: [])
        return [.key(whole, grants: exchange(&grants, with: []))]
    }
}
