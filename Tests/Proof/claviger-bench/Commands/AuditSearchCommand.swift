import ArgumentParser
import Audit
import ClientAPI
import FederationHarness
import FoundationEssentials
import LocalDeployment
import ProgramSupport
import TestSupport
import Topology

/// `claviger-bench audit`
struct AuditSearchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Measures `claviger audit search` in a long audit log.",
        discussion: """
            Starts three nodes, and gives one of them a log without an index, as after an upgrade. A million records \
            need about 400 MB of disk. Fails if a search prints another number of records than it should, or if its \
            median is above --within.
            """)
    private static let runs = 5

    @OptionGroup var federation: FederationOptions

    @Option(help: "Records that are added to the log.")
    var records = 10_000_000

    @Option(help: "Keys that they are spread over.")
    var keys = 10_000

    @Option(help: "Days that they are spread over.")
    var days = 30

    @Option(help: "Seconds that a search may take.")
    var within = 1.0

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard (1000...100_000_000).contains(records), (1...records).contains(keys), (1...400).contains(days) else {
            throw ValidationError("--records is from 1000 to 100000000, --keys from 1 to --records, --days 1 to 400")
        }
        guard within > 0 else { throw ValidationError("--within is above 0") }
    }

    private struct Search: Encodable {
        let name: String
        let records: Int
        let seconds: Spread

        static let titles = ["search", "records", "median s", "worst s"]

        var cells: [String] { [name, "\(records)", "\(seconds.p50)", "\(seconds.worst)"] }
    }

    private struct Results: Encodable {
        let records: Int
        let logBytes: Int
        let indexBytes: Int
        /// From the node's start until no record waits for the index. The node checks its chain at the same time.
        let indexSeconds: Double
        let searches: [Search]

        static let titles = ["records", "log MB", "index MB", "seconds to index"]

        var cells: [String] {
            ["\(records)", "\(logBytes / 1_000_000)", "\(indexBytes / 1_000_000)", "\(indexSeconds)"]
        }
    }

    func run() async throws {
        let started = Date()
        let bench = try await ThreeNodes(placements: 1, federation, spreadsLeaders: false).open(federation)
        let machine = Machine(directory: bench.directory)
        let results = try await measure(bench)
        await bench.close()
        let verdict = judge(results.searches)
        let report = Report("audit", started: started, machine: machine, results, verdict: verdict)
        try report.emit(federation.output, titles: Search.titles, rows: results.searches.map(\.cells))
        try report.append(federation.output, titles: Results.titles, rows: [results.cells])
        try verdict.check()
    }

    private func judge(_ searches: [Search]) -> Verdict {
        let misses = searches.filter { $0.seconds.p50 > within }.map { slow in
            "the search for \(slow.name) takes \(slow.seconds.p50) s, and may take \(within) s"
        }
        let times = searches.prefix(2).map { "\($0.name) \($0.seconds.p50) s" }
        return Verdict(missedBounds: misses, summary: "in \(records) records, \(times.joined(separator: " and "))")
    }

    private func measure(_ bench: BenchFederation) async throws -> Results {
        let running = try bench.running()
        guard let node = running.topology.nodes.last else { throw BenchFailure("the topology has no node") }
        let directory = "\(running.local.layout.node(node.name).dataPath)/audit"
        let now = Int64(Date().timeIntervalSince1970 * 1000)
        let log = SyntheticLog(count: records, keys: keys, days: days, placement: bench.placement, now: now)
        Progress.tell("writing \(records) records")
        try await running.stop([node.name])
        try await log.append(to: directory, node: node.name, region: node.region)

        Progress.tell("waiting for the index")
        let began = ContinuousClock.now
        try await running.start(node.name)
        let patience = Duration.seconds(federation.limit)
        try await eventually("the index has caught up, for which the disk needs 512 MiB to spare", within: patience) {
            let metrics = LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics")
            return metrics?.contains("\nclaviger_audit_index_backlog_records 0\n") == true
        }
        let indexSeconds = ((ContinuousClock.now - began) / .seconds(1)).rounded(to: 1)
        // A node that serves has long since signed its records, so searches do not share the disk with that.
        try await eventually("a head covers the records", within: patience) {
            let heads = try await bench.client.auditHeads(of: bench.placement, node: node.name)
            let statements = heads.compactMap { HeadStatement(text: String(decoding: $0.statement, as: UTF8.self)) }
            return statements.contains { $0.node == node.name && $0.end.sequence >= Int64(records) }
        }
        let searches = try await measureSearches(in: log, of: bench)
        return Results(
            records: records, logBytes: SyntheticLog.bytes(in: directory, endingIn: ".sqlite"),
            indexBytes: SyntheticLog.bytes(in: directory, endingIn: "-index"), indexSeconds: indexSeconds,
            searches: searches)
    }

    private func measureSearches(in log: SyntheticLog, of bench: BenchFederation) async throws -> [Search] {
        let middle = records / 2
        let since = log.time(of: middle) / SyntheticLog.hour * SyntheticLog.hour
        let hour = since..<since + SyntheticLog.hour
        let inHour = (0..<records).count { hour.contains(log.time(of: $0)) }
        let ofKey = (records - middle % keys + keys - 1) / keys
        let key = ["--tenant", log.tenant(of: middle), "--key", log.key(of: middle)]
        let period = ["--since", Self.text(of: hour.lowerBound), "--until", Self.text(of: hour.upperBound)]
        let cases: [(name: String, arguments: [String], records: Int)] = [
            ("one key", ["search"] + key, ofKey),
            ("one hour", ["search"] + period, inHour),
            ("one request", ["search", "--request-id", log.requestID(of: middle)], 1),
            ("one trace", ["search", "--trace-id", log.traceID(of: middle)], 1),
            ("an unused key", ["search", "--key", "unused"], 0),
            // The console reads in this direction too.
            ("the latest of one key", ["tail", "--lines", "50"] + key, min(50, ofKey)),
        ]
        var searches: [Search] = []
        for (name, arguments, expected) in cases {
            Progress.tell("searching for \(name)")
            var seconds: [Double] = []
            for _ in 0..<Self.runs { seconds.append(try await time(arguments, expecting: expected, in: bench)) }
            searches.append(Search(name: name, records: expected, seconds: Spread(seconds)))
        }
        return searches
    }

    /// The seconds from the command's start to its end. It asks all three holders.
    private func time(_ arguments: [String], expecting count: Int, in bench: BenchFederation) async throws -> Double {
        let program = try FederationPrograms().command
        let line = ["audit"] + arguments + [bench.placement, "--dir", bench.directory]
        let began = ContinuousClock.now
        let end = try await blocking { try runProgram(program, line) }
        let seconds = (ContinuousClock.now - began) / .seconds(1)
        let command = "claviger \(line.joined(separator: " "))"
        guard end.code == 0 else { throw BenchFailure("\(command): \(end)") }
        let printed = end.text.split(separator: "\n").count { $0.contains("  \(SyntheticLog.action)  ") }
        guard printed == count else { throw BenchFailure("\(command) prints \(printed) records, and not \(count)") }
        return seconds.rounded(to: 3)
    }

    private static func text(of milliseconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(milliseconds / 1000)).formatted(.iso8601)
    }
}
