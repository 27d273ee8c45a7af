import Administration
import ArgumentParser
import TopologyJobs

/// `claviger leadership`
struct LeadershipCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leadership", abstract: "Transfers the leadership of Raft groups.", subcommands: [Transfer.self])

    struct Transfer: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "transfer",
            abstract: "Asks the leader of a group to transfer its leadership, and waits until the transfer is complete."
        )

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("A placement, 'directory', or the number of a group.", valueName: "group"))
        var group: String

        @Option(
            help: ArgumentHelp("The node that should lead. By default, the current leader chooses.", valueName: "node"))
        var to: String?

        func run() async throws {
            try await federation.change { client in
                let transfer = try LeadershipTransfer(of: group, to: to, in: await FederationSurvey.take(client))
                return try await transfer.carryOut(by: client)
            }
        }
    }
}
