import Simulation
import TestSupport
import Testing

@Suite("Simulated placements in two regions")
struct TwoRegionTests {
    /// The further faults of a run, and what they must bring about.
    static let kinds: [(faults: Faults, events: [RareEvent])] = [
        (
            [],
            [.wentAlone, .wentBackToBoth, .switchTimed, .secondRegionRefused, .refusedWhileAlone, .createdWhileAlone]
        ),
        ([.crashes, .transfers], [.electedAgainAlone, .stoodAgainForWitness, .lateWitnessCommandRefused]),
        (
            [.replicaChanges, .turnover],
            [.movedWhileAlone, .convertedToTwoRegions, .convertedFromTwoRegions, .regionReplaced]
        ),
        ([.recoveries, .returningDisks], [.failoverAfterRecovery, .otherLineageRefused]),
    ]

    @Test(arguments: cases(kinds, quick: [kinds[0]]))
    func `each kind of trouble takes effect, and every invariant holds`(faults: Faults, events: [RareEvent]) {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...300 where events.contains(where: totals.events.missing.contains) {
            let result = SeedRun.result(of: seed, faults: faults.union(.twoRegions))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test func `a placement without any call goes alone in time too`() throws {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...100 where totals.events[.switchTimed] < cases(10, quick: 1) {
            let plan = try SimulationPlan(seed: seed).changed(by: PlanChanges(faults: .twoRegions, clients: 0))
            totals.add(SeedRun.result(of: plan))
        }
        #expect(totals.failures == 0 && totals.events[.switchTimed] > 0)
    }
}
