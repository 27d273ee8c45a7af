import Administration
import ArgumentParser
import ClientAPI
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
        var around = DurationArgument(DrillOrder.defaultAround)

        @Option(
            help: "The RTO: the longest allowed time without an acknowledged write. (default: 10s)",
            transform: DurationArgument.parse)
        var writesBack = DurationArgument(DrillOrder.defaultWritesBack)

        @Option(
            help: "The longest allowed time without an answered crypto call, from any region. (default: 5s)",
            transform: DurationArgument.parse)
        var cryptoGap = DurationArgument(DrillOrder.defaultCryptoGap)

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
                try await report.publish(result, to: federation.output, signedBy: client)
                return result.outcome.isGood
            }
            guard isGood else { throw ExitCode(1) }
        }

        private func drill(_ client: FailoverClient) async throws -> RegionLossDrill {
            var order = DrillOrder(region: region, cloud: cloud, isHard: hard)
            order.hold = hold?.duration
            order.around = around.duration
            order.writesBack = writesBack.duration
            order.cryptoGap = cryptoGap.duration
            order.failedCalls = failedCalls
            order.auditRPO = auditRPO?.duration
            order.isForced = force
            return try await order.prepare(by: client, announce: hard ? Console.complain : Console.progress) {
                try await federation.client(preferredRegions: $0)
            }
        }
    }

    struct End: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "end", abstract: "Ends a hard drill at once, for example after its command was killed.")

        @OptionGroup var federation: FederationOptions

        func run() async throws {
            let end = try await federation.use { try await DrillEnd(atOneNode: federation.only, by: $0) }
            try federation.output.list(
                end.rows, [Column("node") { $0.node.isEmpty ? "-" : $0.node }, Column("state") { $0.state }])
            guard end.hasReachedAll else { throw ExitCode(1) }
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
