import Administration
import ArgumentParser
import BackupJobs
import KeyModel
import ObjectStorage
import RecoveryPlanning

/// `claviger recover`
struct RecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Brings a federation back after a disaster, with every key that is left.",
        discussion: """
            The command asks every node, reads the backups and audit exports, shows one plan, and carries it out. It \
            exits with 0 if nothing is left to do, with 3 if it waits for you, and with 1 if a step fails. Run it \
            again after you have given what it asks for, or after it was interrupted.
            """)

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The one placement to recover. The default is all.", valueName: "placement"))
    var name: RequiredName?

    @Option(help: .location("A location of backups. Can be repeated"), transform: ObjectLocation.init(argument:))
    var backups: [ObjectLocation] = []

    @OptionGroup var evidence: AuditFiles

    @Option(help: ArgumentHelp("A file written by `custodian release`. Can be repeated.", valueName: "file"))
    var share: [String] = []

    @Option(help: ArgumentHelp("A file written by `approval sign`. Can be repeated.", valueName: "file"))
    var approval: [String] = []

    @Option(help: ArgumentHelp("The file to which a request for the approvers is written.", valueName: "file"))
    var request: String?

    @Option(
        help: ArgumentHelp(
            "The backup or remnant that the placement continues from, or `serving` for its present data.",
            valueName: "source"))
    var from: String?

    @Option(help: ArgumentHelp("Merges this backup or remnant, even if it is too old to judge.", valueName: "source"))
    var merge: [String] = []

    @Option(help: ArgumentHelp("Gives up for good what only this backup or remnant has.", valueName: "source"))
    var discard: [String] = []

    @Option(
        help: ArgumentHelp(
            "With --merge: writes the source's newest value of this secret as its next version.", valueName: "name"))
    var takeSecret: [String] = []

    @Option(help: ArgumentHelp("Replaces a node that is lost for good. Can be repeated.", valueName: "old=new"))
    var replace: [String] = []

    @Flag(help: "Takes the backups and exports of another federation as a rehearsal, and fences nothing.")
    var asCopy = false

    @Flag(help: "Takes the backups and exports of another federation in its place, and fences its disks.")
    var originalIsLost = false

    @OptionGroup var consent: Consent

    func validate() throws {
        guard !asCopy || !originalIsLost else {
            throw ValidationError("specify at most one of --as-copy and --original-is-lost")
        }
        guard name != nil || from == nil && merge.isEmpty && discard.isEmpty else {
            throw ValidationError("--from, --merge and --discard require a placement")
        }
        guard takeSecret.isEmpty || !merge.isEmpty else { throw ValidationError("--take-secret requires --merge") }
        for secret in takeSecret where (try? SecretName(parsing: secret))?.placement.description != name?.text {
            throw ValidationError(
                "--take-secret: write the whole name of a secret of \(name?.text ?? ""), as the merge lists it")
        }
        guard !federation.only else {
            throw ValidationError("--only is not supported here, because a plan needs the answers of all nodes")
        }
        _ = try orders()
    }

    func run() async throws {
        var inputs = RecoveryInputs()
        inputs.orders = try orders()
        inputs.locations = backups
        inputs.exports = evidence.audit
        inputs.shares = try share.map(ReleasedFile.init(reading:))
        inputs.approvals = try approval.map(SignedApproval.read)
        inputs.requestPath = request
        inputs.takenSecrets = takeSecret
        inputs.succession = asCopy ? .copy : originalIsLost ? .originalIsLost : nil
        inputs.timeout = federation.transferTimeout
        if let seconds = federation.seconds { inputs.patience = .seconds(seconds) }
        let confirm = { [yes = consent.yes] in
            if !yes { try Consent.ask("Go on?", otherwise: "these steps were not taken") }
        }
        let report = try await RecoveryRun(inputs, confirm: consent.dryRun ? nil : confirm).run {
            try await federation.use($0)
        }
        try federation.output.item(report, text: report.text)
        if report.exitCode != 0 { throw ExitCode(report.exitCode) }
    }

    private func orders() throws -> DisasterOrders {
        var orders = DisasterOrders()
        orders.placement = name?.text
        orders.base = try from.map { $0 == "serving" ? .serving : .source(try Self.source($0, of: "--from")) }
        orders.merged = try merge.map { try Self.source($0, of: "--merge") }
        orders.discarded = try discard.map { try Self.source($0, of: "--discard") }
        for source in orders.discarded where orders.merged.contains(source) || orders.base == .source(source) {
            throw ValidationError("\(source.phrase) cannot be both used and discarded")
        }
        for text in replace {
            let names = text.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard names.count == 2, !names.contains(""), names[0] != names[1], orders.replacements[names[0]] == nil
            else {
                throw ValidationError("--replace: write OLD=NEW with the names of two nodes, and each lost node once")
            }
            orders.replacements[names[0]] = names[1]
        }
        return orders
    }

    private static func source(_ text: String, of option: String) throws -> SourceName {
        guard let name = SourceName(text), name.id.first?.isNumber == true else {
            throw ValidationError("\(option): write a backup's ID, or NODE/ID for a remnant, as the plan names them")
        }
        return name
    }
}
