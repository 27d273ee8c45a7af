import Administration
import ArgumentParser
import CPlatform
import Glibc
import ProgramSupport
import VaultMigration

/// `claviger migrate`
struct MigrateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate", abstract: "Moves keys and secrets in from another service.", subcommands: [Vault.self])

    struct Vault: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "vault", abstract: "Copies the transit keys and KV secrets of Vault or OpenBao into a tenant.",
            discussion: """
                The command only reads at the source, and can be repeated until the applications switch. It takes the \
                source's token from --token-file, VAULT_TOKEN or ~/.vault-token, in this order.

                It exits with 0 if Claviger has all that the source serves, and with 3 if something stays behind or \
                differs.

                Example:
                  claviger migrate vault --from https://vault.example:8200 eu/acme --dry-run
                """)

        private static let incomplete = ExitCode(3)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The tenant that receives them, as placement/tenant.", valueName: "tenant"))
        var tenant: String

        @Option(help: ArgumentHelp("The source's address. Plain HTTP is accepted only on loopback.", valueName: "url"))
        var from: String

        @Option(help: ArgumentHelp("A file with the source's token.", valueName: "file"))
        var tokenFile: String?

        @Option(
            help: ArgumentHelp(
                "The authorities of the source's certificate. The default is VAULT_CACERT, or the system's.",
                valueName: "file"))
        var caFile: String?

        @Option(help: ArgumentHelp("The namespace at the source. The default is VAULT_NAMESPACE.", valueName: "name"))
        var namespace: String?

        @Option(
            help: ArgumentHelp(
                "Moves only this mount, optionally to another path. Can be repeated.", valueName: "source[=target]"))
        var mount: [String] = []

        @Option(
            help: ArgumentHelp("An RSA key that encrypts; all others sign. Can be repeated.", valueName: "mount/name"))
        var rsaEncrypt: [String] = []

        @Option(
            help: ArgumentHelp(
                "A key of the same placement whose purpose is import. The default is the tenant's key vault-migration, "
                    + "which is created if it is missing.",
                valueName: "name"))
        var wrappingKey: String?

        @Flag(help: "Also moves secrets whose names were removed in Claviger.")
        var reimportRemoved = false

        @Flag(help: "Reads both sides and reports, but changes nothing.")
        var dryRun = false

        func validate() throws {
            let parts = tenant.split(separator: "/", omittingEmptySubsequences: false)
            guard parts.count == 2, !parts.contains("") else {
                throw ValidationError("the tenant must be named as PLACEMENT/TENANT, such as eu/acme")
            }
            do { _ = try SourceAddress(parsing: from) } catch { throw ValidationError("--from: \(error)") }
            do { _ = try MountSelection.all(parsing: mount) } catch { throw ValidationError("--mount: \(error)") }
        }

        func run() async throws {
            // A core file would put the keys and values that pass through this process on a disk.
            guard claviger_forbid_dumps() == 0 else { throw CommandFailure("core dumps cannot be disabled") }
            try SecretFileOption.require(tokenFile, of: "--token-file")
            let token = try SourceToken(
                file: tokenFile, variable: Self.variable("VAULT_TOKEN"), home: Self.variable("HOME"))
            let source = try SourceConnection(
                to: SourceAddress(parsing: from), token: token,
                namespace: (namespace ?? Self.variable("VAULT_NAMESPACE"))?.unlessEmpty,
                authorities: caFile ?? Self.variable("VAULT_CACERT"))
            var options = Migration.Options()
            options.mounts = try MountSelection.all(parsing: mount)
            options.encryptingKeys = rsaEncrypt
            options.wrappingKey = wrappingKey
            options.reimportsRemoved = reimportRemoved
            options.isDryRun = dryRun
            var progress = MigrationProgress()
            let report = try await federation.use(needing: "the Vault API") { client in
                try await Migration(from: source, to: tenant, client: client, options: options).run {
                    progress.show(mount: $0, done: $1, of: $2)
                }
            }
            try federation.output.item(report, text: report.text)
            guard report.complete else { throw Self.incomplete }
        }

        private static func variable(_ name: String) -> String? {
            getenv(name).flatMap { String(cString: $0).unlessEmpty }
        }
    }
}
