package import Administration
import ClientAPI
import HistoryMessages
import KeyModel
import ProgramSupport

/// Takes a placement through the stages that are left after a restore or a recovery, until it is open to all callers.
package struct OpeningOrder {
    /// What was repeated, acknowledged and opened.
    package struct Outcome: Encodable {
        let placement: String
        var stage: RestoreStage
        var opened = false
        var later: [LostChange] = []
        var auditReach: [String] = []
        @Nullable var redo: PlacementOpening.Outcome? = nil
        /// The warnings of lost writes that the placement had.
        var warnings: [String] = []
        var acknowledged = false

        /// The outcome for people.
        package var text: String {
            let unchanged = stage == .open ? "placement \(placement) was already open" : "nothing was changed"
            let ended = acknowledged ? "the warnings of lost writes are acknowledged" : nil
            let lines = [redo?.text, ended, opened ? stage.text(of: placement) : unchanged]
            return lines.compactMap(\.self).joined(separator: "\n")
        }
    }

    /// The paths of audit exports.
    package var exports: [String] = []
    /// Whether the disables and revocations in the exports are repeated first.
    package var redo = false
    /// Whether a placement that waits for its redo is opened without one.
    package var withoutRedo = false
    package var dryRun = false

    private let name: String

    package init(for placement: String) { name = placement }

    /// Says on standard error what is lost, and throws if the placement is in a stage that cannot be ended so.
    package func run(in federation: some FederationConnector) async throws -> Outcome {
        let records = try await federation.evidence(in: exports, placement: name)
        if redo { try PlacementOpening.check(records) }
        return try await CommandFailure.ifUnsupported {
            try await federation.use { try await open(by: $0, records) }
        }
    }

    private func open(by client: FailoverClient, _ records: AuditEvidence) async throws -> Outcome {
        let state = try await client.restoreState(of: name)
        var result = Outcome(placement: name, stage: state.knownStage)
        let history = try await client.markedHistory(of: name)
        switch result.stage {
        case .open where history != nil: break
        case .open where !redo: return result
        case .open: throw CommandFailure("placement \(name) is already open, so nothing was repeated")
        case .redoing where !redo && !withoutRedo:
            throw CommandFailure(
                "\(result.stage.text(of: name)); if you use --without-redo instead, keys, grants and certificates that "
                    + "were disabled or revoked work again")
        case .redoing, .held: break
        case .loading, .discarding, .unknown: throw CommandFailure(result.stage.text(of: name))
        }
        if !records.files.isEmpty {
            let loss = try await LossReport(
                records, after: result.stage == .open ? nil : state.origin,
                beside: history.map(KnownHistory.init(_:)) ?? KnownHistory(), redoes: redo, client)
            result.later = loss.changes
            result.auditReach = loss.reach
            Console.complain(loss.text)
        }
        if let history { try await acknowledge(history, by: client, noting: &result) }
        guard !dryRun else { return result }
        if redo {
            result.redo = try await PlacementOpening(client, name, records).run()
            result.stage = result.redo?.stage ?? result.stage
        } else if result.stage == .redoing {
            result.stage = try await client.restoreState(of: name, .finishRedo, attempt: state.attempt).knownStage
        }
        if result.stage == .held {
            if state.knownStage == .redoing, state.mayLackRevocations { throw skippedHold }
            result.stage = try await client.restoreState(of: name, .openPlacement, attempt: state.attempt).knownStage
        }
        guard result.stage == .open else { throw CommandFailure(result.stage.text(of: name)) }
        result.redo?.stage = .open
        result.opened = state.knownStage != .open
        return result
    }

    /// Until the redo has ended, no operator can repeat what a lone region has revoked after its last export.
    private var skippedHold: CommandFailure {
        CommandFailure(
            "placement \(name) now serves operators only, because a lost region may have worked alone: repeat what was "
                + "disabled or revoked there, and run `claviger placement open \(name)` again. If there is a newer "
                + "backup, first run `claviger recover \(name) --from serving --backups LOCATION`")
    }

    /// Ends only the warnings that it has printed. Those of a redo that follows stay, for the doctor to show.
    private func acknowledge(_ history: Claviger_V1_History, by client: FailoverClient, noting result: inout Outcome)
        async throws
    {
        let count = KnownHistory(history).ledger.openWarnings
        guard count > 0 else { return }
        result.warnings = history.warnings
        let unlisted = count - min(count, UInt64(history.warnings.count))
        let lines = history.warnings + (unlisted > 0 ? ["and \(unlisted) more"] : [])
        Console.complain(
            "WARNING: these lost writes may have taken access away, and no redo repeats them:\n"
                + lines.map { "  \($0)" }.joined(separator: "\n"))
        guard !dryRun else { return }
        try await client.history(of: name, .acknowledgeWarnings, warningsRaised: history.warningsRaised)
        result.acknowledged = true
    }
}
