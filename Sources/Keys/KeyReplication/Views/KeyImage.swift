package import KeyModel
package import Raft

/// A placement's rows as of one commit. It shares their memory until they change, and is read without any lock.
package struct KeyImage: Sendable {
    private let state: KeyViewState

    init(_ state: KeyViewState) { self.state = state }

    package var position: LogPosition { state.position }
    package var keyCount: Int { state.order.count }
    /// In the order of their names.
    package var keys: [Key] { state.order.compactMap { state.names[$0]?.key } }
    /// By name.
    package var tenants: [Tenant] { Array(state.tenants.values).sorted { $0.name < $1.name } }
    package var policies: CompiledPolicies { state.policies }
    package var grants: [KeyID: [Grant]] { state.access.grants }
    package var usage: [KeyID: KeyUsage] { state.usage }
    package var limits: RateLimits { state.access.limits }
    package var approvers: ApproverSet { state.access.approvers }
    package var lifecycle: LifecycleRecord { state.lifecycle }
    package var holders: [Holder] { state.holders.rows }
    package var epochs: [Epoch] { state.epochs.rows }
    package var epochStatus: EpochStatus { state.epochStatus }
    package var placement: PlacementRecord? { state.placement }
    package var backupSettings: BackupSettings { state.backupSettings }
    package var escrows: [EpochEscrow] { state.escrows.rows }
}
