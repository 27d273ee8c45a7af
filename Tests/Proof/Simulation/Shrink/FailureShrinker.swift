/// Makes a failing run small: as few of its choices (faults, requests, seeds of subsystems) and steps as still fail.
///
/// Choices go by delta debugging: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", TSE 2002,
/// algorithm ddmin. Steps go by bisection, since a run that has failed by one step has failed by each later one. The
/// same input gives the same result: there is no chance in it, and the budget counts runs, not time.
package struct FailureShrinker: Sendable {
    /// Most runs.
    package var budget: Int

    package init(budget: Int) { self.budget = budget }

    /// The smallest part of `choices` found to fail, or nil when all of them together do not fail: whoever cannot
    /// repeat a failure cannot shrink it.
    package func shrink<Choice>(
        _ choices: [Choice], fails: ([Choice]) throws -> Bool
    ) rethrows -> ShrunkFailure<Choice>? {
        try shrink(choices, steps: 0) { choices, _ in try fails(choices) }
    }

    /// The least number of steps from 0 to `steps` found to fail, or nil when all of them do not fail.
    package func shrink(steps: Int, fails: (Int) throws -> Bool) rethrows -> ShrunkFailure<Never>? {
        try shrink([], steps: steps) { _, steps in try fails(steps) }
    }

    /// Both in turn until neither gives more: a run with fewer faults often fails at another step.
    package func shrink<Choice>(
        _ choices: [Choice], steps: Int, fails: ([Choice], Int) throws -> Bool
    ) rethrows -> ShrunkFailure<Choice>? {
        var search = ShrinkSearch(count: choices.count, steps: max(0, steps), budget: budget)
        try search.run { kept, steps in try fails(kept.map { choices[$0] }, steps) }
        guard search.hasFailed else { return nil }
        return ShrunkFailure(
            choices: search.kept.map { choices[$0] }, steps: search.steps, runs: search.runs,
            isMinimal: search.isMinimal)
    }
}

/// What shrinking came to.
package struct ShrunkFailure<Choice> {
    /// What is left, in the order it was given in. It fails: nothing is returned that was not run.
    package let choices: [Choice]
    package let steps: Int
    package let runs: Int
    /// Whether nothing more can be left out, be it one choice or the last step. False where the budget ended before
    /// that was known.
    package let isMinimal: Bool
}

extension ShrunkFailure: Sendable where Choice: Sendable {}
extension ShrunkFailure: Equatable where Choice: Equatable {}

/// One shrinking under way. Choices are known by their places, so that runs can be remembered.
struct ShrinkSearch {
    private struct Run: Hashable {
        var kept: [Int]
        var steps: Int
    }

    private(set) var kept: [Int]
    private(set) var steps: Int
    private(set) var runs = 0
    private(set) var hasFailed = false
    private(set) var isMinimal = false

    private let budget: Int
    /// Only ever looked into, never walked.
    private var passed: Set<Run> = []
    private var isSpent = false

    init(count: Int, steps: Int, budget: Int) {
        kept = Array(0..<count)
        self.steps = steps
        self.budget = budget
    }

    mutating func run(_ fails: ([Int], Int) throws -> Bool) rethrows {
        hasFailed = try test(kept, steps, fails)
        guard hasFailed else { return }
        // Often no fault is needed at all, and one run tells.
        if kept.count > 1 { _ = try test([], steps, fails) }
        while !isSpent {
            let before = (kept, steps)
            try reduceSteps(fails)
            try reduceChoices(fails)
            if before == (kept, steps) { break }
        }
        isMinimal = !isSpent
    }

    /// Whether this run fails; what fails is taken over. Nothing fails any more when the budget is spent.
    private mutating func test(_ kept: [Int], _ steps: Int, _ fails: ([Int], Int) throws -> Bool) rethrows -> Bool {
        let run = Run(kept: kept, steps: steps)
        if passed.contains(run) { return false }
        guard runs < budget else {
            isSpent = true
            return false
        }
        runs += 1
        guard try fails(kept, steps) else {
            passed.insert(run)
            return false
        }
        (self.kept, self.steps) = (kept, steps)
        return true
    }

    /// Bisection. Ends at steps that fail where one less does not, even for a condition that comes and goes.
    private mutating func reduceSteps(_ fails: ([Int], Int) throws -> Bool) rethrows {
        var passing = -1
        while steps - passing > 1, !isSpent {
            let middle = passing + (steps - passing) / 2
            if try !test(kept, middle, fails) { passing = middle }
        }
    }

    /// ddmin: tries ever smaller parts, first each part alone, then all without it.
    private mutating func reduceChoices(_ fails: ([Int], Int) throws -> Bool) rethrows {
        if kept.count == 1 {
            _ = try test([], steps, fails)
            return
        }
        var granularity = 2
        while kept.count >= 2, !isSpent {
            if try reduceToPart(granularity, fails) {
                granularity = 2
            } else if try reduceByPart(granularity, fails) {
                granularity = max(granularity - 1, 2)
            } else {
                guard granularity < kept.count else { break }
                granularity = min(granularity * 2, kept.count)
            }
        }
        if kept.count == 1 { _ = try test([], steps, fails) }
    }

