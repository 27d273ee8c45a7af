import KeyModel
import Storage

/// The rows of a placement group in its replicated table. Reads come from the cache, writes go to the cache and to the
/// transaction.
struct StoredKeyTable: KeyTable {
    var rows = StoredRows()
    let cache: ApplyCache
    /// The key that this command wrote, as a row: its outcome has the same bytes.
    private var written: KeyEntry?

    init(_ cache: ApplyCache) { self.cache = cache }

    mutating func clock() -> Int64 { cache.own.clock }
    mutating func setClock(_ now: Int64) {
        let bytes = Counter(value: now).bytes
        rows.put(bytes, at: RowKey.single(.clock), before: cache.own.clockRow.map { .value($0) } ?? .absent)
        cache.own.clock = now
        cache.own.clockRow = bytes
    }

    mutating func featureLevel() -> UInt32 {
        cache.hasChanged(.featureLevel) ? UInt32(clamping: rows.counter(.featureLevel)) : cache.view.featureLevel
    }
    mutating func setFeatureLevel(_ level: UInt32) {
        cache.change(.featureLevel)
        rows.setCounter(Int64(level), .featureLevel)
    }

    mutating func placement() -> PlacementRecord? {
        cache.hasChanged(.placement) ? rows.row(RowKey.single(.placement)) : cache.view.placement
    }
    mutating func setPlacement(_ record: PlacementRecord) {
        cache.change(.placement)
        rows.put(record, at: RowKey.single(.placement))
    }

    // MARK: Holders and epochs

    mutating func holder(_ replica: UInt64) -> Holder? {
        cache.hasChanged(.holder) ? rows.row(RowKey.number(.holder, replica)) : cache.view.holder(replica)
    }
    mutating func holders() -> [Holder] { cache.hasChanged(.holder) ? rows.rows(.holder) : cache.view.holders }
    mutating func put(_ holder: Holder) {
        cache.change(.holder)
        rows.put(holder, at: RowKey.number(.holder, holder.replica))
    }
    mutating func removeHolder(_ replica: UInt64) {
        cache.change(.holder)
        rows.delete(RowKey.number(.holder, replica))
    }

    mutating func epochStatus() -> EpochStatus {
        guard cache.hasChanged(.epochStatus) else { return cache.view.epochStatus }
        return rows.row(RowKey.single(.epochStatus)) ?? EpochStatus()
    }
    mutating func setEpochStatus(_ status: EpochStatus) {
        cache.change(.epochStatus)
        rows.put(status, at: RowKey.single(.epochStatus))
    }

    mutating func epoch(_ number: EpochNumber) -> Epoch? { cache.epochs[number] ?? cache.view.epoch(number) }
    mutating func openEpochs() -> [Epoch] {
        let unchanged = cache.view.openEpochs.filter { cache.epochs[$0.number] == nil }
        return (unchanged + cache.epochs.values.filter(\.isOpen)).sorted { $0.number < $1.number }
    }
    mutating func put(_ epoch: Epoch) {
        cache.epochs[epoch.number] = epoch
        rows.put(epoch, at: RowKey.number(.epoch, epoch.number.rawValue))
    }

    // MARK: Tenants and keys

    mutating func tenant(_ name: TenantName) -> Tenant? { cache.tenant(name) }
    mutating func put(_ tenant: Tenant) {
        cache.tenants[tenant.name] = tenant
        rows.put(tenant, inBucket: RowKey.digest(.tenants, tenant.name.rawValue.utf8)) { $0.name == tenant.name }
    }

    mutating func key(_ id: KeyID) -> Key? { cache.key(id) }
    mutating func key(named name: KeyName) -> Key? { cache.key(named: name) }
    mutating func holder(of name: ObjectName) -> KeyID? { cache.holder(of: name) }
    mutating func publishedKeys() -> [Key] { cache.publishedKeys }

    mutating func hasKeys() -> Bool { !(rows.rows(.key, limit: 1) as [Key]).isEmpty }

