package import KeyModel
package import KeyReplication

/// What services ask about the resources of all kinds.
extension KeyView {
    /// How many resources a backup would have, by the name of their kind. Kinds without any are left out.
    package var backedUpResourceCounts: [String: Int] {
        var counts: [String: Int] = [:]
        for kind in resourceCatalog.kinds where kind.has(.backedUp) {
            let count = resourceCount(of: kind.number)
            if count > 0 { counts[kind.name] = count }
        }
        return counts
    }

    /// The resource that keeps a key from getting this name, if there is one.
    package func resource(sharing name: KeyName) -> Resource? {
        for kind in resourceCatalog.kinds where kind.has(.sharesKeyNames) {
            if let found = resource(ResourceID(kind: kind.number, tenant: name.tenant, name: name.key)) { return found }
        }
        return nil
    }
}
