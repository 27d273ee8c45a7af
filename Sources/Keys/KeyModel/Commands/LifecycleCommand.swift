/// What callers ask about the life of keys. Lengths of time are in milliseconds.
package enum LifecycleCommand: Hashable, Sendable {
    /// Of one version, or of all that can change so.
    case changeState(KeyName, version: KeyVersionNumber?, StateChange)
    case setFloor(KeyName, KeyVersionNumber)
    /// Nil leaves it to the tenant's default.
    case setRotation(KeyName, RotationPolicy?)
    case setTenantRotation(TenantName, RotationPolicy)
    /// Nil leaves a setting as it is. `auditRetention` needs feature level `guardedEvidence`.
    case configure(epochPeriod: Int64?, backupRetention: Int64?, auditRetention: Int64? = nil)
    case requestTurnover(tenantKeys: Bool)
    /// An operator's word that the disk of a former holder is destroyed.
    case attestWipe(replica: UInt64, by: String)
    /// Cancels the destruction of a whole key, and leaves it disabled. From feature level `partialKeyChanges` on.
    case cancelAndDisable(KeyName)
    /// Nil leaves it to the tenant's default. This and the next from feature level `cachedDataKeys` on.
    case setCaching(KeyName, CachePolicy?)
    case setTenantCaching(TenantName, CachePolicy)

    /// What the audit record of `cancelAndDisable` begins with. A redo reads it.
    package static let disablingEffect = "key disabled"

    /// What can be asked of a version. `evenIfUsed` overrides the refusal to destroy what was used lately.
    package enum StateChange: Hashable, Sendable {
        case deactivate, compromise
        case scheduleDestruction(wait: Int64, evenIfUsed: Bool)
        case cancelDestruction
        /// Before its deadline.
        case destroy(evenIfUsed: Bool)
    }

    /// Whether the command destroys early, or weakens what protects keys or what receipts promise.
    package func lowersProtection<Table: KeyTable>(in table: inout Table) -> Bool {
        switch self {
        case .changeState(_, _, .destroy), .attestWipe: return true
        case .changeState(_, _, .scheduleDestruction(let wait, _)):
            return wait < Destruction.waitingDays.lowerBound * Milliseconds.day
        case .changeState, .requestTurnover, .cancelAndDisable: return false
        case .setFloor(let name, let floor): return table.key(named: name).map { floor < $0.floor } ?? false
        case .setRotation(let name, let policy):
            guard var key = table.key(named: name) else { return false }
            let tenant = table.tenant(name.tenant)
            let before = RotationPolicy(of: key, tenant: tenant)
            key.rotation = policy
            return RotationPolicy(of: key, tenant: tenant).isLooser(than: before)
        case .setTenantRotation(let name, let policy):
            return policy.isLooser(than: table.tenant(name)?.rotation ?? RotationPolicy())
        case .setCaching(let name, let policy):
            guard var key = table.key(named: name) else { return false }
            let tenant = table.tenant(name.tenant)
            let before = CachePolicy(of: key, tenant: tenant)
            // Partners' copies follow no default, so a policy of the key's own can raise their bounds alone.
            let atPartners = key.publications.isEmpty ? before : key.caching.policy ?? .off
            key.caching.policy = policy
            return CachePolicy(of: key, tenant: tenant).isLooser(than: before)
                || policy?.isLooser(than: atPartners) == true
        case .setTenantCaching(let name, let policy):
            return policy.isLooser(than: table.tenant(name)?.caching.policy ?? .off)
        case .configure(let period, let retention, let audit):
            if let audit, audit < AuditRetention(in: &table).minimum { return true }
            let present = table.lifecycle().settings
            return period ?? 0 > present.epochPeriod || retention ?? .max < present.backupRetention
        }
    }
}

/// What holders do of their own accord. Each may stand in the log twice or late.
package enum MaintenanceCommand: Hashable, Sendable {
    /// Advances `LifecycleRecord.elapsed` to this value.
    case tick(Int64)
    /// Destroys the versions whose deadline is reached.
    case destroyDue(KeyName)
    /// Items that are out of date are left out.
    case rewrap([Rewrap])
    case confirmRewrap(EpochNumber, replica: UInt64)
    case confirmWipe(EpochNumber, replica: UInt64)
    /// A former holder has wiped all that it had.
    case confirmDeparture(replica: UInt64)
    case recordUsage([KeyUsage])
    case anchorAudit(AuditAnchor)
    /// Deletes those of the resources whose deadline is reached, and abandoned uploads. From feature level `resources`
    /// on.
    case expireResources([ResourceID])
    /// Ends the key's leases that have run out, or wipes a copy whose lease is seven days over. From feature level
    /// `publications` on.
    case endLeases(KeyID)
}

/// One step of moving keys out from under an old epoch.
package enum Rewrap: Hashable, Sendable {
    /// The same version under the tenant's newest key.
    package struct Version: Hashable, Sendable {
        package let number: KeyVersionNumber
        package let wrapped: WrappedKeyMaterial

        package init(number: KeyVersionNumber, wrapped: WrappedKeyMaterial) {
            self.number = number
            self.wrapped = wrapped
        }
    }

    case tenantKey(KeyCommand.PutTenantKey)
    case versions(KeyID, [Version])
    /// The same data key under the tenant's newest key. From feature level `resources` on.
    case dataKey(ResourceID, from: WrappedKeyMaterial, to: WrappedKeyMaterial)
    case dropTenantKey(TenantName, TenantKeyNumber)
}
