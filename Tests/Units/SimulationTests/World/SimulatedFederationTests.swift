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

    @Test func `leases and schedules are played only with their own faults`() throws {
        let changes = PlanChanges(faults: [.resources, .turnover], clients: 0, placements: ["p1"], trouble: 3000)
        let events = SeedRun.result(of: try SimulationPlan(seed: 1).changed(by: changes)).events
        #expect(events[.accountCreated] == 0 && events[.secretRenewed] == 0)
        #expect(events[.resourceConflict] > 0, "the seed no longer plays resources")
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
        ([.objects, .resources, .turnover, .partitions], [.labelRefused, .labelDisplaced]),
        (
            [.objects, .resources, .turnover, .crashes, .shortLogs],
            [.objectActivated, .objectNameRefused, .objectNameDropped, .rawKeyNotRotated, .objectReplaced]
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

    @Test("The same holds on the real store over disks that forget what was not synced") func realStore() {
        // A short run says little about the store, so only long ones count.
        var missing = cases(4, quick: 1)
        for seed: UInt64 in 1...40 where missing > 0 {
            var plan = SimulationPlan(seed: seed)
            plan.stores = .rocksDB
            let result = SeedRun.result(of: plan)
            #expect(result.violation == nil, "seed \(seed): \(String(describing: result.violation)); --store rocksdb")
            if result.coreSteps > 10_000 { missing -= 1 }
        }
        #expect(missing == 0)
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
            .subtracting([.scripted, .aimed, .twoRegions])
        var totals = SimulationTotals()
        for seed: UInt64 in 1...30 { totals.add(SeedRun.result(of: seed, faults: everything)) }
        // Among all faults a leader seldom lives long enough to find its disk slow.
        for seed: UInt64 in 1...3 { totals.add(SeedRun.result(of: seed, faults: [.diskStalls])) }
        #expect(totals.failures == 0)
        // A disk that forgets acknowledged writes is let loose only where messages are not late.
        let rarest: Set<RareEvent> = [
            .leaderCrashInJoint, .outsiderWithheld, .stalenessRefusedUnderClockFault, .quarantined,
        ]
        let scripted: [RareEvent] = MissedMoveTests.events + LostEpochKeyTests.events + PlannedRecoveryTests.events
        let elsewhere =
            Self.changes.flatMap(\.events) + DisasterTests.kinds.flatMap(\.events) + PartnershipTests.events
            + LineageTests.kinds.flatMap(\.events) + TwoRegionTests.kinds.flatMap(\.events) + scripted
            + PinnedSeedTests.situations.flatMap(\.events).compactMap(RareEvent.init(name:))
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
