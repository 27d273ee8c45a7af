/// Keeps the trail of a placement.
extension KeyStateMachine {
    /// Gives a term its mark with its first command, and moves the trail's end to a write that was carried out.
    static func mark<Table: KeyTable>(
        _ header: CommandHeader, at position: (term: UInt64, index: UInt64), isWrite: Bool, in table: inout Table
    ) {
        guard table.featureLevel() >= FeatureLevel.markedHistories else { return }
        let former = table.trailHead()
        var head = former.flatMap { $0.term == position.term ? $0 : nil }
        if head == nil {
            if former?.writes != nil { table.setEarlierMarks(table.trail().suffix(Trail.capacity)) }
            head = TrailHead(after: former, by: header, at: position)
        }
        if isWrite { head?.noteWrite(at: position.index) }
        if let head, head != former { table.setTrailHead(head) }
    }

    /// From now on the rows come from this trail, which is that of a backup or an empty one.
    static func takeOver<Table: KeyTable>(_ trail: Trail, in table: inout Table) {
        guard let head = table.trailHead() else { return }
        let replaced = table.trail().marks
        changeLedger(in: &table) {
            $0.replacedMarks = ($0.replacedMarks + replaced).suffix(HistoryLedger.maximumReplacedMarks)
        }
        table.setEarlierMarks(trail.suffix(Trail.capacity))
        table.setTrailHead(TrailHead(term: head.term, mark: head.mark))
    }

    /// Begins a new trail for rows that a restore has emptied.
    static func forgetHistory<Table: KeyTable>(in table: inout Table) {
        guard table.featureLevel() >= FeatureLevel.markedHistories else { return }
        takeOver(Trail(), in: &table)
        changeLedger(in: &table) { $0.forgetRows() }
    }

    static func noteGoingBack<Table: KeyTable>(at now: Int64, in table: inout Table) {
        guard table.featureLevel() >= FeatureLevel.markedHistories else { return }
        changeLedger(in: &table) { $0.wentBackAt = now }
    }

    static func changeLedger<Table: KeyTable>(in table: inout Table, _ body: (inout HistoryLedger) -> Void) {
        let before = table.ledger()
        var ledger = before
        body(&ledger)
        if ledger != before { table.setLedger(ledger) }
    }
}

extension KeyCommand.Body {
    /// Whether the command is a write that a history can lose. The others are housekeeping, which every history does
    /// for itself, and which would make a source of every replica that a recovery leaves behind.
    package var isWrite: Bool {
        switch self {
        case .initialize, .removeHolder, .updatePlacement, .assignReplicas, .beginEpoch, .recordReceipt, .activateEpoch,
            .retireEpoch, .putTenantKey, .beginMode:
            false
        case .maintenance(let command): command.isWrite
        case .backup(let command): command.isWrite
        case .admitHolder, .createKey, .rotateKey, .activateVersion, .disableKey, .enableKey, .setTags, .putPolicy,
            .deletePolicy, .raiseFeatureLevel, .close, .lifecycle, .access, .importVersion, .resources, .secret,
            .changeTags, .transit, .object, .publication:
            true
        }
    }
}

extension MaintenanceCommand {
    fileprivate var isWrite: Bool {
        switch self {
        case .tick, .rewrap, .confirmRewrap, .confirmWipe, .confirmDeparture, .recordUsage, .anchorAudit,
            .expireResources, .endLeases:
            false
        case .destroyDue: true
        }
    }
}

extension BackupCommand {
    fileprivate var isWrite: Bool {
        switch self {
        case .completeBackup, .recordBackup, .reportShares, .history(.noteRemnant), .history(.forgetRemnant),
            .history(.noteBackup), .restoration(.close):
            false
        case .setCustodians, .setDestination, .issueShares, .confirmWipe, .beginRestore, .restore, .finishRestore,
            .restoration, .history, .merge:
            true
        }
    }
}
