import Simulation
import TestSupport
import Testing

@Suite("Simulated disasters")
struct DisasterTests {
    /// What each kind of disaster must bring about.
    static let kinds: [(faults: Faults, events: [RareEvent])] = [
        (
            [.recoveries, .returningDisks, .auditRecords],
            [
                .placementRecovered, .directoryRecovered, .diskReturned, .abandonedWriteAcknowledged, .nodeFenced,
                .fenceRemembered, .lostNodeReplaced, .changesRedone, .heldPlacementOpened, .auditRowWritten,
                .auditRowNotRepeated, .auditGapNoted, .trailContained, .trailLackedWrite,
            ]
        ),
        (
            [.restores, .rivalOperators],
            [.groupFounded, .claimRefused, .backupRestored, .restoreTakenOver, .restoreAbandoned, .abandonRefused]
        ),
        ([.restores, .turnover], [.keysRestoredInPart, .versionReturned]),
        (
            [.restores, .turnover, .resources],
            [
                .resourcesRestored, .resourceDeletionRedone, .credentialRestored, .revocationRedone, .tagsMerged,
                .secretDestructionRedone,
            ]
        ),
        ([.restores, .turnover, .resources, .clusterRecords], [.resourcesRestored, .neededVersionRefused]),
        ([.restores, .turnover, .resources, .caches], [.cachePolicyRedone]),
        ([.restores, .turnover, .objects], [.objectRestored]),
        ([.restores, .turnover, .resources, .leases, .schedules], [.pendingLeaseLost, .secretRenewed]),
        ([.recoveries, .returningDisks, .turnover, .resources, .leases, .schedules], [.pendingLeaseLost]),
        ([.recoveries, .returningDisks, .turnover, .nonVoters], [.recoveredFromNonVoter]),
        ([.recoveries, .approvals], [.recoveryApproved]),
        ([.restores, .writeCrashes], [.crashInHistoryStart]),
    ]

    /// A recovery and a restore. All kinds together take minutes without the optimizer.
    static let quickKinds = kinds.filter { !Set($0.events).isDisjoint(with: [.placementRecovered, .backupRestored]) }

    /// Two placements and two clients, which is enough for every event.
    private static func result(of seed: UInt64, faults: Faults) throws -> SimulationResult {
        let changes = PlanChanges(faults: faults, clients: 2, placements: ["p1", "p2"], trouble: 1000)
        return SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes))
    }

    @Test(
        "Each kind of disaster takes effect, and is overcome with one history",
        arguments: cases(kinds, quick: quickKinds))
    func disaster(faults: Faults, events: [RareEvent]) throws {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...150 where events.contains(where: totals.events.missing.contains) {
            let result = try Self.result(of: seed, faults: faults)
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test("A seed decides a disaster, step by step") func determinism() throws {
        let faults: Faults = [.disasters, .auditRecords, .crashes]
        #expect(try Self.result(of: 2, faults: faults).trace.hash == Self.result(of: 2, faults: faults).trace.hash)
    }

    @Test("About a fifth of the seeds have a disaster, and none of those a reconfiguration") func share() {
        let faults = (1...1000).map { SimulationPlan(seed: $0).faults }.filter { !$0.isDisjoint(with: .disasters) }
        #expect((150...250).contains(faults.count))
        #expect(faults.allSatisfy { $0.isDisjoint(with: .reconfigurations) })
    }
}
