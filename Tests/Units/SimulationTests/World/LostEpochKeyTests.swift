import Simulation
import TestSupport
import Testing

@Suite("Simulated recoveries without an epoch key")
struct LostEpochKeyTests {
    static let events: [RareEvent] = [.epochKeyLost, .rewrapLeftInLogTail, .recoveredWithoutUnusedKey]

    @Test("A placement goes on from a survivor only if that can open its keys") func lostEpochKeys() {
        var totals = SimulationTotals()
        let always: UInt64 = cases(300, quick: 1)
        for seed: UInt64 in 1...300 where seed <= always || Self.events.contains(where: totals.events.missing.contains)
        {
            let others = SimulationPlan(seed: seed).faults.subtracting(.scripted)
            let result = SeedRun.result(of: seed, faults: others.union(.lostEpochKeys))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(Self.events.filter(totals.events.missing.contains) == [])
    }
}
