import Administration
import ArgumentParser
import BackupJobs
import NIOCore
import ObjectStorage

/// `claviger placement recover`
struct PlacementRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Recovers a placement that has permanently lost the majority of its holders.",
        discussion:
            "Voters and non-voters that do not answer are fenced. A fenced node stops serving as soon as it learns of "
            + "the recovery. `claviger recover` takes this step and all others that a disaster requires.")

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: RequiredName?

    @Flag(help: "Recovers the directory. If the directory has also lost its majority, recover it first.")
    var directory = false

    @Option(
        help: ArgumentHelp(
            "With --directory: recovers from this fenced node, if no other node is left.", valueName: "node"))
    var fromFenced: String?

    @Option(
        help: .location("The location of the backups, whose newest is compared with the survivor"),
        transform: ObjectLocation.init(argument:))
    var backups: ObjectLocation?

    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Repeats the disables and revocations in the --audit files before the placement serves requests.")
    var redo = false

    @Flag(help: "Serves only operators until you run `placement open`.")
    var hold = false

    @Option(help: ArgumentHelp("The file to which the request for the approvers is written.", valueName: "file"))
    var request: String?

    @Option(
        help: ArgumentHelp("A file written by `approval sign`. Repeat the option for each approver.", valueName: "file")
    )
    var approval: [String] = []

    @OptionGroup var consent: Consent

    func validate() throws {
        guard directory == (name == nil) else { throw ValidationError("specify a placement, or --directory") }
        guard !redo || !evidence.audit.isEmpty else { throw ValidationError("--redo requires --audit") }
        guard !directory || !hold && backups == nil else {
            throw ValidationError("--hold and --backups apply only to a placement, because the directory has no keys")
        }
        guard fromFenced.map({ directory && !$0.isEmpty }) ?? true else {
            throw ValidationError("--from-fenced requires a node, and --directory")
        }
    }

    func run() async throws {
        var recovery = PlacementRecovery(of: name?.text, timeout: .seconds(Int64(federation.seconds ?? 60)))
        recovery.approvals = try approval.map(SignedApproval.read)
        recovery.fromFenced = fromFenced
        recovery.backups = backups
        recovery.exports = evidence.audit
        recovery.redo = redo
        recovery.hold = hold
        recovery.requestPath = request
        recovery.isDryRun = consent.dryRun
        let outcome = try await recovery.run(in: federation) { try consent.isGiven(to: "Recover", after: $0) }
        try federation.output.item(outcome, text: recovery.text(of: outcome))
    }
}