    private mutating func reduceToPart(_ parts: Int, _ fails: ([Int], Int) throws -> Bool) rethrows -> Bool {
        let whole = kept
        for part in 0..<parts {
            if try test(Array(whole[Self.range(part, of: parts, in: whole)]), steps, fails) { return true }
        }
        return false
    }

    private mutating func reduceByPart(_ parts: Int, _ fails: ([Int], Int) throws -> Bool) rethrows -> Bool {
        // Without one of two parts is the other part alone, which was tried.
        guard parts > 2 else { return false }
        let whole = kept
        for part in 0..<parts {
            var rest = whole
            rest.removeSubrange(Self.range(part, of: parts, in: whole))
            if try test(rest, steps, fails) { return true }
        }
        return false
    }

    /// Parts of as equal a length as can be.
    private static func range(_ part: Int, of parts: Int, in whole: [Int]) -> Range<Int> {
        whole.count * part / parts..<whole.count * (part + 1) / parts
    }
}

/// Makes the plan of a failing run small: leaves out faults, placements, clients and nodes and shortens the trouble for
/// as long as the same invariant fails.
///
/// A run with one fault less takes another course from where that fault first struck, and often passes by chance. A
/// smaller plan is therefore run several times, with other draws. What is found is a small plan that fails, not always
/// the cause of the first failure.
package struct PlanShrinker {
    /// What can be left out of a plan. Of clients and nodes only the number matters.
    private enum Part: Hashable {
        case fault(Faults)
        case placement(String)
        case client(Int)
        case node(Int)
    }

    /// Of the length of the trouble, milliseconds.
    private static let stride: UInt64 = 100

    /// Most runs.
    package var budget: Int
    /// Most runs of one plan.
    package var tries: Int
    private let run: (SimulationPlan) -> SimulationResult

    package init(
        budget: Int, tries: Int, run: @escaping (SimulationPlan) -> SimulationResult = { SeedRun.result(of: $0) }
    ) {
        self.budget = budget
        self.tries = tries
        self.run = run
    }

    /// The smallest plan found that fails by the same invariant, or nil when the whole plan does not fail.
    package func shrink(_ plan: SimulationPlan) -> ShrunkPlan? { shrink(plan) { _, _ in } }

    /// As above; `found` is called for every smaller one on the way, with the number of runs until then.
    package func shrink(_ plan: SimulationPlan, found: (SimulationResult, Int) throws -> Void) rethrows -> ShrunkPlan? {
        guard budget > 0 else { return nil }
        let whole = run(plan)
        guard let invariant = whole.violation?.invariant else { return nil }
        let parts = Self.parts(of: plan)
        var smallest = whole
        var runs = 1
        var isSpent = false
        var verdicts = [plan: true]
        let strides = (plan.trouble / 1_000_000 + Self.stride - 1) / Self.stride
        // This counts runs itself: many choices come to one plan, which is run once.
        let shrunk = try FailureShrinker(budget: .max).shrink(parts, steps: Int(strides)) { kept, steps in
            guard let smaller = Self.plan(plan, keeping: kept, strides: steps) else { return false }
            if let verdict = verdicts[smaller] { return verdict }
            verdicts[smaller] = false
            for luck in lucks(after: smallest.plan.luck) {
                guard runs < budget else {
                    isSpent = true
                    return false
                }
                runs += 1
                var attempt = smaller
                attempt.luck = luck
                let result = run(attempt)
                guard result.violation?.invariant == invariant else { continue }
                verdicts[smaller] = true
                smallest = result
                try found(result, runs)
                return true
            }
            return false
        }
        return ShrunkPlan(result: smallest, runs: runs, isMinimal: shrunk?.isMinimal == true && !isSpent)
    }

    /// What failed last is tried first.
    private func lucks(after last: UInt64) -> [UInt64] {
        Array(([last] + (0..<UInt64(tries)).filter { $0 != last }).prefix(max(1, tries)))
    }

    private static func parts(of plan: SimulationPlan) -> [Part] {
        Faults.names.filter { plan.faults.contains($0.fault) }.map { .fault($0.fault) }
            + plan.placements.map { .placement($0.name) } + (0..<plan.clients).map { .client($0) }
            + (1..<plan.nodes).map { .node($0) }
    }

    /// Nil where the parts make no federation.
    private static func plan(_ plan: SimulationPlan, keeping parts: [Part], strides: Int) -> SimulationPlan? {
        var changes = PlanChanges(
            faults: [], clients: 0, placements: [], nodes: 1,
            trouble: min(plan.trouble / 1_000_000, UInt64(strides) * stride))
        for part in parts {
            switch part {
            case .fault(let fault): changes.faults?.insert(fault)
            case .placement(let name): changes.placements?.append(name)
            case .client: changes.clients? += 1
            case .node: changes.nodes? += 1
            }
        }
        return try? plan.changed(by: changes)
    }
}

/// What shrinking a plan came to.
package struct ShrunkPlan: Sendable {
    package let result: SimulationResult
    package let runs: Int
    /// Whether no part alone can be left out any more. False where the budget ended before that was known.
    package let isMinimal: Bool

    package var lines: [String] {
        let end = isMinimal ? "no part of it can be left out" : "there may be smaller ones: the budget is spent"
        return [
            "smallest after \(runs) runs (\(end)):", "  \(result.plan.summary)", "  \(result.ending)",
            "  claviger-sim replay \(result.plan.arguments.joined(separator: " "))",
        ]
    }
}
