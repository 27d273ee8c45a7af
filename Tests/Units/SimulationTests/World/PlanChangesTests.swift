import Simulation
import TestSupport
import Testing

@Suite("Changed plans")
struct PlanChangesTests {
    private static let plan = SimulationPlan.first { $0.nodes == 7 && $0.placements[1].holders[0] <= 5 }

    @Test("What is not named stays as the seed chose it") func nothing() throws {
        #expect(try Self.plan.changed(by: PlanChanges()) == Self.plan)
        let changed = try Self.plan.changed(by: PlanChanges(faults: [.loss], clients: 1, trouble: 2_500))
        #expect(changed.faults == [.loss] && changed.clients == 1 && changed.trouble == 2_500_000_000)
        #expect(changed.placements == Self.plan.placements && changed.nodes == Self.plan.nodes)
    }

    @Test("Nodes go with their replicas, and placements without a node") func nodes() throws {
        for seed: UInt64 in 1...200 {
            let plan = SimulationPlan(seed: seed)
            for nodes in 1...plan.nodes {
                guard let changed = try? plan.changed(by: PlanChanges(nodes: nodes)) else {
                    #expect(plan.placements.allSatisfy { $0.holders.allSatisfy { $0 > nodes } })
                    continue
                }
                #expect(changed.nodes == nodes)
                for placement in plan.placements {
                    let left = changed.placements.first { $0.name == placement.name }?.holders
                    let holders = placement.holders.filter { $0 <= nodes }
                    let isEven = holders.count.isMultiple(of: 2)
                    #expect(left ?? [] == (isEven ? Array(holders.dropLast()) : holders))
                }
            }
        }
    }

    @Test("Placements are kept by name, with their groups") func placements() throws {
        let kept = Self.plan.placements[1]
        let changed = try Self.plan.changed(by: PlanChanges(placements: [kept.name]))
        #expect(changed.placements == [kept])
    }

