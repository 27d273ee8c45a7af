package import KeyModel

/// The rows of a placement group in memory, as the stored table has them.
package struct InMemoryKeyTable: KeyTable, Equatable, Sendable {
    private var time: Int64 = 0
    private var level: UInt32 = 0
    private var record: PlacementRecord?
    private var epochPointers = EpochStatus()
    private var holderRows = SortedRows<UInt64, Holder>()
    private var epochRows = SortedRows<EpochNumber, Epoch>()
    private var tenantRows = SortedRows<TenantName, Tenant>()
    private var keyRows = SortedRows<KeyID, Key>()
    private var names = SortedRows<KeyName, KeyID>()
    private var lifecycleRow = LifecycleRecord()
    private var usageRows = SortedRows<KeyID, KeyUsage>()
    private var backupRow = BackupSettings()
    private var headRow: TrailHead?
    private var marksRow = Trail()
    private var ledgerRow = HistoryLedger()
    private var escrowRows = SortedRows<RowBytes, EpochEscrow>()
    private var anchorRows = SortedRows<UInt64, AuditAnchor>()
    private var policyRows = SortedRows<RowBytes, Policy>()
    private var approverSet = ApproverSet()
    private var requestRows = SortedRows<UInt64, ApprovalRequest>()
    private var grantRows = SortedRows<KeyID, [Grant]>()
    private var limitRows = SortedRows<RowBytes, RateLimit>()
    private var records = SortedRows<RowBytes, IdempotencyRecord>()
    private var recordOrder = SortedRows<UInt64, RowBytes>()
    private var resourceRows = SortedRows<ResourceID, Resource>()
    private var lastResourceGeneration: UInt64 = 0
    private var uploadRows: [ResourceUpload] = []
    /// The parts of published and of unpublished bodies.
    package private(set) var parts: [ResourcePart] = []
    package var resourceCatalog = ResourceCatalog.shipped
    package var idempotencyLimit = KeyStateMachine.maximumIdempotencyRecords

    package init() {}

    package func clock() -> Int64 { time }
    package mutating func setClock(_ now: Int64) { time = now }
    package func featureLevel() -> UInt32 { level }
    package mutating func setFeatureLevel(_ level: UInt32) { self.level = level }
    package func placement() -> PlacementRecord? { record }
    package mutating func setPlacement(_ record: PlacementRecord) { self.record = record }

    package func holder(_ replica: UInt64) -> Holder? { holderRows[replica] }
    package func holders() -> [Holder] { holderRows.rows }
    package mutating func put(_ holder: Holder) { holderRows[holder.replica] = holder }
    package mutating func removeHolder(_ replica: UInt64) { holderRows[replica] = nil }

    package func epochStatus() -> EpochStatus { epochPointers }
    package mutating func setEpochStatus(_ status: EpochStatus) { epochPointers = status }
    package func epoch(_ number: EpochNumber) -> Epoch? { epochRows[number] }
    package func openEpochs() -> [Epoch] { epochRows.rows.filter(\.isOpen) }
    package mutating func put(_ epoch: Epoch) { epochRows[epoch.number] = epoch }

    package func tenant(_ name: TenantName) -> Tenant? { tenantRows[name] }
    package mutating func put(_ tenant: Tenant) { tenantRows[tenant.name] = tenant }

    package func key(_ id: KeyID) -> Key? { keyRows[id] }
    package func holder(of name: ObjectName) -> KeyID? { keyRows.rows.first { $0.heldNames.contains(name) }?.id }
    package func hasKeys() -> Bool { !keyRows.rows.isEmpty }
    package func publishedKeys() -> [Key] { keyRows.rows.filter { !$0.publications.isEmpty } }
    package func key(named name: KeyName) -> Key? { names[name].flatMap { keyRows[$0] } }
    package mutating func put(_ key: Key) {
        if let former = keyRows[key.id]?.name { names[former] = nil }
        keyRows[key.id] = key
        names[key.name] = key.id
    }
    package func versionCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        keyRows.rows.filter { $0.tenant == tenant }.flatMap(\.versions).count { $0.tenantKey == number }
    }
    package mutating func removeContents(limit: Int) -> Bool {
        keyRows = SortedRows()
        names = SortedRows()
        tenantRows = SortedRows()
        usageRows = SortedRows()
        grantRows = SortedRows()
        limitRows = SortedRows()
        policyRows = SortedRows()
        resourceRows = SortedRows()
        uploadRows = []
        parts = []
        return true
    }

    /// In the order of their ids.
    package var resources: [Resource] { resourceRows.rows }
    package func resource(_ id: ResourceID) -> Resource? { resourceRows[id] }
    package func resources(of kind: ResourceKindNumber) -> [Resource] { resources.filter { $0.id.kind == kind } }
    package func claims(on label: PairLabel) -> [Resource] { resources.filter { PairLabel(claimedBy: $0) == label } }
    package mutating func put(_ resource: Resource) { resourceRows[resource.id] = resource }
    package mutating func removeResource(_ id: ResourceID) { resourceRows[id] = nil }
    package func resourceGeneration() -> UInt64 { lastResourceGeneration }
    package mutating func setResourceGeneration(_ generation: UInt64) { lastResourceGeneration = generation }
    package func resourceCount(of kind: ResourceKindNumber) -> Int { resources.count { $0.id.kind == kind } }
    package func resourceTotals(of tenant: TenantName?) -> ResourceTotals {
        resources.filter { tenant == nil || $0.id.tenant == tenant }.reduce(.zero) { $0 + ResourceTotals(of: $1) }
    }
    package func dataKeyCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        resources.count { $0.id.tenant == tenant && $0.tenantKey == number }
    }
    package func uploads() -> [ResourceUpload] { uploadRows }
    package mutating func put(_ upload: ResourceUpload) {
        remove(upload)
        uploadRows.append(upload)
    }
    package mutating func remove(_ upload: ResourceUpload) {
        uploadRows.removeAll { $0.id == upload.id && $0.body == upload.body }
    }
    package mutating func put(_ part: ResourcePart) { parts.append(part) }
    package mutating func removeParts(of id: ResourceID, body: StoredBody, count: UInt32) {
        parts.removeAll { $0.id == id && $0.body == body && $0.number < count }
    }

    package func lifecycle() -> LifecycleRecord { lifecycleRow }
    package mutating func setLifecycle(_ record: LifecycleRecord) { lifecycleRow = record }
    package func usage(of key: KeyID) -> KeyUsage? { usageRows[key] }
    package mutating func put(_ usage: KeyUsage) { usageRows[usage.key] = usage }

    package func backupSettings() -> BackupSettings { backupRow }
    package mutating func setBackupSettings(_ settings: BackupSettings) { backupRow = settings }

    package func trailHead() -> TrailHead? { headRow }
    package mutating func setTrailHead(_ head: TrailHead) { headRow = head }
    package func earlierMarks() -> Trail { marksRow }
    package mutating func setEarlierMarks(_ trail: Trail) { marksRow = trail }
    package func ledger() -> HistoryLedger { ledgerRow }
    package mutating func setLedger(_ ledger: HistoryLedger) { ledgerRow = ledger }

    package func escrow(_ checkValue: [UInt8]) -> EpochEscrow? { escrowRows[RowBytes(checkValue)] }
    package func escrows() -> [EpochEscrow] { escrowRows.rows }
    package mutating func put(_ escrow: EpochEscrow) { escrowRows[RowBytes(escrow.checkValue)] = escrow }
    package func auditAnchor(of replica: UInt64) -> AuditAnchor? { anchorRows[replica] }
    package mutating func put(_ anchor: AuditAnchor) { anchorRows[anchor.replica] = anchor }

    package func policy(named name: String) -> Policy? { policyRows[RowBytes(name)] }
    package func policies() -> [Policy] { policyRows.rows }
    package mutating func put(_ policy: Policy) { policyRows[RowBytes(policy.name)] = policy }
    package mutating func removePolicy(named name: String) { policyRows[RowBytes(name)] = nil }

    package func approvers() -> ApproverSet { approverSet }
    package mutating func setApprovers(_ approvers: ApproverSet) { approverSet = approvers }
    package func approvalRequests() -> [ApprovalRequest] { requestRows.rows }
    package mutating func put(_ request: ApprovalRequest) { requestRows[request.nonce] = request }
    package mutating func remove(_ request: ApprovalRequest) { requestRows[request.nonce] = nil }
    package func grants(on key: KeyID) -> [Grant] { grantRows[key] ?? [] }
    package mutating func setGrants(_ grants: [Grant], on key: KeyID) { grantRows[key] = grants.isEmpty ? nil : grants }
    package func limit(_ scope: RateLimit.Scope, subject: String) -> RateLimit? {
        limitRows[RowBytes("\(scope) \(subject)")]
    }
    package func limitCount() -> Int { limitRows.count }
    package mutating func setLimit(_ limit: RateLimit?, _ scope: RateLimit.Scope, subject: String) {
        limitRows[RowBytes("\(scope) \(subject)")] = limit
    }

    package func idempotencyRecord(principal: String, key: [UInt8]) -> IdempotencyRecord? {
        records[Self.id(principal, key)]
    }
    package func idempotencyCount() -> Int { records.count }
    package func oldestIdempotencyRecord() -> IdempotencyRecord? { recordOrder.rows.first.flatMap { records[$0] } }
    package func oldestRecordOfBusiestPrincipal() -> IdempotencyRecord? {
        let older = recordOrder.rows.dropLast(idempotencyLimit).compactMap { records[$0] }
        var counts: [String: Int] = [:]
        for record in older { counts[record.principal, default: 0] += 1 }
        let most = counts.values.max()
        return older.first { counts[$0.principal] == most }
    }
    package mutating func put(_ record: IdempotencyRecord) {
        records[Self.id(record.principal, record.key)] = record
        recordOrder[record.index] = Self.id(record.principal, record.key)
    }
    package mutating func remove(_ record: IdempotencyRecord) {
        records[Self.id(record.principal, record.key)] = nil
        recordOrder[record.index] = nil
    }

    /// A principal is printable, so the zero byte separates.
    private static func id(_ principal: String, _ key: [UInt8]) -> RowBytes {
        RowBytes(Array(principal.utf8) + [0] + key)
    }
}
