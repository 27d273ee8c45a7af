import Administration
import ArgumentParser
import ClientAPI
import Files
import ProgramSupport

/// `claviger login`
struct LoginCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login", abstract: "Manages the methods by which clients of the Vault API log in.",
        discussion: """
            A method is of the type approle, jwt, kubernetes or cert. Its role R logs in as \
            spiffe://DOMAIN/tenant/TENANT/role/R, which has no rights until a policy or a grant names it.
            """,
        subcommands: [Put.self, List.self, Show.self, Remove.self, Sync.self])

    static let feature = "login methods"

    struct Method: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant", valueName: "tenant"))
        var scope: String

        @Argument(help: ArgumentHelp("The name of the method, which clients use as its mount.", valueName: "method"))
        var name: String
    }

    struct Put: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Stores a login method with its keys and roles, or replaces all of it.",
            discussion: """
                The tokens and secret ids of a role that the file no longer has end immediately.

                Example of a file:
                  type: approle
                  roles:
                    - {name: web, ttl: 1h, secretIDTTL: 24h}
                """)

        /// The largest document that is sent, in bytes.
        private static let limit = 256 * 1024

        @OptionGroup var method: Method

        @Argument(help: ArgumentHelp("The method in YAML or JSON, or - for standard input.", valueName: "file"))
        var file: String

        func run() async throws {
            let document = try TextFile.read(file == "-" ? "/dev/stdin" : file, limit: Self.limit)
            let stored = try await method.federation.use(needing: LoginCommand.feature) { client in
                let stored = try await client.putLoginMethod(method.name, document: document, in: method.scope)
                await client.remainders(
                    afterPuttingLoginMethod: method.name, in: method.scope, endsRoles: !stored.endedRoles.isEmpty
                ).warn()
                return stored
            }
            var row = LoginMethodRow(stored.method)
            row.endedRoles = stored.endedRoles
            var lines = ["\(method.scope): the \(row.type) method \(row.name) is stored"]
            lines += row.roles.map { "role \($0.name) logs in as \($0.principal)" }
            lines += stored.endedRoles.map { "the former tokens and secret ids of role \($0) have ended" }
            try method.federation.output.item(row, text: lines.joined(separator: "\n"))
            for warning in stored.warnings { Console.complain("warning: \(warning)") }
            if row.keySource != nil, row.keys.isEmpty {
                Console.complain(
                    "warning: the method has no keys yet; run `claviger login sync \(method.scope) \(row.name)`")
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the login methods of a tenant.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant", valueName: "tenant"))
        var scope: String

        func run() async throws {
            let all = try await federation.use(needing: LoginCommand.feature) {
                try await $0.listLoginMethods(in: scope)
            }
            try federation.output.list(all.map { LoginMethodRow($0) }, LoginMethodRow.columns)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Prints the file of a login method, as it was stored.")

        @OptionGroup var method: Method

        func run() async throws {
            let found = try await method.federation.use(needing: LoginCommand.feature) {
                try await $0.loginMethod(method.name, in: method.scope)
            }
            var row = LoginMethodRow(found.method)
            row.document = found.document
            try method.federation.output.document(row, text: found.document)
            for role in row.roles where role.removed {
                Console.complain("warning: the role \(role.name) is removed, and a put of this file would add it again")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Removes a login method, and ends its tokens and secret ids immediately.")

        @OptionGroup var method: Method

        @Option(help: ArgumentHelp("Removes only this role.", valueName: "name"))
        var role: String?

        func validate() throws {
            guard role != "" else { throw ValidationError("--role is empty; omit it to remove the whole method") }
        }

        func run() async throws {
            try await method.federation.withdraw(.caller, of: method.scope, needing: LoginCommand.feature) {
                try await $0.removeLoginMethod(method.name, role: role ?? "", in: method.scope)
            }
            let subject = role.map { "the role \($0) of \(method.name)" } ?? "the login method \(method.name)"
            try method.federation.output.item(
                ["method": method.name, "removed": role ?? "all"],
                text: "\(method.scope): \(subject) is removed, and its tokens have ended")
        }
    }
}
