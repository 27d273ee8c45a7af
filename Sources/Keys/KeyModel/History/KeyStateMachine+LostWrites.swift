/// Repeats lost writes, each of them once, whether the placement is open or not.
extension KeyStateMachine {
    static func redo<Table: KeyTable>(_ writes: [LostWrite], index: UInt64, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        var history = table.history()
        let before = history.ledger
        for write in writes {
            if let place = write.place {
                guard history.hasLost(place), !history.hasRepeated(place) else { continue }
                history.ledger.absorb(Branch(mark: place.mark, repeated: [place.index...place.index]))
            }
            for step in write.steps {
                switch try redo(step, wentBackAt: before.wentBackAt, index: index, now: now, in: &table) {
                case .made: break
                case .pending: history.ledger.keep(step)
                case .spared(let warning): history.ledger.warn(LostWrite(at: nil, warning: warning).warning)
                }
            }
            history.ledger.warn(write.warning)
        }
        if history.ledger.raised != before.raised, table.placement()?.restoration == nil {
            history.ledger.raisedWhileOpen = history.ledger.raised
        }
        if history.ledger != before { table.setLedger(history.ledger) }
    }

    /// Makes the steps that have waited for a key or a secret. The entry that adds one calls this, so that no caller
    /// sees it in the state of its source.
    static func redoPendingSteps<Table: KeyTable>(
        index: UInt64, now: Int64, in table: inout Table, where isAboutAddition: (RepeatedChange) -> Bool
    ) throws(Refusal) {
        let due = table.ledger().pendingSteps.filter { isAboutAddition($0.change) }
        guard !due.isEmpty else { return }
        var done: Set<RedoStep> = []
        // What was just added comes from the lost side, whatever its dates are.
        for step in due where try redo(step, wentBackAt: 0, index: index, now: now, in: &table) != .pending {
            done.insert(step)
        }
        changeLedger(in: &table) { $0.pendingSteps.removeAll(where: done.contains) }
    }

    private enum StepResult: Equatable {
        case made
        /// The placement lacks the key, version or secret that the step is about.
        case pending
        /// The step would take data away that its write has not meant, or the placement has no room for it.
        case spared(warning: String)
    }

    private static func redo<Table: KeyTable>(
        _ step: RedoStep, wentBackAt: Int64, index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) -> StepResult {
        if case .destroySecret(let id, let secret, let versions, let period) = step.change {
            guard table.resource(id) != nil else { return .pending }
            let warning = try redoDestruction(
                of: id, secret: secret, versions: versions, writtenIn: period, wentBackAt: wentBackAt, now: now,
                in: &table)
            return warning.map(StepResult.spared) ?? .made
        }
        if case .deleteResource(let id, let generation) = step.change {
            let warning = try redoDeletion(
                of: id, generation: generation, wentBackAt: wentBackAt, index: index, now: now, in: &table)
            return warning.map(StepResult.spared) ?? .made
        }
        if case .revokeName(let name, let date) = step.change {
            return try redoRevocation(of: name, madeAt: date, now: now, in: &table).map(StepResult.spared) ?? .made
        }
        guard let key = step.change.key.flatMap({ table.key($0) }) else {
            // The step may be about a tenant, or about a copy that a subscription has yet to pull.
            try redo(step.change, index: index, now: now, in: &table)
            return step.change.key == nil ? .made : .pending
        }
        guard let changes = step.changes(in: key) else { return .pending }
        for change in changes { try redo(change, index: index, now: now, in: &table) }
        return .made
    }
}
