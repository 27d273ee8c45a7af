import Administration
import ArgumentParser
import ProgramSupport
import Telemetry

/// The operator's command line. The commands of each noun are in a file of `Commands`.
@main
struct Claviger: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger", abstract: "Runs and administers a federation of key management nodes.",
        discussion: """
            Exit codes: 0 success, 1 refused or failed, 2 wrong usage.

            These environment variables provide defaults for options:
            \(EnvironmentVariable.list)
            """,
        version: ProgramVersion.line(of: "claviger"),
        subcommands: [
            AuthorityCommand.self, LocalCommand.self, TopologyCommand.self, FederationCommand.self,
            ConsoleCommand.self, PlacementCommand.self, KeyCommand.self, AliasCommand.self, SecretsCommand.self,
        ] + CryptoCommands.all + [PolicyCommand.self] + AccessCommands.all + [
            CredentialCommand.self, LoginCommand.self, ProxyCommand.self, MigrateCommand.self, KubernetesCommand.self,
            KMIPCommand.self, LeaseCommand.self, DatabaseCommand.self,
            PartnerCommand.self, PublicationCommand.self, SubscriptionCommand.self,
            NodeCommand.self, SealCommand.self, LeadershipCommand.self, DoctorCommand.self, DrillCommand.self,
            PKCS11Command.self, CacheCommand.self,
            BackupCommand.self, CustodianCommand.self, RecoverCommand.self, RestoreCommand.self,
            AuditCommand.self, ReportCommand.self,
            ProtosetCommand.self, DemoCommand.self,
        ])

    @OptionGroup var options: GlobalOptions

    static func main() async {
        await Program(suggestion: { CommandSuggestion.text(for: $0) }, writeError: writeError).run(Self.self)
    }

    /// A command waits for a slow reader such as a pager, but a server must exit so that it is restarted.
    private static func writeError(_ text: String) {
        if ProcessLog.isInUse { ProcessLog.write(text) } else { Console.explain(text) }
    }
}

/// The options that every command takes, before or after its name. Commands that call nodes have them in their
/// `FederationOptions`.
struct GlobalOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The address of a node to ask. Can be repeated.", valueName: "host:port"))
    var endpoint: [String] = []

    @Option(help: ArgumentHelp("The directory with ca.pem, cert.pem and key.pem.", valueName: "dir"))
    var identity: String?

    @Option(
        help: ArgumentHelp(
            "Calls another federation as its partner. The file is the output of its 'claviger partner describe'.",
            valueName: "file"))
    var trust: String?

    @Option(help: ArgumentHelp("A W3C traceparent for the audit records of the command's calls.", valueName: "value"))
    var traceparent: String?

    @Option(help: "The output format: table or json.")
    var output: OutputFormat = .table
}
