import ArgumentParser
import FoundationEssentials

/// `claviger-bench growth`
struct GrowthCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "growth",
        abstract: "Creation, rotation, turnover, reports, backup and restore, with few keys and with many.",
        discussion: """
            Starts a federation for each number of keys. Fails if a time grows by a tenth more than the keys, or if a \
            report or a backup adds more than 300 MB to a node or needs that much in the command. --limit is at least \
            a second for each 80 keys.
            """)

    /// By how much a time may grow faster than the number of keys.
    private static let tolerance = 1.1
    private static let memoryLimitMegabytes = 300.0

    @OptionGroup var federation: FederationOptions

    @Option(parsing: .upToNextOption, help: "The smaller and the larger number of keys.")
    var count = [100_000, 1_000_000]

    @Option(help: "Tenants that the keys are spread over.")
    var tenants = 1000

    @Option(help: "The format of the reports: json, text, html or csv.")
    var format = "json"

    @Option(parsing: .upToNextOption, help: "Steps that are left out. Without the backup there is no restore.")
    var without: [GrowthRun.Part] = []

    func validate() throws {
        guard federation.isOwn else { throw ValidationError("it destroys disks, so it takes no --dir or --endpoint") }
        guard count.count == 2, count.allSatisfy({ (1...5_000_000).contains($0) }), count[0] < count[1] else {
            throw ValidationError("--count are two rising numbers from 1 to 5000000")
        }
        guard (1...100_000).contains(tenants) else { throw ValidationError("--tenants is from 1 to 100000") }
        guard ["json", "text", "html", "csv"].contains(format) else {
            throw ValidationError("--format is json, text, html or csv")
        }
    }

    private struct Row: Encodable {
        let step: String
        let few: StepCost
        let many: StepCost
        /// The time with many keys over that with few.
        let ratio: Double
        let isMemoryBounded: Bool

        init(few: GrowthRun.Step, many: GrowthRun.Step) {
            step = few.name
            self.few = few.cost
            self.many = many.cost
            ratio = (many.cost.seconds / max(0.01, few.cost.seconds)).rounded(to: 2)
            isMemoryBounded = many.isMemoryBounded
        }

        var cells: [String] {
            let times: [String] = [step, "\(few.seconds)", "\(many.seconds)", "\(ratio)"]
            let memory: [Double?] = [many.nodeMegabytes, many.commandMegabytes]
            return times + memory.map { megabytes in megabytes.map { String(Int($0)) } ?? "-" }
        }

        /// The largest figure that the limit on memory is about.
        var boundedMegabytes: Double {
            let all: [Double?] = [few.nodeMegabytes, few.commandMegabytes, many.nodeMegabytes, many.commandMegabytes]
            return isMemoryBounded ? all.compactMap { $0 }.max() ?? 0 : 0
        }
    }

    private struct Results: Encodable {
        let keys: [Int]
        let tenants: Int
        let steps: [Row]
    }

    func run() async throws {
        let started = Date()
        let machine = try Machine.probe()
        let few = try await measure(keys: count[0])
        let many = try await measure(keys: count[1])
        let rows = zip(few, many).map { Row(few: $0, many: $1) }
        let titles = ["step", "\(count[0]) keys, s", "\(count[1]) keys, s", "ratio", "node adds, MB", "command, MB"]
        let results = Results(keys: count, tenants: tenants, steps: rows)
        let verdict = Verdict(missedBounds: rows.flatMap { misses(of: $0) })
        try Report("growth", started: started, machine: machine, results, verdict: verdict)
            .emit(federation.output, titles: titles, rows: rows.map(\.cells))
        try verdict.check()
    }

    private func measure(keys: Int) async throws -> [GrowthRun.Step] {
        var options = federation
        options.limit = max(options.limit, (count[0] + count[1]) / 80)
        let bench = try await BenchFederation.open(options)
        var run = try GrowthRun(bench, keys: keys, tenants: tenants)
        try await run.measure(without: without, reportFormat: format)
        await bench.close()
        return run.steps
    }

    private func misses(of row: Row) -> [String] {
        let allowed = (Self.tolerance * Double(count[1]) / Double(count[0])).rounded(to: 2)
        var found: [String] = []
        if row.ratio > allowed { found.append("\(row.step) lasts \(row.ratio) times as long, above \(allowed)") }
        if row.boundedMegabytes > Self.memoryLimitMegabytes {
            found.append("\(row.step) needs \(Int(row.boundedMegabytes)) MB, above \(Int(Self.memoryLimitMegabytes))")
        }
        return found
    }
}
