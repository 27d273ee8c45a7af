import Simulation
import TestSupport
import Testing

@Suite("Simulated lineages of the directory")
struct LineageTests {
    /// What each fault must bring about.
    static let kinds: [(faults: Faults, events: [RareEvent])] = [
        (
            .fencedRecoveries,
            [
                .recoveredFromFenced, .crashUnderFence, .promotedLearnerFenced, .incarnationReused,
                .incarnationPassed, .placementRecoveredFromFenced, .recoveredFromKeptStores, .keptReplicaRemoved,
                .moveAdopted, .recoveredFromUnaware, .forgottenRecoveryFenced, .remnantWritten, .remnantGivenUp,
            ]
        ),
        (.earlierDisks, [.earlierDiskTurnedAway, .earlierDiskFenced, .earlierDiskMetEmptyDisk]),
        ([.fencedRecoveries, .earlierDisks], [.recoveredFromFenced, .earlierDiskFenced]),
        (.missedRecoveries, [.laterHistoryKept, .earlierHistoryStopped, .recoveredFromKeptStores, .absenteeFenced]),
    ]

    @Test("Disks of another lineage stop no node in service, and all nodes end in one history", arguments: kinds)
    func lineages(faults: Faults, events: [RareEvent]) {
        var totals = SimulationTotals()
        let always: UInt64 = cases(300, quick: 1)
        for seed: UInt64 in 1...300 where seed <= always || events.contains(where: totals.events.missing.contains) {
            let others = SimulationPlan(seed: seed).faults.subtracting(.scripted)
            let result = SeedRun.result(of: seed, faults: others.union(faults))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }
}
