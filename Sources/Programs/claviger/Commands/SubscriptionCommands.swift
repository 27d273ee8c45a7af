import Administration
import ArgumentParser
import ClientAPI
import ProgramSupport

/// `claviger subscription`
struct SubscriptionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "subscription", abstract: "Keeps copies of the keys that partners have published.",
        discussion: "A copy opens its owner's ciphertexts without a link, until its lease ends. It is no backup.",
        subcommands: [Create.self, List.self, Remove.self])

    private static let feature = PublicationCommand.feature

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Subscribes to a partner's key, and waits a few seconds for its copy.",
            discussion: """
                Example:
                  claviger subscription create dr/shop/orders --partner shop --from eu/acme/orders
                """)

        @OptionGroup var copy: KeyOptions

        @Option(help: ArgumentHelp("The owner, as `claviger partner list` names it.", valueName: "name"))
        var partner: String

        @Option(help: ArgumentHelp("The key's own name at the owner.", valueName: "key"))
        var from: String

        func run() async throws {
            let row = SubscriptionRow(
                try await copy.federation.use(needing: feature) {
                    try await $0.subscribe(copy.name, to: from, of: partner)
                })
            try copy.federation.output.item(row, text: Output.table(SubscriptionRow.columns, of: [row]))
            if let warning = try row.warningAfterCreation() { Console.complain("WARNING: \(warning)") }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists subscriptions, with their leases and the errors of their pulls.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "A placement, or a longer prefix of keys, such as dr/shop.")
        var prefix: String

        func run() async throws {
            let all = try await federation.list("subscriptions", needing: feature) {
                try await $0.subscriptions(in: prefix)
            }
            let rows = all.map(SubscriptionRow.init)
            try federation.output.list(rows, SubscriptionRow.columns)
            for problem in Set(rows.compactMap(\.lastError)).sorted() {
                Console.complain("WARNING: \(TerminalText.line(problem))")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Destroys a copy now, and ends its subscription.",
            discussion: "If the owner is lost, nothing brings the copy back. Re-encrypt its data first.")

        @OptionGroup var copy: KeyOptions

        @Flag(help: "Proceeds even if the copy was used in the last 7 days.")
        var evenIfUsed = false

        @Flag(help: "Forgets the subscription without reporting the wipe, for an owner that is gone.")
        var withoutReport = false

        func run() async throws {
            // The copy gives up its name, so the question is about its tenant.
            try await copy.federation.withdraw(.caching, of: FederationOptions.tenant(of: copy.name), needing: feature)
            {
                try await $0.removeSubscription(copy.name, evenIfUsed: evenIfUsed, withoutReport: withoutReport)
            }
            let report = withoutReport ? "" : "\nIt stays in the list until its owner has recorded the wipe."
            try copy.federation.output.item(
                ["removed": copy.name],
                text: "the subscription \(copy.name) is removed, and any copy is destroyed" + report)
        }
    }
}
