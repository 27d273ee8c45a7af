import KeyModel

/// What apply reads of a group without asking the store: its rows, decoded, as of the entry that was applied last.
///
/// Committed rows are the view's, which readers use too; what the entries since the last commit changed stands in front
/// of them. All of it comes from rows and is made anew from rows by a load, so it is a copy and never state of its own.
/// Used on the shard's thread only.
final class ApplyCache {
    let view: KeyView
    var own: ApplyRows
    /// Why rows cannot be trusted: the group must stop.
    private(set) var damage: String?

    /// Changed since the last commit.
    private(set) var keys: [KeyID: KeyEntry] = [:]
    var tenants: [TenantName: Tenant] = [:]
    var epochs: [EpochNumber: Epoch] = [:]
    private var usage: [KeyID: KeyUsage] = [:]
    /// A nil value stands for a deleted resource.
    private var resources: [ResourceID: Resource?] = [:]
    /// What `resources` adds to the sums of the view.
    private var resourceGrowth = ResourceCounts()
    /// Of new and renamed keys only. A key may have given up such a name again.
    private var names: [KeyName: KeyID] = [:]
    /// Who took each Name last. That key may have given it up again.
    private var objectNames: [ObjectName: KeyID] = [:]
    /// Kinds of rarely changed rows that were changed since the last commit: these are read from the transaction.
    private var changed: [RowKey.Kind] = []
    /// Whether keys, tenants, usage and resources were removed since the last commit. The view's count no longer then.
    private(set) var hasDroppedContents = false

    /// For kinds of rows that are being discarded, a row key up to which the table has none. A search from the start
    /// would pass over all removed rows again in each entry, since the store keeps their marks for a while.
    var discardedUpTo: [RowKey.Kind: [UInt8]] = [:]

    init(view: KeyView, idempotencyLimit: Int) {
        self.view = view
        own = ApplyRows(idempotencyLimit: idempotencyLimit)
    }

    /// The committed keys, tenants, usage and resources.
    private var contents: KeyView? { hasDroppedContents ? nil : view }

    func dropContents() {
        hasDroppedContents = true
        keys = [:]
        names = [:]
        objectNames = [:]
        tenants = [:]
        usage = [:]
        resources = [:]
        resourceGrowth = ResourceCounts()
    }

    func tenant(_ name: TenantName) -> Tenant? { tenants[name] ?? contents?.tenant(name) }

    func key(_ id: KeyID) -> Key? { (keys[id] ?? checked(contents?.key(id)))?.key }

    func key(named name: KeyName) -> Key? {
        if let changed = names[name].flatMap({ keys[$0] })?.key { return changed.name == name ? changed : nil }
        guard let committed = checked(contents?.key(named: name)) else { return nil }
        guard let changed = keys[committed.key.id]?.key else { return committed.key }
        return changed.name == name ? changed : nil
    }

    func holder(of name: ObjectName) -> KeyID? {
        guard let id = objectNames[name] ?? contents?.holder(of: name) else { return nil }
        return key(id)?.heldNames.contains(name) == true ? id : nil
    }

    var publishedKeys: [Key] {
        let unchanged = (contents?.publishedKeys ?? []).filter { keys[$0.id] == nil }
        damage = damage ?? view.damage
        return (unchanged + keys.values.map(\.key).filter { !$0.publications.isEmpty }).sorted { $0.id < $1.id }
    }

    /// Gives back what the key was before; nil for a new one.
    func put(_ entry: KeyEntry) -> KeyEntry? {
        if !discardedUpTo.isEmpty { discardedUpTo = [:] }
        let old = keys.updateValue(entry, forKey: entry.key.id) ?? checked(contents?.key(entry.key.id))
        if old?.key.name != entry.key.name { names[entry.key.name] = entry.key.id }
        for name in entry.key.heldNames { objectNames[name] = entry.key.id }
        return old
    }

    func usage(of key: KeyID) -> KeyUsage? { usage[key] ?? checked(contents?.usage(of: key)) }
    func put(_ row: KeyUsage) {
        if !discardedUpTo.isEmpty { discardedUpTo = [:] }
        usage[row.key] = row
    }

    func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        let count = { (entry: KeyEntry?) in entry?.key.versions.count { $0.tenantKey == number } ?? 0 }
        return keys.values.reduce(contents?.versionCount(under: number, of: tenant) ?? 0) { sum, entry in
            entry.key.tenant == tenant ? sum + count(entry) - count(checked(contents?.key(entry.key.id))) : sum
        }
    }

    func resource(_ id: ResourceID) -> Resource? {
        if let changed = resources[id] { return changed }
        return contents?.resource(id)
    }

    func resources(of kind: ResourceKindNumber) -> [Resource] {
        let unchanged = (contents?.resources(.all(kind), limit: .max) ?? []).filter { resources[$0.id] == nil }
        return (unchanged + resources.values.compactMap(\.self).filter { $0.id.kind == kind }).sorted { $0.id < $1.id }
    }

    func claims(on label: PairLabel) -> [Resource] {
        let unchanged = (contents?.claims(on: label) ?? []).filter { resources[$0.id] == nil }
        let isClaim = { (resource: Resource) in PairLabel(claimedBy: resource) == label }
        return (unchanged + resources.values.compactMap(\.self).filter(isClaim)).sorted { $0.id < $1.id }
    }

    /// Nil deletes the resource. Returns what it was before.
    func setResource(_ new: Resource?, for id: ResourceID) -> Resource? {
        let old = resources.updateValue(new, forKey: id) ?? contents?.resource(id)
        resourceGrowth.replace(old, with: new)
        return old
    }

    /// One of the sums over resources, with the changes since the last commit.
    func resourceSum<Sum: AdditiveArithmetic & Sendable>(_ read: (ResourceCounts) -> Sum) -> Sum {
        (contents?.resourceSum(read) ?? .zero) + read(resourceGrowth)
    }

    /// The view gives nil for a row that it cannot decode, too. Apply must not take that for a row that is absent.
    private func checked<Row>(_ row: Row?) -> Row? {
        if row == nil { damage = damage ?? view.damage }
        return row
    }

    func hasChanged(_ kind: RowKey.Kind) -> Bool { changed.contains(kind) }
    func change(_ kind: RowKey.Kind) { if !changed.contains(kind) { changed.append(kind) } }

    /// The view shows now what was changed.
    func committed() {
        keys.removeAll(keepingCapacity: true)
        names.removeAll(keepingCapacity: true)
        objectNames = [:]
        tenants = [:]
        epochs = [:]
        usage = [:]
        resources = [:]
        resourceGrowth = ResourceCounts()
        changed.removeAll(keepingCapacity: true)
        hasDroppedContents = false
        damage = damage ?? view.damage
    }

    /// Takes over a whole table; the view has done so already. The caller gets the old rows.
    func exchangeRows(with other: inout ApplyRows) {
        committed()
        discardedUpTo = [:]
        swap(&own, &other)
        damage = view.damage ?? own.damage
    }
}
