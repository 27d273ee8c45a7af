import ArgumentParser
import ClientAPI
import FoundationEssentials
import NIOCore
import ProgramSupport

/// `claviger-bench turnover`
struct TurnoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "turnover", abstract: "A steady load, without and with a turnover of epoch and tenant keys.",
        discussion: """
            Fails if a call fails, if a holder does not open an earlier ciphertext, or if the longest call of an \
            operation is more than 100 ms longer with the turnover.
            """)

    @OptionGroup var federation: FederationOptions

    @Option(help: "Keys that are made and used.")
    var keys = 100_000

    @Option(help: "Tenants that they are spread over.")
    var tenants = 1000

    @Option(help: "Encrypts and Decrypts a second, together; latency counts from when a call was due.")
    var rate = 2000.0

    @Option(help: "Writes a second.")
    var writes = 50.0

    @Option(help: "Seconds of load before the turnover, which are not counted.")
    var seconds = 20.0

    func validate() throws {
        guard (1...1_000_000).contains(keys), (1...keys).contains(tenants) else {
            throw ValidationError("--keys is from 1 to 1000000, --tenants from 1 to --keys")
        }
        guard (2...1_000_000).contains(rate), (1...100_000).contains(writes), (1...600).contains(seconds) else {
            throw ValidationError("--rate is from 2 to 1000000, --writes from 1 to 100000, --seconds from 1 to 600")
        }
    }

    private struct Results: Encodable {
        let keys: Int
        let tenants: Int
        var turnoverSeconds = 0.0
        var operations: [Disturbance] = []
        /// Earlier ciphertexts, by holder.
        var opened: [String: Int] = [:]
    }

    func run() async throws {
        let started = Date()
        let bench = try await BenchFederation.open(federation)
        let machine = Machine(directory: bench.directory)
        let results = try await measure(bench)
        await bench.close()
        let verdict = judge(results)
        try Report("turnover", started: started, machine: machine, results, verdict: verdict)
            .emit(
                federation.output, titles: Disturbance.titles(of: "turnover"), rows: results.operations.flatMap(\.rows))
        if federation.output == .table {
            let opened = results.opened.map { "\($1) at \($0)" }.sorted().joined(separator: ", ")
            try Console.say("\n\(keys) keys of \(tenants) tenants turned over in \(results.turnoverSeconds) s")
            try Console.say("earlier ciphertexts opened: \(opened)")
        }
        try verdict.check()
    }

    private func judge(_ results: Results) -> Verdict {
        var verdict = Verdict()
        if let (node, count) = results.opened.first(where: { $1 != keys }) {
            verdict.failures.append("node \(node) does not open \(keys - count) earlier ciphertexts")
        }
        for operation in results.operations { operation.judge(cause: "turnover", into: &verdict) }
        return verdict
    }

    private func measure(_ bench: BenchFederation) async throws -> Results {
        let population = try await KeyPopulation(keys: keys, tenants: tenants, in: bench)
        let generator = bench.generator(for: try await bench.node(bench.leader()))
        var results = Results(keys: keys, tenants: tenants)
        Progress.tell("warming up")
        let plain = try loads(on: population, seconds: seconds)
        _ = try await generator.run(plain)
        Progress.tell("load with a turnover")
        let with = try await generator.run(loads(on: population, seconds: Double(federation.limit))) {
            let duration = try await bench.turnOver()
            results.turnoverSeconds = (duration / .seconds(1)).rounded(to: 1)
        }.counts
        // The longest of more calls is longer by itself, so both phases last equally long.
        Progress.tell("load without a turnover")
        let without = try await generator.run(loads(on: population, seconds: max(1, results.turnoverSeconds))).counts
        results.operations = plain.indices.map {
            Disturbance(name: plain[$0].0.name, without: .init(without[$0]), with: .init(with[$0]))
        }
        // Every holder is asked: one that had no calls answers from the new wraps and not from its cache.
        for node in try await bench.holders() { results.opened[node.name] = try await population.opened(at: node) }
        return results
    }

    private func loads(on population: KeyPopulation, seconds: Double) throws -> [(any Workload, LoadPlan)] {
        func plan(_ rate: Double) -> LoadPlan {
            let duration = TimeAmount.nanoseconds(Int64(seconds * 1e9))
            return LoadPlan(shape: LoadShape(4, 1), rate: rate, warmup: .seconds(2), duration: duration, threads: 1)
        }
        let tags = TagWorkload(keys: population.names, size: 32)
        return try population.workloads().map { ($0, plan(rate / 2)) } + [(tags, plan(writes))]
    }
}