    mutating func put(_ key: Key) {
        let entry = KeyEntry(key, row: key.bytes)
        let old = cache.put(entry)
        written = entry
        rows.put(entry.row, at: RowKey.id(.key, key.id), before: old.map { .value($0.row) } ?? .absent)
        guard old?.key.name != key.name else { return }
        if let former = old?.key.name {
            let bucket = RowKey.digest(.keyNames, former.description.utf8)
            let others: [NamedKey] = rows.bucket(bucket).filter { $0.name != former }
            rows.setBucket(others, at: bucket)
        }
        let named = NamedKey(name: key.name, id: key.id)
        let bucket = RowKey.digest(.keyNames, key.name.description.utf8)
        if rows.transaction.value(for: bucket) == nil {
            rows.put(named.bucketBytes, at: bucket, before: .absent)
        } else {
            rows.put(named, inBucket: bucket) { $0.name == key.name }
        }
    }

    mutating func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        cache.versionCount(under: number, of: tenant)
    }

    mutating func removeContents(limit: Int) -> Bool {
        cache.dropContents()
        cache.change(.resourceUpload)
        var room = limit
        for kind in RowKey.Kind.allCases where kind.isDiscardedWithRestore {
            // Rows are read before they are removed, and those of resources can be large.
            let isLarge = kind == .resource || kind == .resourcePart
            let wanted = isLarge ? min(room, 256) : room
            let after = cache.discardedUpTo[kind]
            let found = rows.transaction.rows(withPrefix: [kind.rawValue], after: after, limit: wanted)
            for row in found { rows.delete(row.key) }
            // The cache sees every write of these kinds, and forgets the place then.
            let isFollowed = kind == .key || kind == .keyNames || kind == .usage
            if isFollowed, let last = found.last { cache.discardedUpTo[kind] = last.key }
            room -= found.count
            if found.count == wanted { return false }
        }
        return true
    }

    // MARK: Lifecycle

    mutating func lifecycle() -> LifecycleRecord {
        guard cache.hasChanged(.lifecycle) else { return cache.view.lifecycle }
        return rows.row(RowKey.single(.lifecycle)) ?? LifecycleRecord()
    }
    mutating func setLifecycle(_ record: LifecycleRecord) {
        cache.change(.lifecycle)
        rows.put(record, at: RowKey.single(.lifecycle))
    }

    mutating func usage(of key: KeyID) -> KeyUsage? { cache.usage(of: key) }
    mutating func put(_ usage: KeyUsage) {
        cache.put(usage)
        rows.put(usage, at: RowKey.id(.usage, usage.key))
    }

    mutating func auditAnchor(of replica: UInt64) -> AuditAnchor? { rows.row(RowKey.number(.auditAnchor, replica)) }
    mutating func put(_ anchor: AuditAnchor) { rows.put(anchor, at: RowKey.number(.auditAnchor, anchor.replica)) }

    // MARK: Backups

    mutating func backupSettings() -> BackupSettings { rows.row(RowKey.single(.backupSettings)) ?? BackupSettings() }
    mutating func setBackupSettings(_ settings: BackupSettings) {
        rows.put(settings, at: RowKey.single(.backupSettings))
    }
    mutating func escrow(_ checkValue: [UInt8]) -> EpochEscrow? { rows.row(RowKey.id(.escrow, checkValue)) }
    mutating func escrows() -> [EpochEscrow] { rows.rows(.escrow) }
    mutating func put(_ escrow: EpochEscrow) { rows.put(escrow, at: RowKey.id(.escrow, escrow.checkValue)) }

    // MARK: History

    mutating func trailHead() -> TrailHead? {
        cache.hasChanged(.trailHead) ? rows.row(RowKey.single(.trailHead)) : cache.view.trailHead
    }
    mutating func setTrailHead(_ head: TrailHead) {
        cache.change(.trailHead)
        rows.put(head, at: RowKey.single(.trailHead))
    }

    mutating func earlierMarks() -> Trail {
        cache.hasChanged(.earlierMarks) ? rows.row(RowKey.single(.earlierMarks)) ?? Trail() : cache.view.earlierMarks
    }
    mutating func setEarlierMarks(_ trail: Trail) {
        cache.change(.earlierMarks)
        rows.put(trail, at: RowKey.single(.earlierMarks))
    }

    mutating func ledger() -> HistoryLedger {
        cache.hasChanged(.ledger) ? rows.row(RowKey.single(.ledger)) ?? HistoryLedger() : cache.view.ledger
    }
    mutating func setLedger(_ ledger: HistoryLedger) {
        cache.change(.ledger)
        rows.put(ledger, at: RowKey.single(.ledger))
    }

    // MARK: Policies

    mutating func policy(named name: String) -> Policy? { rows.policy(named: name) }
    mutating func policies() -> [Policy] { rows.policies() }
    mutating func put(_ policy: Policy) { rows.put(policy) }
    mutating func removePolicy(named name: String) { rows.removePolicy(named: name) }

    // MARK: Access

    mutating func approvers() -> ApproverSet {
        cache.hasChanged(.approvers) ? rows.row(RowKey.single(.approvers)) ?? ApproverSet() : cache.view.approvers
    }
    mutating func setApprovers(_ approvers: ApproverSet) {
        cache.change(.approvers)
        rows.put(approvers, at: RowKey.single(.approvers))
    }

    mutating func approvalRequests() -> [ApprovalRequest] {
        cache.hasChanged(.approvalRequest) ? rows.rows(.approvalRequest) : cache.view.approvalRequests
    }
    mutating func put(_ request: ApprovalRequest) {
        cache.change(.approvalRequest)
        rows.put(request, at: RowKey.number(.approvalRequest, request.nonce))
    }
    mutating func remove(_ request: ApprovalRequest) {
        cache.change(.approvalRequest)
        rows.delete(RowKey.number(.approvalRequest, request.nonce))
    }

    mutating func grants(on key: KeyID) -> [Grant] { rows.bucket(RowKey.id(.grants, key)) }
    mutating func setGrants(_ grants: [Grant], on key: KeyID) {
        rows.setBucket(grants, at: RowKey.id(.grants, key))
    }

    mutating func limit(_ scope: RateLimit.Scope, subject: String) -> RateLimit? {
        rows.bucket(RowKey.digest(.limits, subject.utf8)).first { $0.scope == scope && $0.subject == subject }
    }
    mutating func limitCount() -> Int { Int(rows.counter(.limitCount)) }
    mutating func setLimit(_ limit: RateLimit?, _ scope: RateLimit.Scope, subject: String) {
        let key = RowKey.digest(.limits, subject.utf8)
        let before: [RateLimit] = rows.bucket(key)
        var after = before.filter { $0.scope != scope || $0.subject != subject }
        if let limit { after.append(limit) }
        rows.setBucket(after, at: key)
        rows.setCounter(Int64(limitCount() &+ after.count &- before.count), .limitCount)
    }

    // MARK: Idempotency

    mutating func idempotencyRecord(principal: String, key: [UInt8]) -> IdempotencyRecord? {
        cache.own.idempotency.record(principal: principal, key: key)
    }
    mutating func idempotencyCount() -> Int { cache.own.idempotency.count }
    mutating func oldestIdempotencyRecord() -> IdempotencyRecord? { cache.own.idempotency.oldest }
    var idempotencyLimit: Int { cache.own.idempotency.limit }
    mutating func oldestRecordOfBusiestPrincipal() -> IdempotencyRecord? { cache.own.idempotency.oldestOfBusiest }
    mutating func put(_ record: IdempotencyRecord) {
        let bytes = row(of: record)
        cache.own.idempotency.add(record, row: bytes)
        // No other entry of the log has this index.
        rows.put(bytes, at: RowKey.number(.idempotency, record.index), before: .absent)
    }
    mutating func remove(_ record: IdempotencyRecord) {
        let bytes = cache.own.idempotency.remove(record)
        rows.delete(RowKey.number(.idempotency, record.index), before: bytes.map { .value($0) } ?? .unread)
    }

    private func row(of record: IdempotencyRecord) -> [UInt8] {
        guard let key = record.outcome.key, let written, written.key.id == key.id,
            written.key.generation == key.generation
        else { return record.bytes }
        return record.bytes(subject: written.row)
    }
}
