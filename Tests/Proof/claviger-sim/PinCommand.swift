import ArgumentParser
import ProgramSupport
import Simulation

struct PinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pin",
        abstract: "Find new seeds for the situations that their pinned seeds no longer bring about.",
        discussion: """
            Plays every pinned seed, searches replacements, and writes them into the file. A seed that violates an \
            invariant is printed and never replaced. Exits with 1 when an invariant did not hold, or when a situation \
            was not found.
            """)

    @Option(help: "The file with the situations.") var file = PinnedSituations.path
    @Option(help: "Names of situations, with commas between them; all unless given.") var only: String?
    @Option(help: "The first seed of each search.") var first: UInt64 = 1
    @Option(help: "How many seeds a search tries at most.") var seeds = 20_000
    @Option(help: "How many seeds a search tries at least. It takes the shortest runs among them.") var least = 50
    @Option(help: "How many seeds run at a time; what is found does not depend on it.") var jobs = 1

    func validate() throws {
        guard seeds > 0, least > 0, jobs > 0 else {
            throw ValidationError("--seeds, --least and --jobs must be at least 1")
        }
        guard !first.addingReportingOverflow(UInt64(seeds)).overflow else {
            throw ValidationError("--first is too large")
        }
    }

    func run() async throws {
        var situations: PinnedSituations
        do {
            situations = try PinnedSituations(contentsOf: file)
        } catch {
            throw ValidationError(error.description)
        }
        var isGood = true
        for place in try chosenPlaces(in: situations.all) {
            let (pinned, isSound) = try await renew(situations.all[place])
            isGood = isGood && isSound
            guard pinned != situations.all[place].seeds else { continue }
            // A search can take minutes, so an interrupted command keeps what it has found.
            situations.all[place].seeds = pinned
            try JSONFile(path: file).write(situations.all)
        }
        if !isGood { throw ExitCode(1) }
    }

    private func chosenPlaces(in situations: [PinnedSituation]) throws -> [Int] {
        guard let only else { return Array(situations.indices) }
        return try only.split(separator: ",", omittingEmptySubsequences: false).map { name in
            guard let place = situations.firstIndex(where: { $0.name == name }) else {
                let known = situations.map(\.name).joined(separator: ", ")
                throw ValidationError("there is no situation \(name); there are \(known)")
            }
            return place
        }
    }

    /// The seeds that the situation should have, and whether they are enough and every invariant has held.
    private func renew(_ situation: PinnedSituation) async throws -> (seeds: [UInt64], isSound: Bool) {
        var search = SituationSearch(for: situation, least: least)
        try await play(situation.seeds, for: situation) { result in
            search.take(pinned: result)
            return true
        }
        if !search.isOver {
            let candidates = (first..<first + UInt64(seeds)).lazy.filter { !situation.seeds.contains($0) }
            try await play(candidates, for: situation) { result in
                search.take(candidate: result)
                return !search.isOver
            }
        }
        try Console.say(search.line)
        return (search.seeds ?? situation.seeds, search.seeds != nil && search.violations == 0)
    }

    /// Plays the seeds that have enough nodes and placements, and prints those that fail, while `take` wants more.
    private func play(
        _ seeds: some Sequence<UInt64>, for situation: PinnedSituation, take: (SimulationResult) -> Bool
    ) async throws {
        var plans = seeds.lazy.compactMap { try? situation.plan(of: $0) }.makeIterator()
        try await SeedPool(jobs: jobs).play(
            next: { plans.next() },
            take: { result in
                for line in result.failure(commit: nil) { try Console.say(line) }
                return take(result)
            })
    }
}
