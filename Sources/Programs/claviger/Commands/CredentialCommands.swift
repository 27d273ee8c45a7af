import ArgumentParser
import ClientAPI
import ProgramSupport

/// `claviger credential`
struct CredentialCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credential", abstract: "Manages the access keys with which clients call the AWS KMS API.",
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
            commandName: "create", abstract: "Creates an access key, and prints it as commands for a shell.",
            discussion: """
                The secret is shown only this once.

                Example:
                  (umask 077; claviger credential create eu/acme shop > shop.env)
                """)

        @OptionGroup var user: User

        @Option(
            help: ArgumentHelp(
                "When the credential expires, such as 2030-01-31. By default it does not.", valueName: "date"),
            transform: DateArgument.parse)
        var until: DateArgument?

        func run() async throws {
            let made = try await user.federation.use(needing: "credentials") {
                try await $0.createCredential(for: user.name, in: user.scope, expires: until?.milliseconds)
            }
            var row = Row(made.credential, scope: user.scope)
            row.secretAccessKey = made.secretAccessKey
            row.endpoints = made.endpoints
            var variables = [
                ("AWS_ACCESS_KEY_ID", row.accessKeyID), ("AWS_SECRET_ACCESS_KEY", made.secretAccessKey),
                ("AWS_REGION", row.region), ("AWS_DEFAULT_REGION", row.region),
            ]
            if let url = made.endpoints.first { variables.append(("AWS_ENDPOINT_URL_KMS", url)) }
            let comments = [
                "Policies name this user \(row.principal).", "Grants name it \(row.arn).",
                "Set AWS_CA_BUNDLE to the federation's ca.pem, or use `claviger proxy` as the endpoint.",
            ]
            let lines =
                comments.map { "# \(TerminalText.line($0))" } + variables.map { "export \($0)=\(Self.quoted($1))" }
            do {
                try user.federation.output.item(row, text: lines.joined(separator: "\n"))
            } catch {
                Console.complain(
                    "the credential was created, but its secret is lost: run `claviger credential revoke \(user.scope) "
                        + "\(user.name) --access-key \(row.accessKeyID)`")
                throw error
            }
            if made.endpoints.isEmpty {
                Console.complain(
                    "warning: no holder has an httpPort in the topology. Add one, and set AWS_ENDPOINT_URL_KMS, or "
                        + "clients will call Amazon")
            }
        }

        /// Quotes only where a shell requires it, because other readers of such files keep the quotes.
        private static func quoted(_ value: String) -> String {
            let isPlain = value.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ":/.-_".contains($0)) }
            return isPlain ? value : "'" + value.unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the access keys that have not expired, without secrets.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("A placement, or placement/tenant.", valueName: "tenant"))
        var scope: String

        @Argument(help: ArgumentHelp("Lists only the access keys of this user.", valueName: "name"))
        var name: String?

        func run() async throws {
            let all = try await federation.use(needing: "credentials") {
                try await $0.listCredentials(in: scope, of: name ?? "")
            }
            try federation.output.list(all.map { Row($0, scope: scope) }, Row.columns)
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revokes the access keys of a user immediately.")

        @OptionGroup var user: User

        @Option(help: ArgumentHelp("Revokes only this access key.", valueName: "id"))
        var accessKey: String?

        func validate() throws {
            guard accessKey != "" else {
                throw ValidationError("--access-key is empty; omit it to revoke all of the user's")
            }
        }

        func run() async throws {
            try await user.federation.use(needing: "credentials") {
                try await $0.revokeCredentials(of: user.name, in: user.scope, accessKey: accessKey ?? "")
            }
            try user.federation.output.item(
                ["user": user.name, "revoked": accessKey ?? "all"],
                text: "\(user.scope): \(accessKey ?? "every access key") of \(user.name) is revoked")
        }
    }

    private struct Row: Encodable {
        let accessKeyID: String
        /// Only `create` has the secret and the endpoints.
        var secretAccessKey: String?
        var endpoints: [String]?
        let region: String
        let tenant: String
        let user: String
        let principal: String
        let arn: String
        let account: String
        let issuer: String
        @Nullable var created: String?
        @Nullable var until: String?

        init(_ credential: Claviger_V1_Credential, scope: String) {
            accessKeyID = credential.accessKeyID
            region = String(scope.prefix { $0 != "/" })
            tenant = credential.tenant
            user = credential.user
            principal = credential.principal
            arn = credential.arn
            account = credential.account
            issuer = credential.issuer
            created = Timestamp.text(credential.created)
            until = Timestamp.text(credential.expires)
        }

        static let columns: [Column<Row>] = [
            Column("tenant") { $0.tenant }, Column("user") { $0.user }, Column("access key") { $0.accessKeyID },
            Column("account") { $0.account },
            Column("created") { $0.created ?? "-" }, Column("until") { $0.until ?? "-" },
            Column("issuer") { $0.issuer },
        ]
    }
}
