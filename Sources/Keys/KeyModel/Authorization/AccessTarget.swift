/// What is asked about: a key, a secret, a part of the name tree (for lists), or nothing (for the cluster).
package struct AccessTarget: Hashable, Sendable {
    package var placement: PlacementName?
    package var tenant: TenantName?
    /// The third part of the key's name.
    package var key: String?
    package var tags: [KeyTag]
    /// The transit mount of the key. Without a key, the target is all keys of this mount.
    package var mount: String?
    /// The key's name in its mount; nil if that is its own name.
    package var nameInMount: String?
    /// The path of a secret, which begins with its mount. A path that ends in a slash is a folder.
    package var secret: String?

    package init(placement: PlacementName? = nil, tenant: TenantName? = nil, key: String? = nil, tags: [KeyTag] = []) {
        self.placement = placement
        self.tenant = tenant
        self.key = key
        self.tags = tags
        if key != nil { mount = MountPath.defaultTransit }
    }

    /// A key that exists.
    package init(_ key: Key) { self.init(key.name, tags: key.tags, spelling: key.transit.spelling) }

    /// A key that does not exist, with the tags and the `TransitSettings.spelling` that it would get.
    package init(_ name: KeyName, tags: [KeyTag], spelling: String = "") {
        self.init(placement: name.placement, tenant: name.tenant, key: name.key, tags: tags)
        guard let slash = spelling.utf8.lastIndex(of: UInt8(ascii: "/")) else { return }
        mount = String(decoding: spelling.utf8[..<slash], as: UTF8.self)
        nameInMount = String(decoding: spelling.utf8[slash...].dropFirst(), as: UTF8.self)
    }

    /// All keys of a transit mount.
    package init(placement: PlacementName, tenant: TenantName, mount: String) {
        self.init(placement: placement, tenant: tenant)
        self.mount = mount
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

    /// The same key with other tags.
    package func tagged(_ tags: [KeyTag]) -> AccessTarget {
        var target = self
        target.tags = tags
        return target
    }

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
