import Audit
import KeyModel
import KeyReplication
import ServiceCore

/// A page of things that have the names of keys.
package struct NamedPage<Item: Sendable>: Sendable {
    package var items: [Item] = []
    /// The name behind which the next page begins; empty after the last page.
    package var next = ""
    /// Whether policies may hide items from the caller.
    package var isPartial = false
}

/// What decides whether an item is on a page.
struct ListedName {
    let name: KeyName
    let target: AccessTarget
    /// How much of a page the item takes.
    var weight = 1
}

extension NodeCore {
    /// Authorizes a list as `listKeys` does, and returns the visible items of one page. `all` is sorted by name.
    func page<Item>(
        of all: [Item], in scope: KeyListScope, after token: String, size: Int, at runtime: PlacementRuntime,
        call: inout Call, describe: (Item) -> ListedName
    ) throws(KMSError) -> NamedPage<Item> {
        try requireOpen(in: runtime.view.rules.stage, call: &call)
        try requireJurisdiction(in: runtime.name, call: &call)
        let last = token.isEmpty ? nil : try KeyName(parsing: token)
        let visibility = access.visibility(of: runtime, by: .listKeys, in: call.context)
        var page = NamedPage<Item>()
        var weight = 0
        for item in all {
            let listed = describe(item)
            guard last.map({ $0 < listed.name }) ?? true, listed.name.description.utf8.starts(with: scope.prefix.utf8),
                visibility.shows(listed.target)
            else { continue }
            page.items.append(item)
            weight += listed.weight
            guard weight >= size else { continue }
            page.next = listed.name.description
            break
        }
        // Each item is decided by itself. A caller who may see none is refused, whether or not any exist.
        if page.items.isEmpty, last == nil { try authorize(scope.target, call: &call) }
        page.isPartial = mayHideEntries(within: scope.target, from: .listKeys, in: call.context)
        call.record.decision = .allow
        return page
    }
}
