import ArgumentParser
import ClientAPI

/// `claviger node`
struct NodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node", abstract: "Takes nodes out of service and back.",
        subcommands: [Add.self, Join.self, Drain.self, Rejoin.self])

    struct Drain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain", abstract: "Hands the leaderships of a node over and ends its process in order.")

        @OptionGroup var node: NodeOptions

        func run() async throws { try await node.change { try await $0.drainNode(node.name) } }
    }

    struct Rejoin: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rejoin",
            abstract: "Takes a node back that lost its disk: as a new replica under its old name.")

        @OptionGroup var node: NodeOptions

        func run() async throws { try await node.change { try await $0.rejoinNode(node.name) } }
    }
}

/// The node that a command is about.
struct NodeOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The node.", valueName: "name"))
    var name: String

    /// Changes the node if the federation has it, and prints the notes of the answer.
    func change(_ call: (FailoverClient) async throws -> Claviger_V1_ChangeResponse) async throws {
        try await federation.change { client in
            let names = try await client.describeFederation().nodes.map(\.name)
            guard names.contains(name) else {
                throw CommandFailure("there is no node '\(name)'; there are \(names.joined(separator: ", "))")
            }
            return try await call(client)
        }
    }
}
