import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import ObjectStorage

/// `claviger backup`
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Creates, verifies and prunes the backups of a placement.",
        subcommands: [
            Init.self, Custodians.self, Destination.self, Status.self, Create.self, Scheduled.self, List.self,
            Verify.self, Prune.self, Unschedule.self,
        ])

    struct Unschedule: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Tells the nodes to expect no further backups, so that they stop reporting missed backups.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        func run() async throws {
            _ = try await federation.use { try await $0.backupSettings(of: placement.name, .declareBackupInterval) }
            try federation.output.item(
                ["placement": placement.name], text: "no backups of \(placement.name) are expected")
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Writes a backup, and the custodians' shares. Data that the location already has is not written again.",
            discussion: "The backup counts only after its files have been listed and read back at --to.")

        @OptionGroup var target: BackupTarget

        @Option(
            help: ArgumentHelp(
                "The interval of the timer that runs this command, such as 1h. Nodes report a missed backup.",
                valueName: "time"),
            transform: PeriodArgument.parse)
        var every: PeriodArgument?

        func validate() throws { try Schedule.check(every) }

        func run() async throws { try await target.create(interval: every?.milliseconds ?? 0) }
    }

    struct Scheduled: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "schedule",
            abstract: "Writes a backup now and then at an interval, until the command is stopped.",
            discussion:
                "Before its first successful backup, the command exits with 1 on a failure that a retry cannot fix.")

        @OptionGroup var target: BackupTarget

        @Option(
            help: ArgumentHelp(
                "The time between two backups, such as 1h. Nodes report a missed backup.", valueName: "time"),
            transform: PeriodArgument.parse)
        var every: PeriodArgument

        func validate() throws { try Schedule.check(every) }

        func run() async throws {
            try await Schedule.run(every: every, endsIfMisconfigured: true) {
                try await target.create(interval: every.milliseconds)
            }
        }
    }

    struct Prune: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Removes backups that are older than the placement's retention, and chunks that no backup uses.",
            discussion: """
                The newest intact backup is always kept, and so is the last backup of each branch that must still be \
                merged or discarded. To remove shares, use `claviger custodian wipe`.
                """)

        @OptionGroup var federation: FederationOptions
        @OptionGroup var source: BackupSource
        @OptionGroup var shares: ShareCheckOptions
        @OptionGroup var job: JobMetrics

        @Flag(help: "Shows what would be removed, and changes nothing.")
        var dryRun = false

        func validate() throws {
            guard !dryRun || job.metrics == nil else {
                throw ValidationError("--metrics cannot be combined with --dry-run, which prunes nothing")
            }
        }

        func run() async throws {
            let outcome = try await job.recording(.prune, of: source.placement.name) {
                try await federation.use { client in
                    try await source.use { archive in
                        var pruner = BackupPruner(archive, shares: shares.check, ledger: client, isDryRun: dryRun) {
                            try await client.backupRetention(of: source.placement.name)
                        }
                        return try await pruner.run()
                    }
                }
            }
            try federation.output.item(outcome, text: outcome.text)
        }
    }
}

/// Where a backup and its shares go.
struct BackupTarget: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement
    @OptionGroup var job: JobMetrics

    @Option(help: .location("The location for the backup"), transform: ObjectLocation.init(argument:))
    var to: ObjectLocation

    @Option(help: .location("The location for the custodians' shares"), transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation

    func validate() throws {
        guard to.isApart(from: shares) else {
            throw ValidationError(
                "--shares and --to must be separate locations, because shares are wiped and copies of backups are not")
        }
    }

    /// Reads the identity and opens both locations anew, so that a schedule follows renewed credentials.
    func create(interval: Int64) async throws {
        let written = try await job.recording(.backup, of: placement.name) {
            try await federation.use { client in
                try await BackupTransfer.backUp(
                    placement.name, to: to, setting: "--to", shares: shares, interval: interval, by: client,
                    timeout: federation.transferTimeout)
            }
        }
        try federation.output.item(written, text: written.text)
    }
}
