import ArgumentParser
import ClientAPI
import Compliance
import Files
import KeyModel
import ProgramSupport
import Topology
import Verification

/// `claviger drill`
struct DrillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill", abstract: "Simulates a failure in a running federation, and measures what callers see.",
        subcommands: [RegionLoss.self, End.self, RestoreDrill.self])

    struct RegionLoss: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "region-loss",
            abstract: "Temporarily takes all nodes of a region or a cloud out of service.",
            discussion: """
                The nodes transfer their leaderships and refuse calls for keys, but they continue to replicate. With \
                --hard they fall silent instead, as in a real loss, and the result is a signed report.

                The nodes return to service automatically after --hold, even if this command or its machine fails. \
                Ctrl-C returns them to service immediately.

                The command exits with 1 if a limit was exceeded, an acknowledged write was lost, or a node did not \
                leave service or return to it.
                """)

        private static let defaultHold = Duration.seconds(30)
        /// The longest silence that any node accepts.
        private static let longestSilence = Duration.seconds(3600)

        @OptionGroup var federation: FederationOptions

        @Option(help: ArgumentHelp("The region to take out of service.", valueName: "name"))
        var region: String?

        @Option(help: ArgumentHelp("The cloud whose regions are all taken out of service.", valueName: "name"))
        var cloud: String?

        @Flag(help: "Makes the nodes fall silent at once towards peers and callers, for at most maxStaleness.")
        var hard = false

        @Option(
            help: ArgumentHelp(
                "How long the nodes are out of service, from 1s to 30m. With --hard it is at most maxStaleness. "
                    + "(default: 30s)"),
            transform: DurationArgument.parse)
        var hold: DurationArgument?

        @Option(
            help: "How long probes run before and after the outage. (default: 5s)", transform: DurationArgument.parse)
        var around = DurationArgument(.seconds(5))

        @Option(
            help: "The RTO: the longest allowed time without an acknowledged write. (default: 10s)",
            transform: DurationArgument.parse)
        var writesBack = DurationArgument(.seconds(10))

        @Option(
            help: "The longest allowed time without an answered crypto call, from any region. (default: 5s)",
            transform: DurationArgument.parse)
        var cryptoGap = DurationArgument(.seconds(5))

        @Option(
            help: ArgumentHelp(
                "How many crypto calls from the remaining regions may fail. (default: 0 with --hard, otherwise any)",
                valueName: "count"))
        var failedCalls: UInt32?

        @Option(
            name: .customLong("audit-rpo"),
            help: ArgumentHelp(
                "The greatest allowed age of an audit record that is not exported. It requires --hard. With this "
                    + "option, a missing exporter fails the drill too. (default: 1s)", valueName: "time"),
            transform: DurationArgument.parse)
        var auditRPO: DurationArgument?

        @OptionGroup var report: DrillReportOptions

        @Flag(help: "Runs a soft drill even if a placement may be left without a majority of healthy nodes.")
        var force = false

        func validate() throws {
            guard !federation.only else {
                throw ValidationError("--only is not supported here, because a drill requires all nodes of the region")
            }
            guard (region == nil) != (cloud == nil) else {
                throw ValidationError("exactly one of --region and --cloud is required")
            }
            guard region != "" else { throw ValidationError("--region: a name is required") }
            guard cloud != "" else { throw ValidationError("--cloud: a name is required") }
            guard !hard || !force else {
                throw ValidationError("--force is not allowed with --hard: a hard drill always requires a majority")
            }
            guard hard || auditRPO == nil else { throw ValidationError("--audit-rpo requires --hard") }
            if let hold, hold.duration < .seconds(1) || hold.duration > .seconds(1800) {
                throw ValidationError("--hold: \(hold) is not in the range 1s to 30m")
            }
            guard around.duration >= .seconds(1), around.duration <= .seconds(600) else {
                throw ValidationError("--around: \(around) is not in the range 1s to 10m")
            }
            for (name, bound) in [
                ("--writes-back", writesBack), ("--crypto-gap", cryptoGap), ("--audit-rpo", auditRPO),
            ]
            where bound.map({ $0.duration <= .zero }) == true {
                throw ValidationError("\(name): the limit must be greater than zero")
            }
        }

        func run() async throws {
            try report.checkPlaces()
            let isGood = try await federation.use { client in
                let result = try await drill(client).run()
                if let path = report.metrics {
                    try PrivateFile.write(result.metrics, to: path, mode: 0o644, replacing: true)
                }
                try await report.publish(result, to: federation.output, signedBy: client)
                return result.outcome.isGood
            }
            guard isGood else { throw ExitCode(1) }
        }

        private func drill(_ client: FailoverClient) async throws -> RegionLossDrill {
            let survey = try await FederationSurvey.take(client)
            let plan = try plan(survey)
            guard force || plan.objections.isEmpty else {
                let objections = plan.objections.joined(separator: "; ")
                let advice = hard ? "see 'claviger doctor'" : "use --force to run it anyway"
                throw CommandFailure("the drill is refused: \(objections); \(advice)")
            }
            for objection in plan.objections { Console.complain("claviger: \(objection)") }
            let limit = hard ? try silenceLimit(of: plan, in: survey) : Self.longestSilence
            let length = hold?.duration ?? min(Self.defaultHold, limit)
            let others = survey.federation.nodes.map(\.name).filter { !plan.leaving.contains($0) }
                .compactMap { survey.answer(of: $0)?.status }
            let settings = RegionLossDrill.Settings(
                isHard: hard, hold: length, around: around.duration, objectives: objectives)
            return try await RegionLossDrill(plan, settings, control: client) { log in
                guard hard else { return SoftOutage(of: plan.leaving, for: length, control: client, log: log) }
                return HardOutage(
                    of: plan.leaving, for: length, limit: limit, watching: others, control: client, log: log)
            } connect: {
                try await federation.client(preferredRegions: $0)
            }
        }

        private var objectives: DrillRecord.Objectives {
            let milliseconds = { (time: Duration) in (time / .seconds(1)).milliseconds }
            var objectives = DrillRecord.Objectives()
            objectives.recoveryTime = milliseconds(writesBack.duration)
            objectives.cryptoGap = milliseconds(cryptoGap.duration)
            objectives.failedCalls = failedCalls ?? (hard ? 0 : nil)
            objectives.auditRecoveryPoint = hard ? milliseconds(auditRPO?.duration ?? .seconds(1)) : nil
            objectives.requiresExporter = auditRPO != nil
            return objectives
        }

        private func plan(_ survey: FederationSurvey) throws -> DrillPlan {
            let known = survey.federation
            let clouds = Dictionary(known.regions.map { ($0.name, $0.cloud) }) { first, _ in first }
            let nodes = FederationStatus(survey).nodes.map { node in
                // A degraded node can be told to leave; where it stays, nothing may depend on it.
                let leaves = node.region == region || cloud != nil && clouds[node.region] == cloud
                let isFit = node.health == .good || node.health == .degraded && leaves
                let level = survey.answer(of: node.node)?.status.highestFeatureLevel ?? 0
                let isOld = level < FeatureLevel.guardedEvidence
                let age = hard && isOld ? "runs a version before 0.3, which has no hard drills" : nil
                return DrillPlan.Node(
                    name: node.node, region: node.region, cloud: clouds[node.region] ?? "",
                    problem: isFit ? age : "is \(node.health.rawValue)")
            }
            // A caller who may not see the groups leaves the directory to the nodes' own check.
            let directory = known.groups.first { $0.id == FederationSurvey.directoryGroup }
            return try DrillPlan(
                cloud.map(DrillPlan.Target.cloud) ?? .region(region ?? ""), nodes: nodes,
                placements: known.placements.map { .init(name: $0.name, holders: $0.holders) },
                directoryVoters: hard ? directory?.replicas.filter(\.isVoter).map(\.node) : nil)
        }

        /// The least `maxStaleness` of the placements that lose a holder. Throws if --hold exceeds it.
        private func silenceLimit(of plan: DrillPlan, in survey: FederationSurvey) throws -> Duration {
            let placements = plan.placements.compactMap { survey.placement(named: $0.name) }
            let strictest = placements.min { $0.maximumStalenessMilliseconds < $1.maximumStalenessMilliseconds }
            guard let strictest else { return Self.longestSilence }
            let limit = min(Self.longestSilence, .milliseconds(strictest.maximumStalenessMilliseconds))
            if let hold, hold.duration > limit {
                throw CommandFailure(
                    "the drill is refused: --hold \(hold) exceeds \(DurationArgument(limit)), the maxStaleness of "
                        + "placement \(strictest.name); choose a shorter --hold")
            }
            return limit
        }
    }

    struct End: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "end", abstract: "Ends a hard drill at once, for example after its command was killed.")

        @OptionGroup var federation: FederationOptions

        private struct Row: Encodable {
            let node: String
            let state: String
        }

        func run() async throws {
            let answers = try await federation.use { client in
                // A silent node does not describe the federation, and --only requires no name.
                let nodes = federation.only ? [""] : try await client.describeFederation().nodes.map(\.name)
                return await withTaskGroup(of: (row: Row, isTold: Bool).self) { group in
                    for node in nodes { group.addTask { await Self.end(at: node, client) } }
                    return await group.reduce(into: []) { $0.append($1) }
                }
            }
            try federation.output.list(
                answers.map(\.row).sorted { $0.node < $1.node },
                [Column("node") { $0.node.isEmpty ? "-" : $0.node }, Column("state") { $0.state }])
            guard answers.allSatisfy(\.isTold) else { throw ExitCode(1) }
        }

        private static func end(at node: String, _ client: FailoverClient) async -> (row: Row, isTold: Bool) {
            do {
                let ending = try await client.endSilence(of: node)
                return (Row(node: node, state: ending.isEndedNow ? "silence ended" : "was not silent"), true)
            } catch {
                let isTooOld = error.code == .unsupported
                return (Row(node: node, state: isTooOld ? "was not silent" : "not told: \(error)"), isTooOld)
            }
        }
    }
}

// MARK: - Arguments

/// A duration as a person types it: `250ms`, `10s`, `5m`.
struct DurationArgument: CustomStringConvertible {
    let duration: Duration

    init(_ duration: Duration) { self.duration = duration }

    static func parse(_ text: String) throws -> DurationArgument {
        DurationArgument(.milliseconds(try DurationParser.milliseconds(text)))
    }

    var description: String { DurationText.describe(duration) }
}
