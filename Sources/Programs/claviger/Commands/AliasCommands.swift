import Administration
import ArgumentParser
import Bytes
import ClientAPI
import KeyJobs

/// `claviger alias`
struct AliasCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alias", abstract: "Gives keys second names that can be pointed to other keys.",
        discussion: """
            Commands accept an alias in place of a key's name, except `key list`, `audit search --key`, \
            `restore --key` and a change of a key with --generation. An alias gives no right: a call is decided for \
            the key that the alias points to.
            """,
        subcommands: [Set.self, List.self, Remove.self])

    private static func requireThreeParts(_ name: String, of noun: String) throws {
        let parts = name.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count != 3 || parts.contains("") else { return }
        throw ValidationError("the name of \(noun) has three parts, as PLACEMENT/TENANT/NAME")
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Creates an alias, or points it to another key of its tenant.",
            discussion: """
                Example:
                  claviger alias set eu/acme/current eu/acme/orders-2027
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The alias, as placement/tenant/name.", valueName: "alias"))
        var alias: String

        @Argument(help: ArgumentHelp("The key, as placement/tenant/key.", valueName: "key"))
        var key: String

        @Option(
            help: ArgumentHelp(
                "Fails unless the alias has this generation. With 0 the alias must not exist.", valueName: "number"))
        var generation: UInt64?

        func validate() throws {
            try AliasCommand.requireThreeParts(alias, of: "an alias")
            try AliasCommand.requireThreeParts(key, of: "a key")
        }

        func run() async throws {
            try await federation.use(needing: "aliases") { try await point(by: $0) }
        }

        private func point(by client: FailoverClient) async throws {
            let answer = try await client.setAlias(alias, key: key, generation: generation)
            let after = answer.alias
            var row = Row(after)
            var text = "\(row.name) points to \(after.key)"
            if answer.earlierKey == after.key {
                text += ", as it did before"
            } else if !answer.earlierKey.isEmpty {
                row.earlierKey = answer.earlierKey
                text += ", and no longer to \(answer.earlierKey)"
            }
            try federation.output.item(row, text: text)
            await AliasAdvice.warn(ofPointingTo: after.key, awayFrom: row.earlierKey, by: client)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists aliases with their keys.",
            discussion: """
                Examples:
                  claviger alias list eu/acme
                  claviger alias list eu --key eu/acme/orders-2027
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(
            help: ArgumentHelp("A placement, placement/tenant, or the beginning of names.", valueName: "prefix"))
        var prefix: String

        @Option(help: ArgumentHelp("Lists only the aliases of this key.", valueName: "key"))
        var key: String?

        func validate() throws {
            let placement = prefix.prefix { $0 != "/" }
            // The call goes to the placement's holders, and a key's name must not leave its own.
            guard let key, !key.hasPrefix("\(placement)/") else { return }
            throw ValidationError("--key requires a key of placement \(placement), as \(placement)/TENANT/KEY")
        }

        func run() async throws {
            let aliases = try await federation.list("aliases", needing: "aliases") {
                try await $0.listAliases(prefix: prefix, key: key ?? "")
            }
            try federation.output.list(aliases.map(Row.init), Row.columns)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Removes an alias, and leaves its key as it is.",
            discussion: """
                Example:
                  claviger alias remove eu/acme/current
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The alias, as placement/tenant/name.", valueName: "alias"))
        var alias: String

        @Option(help: ArgumentHelp("Fails unless the alias has this generation.", valueName: "number"))
        var generation: UInt64?

        func validate() throws {
            try AliasCommand.requireThreeParts(alias, of: "an alias")
            guard generation != 0 else { throw ValidationError("--generation must be at least 1: see `alias list`") }
        }

        func run() async throws {
            try await federation.withdraw(.caching, of: FederationOptions.tenant(of: alias), needing: "aliases") {
                try await $0.removeAlias(alias, generation: generation)
            }
            try federation.output.item(["removed": alias], text: "\(alias): removed")
        }
    }

    private struct Row: Encodable {
        let name: String
        @Nullable var key: String?
        /// Only `alias set` has it, if it has pointed the alias away from a key that the caller may list.
        var earlierKey: String?
        let keyID: String
        let generation: UInt64
        @Nullable var created: String?
        @Nullable var updated: String?

        init(_ alias: Claviger_V1_Alias) {
            name = alias.name
            keyID = Hexadecimal.encode(alias.keyID)
            generation = alias.generation
            key = alias.key.unlessEmpty
            created = Timestamp.text(alias.created)
            updated = Timestamp.text(alias.updated)
        }

        static let columns: [Column<Row>] = [
            Column("alias") { $0.name }, Column("key") { $0.key ?? "(missing)" },
            Column("generation") { "\($0.generation)" }, Column("updated") { $0.updated ?? "-" },
        ]
    }
}
