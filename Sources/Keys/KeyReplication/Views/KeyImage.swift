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

    let keyRows: PagedRows
    let usageRows: PagedRows
    /// Decodes rows, and is told of damage.
    let view: KeyView
    private let order: SortedList<UInt32>
    private let tenantsByName: [TenantName: Tenant]
    private let access: AccessViewState

    /// Leaves out the hash tables of keys, which the next write would have to copy whole.
    init(_ state: KeyViewState, of view: KeyView) {
        (position, policies, lifecycle) = (state.position, state.policies, state.lifecycle)
        (holders, epochs, epochStatus) = (state.holders.rows, state.epochs.rows, state.epochStatus)
        (placement, backupSettings, escrows) = (state.placement, state.backupSettings, state.escrows.rows)
        (keyRows, usageRows, order) = (state.keys.rows, state.usage.rows, state.keys.order)
        (tenantsByName, access, self.view) = (state.tenants, state.access, view)
    }

    package var keyCount: Int { keyRows.count }
    /// In the order of their names. Decodes all of them.
    package var keys: [Key] { order.all.compactMap { view.decode(keyRows[Int($0)]) } }
    /// By name.
    package var tenants: [Tenant] { Array(tenantsByName.values).sorted { $0.name < $1.name } }
    package var grants: [KeyID: [Grant]] { access.grants }
    package var limits: RateLimits { access.limits }
    package var approvers: ApproverSet { access.approvers }

    /// Decodes all of it.
    package var usage: [KeyID: KeyUsage] {
        var usage = [KeyID: KeyUsage](minimumCapacity: usageRows.count)
        for slot in usageRows.indices { usage[usageRows.id(at: slot)] = view.decode(usageRows[slot]) }
        return usage
    }
}
