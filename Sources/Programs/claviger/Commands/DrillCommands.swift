import ArgumentParser
import ClientAPI
import Files
import Glibc
import ProgramSupport
import Topology
import Verification

/// `claviger drill`
struct DrillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill", abstract: "Simulates a failure in a running federation, and measures what callers see.",
        subcommands: [RegionLoss.self, RestoreDrill.self])

    struct RegionLoss: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "region-loss", abstract: "Temporarily takes all nodes of a region out of service.",
            discussion: """
                The nodes transfer their leaderships and refuse calls for keys, but they continue to replicate. They \
                return to service automatically after --hold, even if this command or its machine fails. Ctrl-C \
                returns them to service immediately.

                The command exits with 1 if a limit was exceeded, an acknowledged write was lost, or a node did not \
                leave service or return to it.
                """)

        @OptionGroup var federation: FederationOptions

        @Option(help: ArgumentHelp("The region to take out of service.", valueName: "name"))
        var region: String

        @Option(
            help: "How long the region's nodes are out of service, from 1s to 30m. (default: 30s)",
            transform: DurationArgument.parse)
        var hold = DurationArgument(.seconds(30))

        @Option(
            help: "How long probes run before and after the outage. (default: 5s)", transform: DurationArgument.parse)
        var around = DurationArgument(.seconds(5))

        @Option(
            help: "The longest allowed time without an acknowledged write. (default: 10s)",
            transform: DurationArgument.parse)
        var writesBack = DurationArgument(.seconds(10))

        @Option(
            help: "The longest allowed time without an answered crypto call, from any region. (default: 5s)",
            transform: DurationArgument.parse)
        var cryptoGap = DurationArgument(.seconds(5))

        @Option(help: ArgumentHelp("A file to which the results are written as Prometheus text.", valueName: "file"))
        var metrics: String?

        @Flag(help: "Runs the drill even if a placement may be left without a majority of healthy nodes.")
        var force = false

        func validate() throws {
            guard !federation.only else {
                throw ValidationError("--only is not supported here, because a drill requires all nodes of the region")
            }
            guard !region.isEmpty else { throw ValidationError("--region: a name is required") }
            guard hold.duration >= .seconds(1), hold.duration <= .seconds(1800) else {
                throw ValidationError("--hold: \(hold) is not in the range 1s to 30m")
            }
            guard around.duration >= .seconds(1), around.duration <= .seconds(600) else {
                throw ValidationError("--around: \(around) is not in the range 1s to 10m")
            }
            for (name, bound) in [("--writes-back", writesBack), ("--crypto-gap", cryptoGap)]
            where bound.duration <= .zero { throw ValidationError("\(name): the limit must be greater than zero") }
        }

        func run() async throws {
            let outcome = try await federation.use { client in
                let plan = try await plan(client)
                guard force || plan.objections.isEmpty else {
                    let objections = plan.objections.joined(separator: "; ")
                    throw CommandFailure("the drill is refused: \(objections); use --force to run it anyway")
                }
                for objection in plan.objections { Console.complain("claviger: \(objection)") }
                let settings = RegionLossDrill.Settings(
                    hold: hold.duration, around: around.duration, bounds: (writesBack.duration, cryptoGap.duration))
                let drill = try await RegionLossDrill.prepare(plan, settings, control: client) {
                    try await federation.client(preferredRegions: $0)
                }
                return try await drill.run()
            }
            if let metrics {
                try PrivateFile.write(DrillMetrics.text(outcome), to: metrics, mode: 0o644, replacing: true)
            }
            try federation.output.item(outcome, text: outcome.text)
            guard outcome.isGood else { throw ExitCode(1) }
        }

        private func plan(_ client: FailoverClient) async throws -> DrillPlan {
            let survey = try await FederationSurvey.take(client)
            let status = FederationStatus(survey)
            return try DrillPlan(
                region: region,
                nodes: status.nodes.map { node in
                    // A degraded node can be told to leave; where it stays, nothing may depend on it.
                    let isFit = node.health == .good || node.health == .degraded && node.region == region
                    return DrillPlan.Node(
                        name: node.node, region: node.region, problem: isFit ? nil : "is \(node.health.rawValue)")
                },
                placements: survey.federation.placements.map { .init(name: $0.name, holders: $0.holders) })
        }
    }
}

// MARK: - Arguments and results

/// A duration as a person types it: `250ms`, `10s`, `5m`.
struct DurationArgument: CustomStringConvertible {
    let duration: Duration

    init(_ duration: Duration) { self.duration = duration }

    static func parse(_ text: String) throws -> DurationArgument {
        DurationArgument(.milliseconds(try DurationParser.milliseconds(text)))
    }

    var description: String { DurationText.describe(duration) }
}

extension DrillOutcome {
    /// For a person: a line for each probe, what was written and read back, and the verdict.
    fileprivate var text: String {
        let table = Output.table(Self.columns, of: rows)
        let writes = written.map { written in
            let found = written.isVerified ? "\(written.lost) lost" : "which could not be verified"
            return "\(written.placement): \(written.acknowledged) acknowledged writes, \(found)"
        }
        let verdict = isGood ? "PASS" : "FAIL"
        let nodes = isolated.joined(separator: ", ")
        return
            ([table, ""] + writes + problems + ["\(verdict): loss of \(region) (\(nodes) out of service)"])
            .joined(separator: "\n")
    }

    private static let columns: [Column<Row>] = [
        Column("placement") { $0.placement }, Column("probe") { $0.kind.rawValue },
        Column("clients in") { $0.clients.isEmpty ? "-" : $0.clients }, Column("calls") { "\($0.calls)" },
        Column("failed") { $0.failed == 0 ? "0" : "\($0.failed) (\(codes($0)))" },
        Column("longest gap") { "\($0.longestGap) s" }, Column("bound") { "\($0.bound) s" },
        Column("met") { $0.isMet ? "yes" : "NO" },
    ]

    private static func codes(_ row: Row) -> String {
        row.failures.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }
}
