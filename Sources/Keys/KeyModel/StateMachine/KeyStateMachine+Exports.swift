/// Keeps the exports of each version in its row, and notes where some may be missing.
extension KeyStateMachine {
    /// The history with which a new version begins; nil where its exports are not recorded, or cannot happen.
    static func newExportHistory<Table: KeyTable>(
        for specification: KeySpecification, in table: inout Table
    ) -> ExportHistory? {
        guard specification.isExportable, table.featureLevel() >= FeatureLevel.exportRecords else { return nil }
        var history = ExportHistory()
        history.isRecordedFromStart = true
        return history
    }

    /// Records an accepted export. The key's generation stays, so that an export makes no writer's change fail.
    static func noteExport<Table: KeyTable>(
        of command: KeyCommand, approval: [UInt8], now: Int64, in table: inout Table
    ) {
        guard case .access(.export(let name, let number, let recipient)) = command.body,
            table.featureLevel() >= FeatureLevel.exportRecords, var key = table.key(named: name)
        else { return }
        let requester = command.header.principal
        key.record(
            KeyExport(exportedAt: now, requester: requester, recipient: recipient, approval: approval), of: number)
        table.put(key)
    }

    /// The history of a version that comes from a backup, which knows nothing of later exports.
    static func restoredExports<Table: KeyTable>(
        of version: KeyVersion, in key: Key, in table: inout Table
    ) -> ExportHistory? {
        // Older programs drop the field, and all replicas must write the same rows.
        guard key.isExportable, table.featureLevel() >= FeatureLevel.exportRecords else { return nil }
        let saved = version.exports.flatMap { $0.isWithinLimits ? $0 : nil }
        guard version.state != .destroyed else { return saved }
        var history = saved ?? ExportHistory()
        history.rolledBackAt = rollbackTime(in: &table)
        return history
    }

    /// A recovery may have lost exports of any key. One entry cannot change all keys, so the placement keeps the time.
    static func noteRecovery<Table: KeyTable>(in table: inout Table) {
        var record = table.lifecycle()
        record.recoveredAt = rollbackTime(in: &table)
        table.setLifecycle(record)
    }

    /// The group's clock is behind the creation of no version that commands have made. Zero would mean never.
    private static func rollbackTime<Table: KeyTable>(in table: inout Table) -> Int64 {
        min(max(table.clock(), 1), Milliseconds.latest)
    }
}

extension Key {
    /// Records an export that a restore or a recovery has lost, unless the key has it.
    mutating func redo(_ export: KeyExport, of number: KeyVersionNumber) {
        var single = ExportHistory()
        single.listed = [export]
        guard single.isWithinLimits, isExportable, let version = version(number) else { return }
        let history = version.exports ?? ExportHistory()
        let mayBeCounted = history.unlistedCount > 0 && export.exportedAt <= history.lastExportAt
        guard !mayBeCounted, !history.listed.contains(where: export.isSame(as:)) else { return }
        record(export, of: number)
    }

    fileprivate mutating func record(_ export: KeyExport, of number: KeyVersionNumber) {
        guard let place = position(of: number) else { return }
        var history = versions[place].exports ?? ExportHistory()
        let listedInKey = versions.reduce(0) { $0 + ($1.exports?.listed.count ?? 0) }
        let hasRoom =
            history.listed.count < ExportHistory.maximumPerVersion && listedInKey < ExportHistory.maximumPerKey
        if hasRoom || history.listed.isEmpty {
            history.listed.append(export)
        } else if history.unlistedCount < .max {
            history.unlistedCount += 1
        }
        history.lastExportAt = max(history.lastExportAt, export.exportedAt)
        versions[place].exports = history
    }

    /// Fixes what is known of a version's exports as it is destroyed, since later recoveries do not concern it.
    mutating func settleExports(at place: Int, lifecycle: LifecycleRecord) {
        guard isExportable, lifecycle.hasRecovered(since: versions[place].createdAt) else { return }
        var history = versions[place].exports ?? ExportHistory()
        history.rolledBackAt = max(history.rolledBackAt, lifecycle.recoveredAt)
        versions[place].exports = history
    }
}
