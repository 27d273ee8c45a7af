import KeyModel
import KeyReplication
import ServiceCore

/// The placement, tenant, key or secret that a question names.
struct ReachScope {
    let placement: PlacementName
    private(set) var tenant: TenantName?
    private(set) var key: KeyName?
    private(set) var secret: String?

    init(_ text: String, for change: ReachService.Change) throws(KMSError) {
        let parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        placement = try PlacementName(parts.first ?? "")
        if parts.count > 1 { tenant = try TenantName(parts[1]) }
        switch change {
        case .keyState, .keyIfDisabled, .keyRights, .publication: key = try KeyName(parsing: text)
        case .secret, .leases: secret = try SecretName(parsing: text).path
        case .caching: if parts.count != 2 { key = try KeyName(parsing: text) }
        case .partner, .policy:
            guard parts.count == 1 else { throw KMSError(.invalidRequest, "this change is about a whole placement") }
        case .caller, .setting:
            guard parts.count < 3 else { throw KMSError(.invalidRequest, "name a placement, or placement/tenant") }
        }
    }

    var subject: CallSubject {
        if let key { return .key(.name(key)) }
        return tenant.map { .tenant(placement, $0) } ?? .placement(placement)
    }

    func target(for change: ReachService.Change, in view: KeyView) -> AccessTarget {
        if let key { return view.target(key) }
        if let tenant, let secret { return AccessTarget(placement: placement, tenant: tenant, secret: secret) }
        // The rights to change who comes in are those of the whole placement.
        if case .caller = change { return AccessTarget(placement: placement) }
        return AccessTarget(placement: placement, tenant: tenant)
    }
}
