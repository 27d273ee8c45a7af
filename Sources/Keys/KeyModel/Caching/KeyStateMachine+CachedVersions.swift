/// Keeps floors and destruction away from the versions under which caches may still seal. Such a message would be
/// acknowledged, and could not be opened. The commands of every protocol end here.
///
/// A scheduled version is unusable at once, so it is the schedule that is refused. The end of a whole key never is:
/// whoever asks for it gives up all of the key's messages.
extension KeyStateMachine {
    static func cacheExposure<Table: KeyTable>(of key: Key, in table: inout Table) -> CacheExposure? {
        guard let placement = table.placement()?.placement else { return nil }
        let tenant = table.tenant(key.tenant)
        return CacheExposure(of: key, tenant: tenant, placement: placement, settings: table.lifecycle().settings)
    }

    /// Throws if the command takes such a version from a key that stays in use. It runs before the gate, so that nobody
    /// approves in vain. A command that is refused for another reason passes, and meets that refusal later.
    static func checkUncached<Table: KeyTable>(_ command: KeyCommand, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        if command.header.evenIfCached {
            return try FeatureLevel.validate(FeatureLevel.cachedDataKeys, inForce: table.featureLevel())
        }
        guard let before = keyLosingVersions(to: command.body, in: &table),
            let exposure = cacheExposure(of: before, in: &table),
            let after = try? preview(command, on: before, now: now, in: &table),
            !endsWholeKey(command.body, leaving: after)
        else { return }
        var latest: (version: KeyVersionNumber, end: Int64)?
        for (old, new) in zip(before.versions, after.versions) where old.state != .destroyed {
            let isArchived = old.originalNumber >= before.floor && old.originalNumber < after.floor
            guard isArchived || new.state.isEnding && new.state != old.state else { continue }
            guard let end = exposure.sealingEnd(of: old, in: before), end > (latest?.end ?? now) else { continue }
            latest = (old.number, end)
        }
        guard let latest else { return }
        // The date is rounded up, so that a retry at that second succeeds.
        let date = ApprovalGate.date(latest.end + 999)
        throw Refusal(.versionStillCached, .version(latest.version), .key(before.name), .name(date))
    }

    /// A destruction must take all versions, because the schedule of those that it leaves can still be cancelled.
    private static func endsWholeKey(_ body: KeyCommand.Body, leaving key: Key) -> Bool {
        if case .lifecycle(.changeState(_, _, .destroy)) = body { return key.isDestroyed }
        return key.versions.allSatisfy(\.state.isEnding)
    }

    /// Nil unless the command can raise a floor, or schedule or destroy some versions of a key.
    private static func keyLosingVersions<Table: KeyTable>(to body: KeyCommand.Body, in table: inout Table) -> Key? {
        switch body {
        case .lifecycle(.setFloor(let name, _)), .lifecycle(.changeState(let name, _, .scheduleDestruction)),
            .lifecycle(.changeState(let name, _, .destroy)):
            return table.key(named: name)
        case .transit(let command):
            switch command.step {
            case .configure, .trim: return table.key(command.key)
            case .create, .rotate, .addVersions, .delete: return nil
            }
        default: return nil
        }
    }

    /// The key as the command would leave it.
    private static func preview<Table: KeyTable>(
        _ command: KeyCommand, on before: Key, now: Int64, in table: inout Table
    ) throws(Refusal) -> Key {
        switch command.body {
        case .lifecycle(.setFloor(_, let floor)):
            try validateFloor(floor, of: before)
            var after = before
            after.floor = floor
            return after
        case .lifecycle(.changeState(let name, let version, let change)):
            let clusters = command.header.overriddenClusters
            return try changed(name, version, change, overriding: clusters, now: now, in: &table).key
        case .transit(let transit): return try key(after: transit, now: now, in: &table)
        default: return before
        }
    }
}
