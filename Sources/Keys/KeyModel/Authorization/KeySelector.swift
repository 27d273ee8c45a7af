import Sovereignty

/// Which keys a statement speaks of. What is nil is not asked; what is given must be met.
package struct KeySelector: Hashable, Sendable {
    /// Most tags that one selector asks for.
    package static let maximumTags = 16

    package var placement: PlacementName?
    package var tenant: TenantName?
    package var name: NamePattern?
    /// All of them must be on the key, with these values.
    package var tags: [KeyTag]

    package init(
        placement: PlacementName? = nil, tenant: TenantName? = nil, name: NamePattern? = nil, tags: [KeyTag] = []
    ) {
        self.placement = placement
        self.tenant = tenant
        self.name = name
        self.tags = tags
    }

    /// Every key, and also requests that are about no key.
    package static let any = KeySelector()

    /// Whether the selector speaks of the target. A demand about something that the target lacks is not met.
    package func matches(_ target: AccessTarget) -> Bool {
        if let placement, placement != target.placement { return false }
        if let tenant, tenant != target.tenant { return false }
        if let name {
            guard let key = target.key, name.matches(key) else { return false }
        }
        return tags.allSatisfy { wanted in
            target.tags.contains { NameRules.same($0.key, wanted.key) && NameRules.same($0.value, wanted.value) }
        }
    }

    /// Whether the selector speaks of some keys of a tenant or a placement, which may not exist yet.
    func overlaps(_ scope: AccessTarget) -> Bool {
        guard scope.placement != nil, scope.key == nil else { return false }
        let isOtherPlacement = placement != nil && placement != scope.placement
        let isOtherTenant = tenant != nil && scope.tenant != nil && tenant != scope.tenant
        return !isOtherPlacement && !isOtherTenant
    }

    /// A target that stands for all that the selector speaks of within a tenant or a placement: only a selector that
    /// speaks of all of it matches. The pattern serves as the name, since only a star matches a star.
    func sample(within scope: AccessTarget) -> AccessTarget {
        AccessTarget(placement: scope.placement, tenant: tenant ?? scope.tenant, key: name?.text, tags: tags)
    }
}

/// What is asked about: a key, a part of the name tree (for lists), or nothing (for the cluster).
package struct AccessTarget: Hashable, Sendable {
    package var placement: PlacementName?
    package var tenant: TenantName?
    /// The third part of the key's name.
    package var key: String?
    package var tags: [KeyTag]

    package init(placement: PlacementName? = nil, tenant: TenantName? = nil, key: String? = nil, tags: [KeyTag] = []) {
        self.placement = placement
        self.tenant = tenant
        self.key = key
        self.tags = tags
    }

    /// A key by its name, with the tags it has (or is to get).
    package init(_ name: KeyName, tags: [KeyTag]) {
        self.init(placement: name.placement, tenant: name.tenant, key: name.key, tags: tags)
    }

    /// Reads `placement`, `placement/tenant` or `placement/tenant/key`. The first two may end in a slash.
    package init(parsing text: String) throws(KMSError) {
        var parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        if parts.count > 1, parts.last == "" { parts.removeLast() }
        guard parts.count < 3 else {
            self.init(try KeyName(parsing: text), tags: [])
            return
        }
        let placement = try PlacementName(parts.first ?? "")
        let tenant = parts.count == 2 ? try TenantName(parts[1]) : nil
        self.init(placement: placement, tenant: tenant)
    }

    package static let cluster = AccessTarget()

    /// As much of `placement/tenant/key` as the target has.
    package var path: String { [placement?.rawValue, tenant?.rawValue, key].compactMap(\.self).joined(separator: "/") }

    /// Nil unless the target is a key.
    package var keyName: KeyName? {
        guard let placement, let tenant, let key else { return nil }
        return try? KeyName(placement: placement, tenant: tenant, key: key)
    }
}
