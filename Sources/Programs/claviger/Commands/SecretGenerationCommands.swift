import Administration
import ArgumentParser
import ClientAPI
import KeyModel

extension SecretsCommand {
    /// Reports what the model refuses as a mistake on the command line.
    static func check(_ option: String, _ validate: () throws -> Void) throws {
        do {
            try validate()
        } catch let error as KMSError {
            throw ValidationError("\(option): \(error.message)")
        }
    }

    struct Generate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "generate", abstract: "Adds a version with a random value, which a node makes.",
            discussion: """
                The other fields of the current version stay. The value is not printed: read it with \
                `claviger secret get`.

                Examples:
                  claviger secret generate eu/acme/secret/shop/db
                  claviger secret generate eu/acme/secret/shop/sessions --field key --rule hex --every 30d
                """)

        @OptionGroup var secret: Subject

        @Option(help: ArgumentHelp("The rule for the value: default, hex, or one of the tenant's.", valueName: "name"))
        var rule = SecretRule.defaultName

        @Option(help: ArgumentHelp("The field that gets the value.", valueName: "field"))
        var field = SecretSchedule.Plan.defaultField

        @Option(
            help: ArgumentHelp(
                "Also adds a version whenever this time has passed. It replaces the secret's schedule.",
                valueName: "duration"),
            transform: PeriodArgument.parse)
        var every: PeriodArgument?

        @Option(
            help: ArgumentHelp("Fails unless this is the current version. With 0 there must be none.", valueName: "n"))
        var cas: UInt64?

        func validate() throws {
            try SecretsCommand.check("--rule") { try SecretRule.validate(name: rule) }
            try SecretsCommand.check("--field") { try SecretSchedule.Plan.validate(field: field) }
            guard let every else { return }
            try SecretsCommand.check("--every") { try SecretSchedule.Plan.validate(period: every.milliseconds) }
        }

        func run() async throws {
            let period = every?.milliseconds
            let version = try await secret.federation.use(needing: "generated secrets") {
                try await $0.generateSecret(secret.name, rule: rule, field: field, period: period, cas: cas)
            }
            let repetition = period.map { ", and gets a new one every \(SecretScheduleRow.text(ofPeriod: $0))" } ?? ""
            try secret.federation.output.item(
                SecretVersionRow(version, of: secret.name),
                text: "\(secret.name) is at version \(version.number)\(repetition)")
        }
    }

    /// `claviger secret schedule`
    struct Schedule: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "schedule", abstract: "Lists and stops the schedules that `secret generate --every` begins.",
            subcommands: [ListSchedules.self, StopSchedule.self])
    }

    struct ListSchedules: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the secrets that get generated versions, and when the next is due.",
            discussion: """
                Example:
                  claviger secret schedule list eu/acme
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(
            help: ArgumentHelp("A placement, placement/tenant, a mount, a folder or a secret.", valueName: "scope"))
        var scope: String

        func run() async throws {
            let found = try await federation.list("schedules", needing: "generated secrets") {
                try await $0.secretSchedules(in: scope)
            }
            try federation.output.list(found.map { SecretScheduleRow($0) }, SecretScheduleRow.columns)
        }
    }

    struct StopSchedule: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "stop", abstract: "Stops the schedule of a secret. Its versions stay.")

        @OptionGroup var secret: Subject

        func run() async throws {
            try await secret.federation.use(needing: "generated secrets") {
                try await $0.stopSecretSchedule(secret.name)
            }
            try secret.federation.output.item(["name": secret.name], text: "\(secret.name) has no schedule any more")
        }
    }
}
