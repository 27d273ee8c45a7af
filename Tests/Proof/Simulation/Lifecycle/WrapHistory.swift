import Bytes
import KeyModel
import KeyReplication
import Raft

/// A number that stands for key material. An epoch key's check value is that number.
typealias SymbolicKey = UInt64

/// The epoch keys of one placement on one disk. They are synced when stored, so they survive crashes.
typealias SimulatedEpochStore = [EpochNumber: SymbolicKey]

extension WrappedKeyMaterial {
    /// A symbolic wrap names the key inside and the one that opens it.
    init(_ inner: SymbolicKey, under outer: SymbolicKey, _ wrapping: Wrapping) {
        self.init(bytes: [UInt8](bigEndian: inner) + [UInt8](bigEndian: outer), wrapping: wrapping)
    }

    var inner: SymbolicKey { bytes.bigEndian(at: 0) }
    var outer: SymbolicKey { bytes.bigEndian(at: 8) }
}

/// Every wrap that was ever made for a placement, committed or not, and what became of each version.
final class WrapHistory {
    struct Version {
        let key: SymbolicKey
        let cause: RotationCause
        let createdInVaultAt: Int64?
        /// The true time from which it may be destroyed.
        var destructibleFrom: UInt64?
        var isDestroyed = false
        var isReceiptComplete = false
        /// Whether the receipt waits while another history's source is on record. Such a source may open the version.
        var isReceiptReopened = false

        /// A version as rows show it. Nothing is known of the material or the deadline that it had before.
        init(_ version: KeyVersion) {
            key = version.wrapped?.inner ?? 0
            cause = version.cause
            createdInVaultAt = version.createdInVaultAt
            isDestroyed = version.state == .destroyed
            // A version that Vault did not give out has no receipt to wait for.
            isReceiptComplete = isDestroyed && version.destruction == nil
            if version.state.isEnding { destructibleFrom = 1 }
        }
    }

    /// One wrap of a key.
    struct Wrap: Hashable {
        let outer: SymbolicKey
        let maker: ReplicaID
    }

    static let firstEpochKey: SymbolicKey = 1
    static let firstTenantKey: SymbolicKey = 2

    private var lastKey = firstTenantKey
    /// By the key inside.
    private var wraps: [SymbolicKey: Set<Wrap>] = [firstTenantKey: [Wrap(outer: firstEpochKey, maker: .none)]]
    var versions: [KeyID: [Version]] = [:]
    /// By payload: what operators asked, and the true time of that.
    var requests: [[UInt8]: (command: LifecycleCommand, at: UInt64)] = [:]
    /// How often each version was exported, in any history of the placement.
    var exportCounts: [VersionIdentity: UInt64] = [:]
    /// By epoch key: the replicas that have ever stored it.
    var copies: [SymbolicKey: Set<ReplicaID>] = [:]
    /// By epoch key: the history in which a restore has wrapped the tenant keys of a backup under it.
    var restoredUnder: [SymbolicKey: Int] = [:]
    /// Disks that were taken out of their machines. Their keys exist until an operator destroys them.
    var lostDisks: [ReplicaID: SimulatedEpochStore] = [:]
    /// Holders since feature level `keyLifecycle`; receipts do not speak of earlier ones.
    var holders: Set<ReplicaID> = []
    /// The newest rows that any node has shown.
    var view = KeyView()
    /// False while the rows are lost or being replaced, so that `versions` says nothing of them.
    var isFollowed = true
    /// Whether a version was made since the rows were last replaced.
    var hasNewVersions = false
    /// By payload: the steps of restores that operators proposed.
    var restoreSteps: [[UInt8]: RestoreStep] = [:]
    /// Keys that a partial restore may have changed since the last check, as the entries have them.
    var restoredParts: [Key] = []
    var approvals = ApprovalHistory()
    var resources = ResourceHistory()
    var transit = TransitHistory()
    var objects = ObjectHistory()
    /// What the last check saw of them.
    var checked = (index: LogIndex.zero, epoch: EpochNumber.first, replicas: 1)

    func newKey() -> SymbolicKey {
        lastKey += 1
        return lastKey
    }

    @discardableResult
    func wrap(
        _ inner: SymbolicKey, under outer: SymbolicKey, _ wrapping: WrappedKeyMaterial.Wrapping,
        by maker: ReplicaID = .none
    ) -> WrappedKeyMaterial {
        wraps[inner, default: []].insert(Wrap(outer: outer, maker: maker))
        return WrappedKeyMaterial(inner, under: outer, wrapping)
    }

