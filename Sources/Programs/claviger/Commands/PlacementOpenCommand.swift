import Administration
import ArgumentParser
import BackupJobs

/// `claviger placement open`
struct PlacementOpenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Opens a placement to all callers after a restore or a recovery.",
        discussion: "It also prints and ends the warnings of lost writes, even if the placement is open already.")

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
        var order = OpeningOrder(for: placement.name)
        order.exports = evidence.audit
        order.redo = redo
        order.withoutRedo = withoutRedo
        order.dryRun = dryRun
        let outcome = try await order.run(in: federation)
        try federation.output.item(outcome, text: outcome.text)
    }
}
