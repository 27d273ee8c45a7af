package import KeyModel
package import Raft

/// A placement's rows as of one commit. It shares their memory until they change, and is read without any lock.
package struct KeyImage: Sendable {
    package let position: LogPosition
    package let policies: CompiledPolicies
    package let lifecycle: LifecycleRecord
    package let holders: [Holder]
    package let epochs: [Epoch]
    package let epochStatus: EpochStatus
    package let placement: PlacementRecord?
    package let backupSettings: BackupSettings
    package let escrows: [EpochEscrow]
    package let history: KnownHistory
    /// Whether a resource has a body that is in the store and not in this image.
    package let hasStoredBodies: Bool

    /// How many keys a backup has. It leaves the copies of partners' keys out.
    package let backedUpKeyCount: Int
    let keyRows: PagedRows
    let usageRows: PagedRows
    /// Decodes rows, and is told of damage.
    let view: KeyView
    private let order: SortedList<UInt32>
    private let tenantsByName: [TenantName: Tenant]
    private let access: AccessViewState
    private let resourceList: SortedList<ResourceIndex.Entry>

    /// Leaves out the hash tables of keys, which the next write would have to copy whole.
    init(_ state: KeyViewState, of view: KeyView) {
        position = state.position
        policies = state.policies
        lifecycle = state.lifecycle
        holders = state.holders.rows
        epochs = state.epochs.rows
        epochStatus = state.epochStatus
        placement = state.placement
        backupSettings = state.backupSettings
        escrows = state.escrows.rows
        history = state.history
        backedUpKeyCount = state.keys.count - state.keys.summaries.copies.count
        keyRows = state.keys.rows
        usageRows = state.usage.rows
        order = state.keys.order
        tenantsByName = state.tenants
        access = state.access
        resourceList = state.resources.all
        hasStoredBodies = state.resources.counts.totals(of: nil).storedBytes > 0
        self.view = view
    }

    package var keyCount: Int { keyRows.count }
    /// In the order of their names. Decodes all of them.
    package var keys: [Key] { order.all.compactMap { view.decode(keyRows[Int($0)]) } }
    /// The slots of the keys in the order of their names.
    package var keySlots: [UInt32] { order.all }
    /// By name.
    package var tenants: [Tenant] { Array(tenantsByName.values).sorted { $0.name < $1.name } }
    package var grants: [KeyID: [Grant]] { access.grants }
    package var limits: RateLimits { access.limits }
    package var approvers: ApproverSet { access.approvers }

    /// In the order of their ids.
    package var resources: [Resource] { resourceList.all.map(\.resource) }
    /// The resources that a backup has, without a copy of each.
    var backedUpEntries: [ResourceIndex.Entry] {
        resourceList.all.filter { view.resourceCatalog.kind($0.resource.id.kind)?.has(.backedUp) == true }
    }

    /// What `pick` makes of the resources, in the order of their ids. The others are not copied.
    package func resources<Value>(pickedBy pick: (Resource) -> Value?) -> [Value] {
        resourceList.all.compactMap { pick($0.resource) }
    }

    /// Decodes one of `keySlots`. Nil for a row that cannot be read, which sets the view's `damage`.
    package func key(at slot: Int) -> Key? { view.decode(keyRows[slot]) }

    /// Indexes the usage of all keys, and returns what decodes that of one key.
    package func indexUsage() -> @Sendable (KeyID) -> KeyUsage? {
        let slots = UsageSlots(usageRows)
        return { [view] id in
            guard let slot = slots.slot(of: id) else { return nil }
            return view.decode(slots.rows[slot])
        }
    }

    /// Decodes all of it.
    package var usage: [KeyID: KeyUsage] {
        var usage = [KeyID: KeyUsage](minimumCapacity: usageRows.count)
        for slot in usageRows.indices { usage[usageRows.id(at: slot)] = view.decode(usageRows[slot]) }
        return usage
    }
}

/// Finds the usage rows of an image by the ids of their keys.
struct UsageSlots: Sendable {
    let rows: PagedRows
    private var index = SlotIndex()

    init(_ rows: PagedRows) {
        self.rows = rows
        for slot in rows.indices { index.insert(slot, hash: rows.id(at: slot).hashValue) }
    }

    func slot(of id: KeyID) -> Int? { index.first(hash: id.hashValue) { rows.id(at: $0) == id } }
}
