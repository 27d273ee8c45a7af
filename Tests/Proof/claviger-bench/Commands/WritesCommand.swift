import ArgumentParser
import FoundationEssentials
import TestSupport

/// `claviger-bench writes`
struct WritesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "writes",
        abstract: "Replicated, synced writes at a placement's leader; with --against-etcd the same shape against etcd.")

    @OptionGroup var federation: FederationOptions
    @OptionGroup var load: LoadOptions

    @Option(parsing: .upToNextOption, help: "Connections x calls outstanding on each.")
    var shapes = [LoadShape(1, 1), LoadShape(8, 1), LoadShape(8, 8)]

    @Option(help: "How many keys are written in turn.")
    var keys = 64

    @Option(help: "Bytes of a value.")
    var size = 256

    @Flag(help: "Measures createKey as well.")
    var create = false

    @Flag(help: "Starts three members of etcd and measures in turn: Claviger, etcd, etcd, Claviger.")
    var againstEtcd = false

    @Flag(help: "Measures etcd alone.")
    var onlyEtcd = false

    @Flag(help: "etcd has mutual TLS for clients and peers, as kubeadm sets it up.")
    var etcdTls = false

    @OptionGroup var etcd: EtcdOptions

    func validate() throws {
        guard (1...10_000).contains(keys), (16...256).contains(size) else {
            throw ValidationError("--keys is from 1 to 10000, --size from 16 to 256")
        }
        if etcdTls, !againstEtcd, !onlyEtcd { throw ValidationError("--etcd-tls needs --against-etcd or --only-etcd") }
    }

    /// Claviger's figures over etcd's, each the mean of two measurements.
    private struct Ratio: Encodable {
        let shape: String
        let claviger: [Double]
        let etcd: [Double]
        let rateRatio: Double
        let p50Ratio: Double
        let p99Ratio: Double
        let cpuPerWriteRatio: Double?

        init(_ comparison: Comparison) {
            shape = comparison.ours[0].shape
            claviger = comparison.ours.map(\.callsPerSecond)
            etcd = comparison.theirs.map(\.callsPerSecond)
            rateRatio = comparison.ratio(\.callsPerSecond) ?? 0
            p50Ratio = comparison.ratio(\.latencyMicroseconds.p50) ?? 0
            p99Ratio = comparison.ratio(\.latencyMicroseconds.p99) ?? 0
            cpuPerWriteRatio = comparison.ratio(\.allServersMicrosecondsPerCall)
        }
    }

    private struct Results: Encodable {
        let leader: String?
        let valueBytes: Int
        let etcdVersion: String?
        let etcdHasTLS: Bool?
        let measurements: [Measurement]
        let ratios: [Ratio]
    }

    func run() async throws {
        let started = Date()
        if againstEtcd || onlyEtcd { try etcd.check() }
        if onlyEtcd { return try await runEtcd(started) }
        let bench = try await BenchFederation.open(federation)
        let machine = Machine(directory: bench.directory)
        let leader = try await bench.leader()
        let ours = try await bench.generator(for: bench.node(leader))
        let tags = try await TagWorkload(bench, keys: keys, size: size)
        var results: [Measurement] = []
        var comparisons: [Comparison] = []
        var version: String?
        if againstEtcd {
            let cluster = try await etcd.start(in: TemporaryDirectory(isKept: federation.keep), hasTLS: etcdTls)
            version = cluster.version
            let theirs = try await cluster.generator()
            let puts = EtcdPutWorkload(keys: keys, size: size)
            for plan in shapes.map(load.plan) {
                comparisons.append(
                    try await Comparison(
                        ours: { try await ours.measure(tags, plan) }, theirs: { try await theirs.measure(puts, plan) }))
            }
            results = comparisons.flatMap(\.measurements)
        } else {
            for shape in shapes { results.append(try await ours.measure(tags, load.plan(shape))) }
        }
        if create {
            for shape in shapes { results.append(try await ours.measure(CreateWorkload(bench), load.plan(shape))) }
        }
        await bench.close()
        try emit(results, comparisons, leader: leader, etcdVersion: version, started, machine)
    }

    private func runEtcd(_ started: Date) async throws {
        Cleanup.arm(limit: federation.limit)
        let directory = try TemporaryDirectory(isKept: federation.keep)
        let machine = Machine(directory: directory.path)
        let cluster = try await etcd.start(in: directory, hasTLS: etcdTls)
        let generator = try await cluster.generator()
        var results: [Measurement] = []
        for shape in shapes {
            results.append(try await generator.measure(EtcdPutWorkload(keys: keys, size: size), load.plan(shape)))
        }
        try await blocking { Cleanup.run() }
        try emit(results, [], leader: nil, etcdVersion: cluster.version, started, machine)
    }

    private func emit(
        _ measurements: [Measurement], _ comparisons: [Comparison], leader: String?, etcdVersion: String?,
        _ started: Date, _ machine: Machine
    ) throws {
        let results = Results(
            leader: leader, valueBytes: size, etcdVersion: etcdVersion, etcdHasTLS: etcdVersion == nil ? nil : etcdTls,
            measurements: measurements, ratios: comparisons.map(Ratio.init))
        let report = Report("writes", started: started, machine: machine, results)
        try report.emit(federation.output, titles: Measurement.titles, rows: measurements.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "etcd"), rows: comparisons.map(\.row))
    }
}
