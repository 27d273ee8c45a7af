import Administration
import ArgumentParser
import KubernetesKeys
import ProgramSupport

/// The commands of `claviger kubernetes` for the records of clusters.
enum ClusterRecordCommands {
    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the key versions that recorded clusters and snapshots need.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "Lists only this cluster.", transform: ClusterName.parse)
        var cluster: String?

        @Option(help: ArgumentHelp("Asks only this placement.", valueName: "name"))
        var placement: String?

        func run() async throws {
            let survey = try await federation.useForClusterRecords {
                try await ClusterRecordSurvey(by: $0, only: placement)
            }
            let rows = survey.records(of: cluster).map(ClusterRecordRow.init)
            try federation.output.list(rows, ClusterRecordRow.columns)
            for warning in rows.flatMap(\.warnings) { Console.complain("WARNING: \(warning)") }
            if let cluster, rows.isEmpty, survey.gaps.isEmpty { Invocation.notify(survey.absence(of: cluster)) }
            guard survey.gaps.isEmpty else {
                throw CommandFailure("the list is not complete: " + survey.gaps.joined(separator: "; "))
            }
        }
    }

    struct Forget: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forget",
            abstract:
                "Removes the records of a cluster or snapshot that is gone, so that its versions can be destroyed.",
            discussion: "A destruction that only these records have held back beyond its deadline happens at once.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "The name under which the cluster or snapshot was recorded.", transform: ClusterName.parse)
        var cluster: String

        @Option(help: ArgumentHelp("Removes only the record on this key.", valueName: "key"))
        var key: String?

        @Flag(help: "Shows what would be forgotten, and changes nothing.")
        var dryRun = false

        func run() async throws {
            let result = try await federation.useForClusterRecords {
                try await ForgottenRecords.forget(cluster, key: key, isDryRun: dryRun, by: $0)
            }
            let table = Output.table(ClusterRecordRow.columns, of: result.forgotten)
            let title = dryRun ? "would forget" : "forgot"
            let text = result.forgotten.isEmpty ? "nothing was forgotten" : "\(title):\n\(table)"
            try federation.output.item(result, text: text)
            for row in result.forgotten {
                for version in row.heldVersions {
                    Console.complain(
                        "WARNING: without this record, the scheduled destruction of version \(version) of \(row.key) "
                            + "goes ahead, unless another record holds it back")
                }
            }
            guard result.failures.isEmpty else {
                let lines = ["records of \(cluster) may remain, so run this command again:"] + result.failures
                throw CommandFailure(lines.joined(separator: "\n  "))
            }
        }
    }
}

/// The records that a floor or a destruction disregards.
struct ClusterOverrides: ParsableArguments {
    @Option(
        name: .customLong("override-cluster"),
        help: ArgumentHelp(
            "Proceeds even if this recorded Kubernetes cluster needs the versions, and so loses its data under them. "
                + "Can be repeated.", valueName: "cluster"), transform: ClusterName.parse)
    var clusters: [String] = []
}
