import Simulation
import TestSupport
import Testing

@Suite("Simulated operators who follow the plan")
struct PlannedRecoveryTests {
    /// What each kind of disaster must bring about in the unoptimized tests, and what else in the optimized ones.
    static let kinds: [(faults: Faults, common: [RareEvent], rare: [RareEvent])] = [
        (
            [.plannedRecoveries, .disasters], [.planEmptied, .fencedDiskReadmitted, .remnantMerged],
            [
                .planInterrupted, .diskSalvaged, .lostWriteRepeated, .warningAcknowledged, .backupMerged, .mergeLeftKey,
                .sourceDiscarded, .sourceReplacedSurvivor, .namedBaseReplacedRows, .versionRenumbered, .keyRenamed,
                .destroyedOnlyInPlacement, .destroyedOnlyInSource, .rightNotMerged, .receiptAwaitedSource,
            ]
        ),
        (.diskCopies, [.startedFromCopies, .divergedNodeFenced], [.remnantMerged, .backupMerged]),
        (
            [.plannedRecoveries, .disasters, .revokedNames], [.planEmptied],
            [.nameRevokedOnLostSide, .revokedNameMerged, .revocationOutlivedLift]
        ),
    ]

    static let events = kinds.flatMap { $0.common + $0.rare }

    @Test("Every plan empties, and leaves no key of a disk or a backup behind", arguments: kinds)
    func plans(disaster: Faults, common: [RareEvent], rare: [RareEvent]) throws {
        let faults = disaster.union([.turnover, .crashes])
        let events = cases(common + rare, quick: common)
        let always: UInt64 = cases(300, quick: 1)
        var totals = SimulationTotals()
        for seed: UInt64 in 1...300 where seed <= always || events.contains(where: totals.events.missing.contains) {
            let changes = PlanChanges(faults: faults, clients: 2, placements: ["p1"], trouble: 1000)
            let result = SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test("Some disasters follow the plan, and more use the single commands") func share() {
        let faults = (1...1000).map { SimulationPlan(seed: $0).faults }.filter { !$0.isDisjoint(with: .disasters) }
        let planned = faults.count { $0.contains(.plannedRecoveries) }
        #expect((faults.count / 5...faults.count / 2).contains(planned))
        #expect(faults.contains { $0.contains(.unmarkedHistories) })
    }
}
