/// Decides which seeds a situation keeps and gets, by the results that it is given.
package struct SituationSearch {
    private let situation: PinnedSituation
    private let least: Int
    private var kept: [UInt64] = []
    private var found: [(steps: UInt64, seed: UInt64)] = []
    private var tried = 0
    /// How many runs have violated an invariant.
    package private(set) var violations = 0

    /// A search tries `least` seeds even if it finds the situation sooner, so that it can choose short runs.
    package init(for situation: PinnedSituation, least: Int) {
        self.situation = situation
        self.least = least
    }

    private var lacking: Int { max(0, situation.wantedSeeds - kept.count) }

    /// Whether no further candidate needs to be played.
    package var isOver: Bool { lacking == 0 || found.count >= lacking && tried >= least }

    /// The seeds that the situation should have; nil while they are too few.
    package var seeds: [UInt64]? {
        guard found.count >= lacking else { return nil }
        return (kept + found.sorted(by: <).prefix(lacking).map(\.seed)).sorted()
    }

    /// Takes in the run of a seed that is pinned. One that fails stays, because another seed would hide the failure.
    package mutating func take(pinned result: SimulationResult) {
        if result.violation != nil { violations += 1 }
        guard result.violation != nil || situation.missingEvents(in: result).isEmpty else { return }
        if !kept.contains(result.plan.seed) { kept.append(result.plan.seed) }
    }

    /// Takes in the run of another seed.
    package mutating func take(candidate result: SimulationResult) {
        tried += 1
        if result.violation != nil {
            violations += 1
        } else if situation.missingEvents(in: result).isEmpty {
            found.append((result.coreSteps, result.plan.seed))
        }
    }

    /// What the search came to.
    package var line: String {
        guard let seeds else {
            return "\(situation.name): \(found.count) of \(tried) seeds have it, which is too few; "
                + "raise --seeds, or change the situation's plan"
        }
        let list = seeds.map(String.init).joined(separator: ", ")
        guard tried > 0 else { return "\(situation.name): keeps \(list)" }
        let steps = found.map(\.steps).min() ?? 0
        return
            "\(situation.name): now \(list); \(found.count) of \(tried) seeds have it, the shortest in \(steps) steps"
    }
}
