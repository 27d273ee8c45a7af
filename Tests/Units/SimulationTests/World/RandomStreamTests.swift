import Simulation
import Testing

@Suite("Random streams")
struct RandomStreamTests {
    /// The faults that `seeds keep their plans` has its digest of. Leave a new fault out of this set.
    private static let digested = Faults(rawValue: 0x65C9_2FFF_FFFF_FFFF).subtracting(.scripted)

    @Test func `seeds keep their plans`() {
        var digest = TraceHash()
        for seed: UInt64 in 1...200 {
            var plan = SimulationPlan(seed: seed)
            plan.faults.formIntersection(Self.digested)
            for byte in "\(plan.summary) \(plan.placements.map(\.holders))".utf8 { digest.absorb(UInt64(byte)) }
        }
        #expect("\(digest)" == "d0a9384563856163199492cb9bf8d864", "a new choice must draw from a stream of its own")
    }

    @Test func `some seed has each fault that needs no name`() {
        let drawn = (1...1000).reduce(into: Faults()) { $0.formUnion(SimulationPlan(seed: $1).faults) }
        #expect(Faults.names.filter { !drawn.contains($0.fault) }.map(\.name) == Faults.aimed.list)
    }

    @Test func `no stream depends on another one`() {
        let plan = SimulationPlan(seed: 1)
        let (forwards, backwards) = (RandomStreams(plan: plan), RandomStreams(plan: plan))
        let faults = Faults.names.map(\.fault)
        let activities = RandomStreams.Activity.allCases
        let first = faults.map { forwards[$0].next() } + activities.map { forwards[$0].next() }
        let last = activities.reversed().map { backwards[$0].next() } + faults.reversed().map { backwards[$0].next() }
        #expect(first == last.reversed())
        #expect(Set(first).count == first.count)
    }

    @Test(arguments: [Faults.oneWayCuts, .crashes, .clockJumps])
    func `a further fault takes some turns, and leaves the other strikes as they were`(added: Faults) throws {
        let with = SimulationPlan(seed: 1, faults: .striking)
        let without = SimulationPlan(seed: 1, faults: Faults.striking.subtracting(added))
        var taken = 0
        for turn in 0..<200 {
            let new = try #require(with.strike(inTurn: turn))
            let old = try #require(without.strike(inTurn: turn))
            guard new.fault != added else {
                taken += 1
                continue
            }
            #expect(new.fault == old.fault && new.random.next() == old.random.next())
        }
        #expect((3...30).contains(taken))
    }

    /// No node is outside a placement, late messages keep disks from forgetting, and no replica needs a snapshot.
    @Test func `faults that never fire leave the trace equal`() throws {
        let seed = SimulationPlan.first(where: \.isSmall).seed
        func trace(_ faults: Faults) throws -> TraceHash {
            let changes = PlanChanges(faults: faults, clients: 1, placements: ["p1"], trouble: 3000)
            return SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes)).trace.hash
        }
        let firing: Faults = [.loss, .longDelays, .crashes, .pauses]
        let plain = try trace(firing)
        #expect(try trace([firing, .intrusions, .forgetfulDisks, .backgroundWork]) == plain)
        #expect(try trace([firing, .duplication]) != plain)
    }
}
