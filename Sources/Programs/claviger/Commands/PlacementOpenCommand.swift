import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import ProgramSupport

/// `claviger placement open`
struct PlacementOpenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Opens a placement to all callers after a restore or a recovery.")

    private struct Result: Encodable {
        let placement: String
        var stage: RestoreStage
        var opened = false
        var later: [LostChange] = []
        var auditReach: [String] = []
        @Nullable var redo: PlacementOpening.Outcome? = nil
    }

    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement
    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Before opening, repeats the disables and revocations that the audit files record.")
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
        let records = try evidence.read(placement: placement.name)
        if redo { try PlacementOpening.check(records) }
        let result = try await CommandFailure.ifUnsupported {
            try await federation.use { try await open(by: $0, records) }
        }
        let unchanged = result.stage == .open ? "placement \(placement.name) was already open" : "nothing was changed"
        let lines = [result.redo?.text, result.opened ? result.stage.text(of: placement.name) : unchanged]
        try federation.output.item(result, text: lines.compactMap(\.self).joined(separator: "\n"))
    }

    private func open(by client: FailoverClient, _ records: AuditEvidence) async throws -> Result {
        let name = placement.name
        let state = try await client.restoreState(of: name)
        var result = Result(placement: name, stage: state.knownStage)
        switch result.stage {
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
            let loss = try await LossReport(records, after: state.origin, redoes: redo, client)
            result.later = loss.changes
            result.auditReach = loss.reach
            Console.complain(loss.text)
        }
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
        result.opened = true
        return result
    }
}
