import ArgumentParser
import ClientAPI
import FoundationEssentials

/// The calls that do not change anything, by the names of their workloads.
enum CryptoOperation: String, CaseIterable, ExpressibleByArgument { case encrypt, decrypt, encryptBatch, decryptBatch }

/// The API through which Claviger is called.
enum CryptoProtocol: String, CaseIterable, ExpressibleByArgument {
    case grpc, aws

    var operations: [CryptoOperation] { self == .aws ? [.encrypt, .decrypt] : CryptoOperation.allCases }
    var shapes: [LoadShape] {
        self == .aws ? [LoadShape(64, 1)] : [LoadShape(1, 1), LoadShape(8, 8), LoadShape(64, 1)]
    }
}

/// `claviger-bench crypto`
struct CryptoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "crypto", abstract: "Encrypt and Decrypt at one node: rate, latency, CPU per call.")

    @OptionGroup var federation: FederationOptions
    @OptionGroup var load: LoadOptions
    @OptionGroup var openbao: OpenBaoOptions

    @Option(name: .customLong("protocol"), help: "With aws, measures in turn: the AWS KMS API, gRPC twice, that API.")
    var api = CryptoProtocol.grpc

    @Option(
        parsing: .upToNextOption,
        help: """
            Connections x calls outstanding on each; 1x1 8x8 64x1 if absent, or 64x1 for aws. Batches are measured \
            at 1x1 and 4x1 in a closed loop.
            """)
    var shapes: [LoadShape] = []

    @Option(
        parsing: .upToNextOption, help: "What is measured, with spaces between; all that the protocol has if absent.")
    var operations: [CryptoOperation] = []

    @Option(help: "Items of a batch.")
    var batch = 100

    @Option(help: "Bytes of a plaintext.")
    var size = 32

    @Option(help: "The node; the placement's leader if absent.")
    var node: String?

    @Option(
        help: ArgumentHelp(
            "Starts a second federation with this clavigerd, such as an earlier release's, and measures both in turn.",
            valueName: "path"))
    var againstDaemon: String?

    func validate() throws {
        guard (1...1000).contains(batch), (1...4096).contains(size) else {
            throw ValidationError("--batch is from 1 to 1000, --size from 1 to 4096")
        }
        if againstDaemon != nil, api == .aws || !federation.isOwn || node != nil {
            throw ValidationError("--against-daemon excludes --protocol aws, --dir, --endpoint and --node")
        }
        guard api == .aws else { return }
        guard federation.isOwn else {
            throw ValidationError("--protocol aws makes a credential and a policy, so it excludes --dir and --endpoint")
        }
        guard operations.allSatisfy(api.operations.contains), shapes.allSatisfy({ $0.streams == 1 }) else {
            throw ValidationError("--protocol aws has no batches, and one call at a time on a connection, as in 64x1")
        }
    }

    private struct Results: Encodable {
        let node: String
        let plaintextBytes: Int
        let openbaoVersion: String?
        let measurements: [Measurement]
        let ratios: [Comparison.Ratios]?
        let ratiosOverGRPC: [Comparison.Ratios]?
        let ratiosOverOtherDaemon: [Comparison.Ratios]?
    }

    func run() async throws {
        let started = Date()
        let program = try openbao.program()
        let bench = try await BenchFederation.open(federation)
        let machine = Machine(directory: bench.directory)
        let cluster = try await openbao.start(program, engine: .transit, isKept: federation.keep)
        var transit: [CannedWorkload] = []
        if let cluster { transit = try await TransitWorkloads.crypto(cluster, size: size, batch: batch) }
        let name: String
        if let node { name = node } else { name = try await bench.leader() }
        let asked = try await bench.node(name)
        let grpc = bench.generator(for: asked)
        let aws = api == .aws ? try await AWSWorkloads(bench, at: asked, size: size) : nil
        var other: OtherDaemon?
        if let againstDaemon {
            other = try await OtherDaemon(againstDaemon, beside: federation, size: size, batch: batch)
        }
        var measurements: [Measurement] = []
        var overOther: [Comparison] = []
        var comparisons: [Comparison] = []
        var overGRPC: [Comparison] = []
        for (workload, plan) in try await loads(on: bench) {
            func ours() async throws -> Measurement {
                guard let aws else { return try await grpc.measure(workload, plan) }
                return try await aws.measure(workload.name, plan)
            }
            if api == .aws {
                let comparison = try await Comparison(ours: ours, theirs: { try await grpc.measure(workload, plan) })
                measurements += comparison.measurements
                overGRPC.append(comparison)
            }
            if let other {
                let comparison = try await Comparison(
                    ours: ours, theirs: { try await other.measure(workload.name, plan) })
                measurements += comparison.measurements
                overOther.append(comparison)
            }
            if let cluster, let same = transit.first(where: { $0.name == workload.name }) {
                let comparison = try await Comparison(ours: ours, theirs: { try await cluster.measure(same, plan) })
                measurements += comparison.measurements
                comparisons.append(comparison)
            } else if api == .grpc, other == nil {
                measurements.append(try await ours())
            }
        }
        await other?.federation.client.close()
        await bench.close()
        let results = Results(
            node: name, plaintextBytes: size, openbaoVersion: cluster?.version, measurements: measurements,
            ratios: cluster == nil ? nil : comparisons.map(Comparison.Ratios.init),
            ratiosOverGRPC: api == .aws ? overGRPC.map(Comparison.Ratios.init) : nil,
            ratiosOverOtherDaemon: other == nil ? nil : overOther.map(Comparison.Ratios.init))
        let report = Report("crypto", started: started, machine: machine, results)
        try report.emit(federation.output, titles: Measurement.titles, rows: measurements.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "gRPC"), rows: overGRPC.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "OpenBao"), rows: comparisons.map(\.row))
        try report.append(federation.output, titles: Comparison.titles(over: "the other"), rows: overOther.map(\.row))
        guard cluster != nil || other != nil || api == .aws else { return }
        for measurement in measurements { try measurement.check() }
    }

    private func loads(on bench: BenchFederation) async throws -> [(CannedWorkload, LoadPlan)] {
        let workloads = try await KeyWorkloads.crypto(bench, size: size, batch: batch)
        let operations = operations.isEmpty ? api.operations : operations
        let shapes = shapes.isEmpty ? api.shapes : shapes
        return workloads.filter { operations.map(\.rawValue).contains($0.name) }.flatMap { workload in
            // A batch is a load of its own: many at a time would only queue.
            let shapes = workload.itemsPerCall > 1 && load.rate == nil ? [LoadShape(1, 1), LoadShape(4, 1)] : shapes
            return shapes.map { (workload, load.plan($0)) }
        }
    }
}
