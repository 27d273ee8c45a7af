import KeyModel

/// The keys that KMIP clients can find: by Name, and for each tenant in the order of their creation.
struct ObjectIndex: Sendable {
    private struct Position: Comparable {
        let ordinal: UInt64
        let id: KeyID

        init?(of key: Key?) {
            guard let key, let record = key.object else { return nil }
            ordinal = record.ordinal
            id = key.id
        }

        static func < (a: Self, b: Self) -> Bool { (a.ordinal, a.id) < (b.ordinal, b.id) }
    }

    private var holders: [ObjectName: KeyID] = [:]
    private var order: [TenantName: SortedList<Position>] = [:]

    func holder(of name: ObjectName) -> KeyID? { holders[name] }

    /// At most `limit` keys of a tenant, behind `last` where given.
    func page(of tenant: TenantName, after last: Key?, limit: Int) -> [KeyID] {
        var page: [KeyID] = []
        let start = Position(of: last)
        let isBefore = { (position: Position) in start.map { position <= $0 } ?? false }
        order[tenant]?.walk(behind: isBefore) { position in
            page.append(position.id)
            return page.count < limit
        }
        return page
    }

    /// One commit can pass a Name on, and its rows come in any order. So a key removes only entries that are its own.
    mutating func replace(_ old: Key?, with key: Key) {
        for name in old?.heldNames ?? [] where holders[name] == key.id { holders[name] = nil }
        for name in key.heldNames { holders[name] = key.id }
        let former = old?.isPresentObject == true ? Position(of: old) : nil
        let next = key.isPresentObject ? Position(of: key) : nil
        guard former != next else { return }
        if let former { order[key.tenant]?.remove { $0 < former } }
        if let next { order[key.tenant, default: SortedList()].insert(next) { $0 < next } }
    }
}
