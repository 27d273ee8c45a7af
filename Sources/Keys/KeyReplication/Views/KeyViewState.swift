import Bytes
import KeyModel
import Raft
import Storage

/// What stands behind a `KeyView`'s lock. Keys and their usage are many, and stay bytes; all other rows are decoded.
struct KeyViewState: Sendable {
    private(set) var keys = KeyIndex()
    private(set) var usage = RowsByID()
    private(set) var resources: ResourceIndex
    private(set) var tenants: [TenantName: Tenant] = [:]
    private(set) var epochs = SortedRows<EpochNumber, Epoch>()
    private(set) var openEpochs = SortedRows<EpochNumber, Epoch>()
    private(set) var hasTenantRotation = false
    private(set) var lifecycle = LifecycleRecord()
    private(set) var backupSettings = BackupSettings()
    private(set) var trailHead: TrailHead?
    private(set) var earlierMarks = Trail()
    private(set) var ledger = HistoryLedger()
    private(set) var escrows = SortedRows<RowBytes, EpochEscrow>()
    private(set) var auditAnchors = SortedRows<RowBytes, AuditAnchor>()
    private(set) var holders = SortedRows<UInt64, Holder>()
    private(set) var epochStatus = EpochStatus()
    private(set) var policies = CompiledPolicies([])
    private(set) var access = AccessViewState()
    private(set) var placement: PlacementRecord?
    private(set) var stage: Restoration.Stage?
    private(set) var featureLevel: UInt32 = 0
    private(set) var position = LogPosition.zero
    var damage: String?
    /// While a whole table comes in, names are collected and sorted once.
    var isLoading = false

    /// By row key, since a bucket is replaced as a whole.
    private var policyBuckets = SortedRows<RowBytes, [Policy]>()
    private var policiesChanged = false

    init(resourceCatalog: ResourceCatalog) { resources = ResourceIndex(catalog: resourceCatalog) }

    /// Reads a whole table, which takes seconds for a million keys.
    init(reading table: any TableReader, at position: LogPosition, resourceCatalog: ResourceCatalog) {
        self.init(resourceCatalog: resourceCatalog)
        isLoading = true
        do throws(StorageError) {
            var after: [UInt8]?
            while let first = try table.rows(withPrefix: [], after: after, limit: 1).first {
                // A view has no use for the index of names or idempotency records, which are many, or for parts, which
                // are large.
                let kind = first.key.first.flatMap(RowKey.Kind.init(rawValue:))
                if let kind, kind == .keyNames || kind == .idempotency || kind == .resourcePart {
                    after = max(RowBytes(first.key), RowBytes(RowKey.end(of: kind))).bytes
                    continue
                }
                // A page stays within one kind, so that it never reads rows that are to be skipped.
                let rest = try table.rows(withPrefix: Array(first.key.prefix(1)), after: first.key, limit: 1024)
                for row in [first] + rest { take(row.key, row.value) }
                after = (rest.last ?? first).key
            }
        } catch {
            damage = "the table cannot be read"
        }
        finish(at: position)
    }

    var history: KnownHistory { KnownHistory(trail: earlierMarks.continued(by: trailHead), ledger: ledger) }

    mutating func key(_ id: KeyID) -> KeyEntry? {
        do {
            return try keys.entry(id)
        } catch {
            note(error)
            return nil
        }
    }

    mutating func key(named name: KeyName) -> KeyEntry? {
        do {
            return try keys.entry(named: name)
        } catch {
            note(error)
            return nil
        }
    }

    mutating func note(_ error: CodecError) { damage = damage ?? "a written row cannot be read: \(error.reason)" }

    // MARK: - Following

    /// The indexes cannot remove single keys, and only an abandoned restore removes any.
    mutating func dropContents() -> DroppedContents {
        let dropped = DroppedContents(keys: keys, usage: usage, resources: resources)
        keys = KeyIndex()
        usage = RowsByID()
        tenants = [:]
        resources = ResourceIndex(catalog: resources.catalog)
        return dropped
    }

