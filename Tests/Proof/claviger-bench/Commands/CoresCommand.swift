import ArgumentParser
import ClientAPI
import FoundationEssentials
import NIOCore

/// `claviger-bench cores`
struct CoresCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cores", abstract: "Encrypts and writes by the cores and threads that three nodes have.",
        discussion: """
            Each setup gets a new federation, twice: in the order given and then backwards. The load generator runs on \
            the cores that no setup uses, or else on those of the nodes. Fails if a call fails.
            """)

    @OptionGroup var federation: FederationOptions
    @OptionGroup var load: LoadOptions

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Cores of all nodes together; with clavigerd's --shard-threads and --event-loops, or without.",
            valueName: "cores[:shards:loops]"))
    var setups = ["1", "2", "2:1:1", "2:2:1", "2:1:2", "2:2:2"].compactMap(NodeSetup.init)

    @Option(help: "Connections x calls outstanding on each.")
    var shape = LoadShape(8, 8)

    @Option(help: "Placements that the writes are spread over; one node leads them all.")
    var placements = 4

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard (1...64).contains(placements) else { throw ValidationError("--placements is from 1 to 64") }
    }

    /// One load in one setup, as the mean of its measurements.
    private struct Row: Encodable {
        let setup: NodeSetup
        let measurements: [Measurement]
        /// Over the same load in the first setup.
        let rateRatio: Double

        init(_ setup: NodeSetup, _ measurements: [Measurement], over first: [Measurement]) {
            (self.setup, self.measurements) = (setup, measurements)
            rateRatio = (Self.mean(measurements, \.callsPerSecond) / Self.mean(first, \.callsPerSecond)).rounded(to: 2)
        }

        static let titles = [
            "operation", "cores", "shard threads", "event loops", "calls/s", "over the first", "p50 us", "p99",
            "all nodes' us/call",
        ]

        var cells: [String] {
            let counts = [setup.cores, setup.shardThreads, setup.eventLoops].map { $0?.description ?? "found" }
            let rates = measurements.map { "\(Int($0.callsPerSecond))" }.joined(separator: ", ")
            let means = [
                Self.mean(measurements, \.latencyMicroseconds.p50), Self.mean(measurements, \.latencyMicroseconds.p99),
                Self.mean(measurements) { $0.allServersMicrosecondsPerCall ?? 0 },
            ]
            return [measurements[0].operation] + counts + [rates, "\(rateRatio)"] + means.map { "\(Int($0))" }
        }

        private static func mean(_ measurements: [Measurement], _ figure: (Measurement) -> Double) -> Double {
            measurements.map(figure).reduce(0, +) / Double(measurements.count)
        }
    }

    private struct Results: Encodable {
        let placements: Int
        let generatorSharesCores: Bool
        let rows: [Row]
    }

    func run() async throws {
        let started = Date()
        let confinement = try CoreConfinement(for: setups)
        Cleanup.arm(limit: federation.limit)
        let machine = try Machine.probe()
        var encrypts = setups.map { _ in [Measurement]() }
        var writes = encrypts
        for index in Array(setups.indices) + setups.indices.reversed() {
            Progress.tell("setup \(setups[index])")
            let (encrypt, write) = try await measure(setups[index], confinement)
            encrypts[index].append(encrypt)
            writes[index].append(write)
        }
        let rows = [encrypts, writes].flatMap { load in zip(setups, load).map { Row($0, $1, over: load[0]) } }
        let results = Results(placements: placements, generatorSharesCores: confinement.spare.isEmpty, rows: rows)
        try Report("cores", started: started, machine: machine, results)
            .emit(federation.output, titles: Row.titles, rows: rows.map(\.cells))
        for measurement in rows.flatMap(\.measurements) { try measurement.check() }
    }

    private func measure(_ setup: NodeSetup, _ confinement: CoreConfinement) async throws -> (Measurement, Measurement)
    {
        var options = federation
        options.daemon = try confinement.launcher(
            of: federation.daemonPath(), setup, in: TemporaryDirectory(isKept: federation.keep))
        try await confinement.confineGenerator(beside: setup)
        let topology = ThreeNodes(placements: placements, options, spreadsLeaders: false)
        let bench = try await topology.open(options)
        let keys = (0..<64).map { "\(topology.placements[$0 % placements])/bench/w\($0)" }
        for key in keys { _ = try await bench.client.createKey(key, timeout: .seconds(10)) }
        let generator = try await bench.generator(for: bench.node(bench.leader()))
        let crypto = try await KeyWorkloads.crypto(bench, size: 32, batch: 1)
        let encrypt = try await generator.measure(crypto[0], load.plan(shape))
        let write = try await generator.measure(TagWorkload(keys: keys, size: 256), load.plan(shape))
        await bench.close()
        guard encrypt.calls > 0, write.calls > 0 else { throw BenchFailure("no call was answered in setup \(setup)") }
        return (encrypt, write)
    }
}
