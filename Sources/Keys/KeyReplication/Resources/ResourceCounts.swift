import KeyModel

/// Sums over resources, kept up to date one resource at a time. They may also stand for a difference.
struct ResourceCounts: Sendable {
    private struct TenantKeyName: Hashable {
        let tenant: TenantName
        let number: TenantKeyNumber
    }

    private struct TenantKind: Hashable {
        let tenant: TenantName
        let kind: ResourceKindNumber
    }

    private var placement = ResourceTotals.zero
    private var tenants: [TenantName: ResourceTotals] = [:]
    private var kinds: [ResourceKindNumber: Int] = [:]
    private var kindsOfTenants: [TenantKind: Int] = [:]
    private var dataKeys: [TenantKeyName: Int] = [:]

    /// The totals of one tenant, or for nil those of the whole placement.
    func totals(of tenant: TenantName?) -> ResourceTotals { tenant.map { tenants[$0] ?? .zero } ?? placement }

    func count(of kind: ResourceKindNumber) -> Int { kinds[kind] ?? 0 }

    func count(of kind: ResourceKindNumber, tenant: TenantName) -> Int {
        kindsOfTenants[TenantKind(tenant: tenant, kind: kind)] ?? 0
    }

    func dataKeyCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        dataKeys[TenantKeyName(tenant: tenant, number: number)] ?? 0
    }

    /// Takes in that `new` stands where `old` stood. Nil stands for no resource.
    mutating func replace(_ old: Resource?, with new: Resource?) {
        guard let id = (new ?? old)?.id else { return }
        let growth = ResourceTotals(of: new) - ResourceTotals(of: old)
        placement += growth
        kinds[id.kind, default: 0] += growth.count
        guard let tenant = id.tenant else { return }
        tenants[tenant, default: .zero] += growth
        if tenants[tenant] == .zero { tenants[tenant] = nil }
        let tenantKind = TenantKind(tenant: tenant, kind: id.kind)
        kindsOfTenants[tenantKind, default: 0] += growth.count
        if kindsOfTenants[tenantKind] == 0 { kindsOfTenants[tenantKind] = nil }
        if let number = old?.tenantKey { addDataKeys(-1, under: TenantKeyName(tenant: tenant, number: number)) }
        if let number = new?.tenantKey { addDataKeys(1, under: TenantKeyName(tenant: tenant, number: number)) }
    }

    private mutating func addDataKeys(_ count: Int, under name: TenantKeyName) {
        dataKeys[name, default: 0] += count
        if dataKeys[name] == 0 { dataKeys[name] = nil }
    }
}
