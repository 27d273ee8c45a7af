/// What a merge does with one resource of a source.
package enum ResourceMerge: Hashable, Sendable {
    /// The placement has it, has destroyed it, or needs it for nothing.
    case unneeded
    case add(Resource)
    /// A merge leaves it out, and the placement lacks it or has it with other contents.
    case list
    /// The placement's secret at this path lacks these values.
    case otherValues(VersionSet, newest: SecretVersion)

    /// - Parameters:
    ///   - number: the placement's number for a version that the source has of a key; nil if the placement lacks it.
    ///   - isMountNew: whether this merge has added the mount with this path.
    ///   - find: looks a resource of the placement up.
    package init(
        _ saved: Resource, of kind: ResourceKind, now: Int64, number: (KeyID, KeyVersionNumber) -> KeyVersionNumber?,
        isMountNew: (String) -> Bool, find: (ResourceID) -> Resource?
    ) {
        self = .unneeded
        // The placement's own receipts decide when that of a secret ends.
        guard !saved.isExpired(at: now) || kind.number == .secretReceipt else { return }
        guard kind.isMerged else {
            if !kind.isIndex, find(saved.id)?.body != saved.body { self = .list }
            return
        }
        var resource = saved
        if kind.has(.attachedToKey), let owner = saved.id.attachment {
            guard let version = number(owner.key, owner.version ?? .first) else { return }
            let name = owner.version == nil ? saved.id.name : ResourceID.name(attachedTo: version, of: owner.key)
            resource.id = ResourceID(kind: kind.number, tenant: saved.id.tenant, name: name)
        }
        guard !resource.isObsoletePartOfSecret(in: find), !resource.isReceiptOfLiveSecret(in: find) else { return }
        guard !resource.isLiftedRevocation(in: find) else { return }
        if let present = find(resource.id) {
            self = Self.comparison(of: resource, with: present)
        } else {
            // Defaults can make the next write drop versions of the secrets that the mount has already.
            self = kind.number == .secretDefaults && !isMountNew(saved.id.name) ? .list : .add(resource)
        }
    }

    /// A secret that has the source's newest value has had the others too, or an operator has taken only that one.
    private static func comparison(of saved: Resource, with present: Resource) -> ResourceMerge {
        if saved.id.kind == .pairAttributes { return saved.body == present.body ? .unneeded : .list }
        guard saved.id.kind == .secret, let former = Secret(body: saved.body), let own = Secret(body: present.body),
            let lacking = former.versions(lackingIn: own),
            let newest = former.versions.last(where: { lacking.contains($0.number) }),
            !own.versions.contains(where: { $0.id == newest.id })
        else { return .unneeded }
        return .otherValues(lacking, newest: newest)
    }
}

extension ResourceKind {
    /// Whether a merge adds the missing resources. None of these kinds gives a right or takes the name of a key.
    package var isMerged: Bool {
        has(.restoredWithTenant) && !has(.sharesKeyNames) && !isKeyPolicy
            || [.secretReceipt, .revokedName].contains(number)
    }

    /// Whether a resource lets somebody in, so that its deletion or a change of it can take access away.
    package var admitsCallers: Bool { has(.backedUp) && (has(.needsApproval) || isBearerSecret) }

    package var isKeyPolicy: Bool { name == "key-policy" }

    /// Whether the name of a resource is derived from what its bearer presents. Reports leave it out.
    package var isBearerSecret: Bool { name == "secret-id" || name == "user-token" }

    /// Whether a resource only leads to another one, or continues it.
    fileprivate var isIndex: Bool {
        name == "access-key" || [.kmipCaller, .partnerIndex, .leaseRenewal, .liftedName].contains(number)
    }
}

extension Secret {
    /// The versions of this secret of a backup that the placement's secret never had. Nil if there are none.
    package func versions(lackingIn own: Secret) -> VersionSet? {
        let lacking = versions.filter { version in
            let wasDropped = own.id == id && version.number < own.versions.first?.number ?? 0
            return !version.isDestroyed && !wasDropped && own.version(version.number)?.id != version.id
        }
        return lacking.isEmpty ? nil : VersionSet(lacking.map(\.number))
    }
}

extension Resource {
    /// Whether this is a receipt for versions of which the placement still has one. It would then be untrue.
    package func isReceiptOfLiveSecret(in find: (ResourceID) -> Resource?) -> Bool {
        guard id.kind == .secretReceipt, let tenant = id.tenant, let receipt = SecretDestruction(body: body),
            let own = find(ResourceID(secret: receipt.path, of: tenant)).flatMap({ Secret(body: $0.body) }),
            own.id == receipt.secret
        else { return false }
        return receipt.isRemoval || own.versions.contains { !$0.isDestroyed && receipt.versions.contains($0.number) }
    }
}
