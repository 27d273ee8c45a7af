import KeyModel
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
}
