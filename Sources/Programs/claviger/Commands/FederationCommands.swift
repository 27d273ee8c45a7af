import Administration
import ArgumentParser
import ClientAPI
import Verification

/// `claviger federation`, which releases 0.1 and 0.2 call `claviger cluster`.
/// The commands of `federation policy` are in the file of the other policy commands.
struct FederationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "federation",
        abstract: "Shows the state of the federation, completes upgrades, and manages the federation's own policies.",
        subcommands: [Status.self, Upgrade.self, FederationPolicyCommand.self],
        aliases: ["cluster"])

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Shows the state of all nodes and Raft groups, including nodes that do not answer.")

        @OptionGroup var federation: FederationOptions

        func run() async throws {
            let status = FederationStatus(try await federation.survey())
            let nodes = Output.table(FederationStatus.nodeColumns, of: status.nodes)
            let groups = Output.table(FederationStatus.groupColumns, of: status.groups)
            var parts = [nodes, groups]
            if !status.findings.isEmpty {
                parts.append(Output.table(FederationStatus.findingColumns, of: status.findings))
                parts.append("Run 'claviger doctor' to see what to do.")
            }
            try federation.output.item(status, text: parts.joined(separator: "\n\n"))
        }
    }

    struct Upgrade: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "upgrade",
            abstract: "Completes an upgrade by enabling the highest feature level that all nodes support.",
            discussion: """
                Run this command after every node has been upgraded. Until then, the federation behaves like the older \
                release, and you can downgrade any node. Afterwards, no node can be downgraded.
                """)

        @OptionGroup var federation: FederationOptions

        @Flag(help: "Shows which feature level each node supports, and changes nothing.")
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
            let findings: [Diagnosis.Finding]
        }

        func run() async throws {
            let (answer, findings) = try await federation.use { client in
                let answer = try await client.upgradeCluster(dryRun: dryRun)
                let findings = await NarrowingForbid.findings(atFeatureLevel: answer.formerLevel, by: client)
                return (answer, findings)
            }
            for finding in findings {
                Invocation.notify(
                    [finding.subject, finding.text, finding.advice].compactMap { $0 }.joined(separator: ": "))
            }
            let result = Result(
                formerLevel: answer.formerLevel, featureLevel: answer.featureLevel,
                nodes: answer.nodes.map {
                    Row(node: $0.node, featureLevel: $0.highestFeatureLevel == 0 ? nil : $0.highestFeatureLevel)
                }, applied: !dryRun, findings: findings)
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
                    ? "level \(highest) requires the new release on every node" : "there is no higher level to enable"
                return "feature level \(result.formerLevel) is in force, and \(rest)"
            }
            return dryRun
                ? "feature level \(result.formerLevel) is in force, and level \(result.featureLevel) can be enabled"
                : "feature level \(result.featureLevel) is in force, in place of \(result.formerLevel)"
        }
    }
}
