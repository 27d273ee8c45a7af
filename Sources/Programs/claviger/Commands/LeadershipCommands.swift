import Administration
import ArgumentParser
import ClientAPI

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
                let survey = try await FederationSurvey.take(client)
                if let to, !survey.federation.nodes.contains(where: { $0.name == to }) {
                    throw CommandFailure("there is no node '\(to)'")
                }
                let number = try number(in: survey)
                let leader = survey.leader(ofGroup: number)
                guard !leader.isEmpty else { throw CommandFailure("group \(number) has no known leader") }
                let transfer = LeadershipTransfer(group: number, leader: leader, successor: to)
                return try await transfer.carryOut(by: client)
            }
        }

        private func number(in survey: FederationSurvey) throws -> UInt64 {
            if let placement = survey.placement(named: group) { return placement.group }
            if group == "directory" { return FederationSurvey.directoryGroup }
            if let number = UInt64(group), number > 0 { return number }
            throw CommandFailure("'\(group)' is neither a placement nor the number of a group")
        }
    }
}
