import Administration
import ArgumentParser
import ClientAPI
import TopologyJobs

/// `claviger node`
struct NodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node", abstract: "Adds, removes, drains and readmits nodes.",
        subcommands: [Add.self, Join.self, Remove.self, Replace.self, Drain.self, Rejoin.self])

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Moves a node's replicas and its vote to other nodes, has the node wipe its keys, and removes it."
        )

        @OptionGroup var removal: RemovalOptions

        func run() async throws { try await removal.run(successor: "") }
    }

    struct Replace: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace", abstract: "Removes a node, and moves everything that it holds to one other node.")

        @OptionGroup var removal: RemovalOptions

        @Option(name: .customLong("with"), help: ArgumentHelp("The node that takes over.", valueName: "name"))
        var successor: String

        func validate() throws {
            guard !successor.isEmpty else { throw ValidationError("--with: the name is empty") }
        }

        func run() async throws { try await removal.run(successor: successor) }
    }

    struct Drain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain", abstract: "Transfers a node's leaderships, and then stops its process cleanly.")

        @OptionGroup var node: NodeOptions

        func run() async throws { try await node.change { try await $0.drainNode(node.name) } }
    }

    struct Rejoin: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rejoin",
            abstract: "Readmits a node that lost its disk, as a new replica under its old name.")

        @OptionGroup var node: NodeOptions

        @Flag(help: "Readmits a fenced node with its disk. The node keeps the replicas that a recovery may need.")
        var keepStores = false

        func run() async throws {
            try await node.change { client in
                guard keepStores else { return try await client.rejoinNode(node.name, keepingStores: false) }
                return try await NodeReturn(of: node.name).run(by: client)
            }
        }
    }
}

/// The node that a command is about.
struct NodeOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The name of the node.", valueName: "name"))
    var name: String

    /// Changes the node if the federation has it, and prints the notes of the answer.
    func change(_ call: (FailoverClient) async throws -> Claviger_V1_ChangeResponse) async throws {
        try await federation.change { client in
            let names = try await client.describeFederation().nodes.map(\.name)
            guard names.contains(name) else {
                throw CommandFailure("there is no node '\(name)'; the nodes are \(names.joined(separator: ", "))")
            }
            return try await call(client)
        }
    }
}

/// The node that leaves.
struct RemovalOptions: ParsableArguments {
    @OptionGroup var node: NodeOptions
    @OptionGroup var change: ChangeOptions

    @Flag(help: "Shows the steps and changes nothing.")
    var dryRun = false

    func run(successor: String) async throws {
        try await node.federation.reconfigure { client in
            let removal = try await NodeRemoval(
                of: node.name, successor: successor, abandoning: change.abandon, by: client)
            let output = node.federation.output
            guard !dryRun else { return try removal.plan.show(on: output) }
            let result = try await removal.run(within: change.wait, progress: output.narrate)
            try result.showOutcome(of: removal.plan, on: output)
            try output.narrate("remove node \(node.name) from the topology file")
            await client.remainders(afterRemovingNodes: true, abandoning: change.abandon).warn()
        }
    }
}