    @Test("What makes no federation is refused") func refusals() {
        let changes = [
            PlanChanges(clients: -1), PlanChanges(clients: 101), PlanChanges(nodes: 0),
            PlanChanges(nodes: Self.plan.nodes + 1), PlanChanges(placements: []), PlanChanges(placements: ["p99"]),
            PlanChanges(trouble: .max),
        ]
        for changes in changes { #expect(throws: PlanChanges.Refusal.self) { try Self.plan.changed(by: changes) } }
    }

    @Test("Names of faults are read as they are written") func faults() throws {
        for (fault, name) in Faults.names { #expect(try Faults(parsing: name) == fault) }
        let everything = Faults.names.reduce(into: Faults()) { $0.insert($1.fault) }
        for faults in [[], [.loss], [.pauses, .shortLogs], everything] {
            #expect(try Faults(parsing: faults.text) == faults)
        }
        for text in ["", "loss,", "LOSS", "loss, crashes", "loss,none"] {
            #expect(throws: PlanChanges.Refusal.self) { try Faults(parsing: text) }
        }
    }

    @Test("The words of a plan make the plan again") func arguments() throws {
        let changes = [
            PlanChanges(), PlanChanges(faults: []), PlanChanges(faults: [.moves, .crashes], nodes: 5),
            PlanChanges(clients: 0, placements: [Self.plan.placements[1].name], nodes: 6, trouble: 12_300, luck: 9),
        ]
        for changes in changes {
            let plan = try Self.plan.changed(by: changes)
            #expect(try Self.read(plan.arguments) == plan)
        }
        #expect(Self.plan.arguments == ["--seed", "\(Self.plan.seed)"])
    }

    /// As a command line is read.
    private static func read(_ words: [String]) throws -> SimulationPlan {
        var values: [String: String] = [:]
        for place in stride(from: 0, to: words.count, by: 2) { values[words[place]] = words[place + 1] }
        let seed = try #require(values.removeValue(forKey: "--seed").flatMap { UInt64($0) })
        let changes = PlanChanges(
            faults: try values.removeValue(forKey: "--faults").map { try Faults(parsing: $0) },
            clients: values.removeValue(forKey: "--clients").flatMap { Int($0) },
            placements: values.removeValue(forKey: "--placements")?.split(separator: ",").map(String.init),
            nodes: values.removeValue(forKey: "--nodes").flatMap { Int($0) },
            trouble: values.removeValue(forKey: "--trouble").flatMap { UInt64($0) },
            luck: values.removeValue(forKey: "--luck").flatMap { UInt64($0) })
        #expect(values.isEmpty)
        return try SimulationPlan(seed: seed).changed(by: changes)
    }

    @Test(
        "A smaller federation stands up and heals, whatever was left out",
        arguments: cases([UInt64(1), 3, 8, 17], quick: [1, 3]))
    func smallOnes(seed: UInt64) throws {
        let plan = SimulationPlan(seed: seed, faults: [])
        for nodes in 1...plan.nodes {
            guard let small = try? plan.changed(by: PlanChanges(clients: 1, nodes: nodes, trouble: 1_000)) else {
                continue
            }
            let result = SeedRun.result(of: small)
            #expect(result.violation == nil, "seed \(seed), \(nodes) nodes: \(String(describing: result.violation))")
        }
    }
}

@Suite("Shrinking of plans")
struct PlanShrinkerTests {
    private static let everything = Faults.names.reduce(into: Faults()) { $0.insert($1.fault) }
    private static let plan = SimulationPlan.first(faults: everything) { $0.nodes == 9 && $0.clients > 2 }

    /// A run that nobody plays: it fails where `violation` says so.
    private static func planted(_ violation: @escaping (SimulationPlan) -> Violation?) -> (SimulationPlan)
        -> SimulationResult
    {
        { plan in
            var result = SimulationResult(plan: plan)
            result.violation = violation(plan)
            return result
        }
    }

    @Test("What the planted failure needs is left, and nothing else") func planted() throws {
        let plan = Self.plan
        let needed = try #require(plan.placements.first { $0.holders.contains { $0 > 1 } })
        let nodes = try #require(needed.holders.first)
        let run = Self.planted { plan in
            plan.faults.isSuperset(of: [.wipes, .loss]) && plan.clients >= 2 && plan.nodes >= nodes
                && plan.trouble >= 3_000_000_000 && plan.placements.contains { $0.name == needed.name }
                ? Violation("I99", "planted") : nil
        }
        let shrunk = try #require(PlanShrinker(budget: 2_000, tries: 1, run: run).shrink(plan))
        #expect(shrunk.isMinimal)
        #expect(shrunk.result.plan.faults == [.wipes, .loss])
        #expect(shrunk.result.plan.clients == 2)
        #expect(shrunk.result.plan.nodes == nodes)
        #expect(shrunk.result.plan.placements.map(\.name) == [needed.name])
        #expect(shrunk.result.plan.trouble == 3_000_000_000)
        let words =
            "--seed \(plan.seed) --nodes \(nodes) --placements \(needed.name) --clients 2 --trouble 3000 "
            + "--faults loss,wipes"
        #expect(shrunk.lines.last == "  claviger-sim replay " + words)
    }

    @Test("Another invariant's failure is not taken for it") func otherInvariant() throws {
        let run = Self.planted { plan in
            if plan.faults.contains(.crashes), plan.faults.contains(.loss) { return Violation("I1", "both") }
            return plan.faults.isEmpty ? nil : Violation("I2", "any")
        }
        let shrunk = try #require(PlanShrinker(budget: 2_000, tries: 1, run: run).shrink(Self.plan))
        #expect(shrunk.result.plan.faults == [.loss, .crashes])
        #expect(shrunk.result.violation?.invariant == "I1")
    }

    @Test("No plan is run twice, the budget is kept, and only what failed is reported") func budget() throws {
        for budget in [1, 2, 10, 5_000] {
            var seen: [SimulationPlan: Bool] = [:]
            var reported: [SimulationPlan] = []
            let run = Self.planted { $0.clients >= 1 && $0.faults.contains(.moves) ? Violation("I99", "") : nil }
            let shrinker = PlanShrinker(budget: budget, tries: 3) { plan in
                let result = run(plan)
                #expect(seen.updateValue(result.violation != nil, forKey: plan) == nil)
                return result
            }
            let shrunk = try #require(shrinker.shrink(Self.plan) { result, _ in reported.append(result.plan) })
            #expect(shrunk.runs == seen.count && shrunk.runs <= budget)
            #expect(reported.allSatisfy { seen[$0] == true })
            #expect(reported.last ?? Self.plan == shrunk.result.plan)
            #expect(shrunk.isMinimal == (budget == 5_000))
        }
    }

    @Test("A plan that fails in one of a few runs only is found, with its draws") func luck() throws {
        let run = Self.planted { plan in
            guard plan.faults.contains(.moves) else { return nil }
            return plan.luck == 5 || plan.faults == Self.everything ? Violation("I99", "") : nil
        }
        let shrunk = try #require(PlanShrinker(budget: 5_000, tries: 6, run: run).shrink(Self.plan))
        #expect(shrunk.result.plan.faults == [.moves])
        #expect(shrunk.result.plan.luck == 5)
        #expect(shrunk.result.plan.arguments.contains("--luck"))
        let fewer = try #require(PlanShrinker(budget: 5_000, tries: 5, run: run).shrink(Self.plan))
        #expect(fewer.result.plan.faults == Self.everything)
    }

    @Test("What holds is not shrunk") func holding() {
        #expect(PlanShrinker(budget: 10, tries: 1, run: Self.planted { _ in nil }).shrink(Self.plan) == nil)
        #expect(
            PlanShrinker(budget: 0, tries: 1, run: Self.planted { _ in Violation("I1", "") }).shrink(Self.plan) == nil)
    }

    @Test("Real runs: the faults that let a leader crash are found, and the small run does the same again")
    func real() throws {
        /// Plants the failure: a leader must not crash.
        func run(_ plan: SimulationPlan) -> SimulationResult {
            var result = SeedRun.result(of: plan)
            result.violation = result.events[.leaderCrash] > 0 ? Violation("I99", "a leader crashed") : nil
            return result
        }
        let plan = SimulationPlan.first(
            faults: [.loss, .duplication, .crashes, .longDelays, .shortLogs], where: \.isSmall)
        let shrunk = try #require(PlanShrinker(budget: 100, tries: 1, run: run).shrink(plan))
        let smallest = shrunk.result.plan
        #expect(smallest.faults == [.crashes])
        #expect(smallest.clients == 0)
        #expect(smallest.placements.count == 1)
        #expect(smallest.trouble < plan.trouble)
        let again = run(smallest)
        #expect(again.violation == shrunk.result.violation)
        #expect(again.trace.hash == shrunk.result.trace.hash)
    }
}
