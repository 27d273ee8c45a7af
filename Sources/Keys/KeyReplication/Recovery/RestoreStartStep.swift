package import KeyModel

/// How a restore begins in a working group, given what the placement has.
package enum RestoreStartStep: Hashable, Sendable {
    /// The placement is empty, or has a part of the same backup.
    case load
    /// What the placement has is given up first.
    case replace
    /// All rows are there, and the lost changes have yet to be repeated.
    case redo

    /// Throws where the backup cannot be restored now, and says what to do. Before the rows of a recovery are replaced,
    /// the caller must also compare them with the backup.
    ///
    /// - Parameter replaces: whether a restore or a recovery that has not opened yet is given up for this one.
    package static func next(
        from record: PlacementRecord, in view: KeyView, to origin: Restoration.Origin, opening: Restoration.Opening,
        replaces: Bool
    ) throws(KMSError) -> RestoreStartStep {
        let name = record.placement.name
        guard let stage = record.stage else {
            guard !record.isClosed else { throw KMSError(Refusal(.placementBeingRemoved, .placement(name))) }
            guard view.isVacant else {
                throw KMSError(
                    reason: .placementNotEmpty,
                    "placement \(name) is not empty and is already open")
            }
            return .load
        }
        if replaces { try checkRedoKept(record, by: opening) }
        if record.restoring == origin.backup {
            if stage == .loading, !replaces { try checkKept(record.restoration, by: opening) }
            return stage == .discarding ? .replace : .load
        }
        if replaces {
            do throws(Refusal) {
                try record.checkAbandonable(record.restoration?.attempt ?? 0, for: origin.position)
            } catch {
                throw KMSError(error)
            }
            return .replace
        }
        if let restoration = record.restoration, stage == .redoing, restoration.origin.backup == origin.backup,
            opening.redoes, restoration.holds == opening.holds
        {
            return .redo
        }
        // Clients would retry the stage's own refusal until their time is up.
        let refusal =
            stage == .loading ? Refusal(.anotherRestoreUnfinished, .name(record.restoring)) : record.refusal(in: stage)
        let canReplace = view.featureLevel >= FeatureLevel.safeRestores
        throw KMSError(reason: .restoreUnfinished(refusal, canReplace: canReplace), refusal.message)
    }

    /// As `next` for a caller who lets any rows give way, from feature level `markedHistories` on. With `closesFirst`
    /// the step follows `HistoryCommand.giveWay`, after which the rows count as a survivor's.
    package static func givingWay(
        from record: PlacementRecord, in view: KeyView, to origin: Restoration.Origin, opening: Restoration.Opening
    ) throws(KMSError) -> (step: RestoreStartStep, closesFirst: Bool) {
        if record.stage == .redoing, record.restoration?.origin == origin, record.successor.isEmpty, opening.redoes {
            return (.redo, false)
        }
        // Rows that are on their way in or out are all in their source, and need no remnant.
        let hasOwnRows = record.stage.map { $0 == .redoing || $0 == .held } ?? (!view.isVacant && !record.isClosed)
        guard hasOwnRows, record.successor != origin.backup else {
            return (try next(from: record, in: view, to: origin, opening: opening, replaces: true), false)
        }
        try checkRedoKept(record, by: opening)
        return (.replace, true)
    }

    private static func checkRedoKept(_ record: PlacementRecord, by opening: Restoration.Opening) throws(KMSError) {
        guard record.restoration?.redoes == true, opening.firstStage == nil else { return }
        throw KMSError(
            reason: .replacementDropsRedo,
            "replacing this restore would undo the disables and revocations that it was begun to repeat")
    }

    /// Whoever finishes another operator's restore must not open it sooner than that one meant to.
    private static func checkKept(_ begun: Restoration?, by opening: Restoration.Opening) throws(KMSError) {
        let dropsRedo = begun?.redoes == true && !opening.redoes
        let dropsHold = begun?.holds == true && !opening.holds
        guard dropsRedo || dropsHold else { return }
        throw KMSError(
            reason: .restoreOptionsDropped(redo: dropsRedo, hold: dropsHold),
            "the interrupted restore was begun with options that this call omits")
    }
}

extension KeyView {
    /// Whether a backup can be restored without replacing anything.
    package var isVacant: Bool { keyCount == 0 && !hasResources() && openEpochs.allSatisfy { $0.tenantKeys == 0 } }
}
