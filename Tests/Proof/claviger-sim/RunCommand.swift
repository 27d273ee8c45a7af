import ArgumentParser
import ProgramSupport
import Simulation

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Simulate federations under faults, one per seed, and check every step.",
        discussion: """
            Exits with 1 when an invariant did not hold; seed, step and the commands that show and shrink the failure \
            are printed.
            """)

    @Option(help: "How many seeds.") var seeds: Int = 100
    @Option(help: "The first seed.") var first: UInt64 = 1

    @Option(help: "How many seeds run at a time, each on a thread of its own; what is printed does not depend on it.")
    var jobs = 1

    @OptionGroup(title: "Instead of the seeds' choices") var changes: PlanOptions

    @Option(help: "What this program was built from; printed with a failure.") var commit: String?
    @Flag(help: "Print a line per seed: its trace's hash, its steps, and its plan.") var verbose = false
    @Flag(help: "End with the first seed that fails.") var untilFailure = false

    @Option(help: ArgumentHelp("Also write how many seeds ran, and which failed, to this file.", valueName: "file"))
    var json: String?

    private struct Summary: Encodable {
        struct Failure: Encodable {
            var seed: UInt64
            var violation: String
        }

        var first: UInt64
        /// How many were played, which leaves out those that the options fit no plan for.
        var seeds: Int
        var failed: [Failure]
    }

    func validate() throws {
        guard seeds > 0, jobs > 0 else { throw ValidationError("--seeds and --jobs must be at least 1") }
        guard first.addingReportingOverflow(UInt64(seeds)).overflow == false else {
            throw ValidationError("--first is too large")
        }
    }

    func run() async throws {
        if seeds == 1 { _ = try changes.plan(of: first) }
        let file = try JSONFile.emptied(at: json)
        var total = SimulationTotals()
        let clock = ContinuousClock()
        let began = clock.now
        var plans = first..<first + UInt64(seeds)
        var failed: [Summary.Failure] = []
        func take(_ result: SimulationResult) throws -> Bool {
            try report(result)
            total.add(result)
            guard let violation = result.violation else { return true }
            failed.append(Summary.Failure(seed: result.plan.seed, violation: violation.description))
            return !untilFailure
        }
        try await SeedPool(jobs: jobs).play(next: { try nextPlan(&plans) }, take: take)
        try file?.write(Summary(first: first, seeds: total.seeds, failed: failed))
        let seconds = (clock.now - began) / .seconds(1)
        for line in total.lines(seconds: seconds, threads: jobs) { try Console.say(line) }
        if total.failures > 0 { throw ExitCode(1) }
    }

    /// The plan of the next seed that has one with these options.
    private func nextPlan(_ seeds: inout Range<UInt64>) throws -> SimulationPlan? {
        while let seed = seeds.popFirst() {
            do {
                return try changes.plan(of: seed)
            } catch let error as ValidationError {
                try Console.say("seed \(seed) left out: \(error)")
            }
        }
        return nil
    }

    private func report(_ result: SimulationResult) throws {
        if verbose { try Console.say(result.line) }
        for line in result.failure(commit: commit) { try Console.say(line) }
    }
}

/// What replaces a seed's own choices.
struct PlanOptions: ParsableArguments {
    @Option(help: "Faults instead of the seed's, with commas between them, or none.", transform: Faults.init(parsing:))
    var faults: Faults?

    @Option(
        name: .customLong("with"), help: "Faults beside the seed's, with commas between them.",
        transform: Faults.init(parsing:))
    var added: Faults?

    @Option(help: "How many clients instead of the seed's number.") var clients: Int?

    @Option(
        help: "Placements that stay, with commas between them.",
        transform: { $0.split(separator: ",", omittingEmptySubsequences: false).map(String.init) })
    var placements: [String]?

    @Option(help: "How many nodes stay, the first ones.") var nodes: Int?
    @Option(help: "Milliseconds with trouble.") var trouble: UInt64?
    @Option(help: "Other draws for the same plan: the seed's own are 0.") var luck: UInt64?

    @Option(
        help: "On what machines keep their state: memory, or rocksdb over disks that forget what was not synced.",
        transform: { name in
            guard let kind = SimulatedStoreKind(rawValue: name) else {
                throw ValidationError("there are memory and rocksdb")
            }
            return kind
        }) var store: SimulatedStoreKind?

    /// The plan of a seed with what replaces parts of it. Throws `ValidationError` where that makes no federation.
    func plan(of seed: UInt64) throws -> SimulationPlan {
        let own = SimulationPlan(seed: seed)
        let chosen = added.map { (faults ?? own.faults).adding($0) } ?? faults
        let changes = PlanChanges(
            faults: chosen, clients: clients, placements: placements, nodes: nodes, trouble: trouble, luck: luck,
            stores: store)
        do {
            return try own.changed(by: changes)
        } catch {
            throw ValidationError(error.description)
        }
    }
}

struct SeedOptions: ParsableArguments {
    @Option(help: "The seed.") var seed: UInt64

    @OptionGroup(title: "Instead of the seed's choices") var changes: PlanOptions

    func plan() throws -> SimulationPlan { try changes.plan(of: seed) }
}
