package import KeyModel

/// Which resources a list has. They are always neighbours in the order of ids, so a page reads no others.
package enum ResourceQuery: Sendable {
    /// The resources of all tenants, and those without one.
    case all(ResourceKindNumber)
    /// The resources of one tenant, or for nil those without one, whose names begin with these bytes.
    case named(ResourceKindNumber, tenant: TenantName?, prefix: String)

    /// No resource of the list is before this id.
    var firstID: ResourceID {
        switch self {
        case .all(let kind): ResourceID(kind: kind, tenant: nil, name: "")
        case .named(let kind, let tenant, let prefix): ResourceID(kind: kind, tenant: tenant, name: prefix)
        }
    }

    func matches(_ id: ResourceID) -> Bool {
        switch self {
        case .all(let kind): id.kind == kind
        case .named(let kind, let tenant, let prefix):
            id.kind == kind && id.tenant == tenant && id.name.utf8.starts(with: prefix.utf8)
        }
    }
}
