import KeyModel
import Sovereignty

/// The resources of a placement in memory, without their stored bodies: found by id, listed in the order of ids, and
/// indexed for turnover, expiry and labels.
struct ResourceIndex: Sendable {
    /// A resource that the leader deletes when its deadline is reached.
    private struct Expiring {
        let deadline: Deadline
        let id: ResourceID

        func precedes(_ other: Expiring) -> Bool {
            deadline.elapsed == other.deadline.elapsed ? id < other.id : deadline.elapsed < other.deadline.elapsed
        }
    }

    /// Lets the list and the hash table share one copy of a resource.
    final class Entry: Sendable {
        let resource: Resource

        init(_ resource: Resource) { self.resource = resource }
    }

    let catalog: ResourceCatalog
    private(set) var all = SortedList<Entry>()
    private(set) var counts = ResourceCounts()
    /// By row key.
    private(set) var uploads = SortedRows<RowBytes, ResourceUpload>()

    /// Every call of the Vault API looks up several resources, and a search of the list misses the cache at each step.
    private var entries: [ResourceID: Entry] = [:]
    /// The deletion of a row names only the row's key.
    private var idsByRowKey: [[UInt8]: ResourceID] = [:]
    /// Ordered by tenant first, which is how a turnover walks them.
    private var idsWithDataKey = SortedList<ResourceID>()
    private var expiring = SortedList<Expiring>()
    private var claimants: [PairLabel: [ResourceID]] = [:]

    init(catalog: ResourceCatalog) { self.catalog = catalog }

    // MARK: - Reading

    var count: Int { entries.count }

    func resource(_ id: ResourceID) -> Resource? { entries[id]?.resource }

    func claims(on label: PairLabel) -> [Resource] { (claimants[label] ?? []).sorted().compactMap(resource) }

    func page(_ query: ResourceQuery, after: ResourceID?, limit: Int) -> [Resource] {
        var page: [Resource] = []
        let isBefore = { (entry: Entry) in
            entry.resource.id < query.firstID || after.map { entry.resource.id <= $0 } ?? false
        }
        all.walk(behind: isBefore) { entry in
            guard page.count < limit, query.matches(entry.resource.id) else { return false }
            page.append(entry.resource)
            return true
        }
        return page
    }

    func pageWithDataKeys(of tenant: TenantName, after: ResourceID?, limit: Int) -> [Resource] {
        var page: [Resource] = []
        let isBefore = { (id: ResourceID) in
            id.tenant == tenant ? after.map { id <= $0 } ?? false : id.tenant.map { $0 < tenant } ?? true
        }
        idsWithDataKey.walk(behind: isBefore) { id in
            guard page.count < limit, id.tenant == tenant, let resource = resource(id) else { return false }
            page.append(resource)
            return true
        }
        return page
    }

    var hasDeadlines: Bool { !expiring.isEmpty || counts.count(of: .secretSchedule) > 0 }

    func due(now: Int64, elapsed: Int64, limit: Int) -> [ResourceID] {
        var due: [ResourceID] = []
        let isBefore = { (_: Expiring) in false }
        expiring.walk(behind: isBefore) { next in
            if next.deadline.isReached(now: now, elapsed: elapsed) { due.append(next.id) }
            return next.deadline.elapsed <= elapsed && due.count < limit
        }
        return due
    }

    // MARK: - Following

    /// Throws for a kind that this program does not know, so that it never serves, rewraps or backs up without it.
    mutating func takeResource(_ rowKey: [UInt8], _ value: [UInt8]?) throws(CodecError) {
        let new = try value.map(Resource.init(bytes:))
        guard let id = new?.id ?? idsByRowKey[rowKey] else { return }
        let kind = try required(catalog.kind(id.kind), "the kind of a resource")
        let old = replace(id, with: new)
        if old == nil || new == nil { idsByRowKey[rowKey] = new?.id }
        counts.replace(old, with: new)
        if let label = old.flatMap(PairLabel.init(claimedBy:)) {
            claimants[label]?.removeAll { $0 == id }
            if claimants[label]?.isEmpty == true { claimants[label] = nil }
        }
        if let label = new.flatMap(PairLabel.init(claimedBy:)) { claimants[label, default: []].append(id) }
        let precedesByTenant = { (other: ResourceID) in
            other.tenant == id.tenant
                ? other < id : NameRules.precedes(other.tenant?.rawValue ?? "", id.tenant?.rawValue ?? "")
        }
        if old?.dataKey != nil { idsWithDataKey.remove(behind: precedesByTenant) }
        if new?.dataKey != nil { idsWithDataKey.insert(id, behind: precedesByTenant) }
        guard kind.has(.deletedAtExpiry) else { return }
        if let entry = old?.deadline.map({ Expiring(deadline: $0, id: id) }) { expiring.remove { $0.precedes(entry) } }
        if let entry = new?.deadline.map({ Expiring(deadline: $0, id: id) }) {
            expiring.insert(entry) { $0.precedes(entry) }
        }
    }

    /// Returns the resource that had the id.
    private mutating func replace(_ id: ResourceID, with new: Resource?) -> Resource? {
        let isBefore = { (entry: Entry) in entry.resource.id < id }
        guard let entry = new.map(Entry.init) else {
            let old = entries.removeValue(forKey: id)
            if old != nil { all.remove(behind: isBefore) }
            return old?.resource
        }
        let old = entries.updateValue(entry, forKey: id)
        if old == nil { all.insert(entry, behind: isBefore) } else { all.replace(behind: isBefore, with: entry) }
        return old?.resource
    }

    mutating func takeUpload(_ rowKey: [UInt8], _ value: [UInt8]?) throws(CodecError) {
        uploads[RowBytes(rowKey)] = try value.map(ResourceUpload.init(bytes:))
    }
}
