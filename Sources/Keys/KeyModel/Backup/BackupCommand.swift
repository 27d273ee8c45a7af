/// A change of what concerns backups. From feature level `keyLifecycle` on.
package enum BackupCommand: Hashable, Sendable {
    case setCustodians([Custodian], required: UInt32)
    /// In the name of the command's principal. Without jurisdictions the destination is removed.
    case setDestination(String, jurisdictions: [String])
    /// Stands in the log before a share leaves a node, so that no receipt misses one.
    case issueShares([EpochNumber], custodians: [String], locations: [String])
    /// A backup is whole at its destination. `interval` is that of a schedule, or zero. From feature level
    /// `safeRestores` on, one that was issued at zero only sets the interval, and zero withdraws it.
    case completeBackup(issuedAt: Int64, interval: Int64)
    case confirmWipe(checkValue: [UInt8], custodian: String)
    /// Closes a placement without keys to all but the items of this backup.
    case beginRestore(backup: String)
    /// Items that are there already are left out, so that a restore can be repeated.
    case restore([BackupItem])
    case finishRestore

    /// From feature level `safeRestores` on, as what follows. It takes the place of the three before it.
    case restoration(RestoreStep)
    /// As `completeBackup`, and says which backup it is.
    case recordBackup(NewestBackup, issuedAt: Int64, interval: Int64)
    /// What the command's principal found of their shares, by the check values of the epoch keys.
    case reportShares(present: [[UInt8]], missing: [[UInt8]])

    /// From feature level `markedHistories` on.
    case history(HistoryCommand)
    case merge(MergeStep, of: SourceName)
}

/// A row as a backup has it. What would be too large for one log entry is cut into several items.
package enum BackupItem: Hashable, Sendable {
    case lifecycle(LifecycleSettings, elapsed: Int64)
    case formerHolder(FormerHolder)
    case settings(BackupSettings)
    case escrow(EpochEscrow)
    /// With a run of its keys.
    case tenant(Tenant)
    /// With a run of its versions.
    case key(Key)
    case usage(KeyUsage)
    case grant(KeyID, Grant)
    case limit(RateLimit)
    case policy(Policy)
    case approvers(ApproverSet)
    /// From feature level `resources` on, as what follows. The parts of a stored body precede their resource.
    case resourcePart(ResourcePart)
    case resource(Resource)
    /// From feature level `markedHistories` on, as what follows.
    case branch(Branch)
    /// Without a place, it is a step or a warning that waits in the ledger. With one, it is a write from the log of a
    /// remnant, which a merge repeats.
    case write(LostWrite)
    /// The last item, so that no part of a backup passes for all of it.
    case trail(Trail)

    /// The resource that the item belongs to, or nil.
    package var resourceID: ResourceID? {
        switch self {
        case .resourcePart(let part): part.id
        case .resource(let resource): resource.id
        default: nil
        }
    }

    /// Whether only programs of the feature level `markedHistories` can read the item. The format of a backup does not
    /// tell, because an older command line gets its own format from a placement of any level.
    package var needsMarkedHistories: Bool {
        switch self {
        case .branch, .write, .trail: true
        case .key(let key):
            key.versions.contains { $0.madeAs != nil || $0.cause == .requestBesideSchedule }
                || key.object?.featureLevel == FeatureLevel.objectProfiles
        case .grant(_, let grant): grant.describesWithoutContext
        case .policy(let policy): policy.statements.contains { $0.keys.mount != nil }
        case .lifecycle, .formerHolder, .settings, .escrow, .tenant, .usage, .limit, .approvers, .resourcePart,
            .resource:
            false
        }
    }

    /// The items of one key.
    package static func items(of key: Key, grants: [Grant]) -> [BackupItem] {
        [.key(key)] + grants.map { .grant(key.id, $0) }
    }

    /// Whether the item has a field that needs the feature level `cachedDataKeys`.
    package var concernsCaches: Bool {
        switch self {
        case .lifecycle(let settings, _): settings.formerStaleness != 0
        case .tenant(let tenant): !tenant.caching.isUnused
        case .key(let key): key.concernsCaches
        default: false
        }
    }
}
