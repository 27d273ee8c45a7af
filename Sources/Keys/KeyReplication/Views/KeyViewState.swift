import Bytes
import KeyModel
import Raft

/// What stands behind a `KeyView`'s lock. Dictionaries answer look-ups; whatever is listed is sorted.
struct KeyViewState: Sendable {
    struct TenantKeyName: Hashable {
        let tenant: TenantName
        let number: TenantKeyNumber
    }

    private(set) var keys: [KeyID: KeyEntry] = [:]
    private(set) var names: [KeyName: KeyEntry] = [:]
    /// Keys with a version that waits for its activation: few, and only for a moment.
    private(set) var pending = SortedRows<KeyName, Key>()
    /// Every name, in order.
    private(set) var order: [KeyName] = []
    private(set) var tenants: [TenantName: Tenant] = [:]
    private(set) var epochs = SortedRows<EpochNumber, Epoch>()
    private(set) var openEpochs = SortedRows<EpochNumber, Epoch>()
    private(set) var withDeadline = SortedRows<KeyID, Key>()
    private(set) var versionCounts: [TenantKeyName: Int] = [:]
    private(set) var usage: [KeyID: KeyUsage] = [:]
    private(set) var hasRotationPolicies = false
    private(set) var lifecycle = LifecycleRecord()
    private(set) var backupSettings = BackupSettings()
    private(set) var escrows = SortedRows<RowBytes, EpochEscrow>()
    private(set) var auditAnchors = SortedRows<RowBytes, AuditAnchor>()
    private(set) var holders = SortedRows<UInt64, Holder>()
    private(set) var epochStatus = EpochStatus()
    private(set) var policies = CompiledPolicies([])
    private(set) var access = AccessViewState()
    private(set) var placement: PlacementRecord?
    private(set) var featureLevel: UInt32 = 0
    private(set) var position = LogPosition.zero
    var damage: String?
    /// While a whole table comes in, names are collected and sorted once.
    var isLoading = false

    /// By row key, since a bucket is replaced as a whole.
    private var policyBuckets = SortedRows<RowBytes, [Policy]>()
    private var policiesChanged = false

    func page(prefix: String, after: KeyName?, limit: Int) -> [KeyEntry] {
        var page: [KeyEntry] = []
        var place = after.map { self.place(of: $0) } ?? 0
        if place < order.count, order[place] == after { place += 1 }
        while place < order.count, page.count < limit {
            if prefix.isEmpty || order[place].description.utf8.starts(with: prefix.utf8),
                let entry = names[order[place]]
            {
                page.append(entry)
            } else if !page.isEmpty {
                break  // Names with the same beginning stand together.
            }
            place += 1
        }
        return page
    }

    func page(of tenant: TenantName, after: KeyName?, limit: Int) -> [KeyEntry] {
        let start = firstPlace { name in after.map { name <= $0 } ?? (name.tenant < tenant) }
        return order[start...].prefix(limit).prefix { $0.tenant == tenant }.compactMap { names[$0] }
    }

    // MARK: - Following

    mutating func take(_ key: [UInt8], _ value: [UInt8]?, decoded: [KeyID: KeyEntry] = [:]) {
        guard let first = key.first, let kind = RowKey.Kind(rawValue: first) else {
            damage = damage ?? "a row of an unknown kind was written"
            return
        }
        do throws(CodecError) {
            try take(kind, key, value, decoded)
        } catch {
            damage = damage ?? "a written row cannot be read: \(error.reason)"
        }
    }

    /// After the rows of a commit, before anyone reads.
    mutating func finish(at position: LogPosition) {
        self.position = position
        if isLoading {
            order.sort()
            isLoading = false
        }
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
            let known = decoded.isEmpty ? nil : KeyID(key[1...]).flatMap { decoded[$0] }
            if let known { put(known) } else { put(KeyEntry(try Key(bytes: value))) }
        case .tenants:
            for tenant: Tenant in try rows(inBucket: value) {
                tenants[tenant.name] = tenant
                if tenant.rotation != nil { hasRotationPolicies = true }
            }
        case .epoch:
            if let value {
                let epoch = try Epoch(bytes: value)
                epochs[epoch.number] = epoch
                openEpochs[epoch.number] = epoch.isOpen ? epoch : nil
            }
        case .lifecycle: if let value { lifecycle = try LifecycleRecord(bytes: value) }
        case .usage:
            guard let value else { break }
            let row = try KeyUsage(bytes: value)
            usage[row.key] = row
        case .backupSettings: backupSettings = try BackupSettings(bytes: value ?? [])
        case .escrow: escrows[RowBytes(key)] = try value.map(EpochEscrow.init(bytes:))
        case .auditAnchor: auditAnchors[RowBytes(key)] = try value.map(AuditAnchor.init(bytes:))
        case .holder: try takeHolder(key, value)
        case .epochStatus:
            epochStatus = try value.map { bytes throws(CodecError) in try EpochStatus(bytes: bytes) } ?? EpochStatus()
        case .policies:
            let rows: [Policy] = try rows(inBucket: value)
            policyBuckets[RowBytes(key)] = rows.isEmpty ? nil : rows
            policiesChanged = true
        case .placement: placement = try value.map { bytes throws(CodecError) in try PlacementRecord(bytes: bytes) }
        case .featureLevel:
            featureLevel =
                try value.map { bytes throws(CodecError) in UInt32(clamping: try Counter(bytes: bytes).value) } ?? 0
        case .approvers, .approvalRequest, .grants, .limits, .limitCount: try access.take(kind, key, value)
        // Nobody reads these but apply; names come with their keys.
        case .clock, .idempotency, .keyNames: break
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

    private mutating func put(_ entry: KeyEntry) {
        let name = entry.key.name
        count(entry.key, by: 1)
        if let before = names.updateValue(entry, forKey: name) {
            count(before.key, by: -1)
        } else {
            if isLoading { order.append(name) } else { order.insert(name, at: place(of: name)) }
        }
        keys[entry.key.id] = entry
        if entry.key.rotation != nil { hasRotationPolicies = true }
        pending[name] = entry.key.pendingVersion == nil ? nil : entry.key
        withDeadline[entry.key.id] = entry.key.versions.allSatisfy(\.deadlines.isEmpty) ? nil : entry.key
    }

    private mutating func count(_ key: Key, by step: Int) {
        for version in key.versions {
            guard let number = version.tenantKey else { continue }
            let name = TenantKeyName(tenant: key.tenant, number: number)
            let sum = versionCounts[name, default: 0] + step
            versionCounts[name] = sum == 0 ? nil : sum
        }
    }

    /// Position of the first name that is not before `name`.
    private func place(of name: KeyName) -> Int { firstPlace { $0 < name } }

    private func firstPlace(behind isBefore: (KeyName) -> Bool) -> Int {
        var low = 0
        var high = order.count
        while low < high {
            let middle = low + (high - low) / 2
            if isBefore(order[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
