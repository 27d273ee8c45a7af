package import KeyModel

/// A version of a key or a secret whose material some rows have. If they are erased, nobody can make it again.
package enum HeldVersion: Hashable, Sendable {
    /// The number is the one that it was made as. `digest` is that of the material, and empty if the rows' keeper
    /// cannot open it.
    case key(KeyID, KeyVersionNumber, createdAt: Int64, digest: [UInt8])
    /// `value` is random, so no two histories give it to different values.
    case secret(ResourceID, secret: SecretID, number: UInt64, value: SecretID, writtenAt: Int64)

    /// Opens a version by a key of its tenant, and returns a digest of its material; nil if it does not open.
    package typealias Digest = (KeyVersion, Key, Tenant?) -> [UInt8]?

    package var isOfKey: Bool { if case .key = self { true } else { false } }

    /// The copy of a partner's key has none, because its owner has the material.
    static func all(of key: Key, under tenant: Tenant?, digest: Digest) -> [HeldVersion] {
        guard key.origin == nil else { return [] }
        return key.versions.filter { $0.wrapped != nil }.map { version in
            .key(
                key.id, version.originalNumber, createdAt: version.createdAt, digest: digest(version, key, tenant) ?? []
            )
        }
    }

    static func all(of resource: Resource) -> [HeldVersion] {
        guard resource.id.kind == .secret, let secret = Secret(body: resource.body) else { return [] }
        return secret.versions.filter { !$0.isDestroyed }.map { version in
            .secret(
                resource.id, secret: secret.id, number: version.number, value: version.id, writtenAt: version.writtenAt)
        }
    }

    /// Those of a placement. Decodes and opens all keys.
    package static func all(in image: KeyImage, digest: Digest) -> [HeldVersion] {
        let tenants = Dictionary(image.tenants.map { ($0.name, $0) }) { first, _ in first }
        let ofKeys = image.keySlots.flatMap { slot in
            image.key(at: Int(slot)).map { all(of: $0, under: tenants[$0.tenant], digest: digest) } ?? []
        }
        return ofKeys + image.resources.flatMap { all(of: $0) }
    }
}

/// Collects the versions among the items of a backup or a remnant, which have the tenants before the keys.
package struct HeldVersionCollector {
    package private(set) var versions: [HeldVersion] = []
    private var tenants: [TenantName: Tenant] = [:]

    package init() {}

    /// Takes the next item.
    package mutating func take(_ item: BackupItem, digest: HeldVersion.Digest) {
        switch item {
        case .tenant(let part): tenants[part.name, default: Tenant(name: part.name, keys: [])].keys += part.keys
        case .key(let part): versions += HeldVersion.all(of: part, under: tenants[part.tenant], digest: digest)
        case .resource(let resource): versions += HeldVersion.all(of: resource)
        case .lifecycle, .formerHolder, .settings, .escrow, .usage, .grant, .limit, .policy, .approvers, .resourcePart,
            .branch, .write, .trail:
            break
        }
    }
}

/// What a placement's rows know of a version that other rows hold.
package enum VersionKnowledge: Hashable, Sendable {
    /// They have its material, or have destroyed it.
    case known
    /// They never had it, or cannot open it.
    case lacking
    /// They have no trace of it. Secrets and their old versions leave none when they are deleted; keys always do.
    case lackingOrDeleted
}

extension KeyView {
    /// Compares by rows alone. Positions and dates cannot tell two branches of a history apart.
    package func knowledge(of version: HeldVersion, digest: HeldVersion.Digest) -> VersionKnowledge {
        switch version {
        case .key(let id, let number, let createdAt, let theirs):
            guard let key = key(id)?.key else { return .lacking }
            let isKnown = key.versions.contains { own in
                guard own.originalNumber == number else { return false }
                let hasSameDate = own.createdAt == createdAt
                if own.state == .destroyed { return hasSameDate }
                guard let ours = digest(own, key, tenant(key.tenant)) else { return false }
                return theirs.isEmpty ? hasSameDate : ours == theirs
            }
            return isKnown ? .known : .lacking
        case .secret(let id, let secretID, let number, let value, _):
            guard let secret = resource(id).flatMap({ Secret(body: $0.body) }), secret.id == secretID else {
                return .lackingOrDeleted
            }
            guard let own = secret.version(number) else {
                return number > secret.currentVersion ? .lacking : .lackingOrDeleted
            }
            let hasValue = id.tenant.flatMap { resource(ResourceID(secretValue: value, of: $0)) } != nil
            return own.id == value && (own.isDestroyed || hasValue) ? .known : .lacking
        }
    }

    /// The first of a survivor's versions that these rows of a backup show no sign of having had. The backup may have
    /// deleted a secret only if that was written until `deletableUntil`, in milliseconds since 1970.
    package func firstLost(among versions: [HeldVersion], deletableUntil: Int64?, digest: HeldVersion.Digest)
        -> HeldVersion?
    {
        versions.first { version in
            switch knowledge(of: version, digest: digest) {
            case .known: return false
            case .lacking: return true
            case .lackingOrDeleted:
                guard let deletableUntil, case .secret(_, _, _, _, let writtenAt) = version else { return true }
                return writtenAt > deletableUntil
            }
        }
    }
}
