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

        var limit: LimitTarget { LimitTarget(in: placement.name.text, scope: scope.rawValue, subject: subject?.text) }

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
            let row = try await target.federation.use {
                try await target.limit.set(rate: rate, burst: burst ?? rate, by: $0)
            }
            let text = "\(target.title(of: row.name)): \(rate) a second, burst \(row.burst)\(row.remark)"
            try target.federation.output.item(row, text: text)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the rate limits of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        func run() async throws {
            let rows = try await federation.use { try await LimitTarget.all(in: placement.name.text, by: $0) }
            try federation.output.list(rows, LimitTarget.Row.columns)
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "remove", abstract: "Removes a rate limit.")

        @OptionGroup var target: Target

        func run() async throws {
            let removal = Removal(key: try await target.federation.use { try await target.limit.remove(by: $0) })
            let name = removal.key ?? target.subject?.text
            try target.federation.output.item(removal, text: "\(target.title(of: name)): removed")
        }
    }

    private struct Removal: Encodable {
        let removed = true
        /// Present if an alias has led to the limit of its key.
        var key: String?
    }
}
