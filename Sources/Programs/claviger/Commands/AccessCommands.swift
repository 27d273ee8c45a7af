import Administration
import ArgumentParser
import ClientAPI
import KeyModel
import Topology

/// The commands of the access service.
enum AccessCommands {
    static let all: [any ParsableCommand.Type] = [ApprovalCommand.self, GrantCommand.self, LimitCommand.self]
}

/// `claviger grant`
struct GrantCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "grant",
        abstract: "Manages grants, which let a principal use one key until a date without a policy change.",
        subcommands: [Create.self, List.self, Revoke.self])

    struct Target: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant/key", valueName: "key"))
        var key: String
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "create", abstract: "Creates a grant on a key.")

        @OptionGroup var target: Target
        @OptionGroup var grantee: PrincipalOption

        @Option(
            help: "An action to allow, such as encrypt, decrypt or sign. Repeat the option or use commas for several.")
        var action: [String]

        @Option(
            help: ArgumentHelp(
                "An entry that the encryption context of a call must contain. Can be repeated.", valueName: "k=v"))
        var context: [NamedValue] = []

        @Flag(help: "Allows no other entries in the context.")
        var exactContext = false

        @Option(
            help: ArgumentHelp(
                "When the grant expires, such as 2030-01-31 (0:00 UTC) or 2030-01-31T18:00:00Z.", valueName: "date"),
            transform: DateArgument.parse)
        var until: DateArgument

        func run() async throws {
            var grant = Claviger_V1_Grant()
            grant.principal = grantee.principal
            grant.expires = until.milliseconds
            grant.actions = action.flatMap { $0.split { $0 == "," || $0 == " " }.map(String.init) }
            grant.context = try NamedValue.dictionary(context)
            grant.contextExact = exactContext
            await target.federation.warnOfUnknownPrincipal(grantee.principal, in: target.key)
            try await target.federation.use { client in
                let answer = try await client.createGrant(grant, key: target.key)
                let key = await client.ownName(of: target.key)
                for row in answer.grants.map(GrantRow.init) {
                    try target.federation.output.item(row, text: "\(key): grant \(row.id) until \(row.until ?? "-")")
                }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists grants, and shows which of them no longer work.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant/key, placement/tenant or a placement.", valueName: "key"))
        var key: String

        @Option(help: ArgumentHelp("Lists only the grants that this SPIFFE ID created.", valueName: "uri"))
        var issuer: String?

        func validate() throws {
            guard let issuer, (try? SPIFFEID(issuer)) == nil else { return }
            throw ValidationError("--issuer must be a SPIFFE ID, such as spiffe://keys.example/workload/till")
        }

        func run() async throws {
            let answer = try await federation.use { try await $0.listGrants(in: key, issuer: issuer ?? "") }
            if answer.partial { PartialNotice.give(about: "grants") }
            let isOneKey = key.split(separator: "/").count == 3
            try federation.output.list(answer.grants.map(GrantRow.init), GrantRow.columns(withKey: !isOneKey))
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "revoke", abstract: "Revokes a grant immediately.")

        @OptionGroup var target: Target

        @Argument(help: ArgumentHelp("The ID of the grant.", valueName: "id"))
        var id: String

        func run() async throws {
            let key = try await target.federation.use { client in
                _ = try await client.revokeGrant(id.lowercased(), key: target.key)
                let key = await client.ownName(of: target.key)
                await client.remainders(after: .keyRights, of: key).warn()
                return key
            }
            try target.federation.output.item(["key": key, "revoked": id], text: "\(key): grant \(id) revoked")
        }
    }
}

