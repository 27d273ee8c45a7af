import ArgumentParser
import FoundationEssentials
import NIOCore

/// `claviger-bench fairness`
struct FairnessCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fairness", abstract: "One tenant floods a node while another makes one call at a time.",
        discussion: "Fails if a call fails, or if the quiet tenant's p99 is more than twice what it is alone.")

    @OptionGroup var federation: FederationOptions

    @Option(help: "Connections x calls outstanding on each, of the flood.")
    var shape = LoadShape(64, 1)

    @Option(help: "What the flood calls; a batch has 100 items. The quiet tenant encrypts.")
    var operation = CryptoOperation.encrypt

    @Option(help: "How often the phases alternate.")
    var rounds = 8

    @Option(help: "Seconds of one phase.")
    var seconds = 1.0

    func validate() throws {
        guard (1...1000).contains(rounds), (0.1...600).contains(seconds) else {
            throw ValidationError("--rounds is from 1 to 1000, --seconds from 0.1 to 600")
        }
    }

    /// One caller in one phase, over all rounds.
    private struct Row: Encodable {
        let caller: String
        let beside: String?
        let callsPerSecond: Double
        let p50Microseconds: Double
        let p99Microseconds: Double
        let p999Microseconds: Double
        let errors: [String: Int]
        let rateOverAlone: Double?
        let p99OverAlone: Double?

        init(_ caller: String, beside: String?, _ counts: Tally.Counts, alone: Tally.Counts?, seconds: Double) {
            self.caller = caller
            self.beside = beside
            callsPerSecond = (Double(counts.calls) / seconds).rounded()
            p50Microseconds = counts.microseconds(at: 50)
            p99Microseconds = counts.microseconds(at: 99)
            p999Microseconds = counts.microseconds(at: 99.9)
            errors = counts.errors
            rateOverAlone = alone.map { (Double(counts.calls) / Double(max(1, $0.calls))).rounded(to: 2) }
            p99OverAlone = alone.map { (counts.microseconds(at: 99) / max(1, $0.microseconds(at: 99))).rounded(to: 2) }
        }

        static let titles = ["caller", "beside", "calls/s", "p50 us", "p99", "p99.9", "rate/alone", "p99/alone"]

        var cells: [String] {
            let figures = [callsPerSecond, p50Microseconds, p99Microseconds, p999Microseconds].map { "\(Int($0))" }
            return [caller, beside ?? "-"] + figures + [rateOverAlone, p99OverAlone].map { $0?.description ?? "-" }
        }
    }

    func run() async throws {
        let started = Date()
        let bench = try await BenchFederation.open(federation)
        let machine = Machine(directory: bench.directory)
        let rows = try await measure(bench)
        await bench.close()
        let verdict = Self.judge(rows)
        try Report("fairness", started: started, machine: machine, rows, verdict: verdict)
            .emit(federation.output, titles: Row.titles, rows: rows.map(\.cells))
        try verdict.check()
    }

    private static func judge(_ rows: [Row]) -> Verdict {
        var verdict = Verdict()
        for row in rows {
            if let (error, count) = row.errors.first { verdict.failures.append("\(count) calls failed with \(error)") }
            if row.callsPerSecond == 0 { verdict.failures.append("the \(row.caller) tenant got no answer") }
            if row.caller == "quiet", let ratio = row.p99OverAlone, ratio > 2 {
                let miss = "beside the flood the quiet tenant's p99 is \(ratio) times what it is alone"
                verdict.missedBounds.append(miss)
            }
        }
        return verdict
    }

    private func measure(_ bench: BenchFederation) async throws -> [Row] {
        let generator = bench.generator(for: try await bench.node(bench.leader()))
        let flood = try await caller("flood", operation, shape, of: bench)
        let quiet = try await caller("quiet", .encrypt, LoadShape(1, 1), of: bench)
        let rare = try await caller("rare", .encrypt, LoadShape(1, 1), rate: 10, of: bench)
        let phases = [[quiet], [quiet, flood], [flood], [flood, rare]]
        var totals = phases.map { $0.map { _ in Tally.Counts() } }
        for round in 1...rounds {
            for (index, phase) in phases.enumerated() {
                let counts = try await generator.run(phase.map(\.load)).counts
                for place in phase.indices { totals[index][place].add(counts[place]) }
                let names = phase.map(\.name).joined(separator: " beside ")
                Progress.tell("round \(round), \(names): p99 \(counts[0].microseconds(at: 99)) us")
            }
        }
        let alone = [quiet.name: totals[0][0], flood.name: totals[2][0]]
        return zip(phases, totals).flatMap { phase, counts in
            zip(phase.map(\.name), counts).map { name, counts in
                let other = phase.first { $0.name != name }?.name
                return Row(name, beside: other, counts, alone: alone[name], seconds: seconds * Double(rounds))
            }
        }
    }

    private func caller(
        _ name: String, _ operation: CryptoOperation, _ shape: LoadShape, rate: Double? = nil, of bench: BenchFederation
    ) async throws -> (name: String, load: (any Workload, LoadPlan)) {
        let workloads = try await KeyWorkloads.crypto(bench, tenant: "bench-\(name)", size: 32, batch: 100)
        guard let workload = workloads.first(where: { $0.name == operation.rawValue }) else {
            throw BenchFailure("there is no workload \(operation)")
        }
        let duration = TimeAmount.nanoseconds(Int64(seconds * 1e9))
        let plan = LoadPlan(shape: shape, rate: rate, warmup: .milliseconds(200), duration: duration, threads: 1)
        return (name, (workload, plan))
    }
}
