import Administration
import ArgumentParser
import ClientAPI
import ProgramSupport

/// `claviger credential`
struct CredentialCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credential",
        abstract: "Manages the access keys of the AWS KMS API, and the users' tokens of the Vault API.",
        discussion: """
            A credential stands for spiffe://DOMAIN/tenant/TENANT/user/NAME, and counts in its placement only. It \
            has no rights until a policy or a grant names that principal.
            """,
        subcommands: [Create.self, List.self, Revoke.self])

    struct User: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant", valueName: "tenant"))
        var scope: String

        @Argument(help: ArgumentHelp("The user's name.", valueName: "name"))
        var name: String
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Creates an access key or a token, and prints it as commands for a shell.",
            discussion: """
                The secret is shown only this once.

                Example:
                  (umask 077; claviger credential create eu/acme shop > shop.env)
                  (umask 077; claviger credential create eu/acme shop --vault > shop.env)
                """)

        @OptionGroup var user: User

        @Option(
            help: ArgumentHelp(
                "When the credential expires, such as 2030-01-31. By default it does not.", valueName: "date"),
            transform: DateArgument.parse)
        var until: DateArgument?

        @Flag(help: "Creates a token for the Vault API in place of an access key.")
        var vault = false

        func run() async throws {
            let made = try await user.federation.use(needing: "credentials") {
                try await $0.createCredential(
                    for: user.name, in: user.scope, expires: until?.milliseconds, isToken: vault)
            }
            var row = CredentialRow(made.credential, scope: user.scope)
            row.secretAccessKey = made.secretAccessKey.unlessEmpty
            row.token = made.token.unlessEmpty
            row.endpoints = made.endpoints
            let script = vault ? Self.script(forToken: row) : Self.script(forAccessKey: row)
            do {
                try user.federation.output.item(row, text: script)
            } catch {
                Console.complain(
                    "the credential was created, but its secret is lost: run `claviger credential revoke \(user.scope) "
                        + "\(user.name) --access-key \(row.accessKeyID)`")
                throw error
            }
            for warning in made.warnings { Console.complain("warning: \(TerminalText.line(warning))") }
            if made.endpoints.isEmpty {
                let remedy = vault ? "VAULT_ADDR" : "AWS_ENDPOINT_URL_KMS, or clients will call Amazon"
                Console.complain("warning: no holder has an httpPort in the topology. Add one, and set \(remedy)")
            }
        }

        private static func script(forAccessKey row: CredentialRow) -> String {
            script(
                comments: [
                    "Policies name this user \(row.principal).", "Grants name it \(row.arn).",
                    "Set AWS_CA_BUNDLE to the federation's ca.pem, or use `claviger proxy` as the endpoint.",
                ],
                variables: [
                    "AWS_ACCESS_KEY_ID": row.accessKeyID, "AWS_SECRET_ACCESS_KEY": row.secretAccessKey,
                    "AWS_REGION": row.region, "AWS_DEFAULT_REGION": row.region,
                    "AWS_ENDPOINT_URL_KMS": row.endpoints?.first,
                ])
        }

        private static func script(forToken row: CredentialRow) -> String {
            script(
                comments: [
                    "Policies name this user \(row.principal).", "The id of this token is \(row.accessKeyID).",
                    "Set VAULT_CACERT to the federation's ca.pem, or use `claviger proxy` as the address.",
                ],
                variables: ["VAULT_TOKEN": row.token, "VAULT_ADDR": row.endpoints?.first])
        }

        private static func script(comments: [String], variables: KeyValuePairs<String, String?>) -> String {
            let exports = variables.compactMap { name, value in value.map { "export \(name)=\(quoted($0))" } }
            return (comments.map { "# \(TerminalText.line($0))" } + exports).joined(separator: "\n")
        }

        /// Quotes only where a shell requires it, because other readers of such files keep the quotes.
        private static func quoted(_ value: String) -> String {
            let isPlain = value.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ":/.-_".contains($0)) }
            return isPlain ? value : "'" + value.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the access keys and tokens that have not expired, without secrets.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("A placement, or placement/tenant.", valueName: "tenant"))
        var scope: String

        @Argument(help: ArgumentHelp("Lists only the credentials of this user.", valueName: "name"))
        var name: String?

        func run() async throws {
            let all = try await federation.use(needing: "credentials") {
                try await $0.listCredentials(in: scope, of: name ?? "")
            }
            try federation.output.list(all.map { CredentialRow($0, scope: scope) }, CredentialRow.columns)
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revokes the access keys and tokens of a user immediately.")

        @OptionGroup var user: User

        @Option(help: ArgumentHelp("Revokes only the access key or token with this id.", valueName: "id"))
        var accessKey: String?

        func validate() throws {
            guard accessKey != "" else {
                throw ValidationError("--access-key is empty; omit it to revoke all of the user's")
            }
        }

        func run() async throws {
            let caller = user.federation.user(user.name, of: user.scope)
            try await user.federation.withdraw(.caller, of: user.scope, about: caller, needing: "credentials") {
                try await $0.revokeCredentials(of: user.name, in: user.scope, accessKey: accessKey ?? "")
            }
            try user.federation.output.item(
                ["user": user.name, "revoked": accessKey ?? "all"],
                text: "\(user.scope): \(accessKey ?? "every credential") of \(user.name) is revoked")
        }
    }
}