    mutating func take(_ key: [UInt8], _ value: [UInt8]?, decoded: [KeyID: KeyEntry] = [:]) {
        guard let first = key.first, let kind = RowKey.Kind(rawValue: first) else {
            damage = damage ?? "a row of an unknown kind was written"
            return
        }
        do throws(CodecError) {
            try take(kind, key, value, decoded)
        } catch {
            note(error)
        }
    }

    /// After the rows of a commit, before anyone reads.
    mutating func finish(at position: LogPosition) {
        self.position = position
        if isLoading {
            keys.finishLoading()
            isLoading = false
        }
        do { try keys.finishCommit() } catch { note(error) }
        access.finish()
        guard policiesChanged else { return }
        policies = CompiledPolicies(policyBuckets.rows.flatMap { $0 })
        policiesChanged = false
    }

    private mutating func take(
        _ kind: RowKey.Kind, _ key: [UInt8], _ value: [UInt8]?, _ decoded: [KeyID: KeyEntry]
    ) throws(CodecError) {
        switch kind {
        case .key:
            guard let value else { break }
            if isLoading { return try keys.load(value) }
            if let known = RowKey.id(in: key).flatMap({ decoded[$0] }) { return try keys.put(known) }
            try keys.put(KeyEntry(row: value))
        case .tenants:
            for tenant: Tenant in try rows(inBucket: value) {
                tenants[tenant.name] = tenant
                if tenant.rotation != nil { hasTenantRotation = true }
            }
        case .epoch:
            if let value {
                let epoch = try Epoch(bytes: value)
                epochs[epoch.number] = epoch
                openEpochs[epoch.number] = epoch.isOpen ? epoch : nil
            }
        case .lifecycle: if let value { lifecycle = try LifecycleRecord(bytes: value) }
        case .usage: if let value { usage.put(value, of: try KeyUsage(bytes: value).key) }
        case .backupSettings: backupSettings = try BackupSettings(bytes: value ?? [])
        case .trailHead: trailHead = try value.map(TrailHead.init(bytes:))
        case .earlierMarks: earlierMarks = try Trail(bytes: value ?? [])
        case .ledger: ledger = try HistoryLedger(bytes: value ?? [])
        case .escrow: escrows[RowBytes(key)] = try value.map(EpochEscrow.init(bytes:))
        case .auditAnchor: auditAnchors[RowBytes(key)] = try value.map(AuditAnchor.init(bytes:))
        case .holder: try takeHolder(key, value)
        case .epochStatus:
            epochStatus = try value.map { bytes throws(CodecError) in try EpochStatus(bytes: bytes) } ?? EpochStatus()
        case .policies:
            let rows: [Policy] = try rows(inBucket: value)
            policyBuckets[RowBytes(key)] = rows.isEmpty ? nil : rows
            policiesChanged = true
        case .placement:
            placement = try value.map { bytes throws(CodecError) in try PlacementRecord(bytes: bytes) }
            stage = placement?.stage
        case .featureLevel:
            featureLevel =
                try value.map { bytes throws(CodecError) in UInt32(clamping: try Counter(bytes: bytes).value) } ?? 0
        case .approvers, .approvalRequest, .grants, .limits, .limitCount: try access.take(kind, key, value)
        case .resource: try resources.takeResource(key, value)
        case .resourceUpload: try resources.takeUpload(key, value)
        // Nobody reads these but apply; names come with their keys, and parts stay in the store.
        case .clock, .idempotency, .keyNames, .resourceGeneration, .resourcePart: break
        case .cluster, .node, .regions, .placements, .group:
            throw CodecError("a directory's row stands in a placement group")
        }
    }

    private mutating func takeHolder(_ key: [UInt8], _ value: [UInt8]?) throws(CodecError) {
        if let value {
            let holder = try Holder(bytes: value)
            holders[holder.replica] = holder
        } else {
            var number = ByteReader(key.dropFirst())
            if let replica = number.integer(UInt64.self) { holders[replica] = nil }
        }
    }
}
