import Administration
import ArgumentParser
import AuditExport
import AuditFormats
import ClientAPI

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

        func makeEventView() -> EventView? { events ? EventView(format: format, conditions: conditions) : nil }

        func explainEmptyResult() throws { try conditions.explainEmptyResult(in: scope.placement) }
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
            try await selection.scope.federation.use { client in
                let sources = try await selection.scope.sources(notingGaps: true, by: client)
                let console = ConsoleDestination(format: selection.format)
                let view = selection.makeEventView()
                let destination: any AuditDestination = if let view { view } else { console }
                var follower = AuditFollower(
                    logs: client, request: selection.conditions.request, destination: destination)
                var latest: [ExportedRecord] = []
                var isEmpty = true
                var failures = SourceFailures()
                for source in sources {
                    var found: [ExportedRecord] = []
                    try await failures.attempt(source) {
                        follower.cursor[source] = try await source.read(backwards, notingGaps: true, by: client) {
                            found += selection.events ? $0.filter(selection.conditions.isEvent) : $0
                            return found.count < recordsPerLog
                        }
                    }
                    isEmpty = isEmpty && found.isEmpty
                    if let view { try view.collect(found) } else { latest += found.prefix(lines).reversed() }
                }
                try view?.printLatest(lines)
                try console.deliver(latest.sorted { $0.record.time < $1.record.time }.suffix(lines))
                if !follow { try failures.finish() }
                if isEmpty { try selection.explainEmptyResult() }
                guard follow else { return }
                follower.beginsAtEnd = true
                defer { try? view?.printRest() }
                try await follower.follow(sources, of: selection.scope.placement, at: selection.scope.nodes)
            }
        }

        /// A log has up to two records of one event.
        private var recordsPerLog: Int { selection.events ? 2 * lines : lines }

        private var backwards: AuditSource.Request {
            var request = selection.conditions.request
            request.newestFirst = true
            // Whole pages have the records that a log holds out of order, and those that are filtered here.
            let wantsWholePages = selection.events || selection.conditions.hasAlternatives
            request.limit = wantsWholePages ? 0 : UInt32(lines)
            return request
        }
    }

    struct Search: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "search",
            abstract: "Shows all records that match the conditions, node by node, or with --events in order of time.")

        @OptionGroup var selection: Selection

        func run() async throws {
            try await selection.scope.federation.use { client in
                let console = ConsoleDestination(format: selection.format)
                let view = selection.makeEventView()
                let destination = Observer { records in
                    if let view { try view.collect(records) } else { try console.deliver(records) }
                }
                var follower = AuditFollower(
                    logs: client, request: selection.conditions.request, destination: destination)
                follower.notesGaps = true
                let sources = try await selection.scope.sources(notingGaps: true, by: client)
                let failures = try await follower.catchUp(with: sources)
                try view?.printAll()
                try failures.finish()
                if destination.isEmpty { try selection.explainEmptyResult() }
            }
        }
    }

    /// Hands records on, and notes whether there were any.
    private final class Observer: AuditDestination {
        private(set) var isEmpty = true
        private let receive: ([ExportedRecord]) throws -> Void

        init(_ receive: @escaping ([ExportedRecord]) throws -> Void) { self.receive = receive }

        func deliver(_ records: [ExportedRecord]) throws {
            isEmpty = isEmpty && records.isEmpty
            try receive(records)
        }
    }
}
