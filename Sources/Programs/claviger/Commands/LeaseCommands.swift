import Administration
import ArgumentParser
import ClientAPI
import KeyModel
import NIOCore
import ProgramSupport

/// `claviger lease`
struct LeaseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lease", abstract: "Lists and revokes the leases of database accounts.",
        discussion: """
            Applications get a lease from the Vault API, at MOUNT/creds/ROLE. A lease stays in the list until \
            claviger-database has removed its account.
            """,
        subcommands: [List.self, Revoke.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists leases with their accounts, without passwords.",
            discussion: """
                Examples:
                  claviger lease list eu/acme
                  claviger lease list eu/acme/database/creds/shop
                """)

        @OptionGroup var federation: FederationOptions
        @Argument(
            help: ArgumentHelp("placement/tenant, which a mount or a role's path may follow.", valueName: "scope"))
        var scope: String

        func run() async throws {
            let leases = try await federation.list("leases", needing: "leases") { try await $0.listLeases(in: scope) }
            try federation.output.list(leases.map(LeaseRow.init), LeaseRow.columns)
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Ends leases, and waits up to 10 s for the removal of their accounts.",
            discussion: """
                Examples:
                  claviger lease revoke eu/acme/database/creds/shop/5f0c9a41d2e87b3360aa91c4
                  claviger lease revoke --prefix eu/acme/database/creds/shop
                """)

        private struct Row: Encodable {
            let scope: String
            let revoked: UInt32
            let awaitingRemoval: UInt32
        }

        @OptionGroup var federation: FederationOptions
        @Argument(help: ArgumentHelp("The lease, as placement/tenant/ID.", valueName: "lease")) var name: String
        @Flag(help: "Ends all leases of the mount or the role that the name stands for.") var prefix = false
        @Flag(help: "Deletes the leases even if their accounts stay. It is for a database that is gone for good.")
        var force = false
        @Flag(help: "Succeeds when the leases have ended, without waiting for the removal of their accounts.")
        var noWait = false

        func validate() throws {
            let parts = name.split(separator: "/", maxSplits: 2)
            guard parts.count == 3 else {
                throw ValidationError("name a lease, or with --prefix at least a mount, such as eu/acme/database")
            }
            guard prefix || LeaseID(String(parts[2])) != nil else {
                throw ValidationError(
                    "a lease is named PLACEMENT/TENANT/MOUNT/creds/ROLE/SERIAL: add --prefix to end all leases of a "
                        + "mount or a role")
            }
        }

        func run() async throws {
            let answer = try await federation.use(needing: "leases") { client in
                let answer = try await client.revokeLeases(in: name, force: force, wait: noWait ? .zero : .seconds(10))
                let scope = name.hasSuffix("/") ? String(name.dropLast()) : name
                if answer.awaitingRemoval > 0 { await client.remainders(after: .leases, of: scope).warn() }
                return answer
            }
            let left = answer.awaitingRemoval
            guard prefix || answer.revoked > 0 || left > 0 else {
                throw CommandFailure(
                    "there is no lease \(name): either its account is removed already, or the name is wrong; see "
                        + "`claviger lease list`")
            }
            var text = "\(name): \(answer.revoked.counted("lease")) \(force ? "deleted" : "revoked")"
            if left > 0 { text += "; \(left.counted("account awaits its", "accounts await their")) removal" }
            try federation.output.item(Row(scope: name, revoked: answer.revoked, awaitingRemoval: left), text: text)
            if answer.revoked == 0, left == 0 {
                Console.complain("warning: no lease begins with this name; compare it with `claviger lease list`")
            }
            if force, answer.revoked > 0 {
                Console.complain("warning: accounts may stay until claviger-database runs again, or you drop them")
            }
            guard left > 0, !noWait else { return }
            throw CommandFailure(
                "the leases have ended, but their passwords may still work: check that claviger-database runs, and "
                    + "see its log")
        }
    }
}

/// `claviger database`
struct DatabaseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "database", abstract: "Lists and removes the databases that claviger-database has registered.",
        subcommands: [List.self, Remove.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the databases of a tenant with their roles.",
            discussion: """
                Example:
                  claviger database list eu/acme
                """)

        @OptionGroup var federation: FederationOptions
        @Argument(help: ArgumentHelp("placement/tenant", valueName: "tenant")) var scope: String

        func run() async throws {
            let databases = try await federation.list("databases", needing: "leases") {
                try await $0.listDatabases(in: scope)
            }
            try federation.output.list(databases.map(DatabaseRow.init), DatabaseRow.columns)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Removes the registration of a database that has no leases.",
            discussion: """
                Stop its claviger-database first, or that registers the database again.

                Example:
                  claviger database remove eu/acme/database/config/orders
                """)

        @OptionGroup var federation: FederationOptions
        @Argument(help: ArgumentHelp("As placement/tenant/mount/config/name.", valueName: "database")) var name: String

        func validate() throws {
            guard name.split(separator: "/").count >= 5 else {
                throw ValidationError("a database is named PLACEMENT/TENANT/MOUNT/config/NAME: see `database list`")
            }
        }

        func run() async throws {
            let wasThere = try await federation.use(needing: "leases") { try await $0.removeDatabase(name) }
            guard wasThere else { throw CommandFailure("there is no database \(name): see `claviger database list`") }
            try federation.output.item(["removed": name], text: "\(name): removed")
        }
    }
}
