import Sovereignty

/// Which keys a statement speaks of. What is nil is not asked; what is given must be met.
package struct KeySelector: Hashable, Sendable {
    /// Most tags that one selector asks for.
    package static let maximumTags = 16

    package var placement: PlacementName?
    package var tenant: TenantName?
    /// From feature level `mountSelectors` on.
    package var mount: MountPattern?
    /// The third part of the key's name. With `mount`, it is the name that the key has in its mount.
    package var name: NamePattern?
    /// All of them must be on the key, with these values.
    package var tags: [KeyTag]

    package init(
        placement: PlacementName? = nil, tenant: TenantName? = nil, mount: MountPattern? = nil,
        name: NamePattern? = nil, tags: [KeyTag] = []
    ) {
        self.placement = placement
        self.tenant = tenant
        self.mount = mount
        self.name = name
        self.tags = tags
    }

    /// Every key, and also requests that are about no key.
    package static let any = KeySelector()

    /// Whether the selector can leave out some keys of a tenant.
    package var dividesTenant: Bool { mount != nil || name != nil || !tags.isEmpty }

    /// Whether the selector speaks of the target. A demand about something that the target lacks is not met.
    package func matches(_ target: AccessTarget) -> Bool {
        if let placement, placement != target.placement { return false }
        if let tenant, tenant != target.tenant { return false }
        if let mount {
            guard let own = target.mount, mount.matches(own) else { return false }
        }
        if let name {
            let nameInMount = mount == nil ? nil : target.nameInMount
            guard let key = nameInMount ?? target.key.map(KeyName.original), name.matches(key) else { return false }
        }
        return tags.allSatisfy { wanted in
            target.tags.contains { NameRules.same($0.key, wanted.key) && NameRules.same($0.value, wanted.value) }
        }
    }

    /// Whether the selector speaks of some keys of a mount, a tenant or a placement, which may not exist yet.
    func overlaps(_ scope: AccessTarget) -> Bool {
        guard scope.placement != nil, scope.key == nil else { return false }
        let isOtherPlacement = placement != nil && placement != scope.placement
        let isOtherTenant = tenant != nil && scope.tenant != nil && tenant != scope.tenant
        return !isOtherPlacement && !isOtherTenant && scope.mount.map(reaches) ?? true
    }

    /// Whether the selector can speak of a key in this transit mount of its tenant.
    package func reaches(mount path: String) -> Bool {
        if let mount { return mount.matches(path) }
        return name?.canMatch(beginningWith: MountPath.beginningOfKeys(in: path)) ?? true
    }

    /// A target that stands for all that the selector speaks of within a mount, a tenant or a placement: only a
    /// selector that speaks of all of it matches. A pattern serves as the name, since only a star matches a star.
    func sample(within scope: AccessTarget) -> AccessTarget {
        var sample = AccessTarget(
            placement: scope.placement, tenant: tenant ?? scope.tenant, key: name?.text, tags: tags)
        sample.mount = scope.mount ?? mount?.text
        guard let path = sample.mount, path != MountPath.defaultTransit else { return sample }
        sample.nameInMount = (mount == nil ? nil : name?.text) ?? "*"
        if mount != nil || name == nil {
            sample.key = path.utf8.contains(UInt8(ascii: "*")) ? "*" : MountPath.beginningOfKeys(in: path) + "*"
        }
        return sample
    }
}
