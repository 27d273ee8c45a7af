import Administration
import ArgumentParser
import AuditExport
import NIOCore

/// `claviger audit`.
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Reads, exports, verifies and prunes the audit logs of nodes.",
        subcommands: [
            Tail.self, Search.self, Export.self, Keys.self, Heads.self, Verify.self, Prune.self,
            AuditPolicyCommand.self,
        ])

    struct Export: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "export", abstract: "Writes all records to standard output, a file or a collector.")

        @OptionGroup var scope: AuditScope
        @Option(help: "A jurisdiction that applies to the destination. Repeat the option for each of them.")
        var jurisdiction: [String] = []
        @OptionGroup var target: ExportTarget
        @Option(help: ArgumentHelp("A file that stores which records have been delivered.", valueName: "file"))
        var cursor: String?
        @Flag(help: "Keeps running and exports new records. Requires --cursor.") var follow = false
        @Option(
            help: ArgumentHelp("A file to which the exporter writes its state, as Prometheus text.", valueName: "file"))
        var metrics: String?

        func validate() throws {
            try scope.require()
            guard !jurisdiction.isEmpty else {
                throw ValidationError(
                    "--jurisdiction is required, because records may only go where their placement allows")
            }
            guard !follow || cursor != nil else { throw ValidationError("--follow requires --cursor") }
        }

        func run() async throws {
            var job = ExportJob(of: scope.placement, at: scope.nodes, jurisdictions: jurisdiction) { end, isTracked in
                try target.destination(resuming: end, isTracked: isTracked)
            }
            job.cursorPath = cursor
            job.metricsPath = metrics
            job.follows = follow
            try await job.run(in: scope.federation)
        }
    }

    struct Prune: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "prune", abstract: "Removes old audit files, including the records of every placement in them."
        )

        @OptionGroup var scope: AuditScope
        @Option(
            help: ArgumentHelp("The minimum age of a file's last record, such as 400d, or a date.", valueName: "time"),
            transform: MomentArgument.parsePast)
        var olderThan: MomentArgument

        func validate() throws { try scope.require() }

        func run() async throws {
            // The node reads a whole file before it removes it, so the default is longer than that of other calls.
            let pruner = AuditPruner(olderThan: olderThan, timeout: .seconds(Int64(scope.federation.seconds ?? 300)))
            let (rows, failures) = try await scope.federation.use {
                try await pruner.run(at: try await scope.sources(by: $0), by: $0)
            }
            try scope.federation.output.list(
                rows,
                [
                    Column("node") { $0.node }, Column("files") { "\($0.files)" },
                    Column("records") { "\($0.records)" },
                    Column("through") { $0.through.map { "\($0)" } ?? "-" },
                ])
            try failures.finish()
        }
    }
}
