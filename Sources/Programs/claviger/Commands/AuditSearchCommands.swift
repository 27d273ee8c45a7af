import Administration
import ArgumentParser
import AuditExport

/// `claviger audit tail` and `claviger audit search`
extension AuditCommand {
    /// What `tail` and `search` share.
    struct Selection: ParsableArguments {
        @OptionGroup var scope: AuditScope
        @OptionGroup var conditions: AuditConditions

        @Option(
            name: .customLong("format"),
            help: "The output format, with one record per line. The default is text, or json with --output json.")
        var named: AuditFormat?

        @Flag(help: "Prints one line for each event, in order of time, with the nodes that have its record.")
        var events = false

        var format: AuditFormat { named ?? (scope.federation.global.output == .json ? .json : .text) }

        func validate() throws {
            try scope.require()
            try conditions.check(in: scope.placement)
            guard !events || format == .text || format == .json else {
                throw ValidationError(
                    "--events supports only text and json; \(format.rawValue) always has one line for each record")
            }
        }

        var query: RecordQuery {
            RecordQuery(conditions, in: scope.placement, at: scope.nodes, format: format, showsEvents: events)
        }
    }

    struct Tail: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "tail", abstract: "Shows the latest records, in order of time.")

        @OptionGroup var selection: Selection
        @Option(name: [.customShort("n"), .long], help: "The number of records to show.") var lines = 20
        @Flag(name: .shortAndLong, help: "Keeps running and shows new records.") var follow = false

        func validate() throws {
            guard (1...100_000).contains(lines) else { throw ValidationError("--lines must be from 1 to 100000") }
        }

        func run() async throws {
            try await selection.scope.federation.use { try await selection.query.tail(lines, follows: follow, by: $0) }
        }
    }

    struct Search: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "search",
            abstract: "Shows all records that match the conditions, node by node, or with --events in order of time.")

        @OptionGroup var selection: Selection

        func run() async throws {
            try await selection.scope.federation.use { try await selection.query.search(by: $0) }
        }
    }
}
