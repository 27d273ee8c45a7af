/// The number by which rows and commands name a kind of resource. A released number keeps its meaning for ever.
package struct ResourceKindNumber: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
    package init(_ rawValue: UInt32) { self.rawValue = rawValue }
    package var description: String { "\(rawValue)" }
    package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// All that replication knows of a kind of resource. Apply reads it, so nothing in it may change after a release.
package struct ResourceKind: Hashable, Sendable {
    /// The kinds that this program has, one on each line.
    package static let shipped: [ResourceKind] = [
        // A kind that is added after a release requires a new feature level.
        ResourceKind(1, "alias", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .sharesKeyNames]),
        ResourceKind(2, "description", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(3, "key-policy", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(
            4, "credential", level: 5, [.needsApproval, .backedUp, .inMemory, .deletedAtExpiry, .erasedWithNextEpoch]),
        ResourceKind(5, "access-key", level: 5, [.backedUp, .inMemory, .deletedAtExpiry]),
        ResourceKind(6, "mount", level: 5, [.backedUp, .restoredWithTenant, .inMemory]),
        ResourceKind(10, "login-method", level: 5, [.needsApproval, .backedUp, .inMemory]),
        ResourceKind(11, "login-role", level: 5, [.needsApproval, .backedUp, .inMemory]),
        ResourceKind(12, "login-keys", level: 5, [.needsApproval, .backedUp, .inMemory]),
        ResourceKind(13, "secret-id", level: 5, [.backedUp, .inMemory, .deletedAtExpiry]),
        ResourceKind(14, "counted-secret-id", level: 5, [.inMemory, .deletedAtExpiry]),
        ResourceKind(15, "user-token", level: 5, [.backedUp, .inMemory, .deletedAtExpiry]),
        ResourceKind(16, "token", level: 5, [.inMemory, .deletedAtExpiry]),
        ResourceKind(17, "token-tenant", level: 5, [.inMemory, .deletedAtExpiry]),
        ResourceKind(18, "wrapped-answer", level: 5, [.deletedAtExpiry]),
        ResourceKind(35, "kmip-binding", level: 5, [.needsApproval, .backedUp, .inMemory]),
        ResourceKind(36, "kmip-caller", level: 5, [.backedUp, .inMemory]),
        ResourceKind(39, "partner", level: 5, [.needsApproval, .backedUp, .inMemory]),
        ResourceKind(40, "partner-index", level: 5, [.backedUp, .inMemory]),
        ResourceKind(20, "kv-secret", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .blocksRemoval]),
        ResourceKind(21, "kv-value", level: 5, [.backedUp, .restoredWithTenant, .blocksRemoval, .erasedWithNextEpoch]),
        ResourceKind(22, "kv-metadata", level: 5, [.backedUp, .restoredWithTenant, .inMemory]),
        ResourceKind(23, "kv-config", level: 5, [.backedUp, .restoredWithTenant, .inMemory]),
        ResourceKind(24, "kv-receipt", level: 5, [.backedUp, .inMemory, .deletedAtExpiry]),
        ResourceKind(47, "kv-rule", level: 5, [.backedUp, .restoredWithTenant, .inMemory]),
        ResourceKind(48, "kv-schedule", level: 5, [.backedUp, .restoredWithTenant, .inMemory]),
        ResourceKind(30, "cluster-records", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(37, "object-id", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(38, "key-certificate", level: 5, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(41, "subscription", level: 5, [.backedUp, .inMemory]),
        ResourceKind(42, "database", level: 5, [.backedUp, .inMemory]),
        ResourceKind(43, "pending-lease", level: 5, [.inMemory]),
        ResourceKind(44, "lease", level: 5, [.backedUp, .inMemory, .blocksRemoval]),
        ResourceKind(45, "ended-lease", level: 5, [.backedUp, .inMemory, .blocksRemoval]),
        ResourceKind(46, "lease-renewal", level: 5, [.backedUp, .inMemory]),
        ResourceKind(60, "revoked-name", level: 6, [.backedUp, .inMemory]),
        ResourceKind(61, "lifted-name", level: 6, [.backedUp, .inMemory]),
        ResourceKind(70, "pair-attributes", level: 6, [.backedUp, .restoredWithTenant, .inMemory, .attachedToKey]),
        ResourceKind(71, "issuer-certificate", level: 6, [.backedUp, .restoredWithTenant, .inMemory]),
    ]

    /// How replication treats the resources of a kind.
    package struct Traits: OptionSet, Hashable, Sendable {
        package let rawValue: UInt32
        package init(rawValue: UInt32) { self.rawValue = rawValue }

        /// A put waits for the placement's approvers, if it has any. A delete never waits.
        package static let needsApproval = Traits(rawValue: 1 << 0)
        /// Backups contain the resources, and a whole restore brings them back.
        package static let backedUp = Traits(rawValue: 1 << 1)
        /// The restore of a tenant adds the missing resources, including those that were deleted on purpose.
        package static let restoredWithTenant = Traits(rawValue: 1 << 2)
        /// All of a resource stays in memory. Other kinds have a short body, and a stored body that stays on disk.
        package static let inMemory = Traits(rawValue: 1 << 3)
        /// A placement cannot be removed while it has such a resource, and a held restore cannot be abandoned after
        /// one was written.
        package static let blocksRemoval = Traits(rawValue: 1 << 4)
        /// The leader deletes a resource after its `expiresAt`. Other kinds stay until their service deletes them.
        package static let deletedAtExpiry = Traits(rawValue: 1 << 5)
        /// A resource and a key of one tenant never have the same name.
        package static let sharesKeyNames = Traits(rawValue: 1 << 6)
        /// The next regular turnover erases a deleted data key. Other kinds start a turnover at once, as a destroyed
        /// key version does.
        package static let erasedWithNextEpoch = Traits(rawValue: 1 << 7)
        /// A resource is named by the id of a key. The entry that creates the key can create it too, and the
        /// destruction of the key's last version deletes it. A resource that is named `ID/VERSION` belongs to one
        /// version, and goes with that version.
        package static let attachedToKey = Traits(rawValue: 1 << 8)
    }

    package let number: ResourceKindNumber
    /// One word, which approvers sign and audit records contain.
    package let name: String
    /// The feature level from which a placement accepts the kind.
    package let featureLevel: UInt32
    package let traits: Traits

    package init(_ number: UInt32, _ name: String, level: UInt32, _ traits: Traits) {
        self.number = ResourceKindNumber(number)
        self.name = name
        featureLevel = level
        self.traits = traits
    }

    /// Whether the kind has all of these traits.
    package func has(_ wanted: Traits) -> Bool { traits.isSuperset(of: wanted) }
}

/// The kinds and the quotas by which a replica applies resources. All replicas of a group must have the same catalog;
/// tests inject one with further kinds or lower quotas.
package struct ResourceCatalog: Hashable, Sendable {
    package static let shipped = ResourceCatalog(ResourceKind.shipped)

    /// By number.
    package let kinds: [ResourceKind]
    package var tenantQuota = ResourceLimits.tenantQuota
    package var placementQuota = ResourceLimits.placementQuota

    package init(_ kinds: [ResourceKind]) { self.kinds = kinds.sorted { $0.number < $1.number } }

    /// Nil for a kind that only a newer program has.
    package func kind(_ number: ResourceKindNumber) -> ResourceKind? { kinds.first { $0.number == number } }

    /// Nil for a kind that only a newer program has.
    package func kind(named name: String) -> ResourceKind? { kinds.first { $0.name == name } }

    /// Whether the catalog has every kind that the command names. A replica halts at any other command, because a
    /// newer program might accept what this one would refuse.
    package func knowsKinds(of command: KeyCommand) -> Bool {
        command.body.resourceIDs.allSatisfy { kind($0.kind) != nil }
    }

    /// The kind, unless a group at this feature level cannot have it.
    package func kind(_ number: ResourceKindNumber, atLevel level: UInt32) throws(Refusal) -> ResourceKind {
        guard let kind = kind(number) else { throw Refusal(.unknownResourceKind, .number(UInt64(number.rawValue))) }
        try FeatureLevel.validate(max(kind.featureLevel, FeatureLevel.resources), inForce: level)
        return kind
    }
}
