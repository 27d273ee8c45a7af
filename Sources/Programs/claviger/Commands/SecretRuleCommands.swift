import Administration
import ArgumentParser
import ClientAPI
import KeyModel

extension SecretsCommand {
    /// `claviger secret rule`
    struct Rule: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rule", abstract: "Manages the rules by which `secret generate` makes values.",
            subcommands: [PutRule.self, ListRules.self, RemoveRule.self])
    }

    /// The tenant whose rules a command is about.
    struct RuleOwner: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("The tenant, as placement/tenant.", valueName: "tenant"))
        var scope: String

        func validate() throws {
            guard scope.split(separator: "/", omittingEmptySubsequences: false).count == 2 else {
                throw ValidationError("rules belong to a tenant: name it as placement/tenant, such as eu/acme")
            }
        }

        func use<Value>(_ work: (FailoverClient) async throws -> Value) async throws -> Value {
            try await federation.use(needing: "generated secrets", work)
        }
    }

    /// A set of characters that has a name.
    enum CharacterClass: String, CaseIterable, ExpressibleByArgument {
        case lower, upper, digits, hex, symbols

        var characters: String {
            switch self {
            case .lower: "abcdefghijklmnopqrstuvwxyz"
            case .upper: "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
            case .digits: "0123456789"
            case .hex: "0123456789abcdef"
            case .symbols: ##"!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~"##
            }
        }
    }

    struct PutRule: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "put", abstract: "Stores a rule, or replaces the one of this name.",
            discussion: """
                A schedule keeps the rule as it was when the schedule began.

                Examples:
                  claviger secret rule put eu/acme pin --length 8 --alphabet digits
                  claviger secret rule put eu/acme typed --length 20 --alphabet lower --alphabet digits --without l1o0
                """)

        @OptionGroup var owner: RuleOwner

        @Argument(help: ArgumentHelp("The name of the rule.", valueName: "name"))
        var name: String

        @Option(help: ArgumentHelp("How many characters a value has, from 4 to 1024.", valueName: "n"))
        var length: UInt32

        @Option(help: ArgumentHelp("Adds a set of characters to the alphabet. Can be repeated.", valueName: "set"))
        var alphabet: [CharacterClass] = []

        @Option(parsing: .unconditional, help: ArgumentHelp("Adds these characters.", valueName: "text"))
        var characters: String?

        @Option(parsing: .unconditional, help: ArgumentHelp("Leaves these characters out.", valueName: "text"))
        var without: String?

        /// Each character once, however many sets have it.
        private var chosen: String {
            let added = Set((alphabet.map(\.characters).joined() + (characters ?? "")).utf8)
            return String(decoding: added.subtracting((without ?? "").utf8).sorted(), as: UTF8.self)
        }

        func validate() throws {
            guard !alphabet.isEmpty || characters != nil else {
                throw ValidationError("specify the characters with --alphabet or --characters")
            }
            try SecretsCommand.check("<name>") { try SecretRule.validate(name: name) }
            try SecretsCommand.check("the rule") { _ = try SecretRule(length: Int(length), alphabet: chosen) }
        }

        func run() async throws {
            let stored = try await owner.use {
                try await $0.putSecretRule(name, length: length, alphabet: chosen, in: owner.scope)
            }
            let row = SecretRuleRow(stored)
            try owner.federation.output.item(
                row, text: "the rule \(row.name) makes \(row.length) characters (\(row.bits) bits) of \(row.alphabet)")
        }
    }

    struct ListRules: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the built-in rules, and those of a tenant.")

        @OptionGroup var owner: RuleOwner

        func run() async throws {
            let rules = try await owner.use { try await $0.secretRules(in: owner.scope) }
            try owner.federation.output.list(rules.map { SecretRuleRow($0) }, SecretRuleRow.columns)
        }
    }

    struct RemoveRule: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Removes a rule. Schedules that began with it go on.")

        @OptionGroup var owner: RuleOwner

        @Argument(help: ArgumentHelp("The name of the rule.", valueName: "name"))
        var name: String

        func validate() throws { try SecretsCommand.check("<name>") { try SecretRule.validate(name: name) } }

        func run() async throws {
            try await owner.use { try await $0.removeSecretRule(name, in: owner.scope) }
            try owner.federation.output.item(["name": name], text: "\(owner.scope) has no rule \(name) any more")
        }
    }
}
