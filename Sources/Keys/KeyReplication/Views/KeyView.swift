package import Cluster
package import KeyModel
package import Raft
package import Storage
import Synchronization

/// A placement group's committed rows in memory, for readers on any thread. One short lock per look-up; what comes out
/// is immutable. It follows `didCommit` and `didLoad`, so it never shows what is not committed.
package final class KeyView: Sendable {
    private let state: Mutex<KeyViewState>
    /// The kinds and quotas of resources, by which the replica of this view also applies.
    package let resourceCatalog: ResourceCatalog
    /// Not part of the rows.
    package let recentChanges = RecentChangeFacts()

    package init(resourceCatalog: ResourceCatalog = .shipped) {
        self.resourceCatalog = resourceCatalog
        state = Mutex(KeyViewState(resourceCatalog: resourceCatalog))
    }

    // MARK: - Keys

    /// Nil also for a row that cannot be read, which sets `damage`.
    @inline(never)
    package func key(named name: KeyName) -> KeyEntry? { state.withLock { $0.key(named: name) } }
    /// The same by id.
    @inline(never)
    package func key(_ id: KeyID) -> KeyEntry? { state.withLock { $0.key(id) } }
    package var keyCount: Int { state.withLock { $0.keys.count } }

    /// Keys with a version that waits for its activation, by name.
    package var pendingKeys: [Key] {
        entries { $0.summaries.pending.map($0.found) }.map(\.key).sorted { $0.name < $1.name }
    }

    /// At most `limit` keys in order of their names, after `after` where given, whose full name begins with `prefix`.
    package func keys(withPrefix prefix: String = "", after: KeyName? = nil, limit: Int) -> [KeyEntry] {
        let prefix = SortName(prefix: prefix)
        let after = after.map { SortName($0) }
        return entries { $0.page(prefix: prefix, after: after, limit: limit) }
    }

    /// At most `limit` keys of a tenant in order of their names, after `after` where given.
    package func keys(of tenant: TenantName, after: KeyName?, limit: Int) -> [KeyEntry] {
        guard let placement = state.withLock({ $0.keys.placement }) else { return [] }
        return keys(withPrefix: "\(placement)/\(tenant)/", after: after, limit: limit)
    }

    /// At most `limit` keys of a tenant that KMIP clients can find, the oldest first, after `after` where given.
    package func objects(of tenant: TenantName, after: Key?, limit: Int) -> [KeyEntry] {
        entries { $0.objects(of: tenant, after: after, limit: limit) }
    }

    /// The key that has the name among its `heldNames`.
    package func holder(of name: ObjectName) -> KeyID? { state.withLock { $0.keys.summaries.objects.holder(of: name) } }

    /// Finds keys under the lock, and decodes them outside.
    private func entries(_ find: (KeyIndex) -> [KeyIndex.Found]) -> [KeyEntry] {
        state.withLock { find($0.keys) }.compactMap(entry)
    }

    private func entry(_ found: KeyIndex.Found) -> KeyEntry? {
        switch found {
        case .entry(let entry): entry
        case .row(let row): decode(row).map { KeyEntry($0, row: row) }
        }
    }

    /// Sets `damage` for a row that cannot be read. Not to be called under the lock.
    @inline(never)
    func decode<Row: StoredRow>(_ row: [UInt8]) -> Row? {
        do {
            return try Row(bytes: row)
        } catch {
            state.withLock { $0.note(error) }
            return nil
        }
    }

    // MARK: - Resources

    /// Returns an expired resource too, until it is deleted.
    package func resource(_ id: ResourceID) -> Resource? { state.withLock { $0.resources.resource(id) } }

    func claims(on label: PairLabel) -> [Resource] { state.withLock { $0.resources.claims(on: label) } }

    /// At most `limit` resources in the order of their ids, after `after` where given.
    package func resources(_ query: ResourceQuery, after: ResourceID? = nil, limit: Int) -> [Resource] {
        state.withLock { $0.resources.page(query, after: after, limit: limit) }
    }

    /// At most `limit` resources of a tenant that have a data key, after `after` where given.
    package func resourcesWithDataKey(of tenant: TenantName, after: ResourceID?, limit: Int) -> [Resource] {
        state.withLock { $0.resources.pageWithDataKeys(of: tenant, after: after, limit: limit) }
    }

    /// At most `limit` resources that the leader is to delete, the earliest first.
    package func dueResources(now: Int64, elapsed: Int64, limit: Int) -> [ResourceID] {
        state.withLock { $0.resources.due(now: now, elapsed: elapsed, limit: limit) }
    }

    /// How many resources of a kind the placement has.
    package func resourceCount(of kind: ResourceKindNumber) -> Int { resourceSum { $0.count(of: kind) } }

    /// How many resources of a kind a tenant has, including expired ones.
    package func resourceCount(of kind: ResourceKindNumber, tenant: TenantName) -> Int {
        resourceSum { $0.count(of: kind, tenant: tenant) }
    }

    /// How many data keys are wrapped under a tenant's key.
    package func dataKeyCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        resourceSum { $0.dataKeyCount(under: number, of: tenant) }
    }

    /// The stored bodies that no put has published yet, in the order of their rows.
    package var uploads: [ResourceUpload] { state.withLock { $0.resources.uploads.rows } }

    func resourceSum<Sum: Sendable>(_ read: (ResourceCounts) -> Sum) -> Sum {
        state.withLock { read($0.resources.counts) }
    }

    // MARK: - Lifecycle

    package var lifecycle: LifecycleRecord { state.withLock { $0.lifecycle } }
    /// Whether a version, a lease, a resource or a schedule waits for a deadline, so that time must be counted.
    package var hasDeadlines: Bool {
        state.withLock { state in
            !state.keys.summaries.deadlines.isEmpty || !state.keys.summaries.leases.isEmpty
                || state.resources.hasDeadlines
        }
    }
    /// The keys with a version that waits for its destruction or has an end date, by id. Decodes all of them.
    package var keysWithDeadline: [Key] {
        entries { $0.summaries.deadlines.slots.map($0.found) }.map(\.key).sorted { $0.id < $1.id }
    }
    /// How many versions are scheduled for destruction.
    package var versionsPendingDestruction: Int { state.withLock { $0.keys.summaries.versionsPendingDestruction } }

    /// At most `limit` keys with a version that is due for destruction, the earliest first.
    package func dueKeys(now: Int64, elapsed: Int64, limit: Int) -> [Key] {
        // Copies, since it takes the decoded key to tell whether both clocks have reached the same deadline.
        let (deadlines, rows) = state.withLock { ($0.keys.summaries.deadlines, $0.keys.rows) }
        var due: [Key] = []
        deadlines.walkDue(now: now, elapsed: elapsed) { slot in
            if let key: Key = decode(rows[slot]),
                !key.dueVersions(now: now, elapsed: elapsed, heldBy: clusterRecords(of: key)).isEmpty
            {
                due.append(key)
            }
            return due.count < limit
        }
        return due
    }

    /// Those whose key a holder may still have, by number.
    package var openEpochs: [Epoch] { state.withLock { $0.openEpochs.rows } }
    /// Whether a key or tenant has had one since the rows were loaded.
    package var hasRotationPolicies: Bool {
        state.withLock { $0.hasTenantRotation || $0.keys.summaries.hasRotationPolicies }
    }
    package func usage(of key: KeyID) -> KeyUsage? { state.withLock { $0.usage.row(of: key) }.flatMap { decode($0) } }

    /// How many versions are wrapped under a tenant's key.
    package func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        state.withLock { $0.keys.summaries.versionCount(under: number, of: tenant) }
    }

    /// Nil unless the version is destroyed or scheduled for that.
    package func receipt(for version: KeyVersion) -> DestructionReceipt? {
        var receipt = version.destruction.map { self.receipt(for: $0, createdAt: version.createdAt) }
        receipt?.partners = version.deliveries
        return receipt
    }

    /// How far material is gone from this placement that was created at this time, in milliseconds since 1970.
    package func receipt(for destruction: Destruction, createdAt: Int64) -> DestructionReceipt {
        state.withLock { state in
            var destruction = destruction
            // Copies that exist when the retention grows may be kept for the longer time.
            destruction.backupRetention = max(destruction.backupRetention, state.lifecycle.settings.backupRetention)
            var receipt = DestructionReceipt(
                destruction, epoch: state.epochs[destruction.lastEpoch], holders: state.holders.rows,
                formerHolders: state.lifecycle.formerHolders)
            for escrow in state.escrows.rows where escrow.mayOpen(createdAt: createdAt, destruction: destruction) {
                receipt.add(escrow)
            }
            return receipt
        }
    }

    /// The latest signed audit head of each present and former holder, by replica.
    package var auditAnchors: [AuditAnchor] { state.withLock { $0.auditAnchors.rows } }

    // MARK: - Publications and subscriptions

    /// The keys that have or had a publication, by name.
    package var publishedKeys: [Key] {
        entries { $0.summaries.published.map($0.found) }.map(\.key).sorted { $0.name < $1.name }
    }

    /// The subscription of this name and its copy, as of one commit.
    package func subscription(named name: KeyName) -> (subscription: Subscription, copy: Key?)? {
        state.withLock { state in
            guard let found = Subscription(stored: state.resources.resource(Subscription.id(of: name))),
                found.name == name
            else { return nil }
            let copy = state.key(named: name)?.key
            return (found, copy.flatMap { found.hasMade($0) ? $0 : nil })
        }
    }

    /// The key that a partner's report is about, and the position of the commit that it was read at.
    func keyAndPosition(for report: SubscriptionReport) -> (key: Key?, position: HistoryPosition) {
        state.withLock { state in
            let entry = if let id = report.key { state.key(id) } else { state.key(named: report.source) }
            let position = HistoryPosition(
                generation: state.placement?.generation ?? 0, term: state.position.term.rawValue,
                index: state.position.index.rawValue)
            return (entry?.key, position)
        }
    }

    /// At most `limit` keys with a lease that has run out, the earliest first.
    package func keysWithDueLease(now: Int64, elapsed: Int64, limit: Int) -> [Key] {
        let candidates = entries { index in
            var found: [KeyIndex.Found] = []
            index.summaries.leases.walkDue(now: now, elapsed: elapsed) { slot in
                found.append(index.found(at: slot))
                return true
            }
            return found
        }
        let due = candidates.map(\.key).filter { key in
            key.leaseDeadlines.contains { $0.isReached(now: now, elapsed: elapsed) }
        }
        return Array(due.prefix(limit))
    }

    // MARK: - Backups

    package var backupSettings: BackupSettings { state.withLock { $0.backupSettings } }
    /// Nil below feature level `markedHistories`.
    package var trailHead: TrailHead? { state.withLock { $0.trailHead } }
    var earlierMarks: Trail { state.withLock { $0.earlierMarks } }
    /// Nil for an entry that is outside the writes of its term.
    package func place(of entry: LogPosition) -> TrailPlace? {
        state.withLock {
            $0.earlierMarks.place(ofTerm: entry.term.rawValue, index: entry.index.rawValue, head: $0.trailHead)
        }
    }
    package var ledger: HistoryLedger { state.withLock { $0.ledger } }
    package var history: KnownHistory { state.withLock { $0.history } }
    package var escrows: [EpochEscrow] { state.withLock { $0.escrows.rows } }
    /// All rows as they are now, in constant time.
    package func image() -> KeyImage { state.withLock { KeyImage($0, of: self) } }

    // MARK: - Access

    package var approvers: ApproverSet { state.withLock { $0.access.approvers } }
    /// In the order of their opening; expired ones may be among them.
    package var approvalRequests: [ApprovalRequest] { state.withLock { $0.access.requests.rows } }
    /// Which audit records no node may prune.
    package var auditRetention: AuditRetention {
        state.withLock { AuditRetention($0.lifecycle, approvers: $0.access.approvers) }
    }
    package var limits: RateLimits { state.withLock { $0.access.limits } }

    /// All grants, by the ids of their keys.
    package var grantsByKey: [KeyID: [Grant]] { state.withLock { $0.access.grants } }

    /// The grants on a key, oldest first.
    package func grants(on name: KeyName) -> [Grant] {
        key(named: name).flatMap { entry in state.withLock { $0.access.grants[entry.key.id] } } ?? []
    }

    // MARK: - The rest

    package func tenant(_ name: TenantName) -> Tenant? { state.withLock { $0.tenants[name] } }
    /// The longest age that callers were ever allowed for a data key of this tenant, in milliseconds.
    package func longestCacheAge(of tenant: TenantName) -> Int64 {
        state.withLock {
            max($0.tenants[tenant]?.caching.longestAge ?? 0, $0.keys.summaries.longestCacheAges[tenant] ?? 0)
        }
    }
    /// Whether KMIP clients can fetch a key of this tenant in the clear, or once could.
    package func hasReleasableKeys(_ tenant: TenantName) -> Bool {
        state.withLock { $0.keys.summaries.tenantsWithReleasableKeys.contains(tenant) }
    }
    /// By name.
    package var tenants: [Tenant] { state.withLock { Array($0.tenants.values) }.sorted { $0.name < $1.name } }
    package func epoch(_ number: EpochNumber) -> Epoch? { state.withLock { $0.epochs[number] } }
    /// By number.
    package var epochs: [Epoch] { state.withLock { $0.epochs.rows } }
    package var epochStatus: EpochStatus { state.withLock { $0.epochStatus } }
    /// By replica.
    package var holders: [Holder] { state.withLock { $0.holders.rows } }
    package func holder(_ replica: UInt64) -> Holder? { state.withLock { $0.holders[replica] } }
    package var policies: CompiledPolicies { state.withLock { $0.policies } }
    /// The policies, and the stage of a restore or nil for an open placement. Every call asks, so both take one lock.
    package var rules: (policies: CompiledPolicies, stage: Restoration.Stage?) {
        state.withLock { ($0.policies, $0.stage) }
    }
    /// As the placement's record has it.
    package var wrapGuard: UInt64 { state.withLock { $0.stage == nil ? 0 : $0.placement?.wrapGuard ?? 0 } }
    /// Nil before the group was tied to its placement.
    package var placement: PlacementRecord? { state.withLock { $0.placement } }
    package var featureLevel: UInt32 { state.withLock { $0.featureLevel } }
    /// How far the view has followed the log.
    package var position: LogPosition { state.withLock { $0.position } }
    /// Why the view cannot be trusted, or nil. Whoever serves from it must refuse then.
    package var damage: String? { state.withLock { $0.damage } }

    // MARK: - Following

    /// Takes over what a commit changed. `decoded` has the keys among it that the caller knows decoded already.
    /// With `dropsContents` all keys, tenants, usage and resources go first. If they are many, the result frees them.
    @discardableResult
    package func update(
        _ changes: TableChanges, decoded: [KeyID: KeyEntry] = [:], dropsContents: Bool = false, at position: LogPosition
    ) -> BackgroundWork? {
        state.withLock { state in
            let dropped = dropsContents ? state.dropContents() : nil
            for write in changes.writes { state.take(write.key, write.value, decoded: decoded) }
            state.finish(at: position)
            return dropped?.release
        }
    }

    /// Takes over a whole table. Readers keep the old rows until it is read.
    package func load(_ table: any TableReader, at position: LogPosition) {
        var loaded = KeyViewState(reading: table, at: position, resourceCatalog: resourceCatalog)
        exchangeState(with: &loaded)
    }

    /// Takes over a whole table in constant time. The caller gets the old rows, and frees them outside the lock.
    func exchangeState(with other: inout KeyViewState) {
        let fresh = other
        other = state.withLock { exchange(&$0, with: fresh) }
    }
}
