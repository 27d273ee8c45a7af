import ArgumentParser
import ClientAPI

/// `claviger cluster`; what `cluster policy` does is with the other policy commands.
struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Looks at the federation as a whole, completes upgrades, and says who may change it.",
        subcommands: [Status.self, Upgrade.self, ClusterPolicyCommand.self])

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Asks every node for its state and shows nodes and groups; a node that does not answer is shown "
                + "as such.")

        @OptionGroup var federation: FederationOptions

        func run() async throws {
            let status = ClusterStatus(try await federation.survey())
            let nodes = Output.table(ClusterStatus.nodeColumns, of: status.nodes)
            let groups = Output.table(ClusterStatus.groupColumns, of: status.groups)
            var parts = [nodes, groups]
            if !status.findings.isEmpty {
                parts.append(Output.table(ClusterStatus.findingColumns, of: status.findings))
                parts.append("'claviger doctor' says what to do.")
            }
            try federation.output.item(status, text: parts.joined(separator: "\n\n"))
        }
    }

    struct Upgrade: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "upgrade", abstract: "Completes an upgrade: switches on what the programs of all nodes know.",
            discussion: """
                Run it when every node runs the new program. Until then the federation decides as the older programs \
                do, and every node can go back to them; afterwards none can.
                """)

        @OptionGroup var federation: FederationOptions

        @Flag(help: "Only asks the nodes what their programs know.")
        var dryRun = false

        private struct Row: Encodable {
            let node: String
            /// Nil while the node does not answer.
            @Nullable var featureLevel: UInt32?
        }

        private struct Result: Encodable {
            let formerLevel: UInt32
            let featureLevel: UInt32
            let nodes: [Row]
            let applied: Bool
        }

        func run() async throws {
            let answer = try await federation.use { try await $0.upgradeCluster(dryRun: dryRun) }
            let result = Result(
                formerLevel: answer.formerLevel, featureLevel: answer.featureLevel,
                nodes: answer.nodes.map {
                    Row(node: $0.node, featureLevel: $0.highestFeatureLevel == 0 ? nil : $0.highestFeatureLevel)
                }, applied: !dryRun)
            let table = Output.table(
                [Column("node") { $0.node }, Column("knows level") { $0.featureLevel.map { "\($0)" } ?? "no answer" }],
                of: result.nodes)
            try federation.output.item(result, text: "\(table)\n\n\(summary(result))")
        }

        private func summary(_ result: Result) -> String {
            guard result.featureLevel > result.formerLevel else {
                // A node of an older release answers so while others already know a higher level.
                let highest = result.nodes.compactMap(\.featureLevel).max() ?? 0
                let rest =
                    highest > result.formerLevel
                    ? "level \(highest) needs the new program on every node" : "there is nothing more to switch on"
                return "feature level \(result.formerLevel) is in force, and \(rest)"
            }
            return dryRun
                ? "feature level \(result.formerLevel) is in force, \(result.featureLevel) can be switched on"
                : "feature level \(result.featureLevel) is in force, in place of \(result.formerLevel)"
        }
    }
}
