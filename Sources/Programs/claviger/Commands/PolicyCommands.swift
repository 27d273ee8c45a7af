import Administration
import ArgumentParser
import ClientAPI
import Files
import ProgramSupport

/// `claviger policy`
struct PolicyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy",
        abstract: "Manages and explains the policies that decide who may do what with which keys.",
        subcommands: [Put.self, Get.self, Explain.self, Delete.self])

    struct Put: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Stores a policy document, YAML or JSON, in a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument
        @OptionGroup var policy: PolicyPut

        func run() async throws { try await policy.run(federation, placement: placement.name.text) }
    }

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Prints a policy document, or lists the policies of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument
        @OptionGroup var policy: PolicyGet

        func run() async throws { try await policy.run(federation, placement: placement.name.text) }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Removes a policy of a placement.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument
        @OptionGroup var policy: PolicyDelete

        func run() async throws { try await policy.run(federation, placement: placement.name.text) }
    }

    struct Explain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "explain",
            abstract: "Explains whether a principal may act on a key, a secret, a tenant or a placement, and why.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("A key, placement/tenant/mount/path, a tenant or a placement.", valueName: "key"))
        var key: RequiredName

        @OptionGroup var principal: PrincipalOption

        @Option(help: "The action, such as encrypt, decrypt or rotateKey.")
        var action: String

        @Option(
            name: .customLong("context"),
            help: ArgumentHelp("An entry of the call's encryption context. Can be repeated.", valueName: "k=v"))
        var context: [NamedValue] = []

        @Option(
            name: .customLong("tag"),
            help: ArgumentHelp(
                "A tag that the createKey or importKey call would set. Can be repeated.", valueName: "k=v"))
        var tags: [NamedValue] = []

        func run() async throws {
            try await principal.explain(
                federation, key: key.text, action: action, context: try NamedValue.dictionary(context),
                tags: try NamedValue.dictionary(tags))
        }
    }
}

/// `claviger federation policy`
struct FederationPolicyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy",
        abstract: "Manages and explains the policies for the federation itself: its topology, nodes and leaders.",
        subcommands: [Get.self, Put.self, Delete.self, Explain.self])

    struct Get: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get", abstract: "Prints a policy document, or lists the federation's policies.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var policy: PolicyGet

        func run() async throws { try await policy.run(federation) }
    }

    struct Put: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Stores a policy document, YAML or JSON, for the federation.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var policy: PolicyPut

        func run() async throws { try await policy.run(federation) }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Removes a policy of the federation.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var policy: PolicyDelete

        func run() async throws { try await policy.run(federation) }
    }

    struct Explain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "explain",
            abstract: "Explains whether a principal may perform an action on the federation, and why.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var principal: PrincipalOption

        @Option(help: "The action, such as applyTopology, manageNodes or transferLeadership.")
        var action: String

        func run() async throws { try await principal.explain(federation, action: action) }
    }
}

// MARK: - What both do

/// A name that must not be empty. Policies without a placement are the federation's own, and an unset variable of a
/// script must not lead there.
struct RequiredName: ExpressibleByArgument {
    let text: String

    init?(argument: String) {
        guard !argument.isEmpty else { return nil }
        text = argument
    }
}

/// The placement whose policies are meant.
struct PlacementArgument: ParsableArguments {
    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: RequiredName
}

/// `get`; without a placement, of the federation's own policies.
struct PolicyGet: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The name of the policy. Without it, the command lists all policies.", valueName: "name"))
    var name: String?

    func run(_ federation: FederationOptions, placement: String = "") async throws {
        guard let name else {
            let policies = try await federation.use { try await $0.listPolicies(placement: placement) }
            PolicyRow.warn(of: policies)
            return try federation.output.list(policies.map(PolicyRow.init), PolicyRow.columns)
        }
        let policy = try await federation.use { try await $0.getPolicy(placement: placement, name: name) }
        PolicyRow.warn(of: [policy])
        try federation.output.document(PolicyRow(policy), text: policy.document)
    }
}

/// `put`; without a placement, of a policy of the federation.
struct PolicyPut: ParsableArguments {
    /// The largest document that is sent, in bytes.
    private static let limit = 256 * 1024

    @Argument(help: ArgumentHelp("The name of the policy.", valueName: "name"))
    var name: String

    @Argument(help: ArgumentHelp("The file with the policy document.", valueName: "file"))
    var file: String

    @OptionGroup var expected: PolicyGeneration

    @Flag(help: "Refuses the policy if a statement names an action that it cannot affect.")
    var strict = false

    func run(_ federation: FederationOptions, placement: String = "") async throws {
        let document = try TextFile.read(file, limit: Self.limit)
        let change = PolicyChange(name, in: placement, document: document)
        let policy = try await federation.use {
            try await change.store(expectedGeneration: expected.generation, isStrict: strict, by: $0)
        }
        PolicyRow.warn(of: [policy])
        await change.warnOfNames(asking: federation)
        try federation.output.item(
            PolicyRow(policy),
            text: "\(placement.unlessEmpty ?? "federation") \(policy.name): generation \(policy.generation)")
    }
}

/// `delete`; without a placement, of a policy of the federation.
struct PolicyDelete: ParsableArguments {
    @Argument(help: ArgumentHelp("The name of the policy.", valueName: "name"))
    var name: String

    @OptionGroup var expected: PolicyGeneration

    private struct Result: Encodable {
        let placement: String
        let name: String
        let deleted = true
    }

    func run(_ federation: FederationOptions, placement: String = "") async throws {
        try await federation.use { client in
            _ = try await client.deletePolicy(placement: placement, name: name, expectedGeneration: expected.generation)
            await client.remainders(afterPolicyOf: placement).warn()
        }
        try federation.output.item(
            Result(placement: placement, name: name), text: "\(placement.unlessEmpty ?? "federation") \(name): deleted")
    }
}

/// The generation that a change expects; 0 for any.
struct PolicyGeneration: ParsableArguments {
    @Option(help: "Refuses the change if the policy has changed since this generation. 0 accepts any.")
    var generation: UInt64 = 0
}

/// Whose permissions are explained.
struct PrincipalOption: ParsableArguments {
    @Option(help: ArgumentHelp("The SPIFFE ID of the principal.", valueName: "uri"))
    var principal: String

    private struct Result: Encodable {
        let key: String
        let principal: String
        let action: String
        let allowed: Bool
        let partial: Bool
        let reasons: [String]
    }

    /// Says whether the action is allowed, and why; without a key, on the federation itself.
    func explain(
        _ federation: FederationOptions, key: String = "", action: String, context: [String: String] = [:],
        tags: [String: String] = [:]
    ) async throws {
        let answer = try await federation.use {
            try await $0.explainPolicy(key: key, identity: principal, action: action, context: context, tags: tags)
        }
        await federation.warnOfUnknownPrincipal(principal, in: key)
        if let doubt = answer.doubt(about: action, on: key) { Console.complain("warning: \(doubt)") }
        let lines = [answer.allowed ? "allowed" : "denied"] + answer.reasons.map { "  \($0)" }
        try federation.output.item(
            Result(
                key: key, principal: principal, action: action, allowed: answer.allowed, partial: answer.partial,
                reasons: answer.reasons),
            text: lines.joined(separator: "\n"))
    }
}

extension PolicyRow {
    /// What nodes find doubtful, on standard error: a document can so be written to a file as it is.
    static func warn(of policies: [Claviger_V1_Policy]) {
        for policy in policies {
            for warning in policy.warnings { Console.complain("warning: policy \(policy.name): \(warning)") }
        }
    }
}
