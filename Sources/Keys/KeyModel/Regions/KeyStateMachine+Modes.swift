import Sovereignty

/// What a placement in two regions does while one of them is alone. From feature level `twoRegions` on.
extension KeyStateMachine {
    static func beginMode<Table: KeyTable>(
        _ change: ModeChange, inTerm term: UInt64, at index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var record = try placement(of: &table)
        try FeatureLevel.validate(FeatureLevel.twoRegions, inForce: table.featureLevel())
        if case .alone(let region, _, _) = change, !NameRules.isName(region) { throw Refusal(.malformedRegionName) }
        guard var next = record.mode.applying(change, inTerm: term, at: now) else {
            throw Refusal(.modeOfAnotherTerm, .number(change.term))
        }
        // Rows that were alone already have counted each of those writes when they applied it.
        if case .alone(_, _, let underWay) = change, underWay > 0, !record.isAlone {
            next.unshared.add(UInt64(underWay), at: index)
        }
        record.mode = next
        table.setPlacement(record)
        return .accepted
    }

    /// Refuses material that the loss of the one region would take along, if the owner has chosen so.
    static func checkNotAlone<Table: KeyTable>(_ body: KeyCommand.Body, in table: inout Table) throws(Refusal) {
        guard body.addsMaterial || body.activatesVersion, let record = table.placement(), record.refusesNewKeys,
            let region = record.mode.aloneIn
        else { return }
        // Applications that create their key at each start must still learn that it exists.
        if let name = body.createdKey, table.key(named: name) != nil { return }
        throw Refusal(.noNewKeysWhileAlone, .placement(record.placement.name), .name(region))
    }

    static func noteUnshared<Table: KeyTable>(_ body: KeyCommand.Body, at index: UInt64, in table: inout Table) {
        guard body.addsMaterial, var record = table.placement(), record.isAlone else { return }
        record.mode.unshared.add(at: index)
        table.setPlacement(record)
    }

    static func noteShared<Table: KeyTable>(byBackupAt position: HistoryPosition, in table: inout Table) {
        guard var record = table.placement(), record.isAlone, position.generation == record.generation else { return }
        record.mode.unshared.noteBackup(through: position.index)
        table.setPlacement(record)
    }
}

extension KeyCommand.Body {
    /// Whether it brings a key version or a secret's value that exists nowhere else. What a restore, a merge or a pull
    /// brings has a source.
    package var addsMaterial: Bool {
        switch self {
        case .createKey, .rotateKey, .importVersion: true
        case .transit(let command): command.addsMaterial
        case .secret(let command): if case .update(let update) = command.change { update.version != nil } else { false }
        default: false
        }
    }

    fileprivate var createdKey: KeyName? {
        switch self {
        case .createKey(let creation): creation.name
        case .transit(let command): if case .create(let creation) = command.step { creation.name } else { nil }
        default: nil
        }
    }

    fileprivate var activatesVersion: Bool { if case .activateVersion = self { true } else { false } }
}
