import Administration
import ArgumentParser
import BackupJobs

/// `claviger restore`
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores a backup into an empty placement, or one tenant or key into a running one.",
        discussion: """
            The command first tests the backup, and changes nothing unless every version can be decrypted. To resume \
            an interrupted restore, run the command again.
            """)

    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("The location of the backups"))
    var from: String?

    @Option(
        help: ArgumentHelp(
            "The backup's name, as `backup list` shows it. The default is the newest backup.", valueName: "id"))
    var backup: String?

    @Option(
        help: ArgumentHelp(
            "Selects the newest backup up to this time, such as 2031-05-01T12:00:00Z.", valueName: "time"))
    var at: String?

    @OptionGroup var released: ReleasedShares
    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Repeats the disables and revocations in the audit files before the placement opens.")
    var redo = false

    @Flag(help: "Serves only operators until you run `placement open`.")
    var hold = false

    @Flag(help: "Replaces a restore or a recovery whose placement has not opened yet.")
    var replace = false

    @Flag(help: "Abandons a restore whose placement has not opened yet, and leaves the placement empty.")
    var abandon = false

    @Option(
        help: ArgumentHelp(
            "The file for the backup's topology. The default is topology-BACKUP.yaml.", valueName: "file"))
    var topologyOut: String?

    @Option(
        help: ArgumentHelp(
            "Skips a revocation that the backup contains, but that was withdrawn later.", valueName: "subject"))
    var skipRevocation: [String] = []

    @Option(help: ArgumentHelp("Adds only the parts of this key that a running placement lacks.", valueName: "name"))
    var key: String?

    @Option(
        help: ArgumentHelp(
            "Adds only the parts of this tenant's keys that a running placement lacks.", valueName: "name"))
    var tenant: String?

    @Flag(help: "Makes this new federation a copy for a rehearsal, which never disturbs the original.")
    var asCopy = false

    @OptionGroup var consent: Consent

    func validate() throws {
        guard !asCopy || !abandon && key == nil && tenant == nil else {
            throw ValidationError("--as-copy cannot be combined with --abandon, --key or --tenant")
        }
        let hasWholeOptions = hold || replace || topologyOut != nil || !skipRevocation.isEmpty
        if abandon {
            let namesBackup = [from, backup, at, key, tenant, released.node].contains { $0 != nil }
            guard !namesBackup, !hasWholeOptions, !redo, evidence.audit.isEmpty else {
                throw ValidationError(
                    "--abandon does not accept a backup; to restore another backup instead, use --replace")
            }
            return
        }
        _ = try choice()
        if try part() != nil {
            guard !hasWholeOptions else {
                throw ValidationError(
                    "--hold, --replace, --topology-out and --skip-revocation cannot be combined with --key or --tenant")
            }
            guard redo == !evidence.audit.isEmpty else {
                throw ValidationError("with --key or --tenant, specify both --redo and --audit, or neither")
            }
            return
        }
        guard released.node != nil else {
            throw ValidationError("--node and the custodians' --share files are required")
        }
        guard !redo || !evidence.audit.isEmpty else {
            throw ValidationError("--redo requires exports of the audit log in --audit")
        }
    }

    /// These options are not a group of this command, because `--abandon` does without the required `--from`.
    func choice() throws -> BackupChoice {
        let given = [("from", from), ("backup", backup), ("at", at)].compactMap { name, value in
            value.map { "--\(name)=\($0)" }
        }
        do {
            return try BackupChoice.parse([placement.name] + given)
        } catch {
            throw ValidationError(BackupChoice.message(for: error))
        }
    }

    func run() async throws {
        try await CommandFailure.ifUnsupported {
            if abandon { return try await giveUp() }
            if let part = try part() { return try await restore(part) }
            try await restoreWhole()
        }
    }

    /// What whole and partial restores take alike.
    func inputs() throws -> RestoreInputs {
        var inputs = released.inputs(for: try choice(), in: federation)
        inputs.exports = evidence.audit
        inputs.redo = redo
        return inputs
    }

    private func restoreWhole() async throws {
        var restore = PlacementRestore(try inputs(), in: federation)
        restore.hold = hold
        restore.replace = replace
        restore.asCopy = asCopy
        restore.topologyOut = topologyOut
        restore.skippedRevocations = skipRevocation
        let outcome = try await restore.run { try consent.isGiven(to: "Restore", after: $0) }
        try federation.output.item(outcome, text: outcome.text(of: placement.name))
    }

    private func giveUp() async throws {
        let name = placement.name
        let timeout = federation.transferTimeout
        let result = try await federation.use { client in
            try await AbandonedRestore.abandon(of: name, by: client, timeout: timeout) {
                try consent.isGiven(to: "Abandon", after: $0)
            }
        }
        try federation.output.item(
            result, text: result.abandoned ? "abandoned; placement \(name) is empty" : "nothing was changed")
    }
}

/// What custodians have released, and to which node.
struct ReleasedShares: ParsableArguments {
    @Option(help: ArgumentHelp("The node that the shares were released to.", valueName: "name"))
    var node: String?

    @Option(
        help: ArgumentHelp(
            "A file written by `custodian release`. Repeat the option for each custodian.", valueName: "file"))
    var share: [String] = []

    func validate() throws {
        guard share.isEmpty || node != nil else { throw ValidationError("--share requires --node") }
    }

    /// A restore of the chosen backup with these shares.
    func inputs(for choice: BackupChoice, in federation: FederationOptions) -> RestoreInputs {
        var inputs = RestoreInputs(
            placement: choice.source.placement.name, location: choice.source.from, selection: choice.selection,
            timeout: federation.transferTimeout)
        inputs.sharePaths = share
        inputs.node = node
        return inputs
    }
}
