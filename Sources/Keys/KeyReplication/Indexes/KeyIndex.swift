import KeyModel

/// The keys of a placement: their rows as bytes, found by id, by name and in the order of names, and decoded on use.
struct KeyIndex: Sendable {
    /// A key on its way to a reader, who decodes it outside the view's lock where that is still to do.
    enum Found {
        case entry(KeyEntry)
        case row([UInt8])
    }

    /// Most keys that are kept decoded: twice the versions that a node keeps open.
    private static let cacheSize = 32_768

    private var byID = RowsByID()
    private var byName = SlotIndex()
    private(set) var order = SortedList<UInt32>()
    private(set) var summaries = KeySummaries()
    /// Direct-mapped by slot. A placement with no more keys than that has all of them here.
    private var cache: [(slot: Int, entry: KeyEntry)] = []
    /// Keys of the present commit whose name another key still had when their row came.
    private var waiting: [KeyEntry] = []
    /// Of every key.
    private(set) var placement: PlacementName?

    var rows: PagedRows { byID.rows }
    var count: Int { byID.rows.count }

    // MARK: - Reading

    mutating func entry(_ id: KeyID) throws(CodecError) -> KeyEntry? {
        guard let slot = byID.slot(of: id) else { return nil }
        return try entry(at: slot)
    }

    mutating func entry(named name: KeyName) throws(CodecError) -> KeyEntry? {
        guard let slot = slot(named: name, hash: name.hashValue) else { return nil }
        return try entry(at: slot)
    }

    /// Leaves the cache as it is, so that a walk over all keys does not push out those in use.
    func found(at slot: Int) -> Found { cached(slot).map { .entry($0) } ?? .row(byID.rows[slot]) }

    /// At most `limit` keys of a tenant that KMIP clients can find, the oldest first.
    func objects(of tenant: TenantName, after last: Key?, limit: Int) -> [Found] {
        summaries.objects.page(of: tenant, after: last, limit: limit).compactMap { byID.slot(of: $0) }.map(found)
    }

    /// At most `limit` keys whose full names begin with `prefix`, after `after` where given.
    func page(prefix: SortName, after: SortName?, limit: Int) -> [Found] {
        var page: [Found] = []
        let isBefore = { (slot: UInt32) -> Bool in
            let row = byID.rows[Int(slot)]
            return prefix.order(of: row) == .before || [.before, .same].contains(after?.order(of: row))
        }
        order.walk(behind: isBefore) { slot in
            guard page.count < limit, prefix.order(of: byID.rows[Int(slot)]) != .after else { return false }
            page.append(found(at: Int(slot)))
            return true
        }
        return page
    }

    private func slot(named name: KeyName, hash: Int) -> Int? {
        byName.first(hash: hash) { slot in
            cached(slot).map { $0.key.name == name } ?? (SortName(name).order(of: byID.rows[slot]) == .same)
        }
    }

    private func cached(_ slot: Int) -> KeyEntry? {
        let place = slot % Self.cacheSize
        return cache[place].slot == slot ? cache[place].entry : nil
    }

    private mutating func entry(at slot: Int) throws(CodecError) -> KeyEntry {
        if let entry = cached(slot) { return entry }
        let entry = try KeyEntry(row: byID.rows[slot])
        cache[slot % Self.cacheSize] = (slot, entry)
        return entry
    }

    // MARK: - Writing

    /// Takes a new or changed key. One commit can pass a name on, and its rows come in any order.
    mutating func put(_ entry: KeyEntry) throws(CodecError) {
        let key = entry.key
        waiting.removeAll { $0.key.id == key.id }
        if let holder = slot(named: key.name, hash: key.name.hashValue), byID.rows.id(at: holder) != key.id {
            return waiting.append(entry)
        }
        try store(entry)
    }

    /// After the rows of a commit.
    mutating func finishCommit() throws(CodecError) {
        for entry in exchange(&waiting, with: []) { try store(entry) }
    }

    private mutating func store(_ entry: KeyEntry) throws(CodecError) {
        guard let slot = byID.slot(of: entry.key.id) else {
            let slot = count
            let name = SortName(entry.key.name)
            try append(entry.key, row: entry.row)
            if slot < Self.cacheSize {
                cache.append((slot, entry))
            } else {
                cache[slot % Self.cacheSize] = (slot, entry)
            }
            let rows = byID.rows
            order.insert(UInt32(slot)) { name.order(of: rows[Int($0)]) == .before }
            return
        }
        let old = try self.entry(at: slot)
        // A new subscription may give a wiped copy another name.
        let keepsName = old.key.name.original == entry.key.name.original
        guard keepsName || old.key.origin != nil && old.key.tenant == entry.key.tenant else {
            throw CodecError("a key has changed its name")
        }
        if old.key.name != entry.key.name { try move(slot, from: old.key.name, to: entry.key.name) }
        summaries.replace(old.key, with: entry.key, at: slot)
        byID.replace(at: slot, with: entry.row)
        cache[slot % Self.cacheSize] = (slot, entry)
    }

    /// Comes before the row is replaced. The cell of the former name stays, because look-ups compare the row's name.
    private mutating func move(_ slot: Int, from old: KeyName, to new: KeyName) throws(CodecError) {
        let hash = new.hashValue
        guard self.slot(named: new, hash: hash) == nil else { throw CodecError("two keys have one name") }
        if byName.first(hash: hash, where: { $0 == slot }) == nil { byName.insert(slot, hash: hash) }
        let rows = byID.rows
        let former = SortName(old)
        let next = SortName(new)
        order.remove { former.order(of: rows[Int($0)]) == .before }
        order.insert(UInt32(slot)) { next.order(of: rows[Int($0)]) == .before }
    }

    /// Takes a key of a whole table, checked in full. It is in no page before `finishLoading`.
    mutating func load(_ row: [UInt8]) throws(CodecError) {
        let key = try Key(bytes: row)
        guard byID.slot(of: key.id) == nil else { throw CodecError("two keys have one id") }
        try append(key, row: row)
        if count <= Self.cacheSize { cache.append((count - 1, KeyEntry(key, row: row))) }
    }

    mutating func finishLoading() { order = SortedList(sorted: SortName.sortedSlots(of: byID.rows)) }

    private mutating func append(_ key: Key, row: [UInt8]) throws(CodecError) {
        let hash = key.name.hashValue
        guard slot(named: key.name, hash: hash) == nil else { throw CodecError("two keys have one name") }
        byName.insert(count, hash: hash)
        summaries.replace(nil, with: key, at: count)
        byID.append(row, of: key.id)
        if placement == nil { placement = key.placement }
    }
}