/// `claviger limit`
struct LimitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "limit", abstract: "Manages rate limits for principals, tenants and keys.",
        subcommands: [Set.self, List.self, Remove.self])

    enum Scope: String, CaseIterable, ExpressibleByArgument { case principal, tenant, key, flagged }

    struct Target: ParsableArguments {
        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        @Argument(
            help: "What the limit applies to. The scope flagged applies to a principal while it behaves unusually.")
        var scope: Scope

        @Argument(help: ArgumentHelp("A SPIFFE ID, a tenant, or placement/tenant/key.", valueName: "name"))
        var subject: RequiredName?

        @Flag(
            name: .customLong("default"),
            help: "Selects the default limit, which applies to every subject of the scope without a limit of its own.")
        var isDefault = false

        func title(of name: String?) -> String { "\(placement.name.text) \(scope.rawValue) \(name ?? "(default)")" }

        /// The key that the subject is an alias of, with the limits of keys. Nil unless the subject is known to be an
        /// alias. The limits are empty if the caller may not list them.
        func aliasedKey(by client: FailoverClient) async -> (name: String, limits: [Claviger_V1_Limit])? {
            guard scope == .key, let sent = subject?.text else { return nil }
            let name = await client.ownName(of: sent)
            guard name != sent else { return nil }
            let limits = (try? await client.listLimits(placement: placement.name.text))?.limits ?? []
            return (name, limits.filter { $0.scope == scope.rawValue })
        }

        func validate() throws {
            guard isDefault == (subject == nil) else { throw ValidationError("specify either a name or --default") }
            // The call goes to the placement's holders, and a key's name must not leave its own.
            if scope == .key, let subject, !subject.text.hasPrefix("\(placement.name.text)/") {
                throw ValidationError("a key of this placement has the form \(placement.name.text)/tenant/key")
            }
        }
    }

    struct Set: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Creates or replaces a rate limit.")

        @OptionGroup var target: Target

        @Option(help: "The allowed calls per second, at each node.")
        var rate: UInt32

        @Option(help: "The number of calls that may arrive at once. The default is the rate.")
        var burst: UInt32?

        func run() async throws {
            if target.scope != .key, target.scope != .tenant, let principal = target.subject?.text {
                await target.federation.warnOfUnknownPrincipal(principal, in: target.placement.name.text)
            }
            let row = try await target.federation.use { try await store(by: $0) }
            let text = "\(target.title(of: row.name)): \(rate) a second, burst \(row.burst)\(row.remark)"
            try target.federation.output.item(row, text: text)
        }

        private func store(by client: FailoverClient) async throws -> Row {
            var row = Row(scope: target.scope.rawValue, name: target.subject?.text, rate: rate, burst: burst ?? rate)
            _ = try await client.setLimit(
                placement: target.placement.name.text, scope: row.scope, subject: row.name ?? "", rate: rate,
                burst: row.burst)
            await client.remainders(after: .setting, of: target.placement.name.text).warn()
            guard let key = await target.aliasedKey(by: client) else { return row }
            // The node stores the limit under the alias's name if the caller may not limit the key.
            let subjects = key.limits.filter { $0.rate == rate && $0.burst == row.burst }.map(\.subject)
            if subjects.contains(row.name ?? ""), !subjects.contains(key.name) {
                row.isAlias = true
            } else {
                row.name = key.name
            }
            return row
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the rate limits of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        func run() async throws {
            let rows: [Row] = try await federation.use { client in
                let answer = try await client.listLimits(placement: placement.name.text)
                if answer.partial { PartialNotice.give(about: "limits") }
                let keys = answer.limits.filter { $0.scope == Scope.key.rawValue }.compactMap(\.subject.unlessEmpty)
                let aliases = await client.aliases(among: keys)
                return answer.limits.map {
                    Row(
                        scope: $0.scope, name: $0.subject.unlessEmpty, rate: $0.rate, burst: $0.burst,
                        isAlias: aliases.contains($0.subject) ? true : nil)
                }
            }
            try federation.output.list(rows, Row.columns)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "remove", abstract: "Removes a rate limit.")

        @OptionGroup var target: Target

        func run() async throws {
            let sent = target.subject?.text
            let removal: Removal = try await target.federation.use { client in
                let key = await target.aliasedKey(by: client)
                _ = try await client.removeLimit(
                    placement: target.placement.name.text, scope: target.scope.rawValue, subject: sent ?? "")
                // The node removes a limit under the alias's name before that of the key.
                guard let key, !key.limits.contains(where: { $0.subject == sent }) else { return Removal() }
                return Removal(key: key.name)
            }
            try target.federation.output.item(removal, text: "\(target.title(of: removal.key ?? sent)): removed")
        }
    }

    private struct Removal: Encodable {
        let removed = true
        /// Present if an alias has led to the limit of its key.
        var key: String?
    }

    private struct Row: Encodable {
        let scope: String
        @Nullable var name: String?
        let rate: UInt32
        let burst: UInt32
        /// Present if the name is an alias. Calls count under the key's own name, so such a limit has no effect.
        var isAlias: Bool?

        var remark: String { isAlias == true ? " (no effect: the name is an alias)" : "" }

        static let columns: [Column<Row>] = [
            Column("scope") { $0.scope }, Column("name") { ($0.name ?? "(default)") + $0.remark },
            Column("rate") { "\($0.rate)" },
            Column("burst") { "\($0.burst)" },
        ]
    }
}
