import Simulation
import TestSupport
import Testing

/// Whole federations in virtual time. `make sim` runs many more.
@Suite("Simulated federations")
struct SimulatedFederationTests {
    @Test(
        "Every invariant holds, and all heals when the trouble ends", arguments: cases([UInt64](1...20), quick: [1]))
    func seeds(block: UInt64) {
        for seed in (block * 10 - 9)...(block * 10) {
            let result = SeedRun.result(of: seed)
            #expect(
                result.violation == nil,
                "seed \(seed): \(String(describing: result.violation)); claviger-sim replay --seed \(seed)")
        }
    }

    /// Seeds that showed a mistake before it was mended: what it was.
    static let regressions: [(seed: UInt64, mistake: String)] = [
        (2, "the preferred leader was never handed the lead"),
        (134, "a renewed node that led the directory was turned away by who had been down meanwhile"),
        (271, "a snapshot whose chunks were all there after a crash was never installed"),
        (285, "a joint configuration was never left after a transfer that failed"),
        (807, "the simulated operator forgot a member whose machine died while its replica was made"),
        (875, "a snapshot that a replica had already was refused for ever, and its leader never learned why"),
        (1231, "a disk was lost that a group still needed: its last voter had not applied the node's removal"),
        (1181, "the end of a connection, noticed after the next one was taken, closed the gate to the peer"),
        (1596, "an acknowledgement under way when a disk forgot what it said counted as never given"),
        (1897, "the same, with another placement"),
        (2694, "a check took what a later leader had replaced for an acknowledged entry that was not written"),
        (15975, "the voter that was left went back behind a change of members when it lost power"),
        (22876, "a leader that halted on an entry still refused its vote in the same turn"),
        (31390, "a simulated store that had died still gave rows to the entries after its death"),
        (32419, "the same, within a digest's entry"),
        (47881, "the simulated operator moved a group to a disk that was to be replaced, and then could not"),
        (98859, "an empty disk that only a leader without a directory had met was never told to rejoin"),
    ]

    @Test func `the check of approvers counts the first items of a refused load`() {
        var plan = SimulationPlan(seed: 1142)
        plan.faults.subtract([.largeGroups, .nonVoters, .caches])
        let result = SeedRun.result(of: plan)
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    @Test("What was mended stays mended", arguments: cases(regressions.map(\.seed), quick: [134, 271]))
    func staysMended(seed: UInt64) {
        let later: Faults = [
            .reconfigurations, .lifecycle, .disasters, .auditRecords, .resources, .clusterRecords, .objects, .partners,
            .leases, .schedules, .largeGroups, .nonVoters, .caches,
        ]
        let result = SeedRun.result(of: seed, faults: SimulationPlan(seed: seed).faults.subtracting(later))
        #expect(result.violation == nil, "seed \(seed): \(String(describing: result.violation))")
    }

    /// A replica moves on before its former holder is removed, and an epoch begins that neither former holder gets.
    static let repeatedMoves: [(seed: UInt64, changes: PlanChanges)] = [
        (50529, PlanChanges(faults: [.moves, .turnover, .clockJumps], clients: 0, nodes: 3, trouble: 1900, luck: 7)),
        (
            50185,
            PlanChanges(
                faults: [.moves, .mixedPrograms], clients: 0, placements: ["p2", "p3"], nodes: 5, trouble: 4200)
        ),
    ]

    @Test("Two former holders that lack the newest epoch key are both removed", arguments: repeatedMoves)
    func formerHolders(seed: UInt64, changes: PlanChanges) throws {
        let result = SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes))
        #expect(result.violation == nil, "seed \(seed): \(String(describing: result.violation))")
    }

    @Test("A second machine moves only when the other nodes know where the first one went") func secondMove() {
        let result = SeedRun.result(
            of: 52955,
            faults: SimulationPlan(seed: 52955).faults.subtracting([
                .auditRecords, .clouds, .clusterRecords, .objects, .partners, .largeGroups, .nonVoters, .caches,
            ]))
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    @Test("The move of a voter that is to leave also delays the next move") func moveOfLeavingVoter() {
        let result = SeedRun.result(of: SimulationPlan(seed: 760_710_451_325))
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    @Test("No disk is lost while it alone can tell a node where another one went") func lossAfterMove() {
        let faults = SimulationPlan(seed: 900_000_000_010).faults.subtracting([
            .clouds, .clusterRecords, .objects, .partners, .largeGroups, .nonVoters, .caches,
        ])
        let result = SeedRun.result(of: 900_000_000_010, faults: faults)
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    @Test("A rival's redo may remove a secret that the first one has spared") func rivalRedo() {
        let result = Self.resultWithoutClusters(of: 133_517_512_175)
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    @Test("A write that was wrapped in an abandoned history is not repeated in the new one") func abandonedWrap() {
        let result = Self.resultWithoutClusters(of: 900_000_000_226)
        #expect(result.violation == nil, "\(String(describing: result.violation))")
    }

    /// Seeds that showed a mistake with all the faults of their plans: what it was.
    static let wholePlans: [(seed: UInt64, mistake: String)] = [
        (597, "a simulated write was repeated at a node that lacked the tenant key which wraps it"),
        (887, "no receipt waited for a lost disk that had become a holder after the restored backup"),
        (1171, "simulated schedules added entries faster than a slow group could commit them"),
        (1738, "a region changed its cloud while its node was giving up its vote"),
    ]

    @Test("What was mended stays mended under all faults", arguments: wholePlans.map(\.seed))
    func staysMendedUnderAllFaults(seed: UInt64) {
        let result = SeedRun.result(of: SimulationPlan(seed: seed))
        #expect(result.violation == nil, "seed \(seed): \(String(describing: result.violation))")
    }

    @Test func `leases and schedules are played only with their own faults`() throws {
        let changes = PlanChanges(faults: [.resources, .turnover], clients: 0, placements: ["p1"], trouble: 3000)
        let events = SeedRun.result(of: try SimulationPlan(seed: 1).changed(by: changes)).events
        #expect(events[.accountCreated] == 0 && events[.secretRenewed] == 0)
    }

    /// Later faults would give these seeds another course than the one that showed the mistake.
    private static func resultWithoutClusters(of seed: UInt64) -> SimulationResult {
        var plan = SimulationPlan(seed: seed)
        plan.faults.subtract([
            .clusterRecords, .objects, .partners, .leases, .schedules, .largeGroups, .nonVoters, .caches,
        ])
        return SeedRun.result(of: plan)
    }

    /// What each kind of reconfiguration must bring about.
    static let changes: [(fault: Faults, events: [RareEvent])] = [
        (
            .replicaChanges,
            [
                .replicasGrown, .replicasShrunk, .replicaMoved, .changeSuperseded, .leaderLeft, .replicaWiped,
                .replicaReturned,
            ]
        ),
        (
            [.clouds, .replicaChanges, .turnover],
            [
                .cloudGoalRaised, .cloudGoalRefused, .cloudChanged, .cloudChangeRefused, .movedWithinCloudGoal,
                .cloudLost, .writtenWithoutCloud,
            ]
        ),
        (
            [.nonVoters, .nodeChanges, .turnover],
            [
                .nonVoterAdded, .nonVoterRemoved, .nonVoterPromoted, .voterDemoted, .nonVoterAbandoned,
                .epochWithoutNonVoter,
            ]
        ),
        (.nodeChanges, [.nodeAdded, .nodeRemoved, .nodeReplaced, .nodeAbandoned]),
        (.voterChanges, [.votersChanged]), (.addressChanges, [.portsChanged, .hostChanged]),
        (.placementRemovals, [.placementRemoved, .removalRefused]),
        (
            .upgrades,
            [.nodeUpgraded, .nodeDowngraded, .upgradeCompleted, .refusalStoredAsSentence, .refusalStoredAsCode]
        ),
        (.mixedPrograms, [.refusalStoredAsSentence, .refusalStoredAsCode]),
        (.certificateChanges, [.connectionsReset]),
        (
            [.backgroundWork, .shortLogs, .crashes, .writeCrashes, .powerLoss, .partitions, .moves],
            [.snapshotReadInBackground, .sweptInBackground, .crashInBackgroundWork, .transferDiscarded]
        ),
        ([.floods, .crashes, .shortLogs], [.floodOutlived]),
        ([.turnover, .upgrades], [.versionImported]),
        (
            [.lifecycle, .crashes, .wipes],
            [
                .epochTurnedOver, .tenantKeyReplaced, .crashInTurnover, .wipeAttested, .destroyedAtDeadline,
                .destroyedOnRequest, .destructionCancelled, .receiptCompleted,
            ]
        ),
        ([.approvals, .crashes, .shortLogs], [.retentionShortened, .pruneApproved]),
        ([.caches, .resources, .turnover, .partitions], [.cacheServed, .cacheOutlivedKey, .cacheRenewalRefused]),
        ([.caches, .approvals, .crashes], [.cacheRaiseApproved]),
        ([.approvals, .turnover, .crashes], [.versionExported]),
        (
            [.objects, .resources, .turnover, .crashes, .shortLogs],
            [.objectActivated, .objectNameRefused, .objectNameDropped, .rawKeyNotRotated]
        ),
        (
            [.clusterRecords, .resources, .turnover, .crashes],
            [.neededVersionRefused, .clusterOverridden, .destructionHeld]
        ),
        (
            [.leases, .schedules, .resources, .lifecycle, .crashes, .shortLogs],
            [.accountCreated, .accountRenewed, .accountRemoved, .secretRenewed, .scheduleStopped]
        ),
        (
            [.resources, .turnover, .crashes],
            [
                .versionsFromVault, .keyTrimmed, .keyDeleted, .nameReturned, .nameNotReturned, .formerKeyMeant,
                .halfMovedKeyNotRotated,
            ]
        ),
        (
            [.resources, .lifecycle, .crashes, .shortLogs],
            [
                .resourceConflict, .resourcePartStored, .uploadAbandoned, .resourceExpired, .dataKeyRewrapped,
                .dataKeyErased, .resourceWriteRepeated, .snapshotInstalled, .attachmentRemoved, .creationRepeated,
                .cancelledAndDisabled, .rotatedAutomatically, .grantReplaced, .credentialRevoked,
                .credentialRewrapped, .secretConflict, .secretWriteRepeated, .secretVersionDropped, .secretDestroyed,
                .callerUnbound, .partnerRemoved,
            ]
        ),
    ]

    /// The changes of members, programs and epochs. All kinds together take minutes without the optimizer.
    static let quickChanges = changes.filter {
        !Set($0.events).isDisjoint(with: [.replicaMoved, .nodeAdded, .votersChanged, .nodeUpgraded, .epochTurnedOver])
    }

    @Test("Each kind of reconfiguration takes effect", arguments: cases(changes, quick: quickChanges))
    func reconfiguration(fault: Faults, events: [RareEvent]) {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...100 where events.contains(where: totals.events.missing.contains) {
            totals.add(SeedRun.result(of: seed, faults: [fault, .loss]))
        }
        #expect(totals.failures == 0)
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test(
        "The same holds on the real store over disks that forget what was not synced",
        arguments: cases(UInt64(1)...4, quick: 1...1))
    func realStore(seed: UInt64) {
        var plan = SimulationPlan(seed: seed)
        plan.stores = .rocksDB
        let result = SeedRun.result(of: plan)
        #expect(result.violation == nil, "seed \(seed): \(String(describing: result.violation)); --store rocksdb")
        #expect(result.coreSteps > 10_000)
    }

    @Test("A seed decides everything: the same run twice, step by step") func determinism() {
        for seed: UInt64 in cases([3, 6, 14], quick: [3]) {
            let first = SeedRun.result(of: seed)
            let second = SeedRun.result(of: seed)
            #expect(first.trace.hash == second.trace.hash && first.trace.count == second.trace.count)
            #expect(first.trace.hash != SeedRun.result(of: seed + 1).trace.hash)
        }
    }

    @Test("Without trouble nothing is lost, refused or repeated") func calm() {
        for seed: UInt64 in 1...cases(5, quick: 1) {
            let result = SeedRun.result(of: seed, faults: [])
            #expect(result.violation == nil)
            for event in [RareEvent.leaderCrash, .droppedByLoss, .unsyncedLost, .wipedTurnedAway, .duplicated] {
                #expect(result.events[event] == 0, "seed \(seed): \(event.name)")
            }
            #expect(result.events[.readConfirmed] > 0)
        }
    }

    @Test("Who forgot what it had acknowledged is told so, stops for good, and is replaced") func forgetful() {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...10 { totals.add(SeedRun.result(of: seed, faults: [.forgetfulDisks])) }
        #expect(totals.failures == 0)
        #expect(totals.events[.quarantined] > 0 && totals.events[.wipedRejoined] > 0)
    }

    @Test("With all faults together every rare event happens within few seeds") func rareEvents() {
        let everything = Faults.names.reduce(into: Faults()) { $0.insert($1.fault) }
            .subtracting([.reconfigurations, .disasters, .partners, .leases, .schedules, .largeGroups, .caches])
            .subtracting(.scripted)
        var totals = SimulationTotals()
        for seed: UInt64 in 1...30 { totals.add(SeedRun.result(of: seed, faults: everything)) }
        // Among all faults a leader seldom lives long enough to find its disk slow.
        for seed: UInt64 in 1...3 { totals.add(SeedRun.result(of: seed, faults: [.diskStalls])) }
        #expect(totals.failures == 0)
        // A disk that forgets acknowledged writes is let loose only where messages are not late.
        let rarest: Set<RareEvent> = [
            .leaderCrashInJoint, .outsiderWithheld, .stalenessRefusedUnderClockFault, .quarantined,
        ]
        let elsewhere =
            Self.changes.flatMap(\.events) + DisasterTests.kinds.flatMap(\.events) + PartnershipTests.events
            + LineageTests.kinds.flatMap(\.events) + MissedMoveTests.events
        #expect(totals.events.missing.filter { !rarest.contains($0) && !elsewhere.contains($0) } == [])
    }

    @Test("The report tells how long all federations lived together, and how fast that went") func report() {
        var hour = SimulationResult(plan: SimulationPlan(seed: 1))
        (hour.coreSteps, hour.time) = (30_000, 3_600_000_000_000)
        var totals = SimulationTotals()
        for _ in 0..<8_770 { totals.add(hour) }
        #expect(
            totals.lines(seconds: 1_000, threads: 2).first
                == "8770 seeds, 0 failed, 263100000 core steps (131550/s on each thread), "
                + "8770.0 simulated hours (1.001 years)")
    }
}
