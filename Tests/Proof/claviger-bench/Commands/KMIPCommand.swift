import ArgumentParser
import ClientAPI
import FederationHarness
import FoundationEssentials
import Identity
import LocalDeployment
import NIOCore
import TestSupport
import Topology
import Transport

/// `claviger-bench kmip`
struct KMIPCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kmip",
        abstract: "Get of AES keys at the KMIP port of the leader of three nodes: rate, latency, CPU per call.")

    @OptionGroup var federation: FederationOptions
    @OptionGroup var load: LoadOptions
    @OptionGroup var pykmip: PyKMIPOptions

    @Option(help: "Connections, each with one call at a time.")
    var connections = 16

    @Option(help: "Keys that are fetched in turn.")
    var keys = 100

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard (1...256).contains(connections), (1...10_000).contains(keys) else {
            throw ValidationError("--connections is from 1 to 256, --keys from 1 to 10000")
        }
    }

    private struct Results: Encodable {
        let keys: Int
        let measurements: [Measurement]
        let ratios: [Comparison.Ratios]?
    }

    func run() async throws {
        let started = Date()
        let program = try pykmip.program()
        var nodes = ThreeNodes(placements: 1, federation, spreadsLeaders: false)
        nodes.servesKMIP = true
        let bench = try await nodes.open(federation)
        let machine = Machine(directory: bench.directory)
        let (generator, ours) = try await prepare(bench)
        let plan = load.plan(LoadShape(connections, 1))
        var comparisons: [Comparison] = []
        let measurements: [Measurement]
        if let program {
            Progress.tell("starting PyKMIP")
            let directory = try TemporaryDirectory(isKept: federation.keep).path
            let server = try await PyKMIPServer(program: program, directory: directory, port: pykmip.pykmipPort)
            let theirs = try await server.workload(keys: keys)
            comparisons.append(
                try await Comparison(
                    ours: { try await generator.measure(ours, plan) },
                    theirs: { try await server.measure(theirs, plan) }))
            measurements = comparisons.flatMap(\.measurements)
        } else {
            measurements = [try await generator.measure(ours, plan)]
        }
        await bench.close()
        let ratios = program == nil ? nil : comparisons.map(Comparison.Ratios.init)
        let results = Results(keys: keys, measurements: measurements, ratios: ratios)
        let report = Report("kmip", started: started, machine: machine, results)
        try report.emit(federation.output, titles: Measurement.titles, rows: measurements.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "PyKMIP"), rows: comparisons.map(\.row))
        for measurement in measurements { try measurement.check() }
    }

    /// Binds the operator, allows it to fetch keys, and makes the keys.
    private func prepare(_ bench: BenchFederation) async throws -> (LoadGenerator, KMIPGetWorkload) {
        let running = try bench.running()
        var binding = Claviger_V1_BindKmipCallerRequest()
        binding.placement = bench.placement
        binding.name = "load"
        binding.tenant = "bench"
        binding.principal = try running.local.layout.identity(named: "admin").summary().identity?.uri ?? ""
        binding.releasable = true
        binding.jurisdictions = ["EU"]
        try await retrying("the binding is not taken") { _ = try await bench.client.bindKMIPCaller(binding) }
        let statement = "{id: kmip, effect: allow, principals: ['\(binding.principal)'], actions: [releaseKey]}"
        _ = try await bench.client.putPolicy(
            placement: bench.placement, name: "kmip", document: "statements: [\(statement)]", timeout: .seconds(10))
        let leader = try await bench.node(bench.leader())
        let target = KMIPTarget(
            address: try running.local.kmipAddress(of: running.node(leader.name), for: bench.placement),
            tls: try TLSContext(client: bench.credentials, protocols: []))
        let generator = LoadGenerator(
            subject: "claviger-kmip", target: .kmip(target), server: leader.pid.map { [$0] } ?? [], servers: bench.pids)
        let workload = try await KMIPGetWorkload(at: target, keys: keys)
        return (generator, workload)
    }
}