    /// Whether some chain of wraps leads from one key down to the other.
    func leads(from outer: SymbolicKey, to inner: SymbolicKey) -> Bool {
        outer == inner
            || wraps[inner]?.contains { leads(from: outer, to: $0.outer) } == true
    }
}

/// Wraps as a node does: only with what its own rows and epoch keys open.
struct SymbolicWrapper: KeyWrapping {
    let history: WrapHistory
    let view: KeyView
    let store: SimulatedEpochStore
    let maker: ReplicaID

    var opensAllTenantKeys: Bool { view.tenants.flatMap(\.keys).allSatisfy { (try? open($0)) != nil } }

    /// Nil where the node cannot open the tenant's newest key.
    func makeVersion(of tenant: TenantName) -> WrappedKeyMaterial? {
        guard let current = view.tenant(tenant)?.current, let outer = try? open(current) else { return nil }
        return history.wrap(history.newKey(), under: outer, .tenantKey(current.number))
    }

    /// Material from a partner under one key of the tenant. Nil where the node cannot open that key.
    func wrap(_ inner: SymbolicKey, under number: TenantKeyNumber, of tenant: TenantName) -> WrappedKeyMaterial? {
        (try? open(view.tenant(tenant)?.key(number))).map { history.wrap(inner, under: $0, .tenantKey(number)) }
    }

    /// The material of a backup's version under the tenant's newest key. The wrap counts once it is in the rows.
    func restoredWrap(of inner: SymbolicKey, for tenant: TenantName) -> WrappedKeyMaterial? {
        guard let current = view.tenant(tenant)?.current, let outer = try? open(current) else { return nil }
        return WrappedKeyMaterial(inner, under: outer, .tenantKey(current.number))
    }

    func makeTenantKey(_ number: TenantKeyNumber, of tenant: TenantName, under epoch: EpochNumber) throws(KMSError)
        -> WrappedKeyMaterial
    {
        history.wrap(history.newKey(), under: try key(of: epoch), .epoch(epoch), by: maker)
    }

    func rewrap(_ key: TenantKey, of tenant: TenantName, under epoch: EpochNumber) throws(KMSError)
        -> WrappedKeyMaterial
    {
        history.wrap(try open(key), under: try self.key(of: epoch), .epoch(epoch), by: maker)
    }

    func rewrap(_ version: KeyVersion, of key: Key, under tenantKey: TenantKeyNumber) throws(KMSError)
        -> WrappedKeyMaterial
    {
        let outer = try open(view.tenant(key.tenant)?.key(tenantKey))
        return history.wrap(try open(version, of: key), under: outer, .tenantKey(tenantKey))
    }

    func rewrapDataKey(of resource: Resource, under tenantKey: TenantKeyNumber) throws(KMSError) -> WrappedKeyMaterial {
        let outer = try open(resource.id.tenant.flatMap(view.tenant)?.key(tenantKey))
        return history.wrap(try openDataKey(of: resource), under: outer, .tenantKey(tenantKey))
    }

    func openDataKey(of resource: Resource) throws(KMSError) -> SymbolicKey {
        let tenant = resource.id.tenant.flatMap(view.tenant)
        return try open(resource.dataKey, with: try open(resource.tenantKey.flatMap { tenant?.key($0) }))
    }

    func open(_ version: KeyVersion, of key: Key) throws(KMSError) -> SymbolicKey {
        try open(version.wrapped, with: try open(version.tenantKey.flatMap { view.tenant(key.tenant)?.key($0) }))
    }

    private func open(_ key: TenantKey?) throws(KMSError) -> SymbolicKey {
        try open(key?.wrapped, with: try self.key(of: key?.epoch))
    }

    private func open(_ wrapped: WrappedKeyMaterial?, with outer: SymbolicKey) throws(KMSError) -> SymbolicKey {
        guard let wrapped, wrapped.outer == outer else { throw KMSError(.corruption, "the wrap does not open") }
        return wrapped.inner
    }

    private func key(of epoch: EpochNumber?) throws(KMSError) -> SymbolicKey {
        guard let epoch, let key = store[epoch] else { throw KMSError(.sealed, "the epoch key is not here") }
        return key
    }
}
