import Foundation

/// A rare situation, and the seeds that bring it about. A seed can be pinned only together with the events by which a
/// run shows that it still does.
package struct PinnedSituation: Codable, Hashable, Sendable, CustomStringConvertible {
    /// What replaces the choices of its seeds. The faults are always named, so that a new fault stays out.
    package struct Plan: Codable, Hashable, Sendable {
        package var faults: String
        package var clients: Int?
        package var placements: [String]?
        package var nodes: Int?
        /// Milliseconds.
        package var trouble: UInt64?
    }

    package let name: String
    /// The mistake that has once shown in this situation, or another reason to keep it.
    package let reason: String
    /// The names of the events that must all happen in one run.
    package let events: [String]
    package let plan: Plan
    /// Whether the unoptimized tests play it too.
    package let quick: Bool
    /// How many seeds it should have; one unless given.
    private let count: Int?
    package var seeds: [UInt64]

    package var wantedSeeds: Int { count ?? 1 }
    package var description: String { name }

    /// The command that finds new seeds.
    package var searchCommand: String { "claviger-sim pin --only \(name)" }

    /// Throws if the seed has too few nodes or placements for the situation.
    package func plan(of seed: UInt64) throws(PlanChanges.Refusal) -> SimulationPlan {
        let changes = PlanChanges(
            faults: try Faults(parsing: plan.faults), clients: plan.clients, placements: plan.placements,
            nodes: plan.nodes, trouble: plan.trouble)
        return try SimulationPlan(seed: seed).changed(by: changes)
    }

    /// The names of the situation's events that the run has not had.
    package func missingEvents(in result: SimulationResult) -> [String] {
        events.filter { name in RareEvent(name: name).map { result.events[$0] == 0 } ?? true }
    }

    /// Plays the seeds, and returns what is wrong with them, each with the next step.
    package func problems(playing play: (SimulationPlan) -> SimulationResult = { SeedRun.result(of: $0) }) -> [String] {
        let remedy = "find another seed with `\(searchCommand)`"
        var problems = seeds.flatMap { seed -> [String] in
            guard let plan = try? plan(of: seed) else { return ["seed \(seed) does not fit the plan: \(remedy)"] }
            let result = play(plan)
            guard result.violation == nil else { return [result.failure(commit: nil).joined(separator: "\n")] }
            let missing = missingEvents(in: result)
            return missing.isEmpty ? [] : ["seed \(seed) no longer has \(missing.joined(separator: ", ")): \(remedy)"]
        }
        if Set(seeds).count < wantedSeeds { problems.append("\(name) has too few seeds: \(remedy)") }
        return problems
    }

    /// Why this is no situation; nil if it is one.
    fileprivate var flaw: String? {
        if events.isEmpty { return "it names no event" }
        if let unknown = events.first(where: { RareEvent(name: $0) == nil }) {
            return "\(unknown) is no event; the last line of `claviger-sim run` lists them"
        }
        if wantedSeeds < 1 { return "its count must be at least 1" }
        do {
            _ = try Faults(parsing: plan.faults)
            return nil
        } catch {
            return error.description
        }
    }
}

/// The file with all pinned situations.
package struct PinnedSituations: Hashable, Sendable {
    /// Why the file cannot be used.
    package struct Unusable: Error, Hashable, Sendable, CustomStringConvertible {
        package let description: String
    }

    /// From the root of the repository.
    package static let path = "Tests/Units/SimulationTests/pinned-seeds.json"

    package var all: [PinnedSituation]

    package init(contentsOf path: String) throws(Unusable) {
        guard let text = try? String(contentsOfFile: path, encoding: .utf8) else {
            throw Unusable(description: "cannot read \(path); run the command in the repository, or name the file")
        }
        try self.init(parsing: text)
    }

    package init(parsing text: String) throws(Unusable) {
        do {
            all = try JSONDecoder().decode([PinnedSituation].self, from: Data(text.utf8))
        } catch {
            throw Unusable(description: "this is no list of situations: \(error)")
        }
        for situation in all {
            let isRepeated = all.count { $0.name == situation.name } > 1
            if let flaw = isRepeated ? "two situations have this name" : situation.flaw {
                throw Unusable(description: "situation \(situation.name): \(flaw)")
            }
        }
    }
}
