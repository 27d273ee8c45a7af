import Administration
import ArgumentParser
import ClientAPI

/// The commands of `claviger placement` for epoch keys.
enum TurnoverCommands {
    static let all: [any ParsableCommand.Type] = [Epochs.self, Turnover.self, Configure.self, AttestWipe.self]

    /// The placement that a command is about.
    struct Options: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: "The name of the placement.")
        var name: String

        /// Prints the epochs that a call returns.
        func show(_ call: (FailoverClient) async throws -> Claviger_V1_Epochs) async throws {
            let row = EpochsRow(try await federation.use(call))
            try federation.output.item(row, text: row.text)
        }
    }

    struct Epochs: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "epochs", abstract: "Shows which epoch keys exist, and whom their turnover is waiting for.")

        @OptionGroup var placement: Options

        func run() async throws { try await placement.show { try await $0.epochs(of: placement.name) } }
    }

    struct Turnover: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "turnover", abstract: "Replaces the epoch key now.")

        @OptionGroup var placement: Options

        @Flag(help: "Also replaces every tenant key.")
        var tenantKeys = false

        @Flag(help: "Waits until every holder has wiped the old key. Fails after 10 minutes without progress.")
        var wait = false

        func run() async throws {
            var isStuck = false
            try await placement.show { client in
                let begun = try await client.requestTurnover(of: placement.name, tenantKeys: tenantKeys)
                guard wait else { return begun }
                let end = try await client.awaitTurnover(of: placement.name, from: begun)
                isStuck = end.isStuck
                return end.status
            }
            if isStuck { throw CommandFailure("the turnover is not complete yet; it continues automatically") }
        }
    }

    struct Configure: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "configure", abstract: "Sets the epoch period, and the retention of backups and audit records."
        )

        @OptionGroup var placement: Options

        @Option(
            help: ArgumentHelp(
                "How long an epoch key is used before it is replaced, from 1h to 7d.", valueName: "time"),
            transform: PeriodArgument.parse)
        var epochPeriod: PeriodArgument?

        @Option(
            help: ArgumentHelp(
                "How long you keep backups and other copies of the holders' disks, such as 30d.", valueName: "time"),
            transform: PeriodArgument.parse)
        var backupRetention: PeriodArgument?

        @Option(
            help: ArgumentHelp(
                "The minimum age at which audit records may be pruned, such as 400d.", valueName: "time"),
            transform: PeriodArgument.parse)
        var auditRetention: PeriodArgument?

        func validate() throws {
            guard epochPeriod != nil || backupRetention != nil || auditRetention != nil else {
                throw ValidationError("--audit-retention, --epoch-period or --backup-retention is required")
            }
        }

        func run() async throws {
            try await placement.show { client in
                let status = try await client.configureTurnover(
                    of: placement.name, epochPeriod: epochPeriod?.milliseconds,
                    backupRetention: backupRetention?.milliseconds, auditRetention: auditRetention?.milliseconds)
                guard auditRetention == nil || status.hasAuditRetentionMs else {
                    throw CommandFailure(
                        "the node runs an older release and has ignored --audit-retention: upgrade all nodes, run "
                            + "`claviger federation upgrade`, and retry the command")
                }
                return status
            }
        }
    }

    struct AttestWipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attest-wipe", abstract: "Attests that the disk of a former holder is destroyed.")

        @OptionGroup var placement: Options

        @Argument(help: "The node that had the disk.")
        var node: String

        @Option(
            help: ArgumentHelp(
                "The incarnation that identifies the node's disk, as `placement epochs` shows it, or `remnants` for "
                    + "the node's remnants. (default: 1)", valueName: "n"),
            transform: { text in
                guard let number = WipeRow.incarnation(text) else {
                    throw ValidationError("give a number or `remnants`")
                }
                return number
            })
        var incarnation: UInt32 = 1

        func run() async throws {
            try await placement.show { try await $0.attestWipe(ofDisk: incarnation, of: node, in: placement.name) }
        }
    }
}
