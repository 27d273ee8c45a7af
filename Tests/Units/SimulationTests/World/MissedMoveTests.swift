import Simulation
import TestSupport
import Testing

@Suite("Simulated recoveries after a move")
struct MissedMoveTests {
    static let events: [RareEvent] = [.unknownHolderFenced, .recoveredFromFormerHolder, .recoveredFromRemovedMember]

    @Test("A placement goes on from any replica that a move has left behind, with one history") func missedMoves() {
        var totals = SimulationTotals()
        let always: UInt64 = cases(300, quick: 1)
        for seed: UInt64 in 1...300 where seed <= always || Self.events.contains(where: totals.events.missing.contains)
        {
            let added: Faults = seed.isMultiple(of: 2) ? [.missedMoves, .rivalOperators] : .missedMoves
            let others = SimulationPlan(seed: seed).faults.subtracting(.scripted)
            let result = SeedRun.result(of: seed, faults: others.union(added))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(Self.events.filter(totals.events.missing.contains) == [])
    }
}
