import Administration
import ArgumentParser
import ClientAPI
import NIOCore
import ProgramSupport
import Verification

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
                try await checkStores(client)
                let response = try await client.rejoinNode(node.name, keepingStores: true)
                try await waitWhileFenced(client)
                return response
            }
        }

        private func checkStores(_ client: FailoverClient) async throws {
            let federation = try await client.describeFederation()
            // An older node would ignore the flag, and give an incarnation that only an empty disk can take.
            guard federation.lineage != 0 else {
                throw CommandFailure(
                    "--keep-stores requires feature level 5: run `claviger federation upgrade`. For that, set the "
                        + "disks of fenced nodes aside and start them with empty ones. Then put those disks back")
            }
            guard let fence = await fence(client) else { return }
            guard NodeFacts.Standing.fenced(fence).mayReturnWithStores else {
                throw CommandFailure(
                    "this disk cannot rejoin the federation (\(fence)): start the node with another disk. "
                        + DiskAdvice.salvageFirst)
            }
        }

        /// A node that runs takes the incarnation within seconds, unless it was given to another of its disks.
        private func waitWhileFenced(_ client: FailoverClient) async throws {
            let end = ContinuousClock.now + .seconds(30)
            while await fence(client) != nil {
                guard .now < end else {
                    throw CommandFailure(
                        "node \(node.name) is still fenced after 30 s: keep its disk, and check that it reaches its "
                            + "peers. If it runs version 0.3 and has had another disk since, run `claviger node rejoin "
                            + "\(node.name)`, and then this command again")
                }
                try await Task.sleep(for: .milliseconds(200))
            }
        }

        /// Why the node is fenced; nil if it is not, or does not answer.
        private func fence(_ client: FailoverClient) async -> String? {
            try? await client.probeStatus(node: node.name, timeout: .seconds(3)).fence.unlessEmpty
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
            var scope: Claviger_V1_TopologyScope?
            func call(dryRun: Bool) async throws -> FederationChange.Answer {
                let answer = try await client.removeNode(
                    node.name, successor: successor, dryRun: dryRun, abandoning: change.abandon, scope: scope)
                if answer.hasScope { scope = answer.scope }
                return answer
            }
            let plan = FederationChange(try await call(dryRun: true))
            let output = node.federation.output
            guard !dryRun else { return try plan.show(on: output) }
            try await plan.carryOut(within: change.wait, on: output) { try await call(dryRun: false) }
            if output.format == .table { try Console.say("remove node \(node.name) from the topology file") }
            await client.remainders(afterRemovingNodes: true, abandoning: change.abandon).warn()
        }
    }
}
