import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import HistoryMessages
import KeyModel
import ProgramSupport

/// `claviger placement open`
struct PlacementOpenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Opens a placement to all callers after a restore or a recovery.",
        discussion: "It also prints and ends the warnings of lost writes, even if the placement is open already.")

    private struct Result: Encodable {
        let placement: String
        var stage: RestoreStage
        var opened = false
        var later: [LostChange] = []
        var auditReach: [String] = []
        @Nullable var redo: PlacementOpening.Outcome? = nil
        /// The warnings of lost writes that the placement had.
        var warnings: [String] = []
        var acknowledged = false
    }

    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement
    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Repeats the disables and revocations that the audit files record, before it opens the placement.")
    var redo = false

    @Flag(help: "Opens a placement that is waiting for its redo, and skips the redo.")
    var withoutRedo = false

    @Flag(help: "Shows what is lost and what would be repeated, and changes nothing.")
    var dryRun = false

    func validate() throws {
        guard !redo || !withoutRedo else { throw ValidationError("specify at most one of --redo and --without-redo") }
        guard !redo || !evidence.audit.isEmpty else {
            throw ValidationError("--redo requires exports of the audit log in --audit")
        }
    }

    func run() async throws {
        let records = try await evidence.read(placement: placement.name, for: federation)
        if redo { try PlacementOpening.check(records) }
        let result = try await CommandFailure.ifUnsupported {
            try await federation.use { try await open(by: $0, records) }
        }
        let unchanged = result.stage == .open ? "placement \(placement.name) was already open" : "nothing was changed"
        let ended = result.acknowledged ? "the warnings of lost writes are acknowledged" : nil
        let lines = [result.redo?.text, ended, result.opened ? result.stage.text(of: placement.name) : unchanged]
        try federation.output.item(result, text: lines.compactMap(\.self).joined(separator: "\n"))
    }

    private func open(by client: FailoverClient, _ records: AuditEvidence) async throws -> Result {
        let name = placement.name
        let state = try await client.restoreState(of: name)
        var result = Result(placement: name, stage: state.knownStage)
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
            result.stage = try await client.restoreState(of: name, .openPlacement, attempt: state.attempt).knownStage
        }
        guard result.stage == .open else { throw CommandFailure(result.stage.text(of: name)) }
        result.redo?.stage = .open
        result.opened = state.knownStage != .open
        return result
    }

    /// Ends only the warnings that it has printed. Those of a redo that follows stay, for the doctor to show.
    private func acknowledge(_ history: Claviger_V1_History, by client: FailoverClient, noting result: inout Result)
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
        try await client.history(of: placement.name, .acknowledgeWarnings, warningsRaised: history.warningsRaised)
        result.acknowledged = true
    }
}
