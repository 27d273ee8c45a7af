import KeyModel

extension DisasterFacts {
    /// A sentence for each order that names nothing. It is no error, because a command that is run again repeats the
    /// orders that it has carried out.
    package var idleOrders: [String] {
        let nodes = orders.replacements.keys.filter { node($0) == nil }.sorted()
        let placement = placements.first { $0.name == orders.placement }
        let known = (placement?.sources.map(\.name) ?? []) + (placement?.rows?.openSources ?? [])
        let sources = orders.discarded.filter { placement?.rows != nil && !known.contains($0) }
        return nodes.map { "--replace has no effect for \($0), which is no node of the federation" }
            + sources.map { "--discard has no effect for \($0.phrase), which is neither at hand nor waited for" }
    }
}
