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
            guard let key = target.key, name.matches(KeyName.original(of: key)) else { return false }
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

/// What is asked about: a key, a secret, a part of the name tree (for lists), or nothing (for the cluster).
package struct AccessTarget: Hashable, Sendable {
    package var placement: PlacementName?
    package var tenant: TenantName?
    /// The third part of the key's name.
    package var key: String?
    package var tags: [KeyTag]
    /// The path of a secret, which begins with its mount. A path that ends in a slash is a folder.
    package var secret: String?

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

    /// A secret or a folder by its path.
    package init(placement: PlacementName, tenant: TenantName, secret: String) {
        self.init(placement: placement, tenant: tenant)
        self.secret = secret
    }

    /// Reads `placement/tenant/mount/path`, or a folder with a slash at its end.
    package init(parsingSecret text: String) throws(KMSError) {
        let slash = UInt8(ascii: "/")
        let parts = text.utf8.split(separator: slash, maxSplits: 2, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard parts.count == 3, parts[2].utf8.contains(slash) else {
            throw KMSError(
                .invalidRequest, "name a secret as placement/tenant/mount/path, and a folder with a slash at its end")
        }
        // What no pattern can spell out is the path of no secret.
        _ = try PathPattern(parsing: PathPattern.isFolder(parts[2]) ? parts[2] + "*" : parts[2])
        self.init(placement: try PlacementName(parts[0]), tenant: try TenantName(parts[1]), secret: parts[2])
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

    /// As much of `placement/tenant/key` or `placement/tenant/secret` as the target has.
    package var path: String {
        [placement?.rawValue, tenant?.rawValue, key ?? secret].compactMap(\.self).joined(separator: "/")
    }

    /// What messages call the target.
    var noun: String {
        if let secret { return PathPattern.isFolder(secret) ? "folder" : "secret" }
        return key != nil ? "key" : tenant != nil ? "tenant" : "placement"
    }

    /// Nil unless the target is a key.
    package var keyName: KeyName? {
        guard let placement, let tenant, let key else { return nil }
        return try? KeyName(placement: placement, tenant: tenant, key: key)
    }
}
