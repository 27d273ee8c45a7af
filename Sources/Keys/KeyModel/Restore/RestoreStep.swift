/// One entry of a restore or a recovery. From feature level `safeRestores` on.
package enum RestoreStep: Hashable, Sendable {
    /// Closes an empty placement to all but the rows of a backup, or takes an interrupted restore of the same backup
    /// over. `generation` is the least one that the placement has afterwards. `after` is the attempt that the proposer
    /// saw, or zero. The opening is noted, so that whoever takes over knows of it.
    case begin(Restoration.Origin, generation: UInt64, after: UInt64, Restoration.Opening = Restoration.Opening())
    /// Items that are there already are left out, so that a restore can be repeated.
    case load([BackupItem], attempt: UInt64)
    case finish(Restoration.Opening, attempt: UInt64)
    /// The first entry of a recovered group. It closes the placement unless that is to open at once.
    /// Those of `lost` that the rows do not know become former holders.
    case close(Restoration.Origin, Restoration.Opening, lost: [Wipe] = [])
    /// Changes of keys, versions and grants that are not there are left out.
    case redo([RepeatedChange], attempt: UInt64)
    case finishRedo(attempt: UInt64)
    /// Ends the stage `held`.
    case open(attempt: UInt64)
    /// Gives the rows up. Those of a recovery go only for a `replacement` that is not behind them.
    case abandon(attempt: UInt64, replacement: Restoration.Replacement?)
    /// Removes some rows of an abandoned attempt. With the last one the placement is empty: open, or closed for the
    /// replacement.
    case discard

    case beginPartial(PartialRestore)
    /// A key with a run of its versions, which are wrapped under the tenant's newest key. The grants count only for a
    /// key that is missing.
    case add(Key, grants: [Grant], backup: String)
    /// Missing resources of the tenant, as parts and as puts that expect no resource, with their conditions.
    case addResources([ResourceChange], backup: String)
    case finishPartial(backup: String)
}

/// A change that a restore or a recovery has undone and that is made again. None gives a right or destroys a key.
package enum RepeatedChange: Hashable, Sendable {
    /// What had happened to a version. The numbers are in rows.
    package enum VersionChange: UInt32, Hashable, Sendable, CaseIterable {
        case deactivated = 1
        case compromised = 2
        /// The version is disabled now, as is a destroyed one.
        case scheduledForDestruction = 3
        case destroyed = 4
    }

    case disableKey(KeyID)
    /// Of one version, or of all; a destruction without a version is of those that waited for it. `at` is when it had
    /// happened, in milliseconds since 1970.
    case changeVersion(KeyID, KeyVersionNumber?, VersionChange, at: Int64)
    case revokeGrant(KeyID, id: String)
    /// Only the record of the export is made again.
    case recordExport(KeyID, KeyVersionNumber, KeyExport)
    /// Deletes the resource unless it is newer than the generation that was deleted.
    case deleteResource(ResourceID, generation: UInt64)
    /// Destroys versions of the secret with this id, or for nil removes it. That leaves a new receipt. It spares
    /// versions that were written outside the period, which is in milliseconds since 1970.
    case destroySecret(ResourceID, SecretID, VersionSet?, writtenIn: ClosedRange<Int64>)
    /// Lowers the key's cache policy to a lost one, or for nil to its tenant's default. It raises no bound, but
    /// receipts count with the lost age.
    case limitCaching(KeyID, CachePolicy?)
    /// The same for a tenant's default.
    case limitTenantCaching(TenantName, CachePolicy)
    /// Makes the placement refuse a SPIFFE ID, unless an operator has ended its revocation after that date. From
    /// feature level `revokedNames` on.
    case revokeName(String, at: Int64)
}
