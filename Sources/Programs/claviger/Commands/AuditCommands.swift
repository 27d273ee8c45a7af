import Administration
import ArgumentParser
import AuditExport
import AuditFormats
import ClientAPI
import Files
import Glibc
import NIOCore
import ProgramSupport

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
            // The metrics belong to the exporter that has the lock.
            let lockFailure = try cursor.flatMap(Self.lock)
            let asked = AuditSource(node: scope.node ?? "", placement: scope.placement ?? "")
            let state = try ExportMetrics(path: metrics, asked: asked)
            let failures: SourceFailures
            do {
                if let lockFailure { throw lockFailure }
                failures = try await export(reportingTo: state)
            } catch {
                state.noteExit()
                do { try state.write() } catch { Console.complain("claviger: \(error)") }
                throw error
            }
            try state.write()
            try failures.finish()
        }

        private func export(reportingTo state: ExportMetrics) async throws -> SourceFailures {
            var place = try cursor.map(AuditCursor.init(reading:)) ?? AuditCursor()
            return try await scope.federation.use { client in
                let sources = try await scope.sources(by: client)
                state.report(on: sources)
                let isTracked = cursor != nil || metrics != nil
                let destination = try target.destination(resuming: place.file, isTracked: isTracked)
                // A crash in the first delivery must find the file accounted for.
                place.file = destination.end
                if let cursor { try place.write(to: cursor) }
                if target.syslog != nil { Console.complain("claviger: \(ExportTarget.syslogCaveat)") }
                var request = AuditSource.Request()
                request.jurisdictions = jurisdiction
                var follower = AuditFollower(logs: client, request: request, destination: destination)
                follower.cursor = place
                follower.cursorPath = cursor
                follower.metrics = state
                guard follow else { return try await follower.catchUp(with: sources) }
                try await follower.follow(sources, of: scope.placement, at: scope.nodes)
                return SourceFailures()
            }
        }

        /// Until the process ends: two exporters with one cursor would each skip what the other delivered.
        /// Throws if another exporter has the lock, and returns any other failure.
        private static func lock(_ cursor: String) throws -> LocatedError? {
            let file = open(cursor + ".lock", O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
            guard file >= 0 else { return LocatedError(cursor, "cannot be locked: \(SystemError.phrase)") }
            guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
                throw LocatedError(cursor, "another exporter is using this file")
            }
            return nil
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

        private struct Row: Encodable {
            let node: String
            var files = 0
            var records: Int64 = 0
            @Nullable var through: Int64?
        }

        func validate() throws { try scope.require() }

        func run() async throws {
            let cutoff = olderThan.sinceEpoch
            var rows = [Row]()
            var failures = SourceFailures()
            try await scope.federation.use { client in
                for source in try await scope.sources(by: client) where source.node != rows.last?.node {
                    var row = Row(node: source.node, through: nil)
                    try await failures.attempt(source) { try await prune(before: cutoff, into: &row, by: client) }
                    rows.append(row)
                }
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

        /// Has one node remove file after file.
        private func prune(before cutoff: Int64, into row: inout Row, by client: FailoverClient) async throws {
            // The node reads a whole file before it removes it, so the default is longer than that of other calls.
            let timeout = TimeAmount.seconds(Int64(scope.federation.seconds ?? 300))
            while true {
                let answer = try await client.pruneAudit(
                    before: cutoff, olderThan: olderThan.age, continues: row.files > 0, node: row.node,
                    timeout: timeout)
                guard answer.last > row.through ?? 0 else {
                    guard let keptFrom = Timestamp.text(answer.keptFrom) else { return }
                    return Console.complain(
                        "claviger: node \(row.node) keeps the files that end after \(keptFrom): they are within the "
                            + "minimum audit retention of placement \(PrintableText.escaped(answer.keptBy)), and no "
                            + "approval covers them")
                }
                row.files += 1
                row.records &+= answer.last &- answer.first &+ 1
                row.through = answer.last
            }
        }
    }
}
