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
            for step in write.steps where try !redo(step, index: index, now: now, in: &table) {
                history.ledger.keep(step)
            }
            history.ledger.warn(write.warning)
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
        for step in due where try redo(step, index: index, now: now, in: &table) { done.insert(step) }
        changeLedger(in: &table) { $0.pendingSteps.removeAll(where: done.contains) }
    }

    /// Returns false if the placement lacks the key, version or secret that the step is about.
    private static func redo<Table: KeyTable>(_ step: RedoStep, index: UInt64, now: Int64, in table: inout Table)
        throws(Refusal) -> Bool
    {
        if case .destroySecret(let id, _, _, _) = step.change, table.resource(id) == nil { return false }
        guard let id = step.change.key else {
            try redo(step.change, index: index, now: now, in: &table)
            return true
        }
        guard let key = table.key(id) else {
            // A subscription keeps the disabling of a copy that it has yet to pull.
            try redo(step.change, index: index, now: now, in: &table)
            return false
        }
        guard let change = step.change(in: key) else { return false }
        try redo(change, index: index, now: now, in: &table)
        return true
    }
}
