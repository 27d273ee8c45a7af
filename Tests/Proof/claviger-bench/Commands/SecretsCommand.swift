import ArgumentParser
import FederationHarness
import FoundationEssentials
import NIOCore
import NIOPosix

/// `claviger-bench secrets`
struct SecretsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secrets",
        abstract: "Writes and reads of KV version 2 at the leader of three nodes: rate, latency, CPU per call.")

    @OptionGroup var federation: FederationOptions
    @OptionGroup var load: LoadOptions
    @OptionGroup var openbao: OpenBaoOptions

    @Option(help: "Connections, each with one call at a time.")
    var connections = 64

    @Option(help: "Secrets that are written and read in turn.")
    var secrets = 1000

    @Option(help: "Bytes of a value.")
    var size = 256

    func validate() throws {
        try ThreeNodes.validate(federation)
        // OpenBao sends a longer answer in chunks, which the generator does not read.
        guard (1...1000).contains(connections), (1...100_000).contains(secrets), (1...1024).contains(size) else {
            throw ValidationError("--connections is from 1 to 1000, --secrets from 1 to 100000, --size from 1 to 1024")
        }
    }

    private struct Results: Encodable {
        let valueBytes: Int
        let secrets: Int
        let openbaoVersion: String?
        let measurements: [Measurement]
        let ratios: [Comparison.Ratios]?
    }

    func run() async throws {
        let started = Date()
        let program = try openbao.program()
        var nodes = ThreeNodes(placements: 1, federation, spreadsLeaders: false)
        nodes.servesHTTP = true
        let bench = try await nodes.open(federation)
        let machine = Machine(directory: bench.directory)
        let (generator, ours) = try await prepare(bench)
        let plan = load.plan(LoadShape(connections, 1))
        var measurements: [Measurement] = []
        var comparisons: [Comparison] = []
        let cluster = try await openbao.start(program, engine: .secrets, isKept: federation.keep)
        if let cluster {
            let theirs = try await SecretWorkloads(cluster.vaultClient(), secrets: secrets, size: size)
            for (own, other) in [(ours.writes, theirs.writes), (ours.reads, theirs.reads)] {
                comparisons.append(
                    try await Comparison(
                        ours: { try await generator.measure(own, plan) },
                        theirs: { try await cluster.measure(other, plan) }))
            }
            measurements = comparisons.flatMap(\.measurements)
        } else {
            for workload in [ours.writes, ours.reads] {
                measurements.append(try await generator.measure(workload, plan))
            }
        }
        await bench.close()
        let results = Results(
            valueBytes: size, secrets: secrets, openbaoVersion: cluster?.version, measurements: measurements,
            ratios: cluster == nil ? nil : comparisons.map(Comparison.Ratios.init))
        let report = Report("secrets", started: started, machine: machine, results)
        try report.emit(federation.output, titles: Measurement.titles, rows: measurements.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "OpenBao"), rows: comparisons.map(\.row))
        for measurement in measurements { try measurement.check() }
    }

    /// Makes a token and the secrets. Like OpenBao's, the load goes to the leader.
    private func prepare(_ bench: BenchFederation) async throws -> (LoadGenerator, SecretWorkloads) {
        let leader = try await bench.node(bench.leader())
        let target = try HTTP1Target(bench.running().node(leader.name), trusting: bench.credentials)
        let user = try await VaultUser(
            "load", placement: bench.placement, tenant: "bench",
            actions: ["createSecret", "updateSecret", "readSecret"], by: bench.client)
        let client = VaultClient(user, at: target, on: MultiThreadedEventLoopGroup.singleton.any())
        let generator = LoadGenerator(
            subject: "claviger-vault", target: .http1(target, healthPath: "/healthz/\(bench.placement)"),
            server: leader.pid.map { [$0] } ?? [], servers: bench.pids)
        let workloads = try await SecretWorkloads(client, secrets: secrets, size: size)
        return (generator, workloads)
    }
}
