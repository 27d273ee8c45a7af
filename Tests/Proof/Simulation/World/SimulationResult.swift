/// What one seed came to.
package struct SimulationResult: Sendable {
    package var plan: SimulationPlan
    package var violation: Violation?
    package var trace: Trace
    /// Messages, heartbeats and ticks that the cores handled.
    package var coreSteps: UInt64 = 0
    /// Virtual nanoseconds.
    package var time: UInt64 = 0
    package var events = RareEventCounts()

    /// Of a run that has not begun.
    package init(plan: SimulationPlan) {
        self.plan = plan
        trace = Trace(nodes: plan.nodes, keeping: .nothing)
    }

    /// In one line: seed, hash of the trace, length, plan.
    package var line: String {
        "\(plan.seed)  \(trace.hash)  \(coreSteps) steps  \(time / 1_000_000) ms  \(plan.summary)"
    }

    package var ending: String {
        guard let violation else { return "every invariant held" }
        let seconds = TraceStep(time: time, node: nil, kind: .local).seconds
        return "step \(trace.count) at \(seconds) s: \(violation)"
    }

    /// What a person needs who looks at a failure; empty when everything held. `commit` is what the program was built
    /// from, which it cannot know by itself.
    package func failure(commit: String?) -> [String] {
        guard violation != nil else { return [] }
        let words = plan.arguments.joined(separator: " ")
        return [
            "seed \(plan.seed), \(ending)", "  plan: \(plan.summary)",
            "  commit: \(commit ?? "not known here; --commit tells it")", "  claviger-sim replay \(words)",
            "  claviger-sim shrink \(words)",
        ]
    }
}

/// Runs seeds.
package enum SeedRun {
    /// Runs one seed to its end. `faults` replaces those that it would switch on.
    package static func result(of seed: UInt64, faults: Faults? = nil) -> SimulationResult {
        result(of: SimulationPlan(seed: seed, faults: faults))
    }

    /// Runs a plan to its end, keeping the last steps that a reader wants.
    package static func result(of plan: SimulationPlan, keeping: Trace.Keeping = .nothing) -> SimulationResult {
        let partnership = SimulatedPartnership(plan: plan, keeping: keeping)
        let federation = partnership?.owner.federation ?? SimulatedFederation(plan: plan, keeping: keeping)
        var result = SimulationResult(plan: plan)
        result.violation = if let partnership { partnership.run() } else { federation.run() }
        (result.trace, result.events) = (federation.trace, federation.events)
        (result.coreSteps, result.time) = (federation.steps, federation.now)
        if let subscriber = partnership?.subscriber.federation {
            var other = subscriber.trace
            if partnership?.hasSubscriberFailed == true { swap(&result.trace, &other) }
            for byte in "\(other.hash)".utf8 { result.trace.absorb(UInt64(byte)) }
            result.events += subscriber.events
            result.coreSteps += subscriber.steps
        }
        return result
    }
}

/// The sum of many seeds.
package struct SimulationTotals: Sendable {
    package private(set) var seeds = 0
    /// By invariant. A seed ends with its first violation.
    private var violations: [String: Int] = [:]
    package private(set) var coreSteps: UInt64 = 0
    package private(set) var time: UInt64 = 0
    package private(set) var events = RareEventCounts()

    package init() {}

    package var failures: Int { violations.values.reduce(0, +) }

    /// Takes one result in.
    package mutating func add(_ result: SimulationResult) {
        seeds += 1
        if let violation = result.violation { violations[violation.invariant, default: 0] += 1 }
        coreSteps += result.coreSteps
        time += result.time / 1_000_000
        events += result.events
    }

    /// The report, after a run that took so many seconds on so many threads.
    package func lines(seconds: Double, threads: Int = 1) -> [String] {
        let rate = seconds > 0 ? UInt64(Double(coreSteps) / seconds / Double(threads)) : 0
        let rare = RareEvent.allCases.map { "\($0.name) \(events[$0])" }
        return [
            "\(seeds) seeds, \(failures) failed, \(coreSteps) core steps (\(rate)/s on each thread), \(age)",
            "keys: \(events[.epochTurnedOver]) epochs and \(events[.tenantKeyReplaced]) tenant keys turned over, "
                + "\(events[.destroyedAtDeadline] + events[.destroyedOnRequest]) versions destroyed, "
                + "\(violations["I32"] ?? 0) lost, \(violations["I33"] ?? 0) resurrected, "
                + "\(violations["I34"] ?? 0) destroyed early, \(violations["I35"] ?? 0) false receipts",
            "disasters: \(events[.placementRecovered]) placements and \(events[.directoryRecovered]) directories "
                + "recovered, \(events[.backupRestored]) backups restored, \(events[.nodeFenced]) old disks fenced, "
                + "\(violations["I37"] ?? 0) second histories",
            "events: " + rare.joined(separator: ", "),
        ]
    }

    private var age: String {
        let hours = Self.decimal(time / 360_000, places: 1)
        return "\(hours) simulated hours (\(Self.decimal(time / (365 * 86_400), places: 3)) years)"
    }

    private static func decimal(_ number: UInt64, places: Int) -> String {
        let padded = String(number).leftPadded(to: places + 1, with: "0")
        return "\(padded.dropLast(places)).\(padded.suffix(places))"
    }
}

/// Things that seldom happen and that the checks were made for: a run in which none of them happened proves little.
package enum RareEvent: Int, Hashable, Sendable, CaseIterable {
    case crashInSnapshotInstall, crashInAppend, crashInApply, unsyncedLost, unsyncedKept, unsyncedTorn
    case leaderCrash, leaderCrashInJoint, leaderDiedFastPath, leaderPaused
    case snapshotInstalled, snapshotBroken, jointEntered, membershipRefused
    case wipedTurnedAway, wipedRejoined, drainedAway, leadershipMoved
    case stalenessRefused, stalenessRefusedUnderClockFault, readConfirmed, readTimedOut
    case outcomeUnknown, repeatedWithSameOutcome, outsiderWithheld, diskFullRefusal
    case quarantined, damageMet, diskStalled, steppedAside, haltedByOlderProgram, programReplaced
    case replicasGrown, replicasShrunk, replicaMoved, changeSuperseded, leaderLeft, replicaWiped, replicaReturned
    case nodeAdded, nodeRemoved, nodeReplaced, nodeAbandoned, votersChanged, portsChanged, hostChanged
    case placementRemoved, removalRefused, nodeUpgraded, nodeDowngraded, upgradeCompleted, connectionsReset
    case cloudGoalRaised, cloudGoalRefused, cloudChanged, cloudChangeRefused, movedWithinCloudGoal
    case cloudLost, writtenWithoutCloud
    case nonVoterAdded, nonVoterRemoved, nonVoterPromoted, voterDemoted, nonVoterAbandoned, epochWithoutNonVoter
    case recoveredFromNonVoter, recoveryApproved
    case wentAlone, electedAgainAlone, wentBackToBoth, switchTimed, stoodAgainForWitness, secondRegionRefused
    case lateWitnessCommandRefused, otherLineageRefused, refusedWhileAlone, createdWhileAlone, movedWhileAlone
    case convertedToTwoRegions, convertedFromTwoRegions, regionReplaced, failoverAfterRecovery
    case epochTurnedOver, tenantKeyReplaced, crashInTurnover, wipeAttested
    case destroyedAtDeadline, destroyedOnRequest, destructionCancelled, receiptCompleted, versionImported
    case versionExported
    case versionsFromVault, keyTrimmed, keyDeleted, nameReturned, nameNotReturned, formerKeyMeant
    case halfMovedKeyNotRotated
    case objectActivated, objectNameRefused, objectNameDropped, rawKeyNotRotated, objectRestored
    case objectReplaced, objectActivatedByDate
    case neededVersionRefused, clusterOverridden, destructionHeld
    case resourceConflict, resourcePartStored, uploadAbandoned, resourceExpired, dataKeyRewrapped, dataKeyErased
    case resourceWriteRepeated, resourcesRestored, resourceDeletionRedone
    case attachmentRemoved, creationRepeated, tagsMerged, cancelledAndDisabled, rotatedAutomatically, grantReplaced
    case credentialRevoked, credentialRewrapped, credentialRestored, revocationRedone
    case callerUnbound, partnerRemoved, labelRefused, labelDisplaced
    case accountCreated, accountRenewed, accountRemoved, pendingLeaseLost
    case secretConflict, secretWriteRepeated, secretVersionDropped, secretDestroyed, secretDestructionRedone
    case secretRenewed, scheduleStopped
    case droppedByLoss, duplicated, delivered, digestsCompared
    case refusalStoredAsSentence, refusalStoredAsCode
    case placementRecovered, directoryRecovered, groupFounded, crashInHistoryStart, claimRefused
    case diskReturned, nodeFenced, fenceRemembered, abandonedWriteAcknowledged, lostNodeReplaced
    case recoveredFromUnaware, forgottenRecoveryFenced, laterHistoryKept, earlierHistoryStopped, absenteeFenced
    case recoveredFromFormerHolder, recoveredFromRemovedMember, unknownHolderFenced
    case recoveredFromFenced, crashUnderFence, promotedLearnerFenced, incarnationReused
    case placementRecoveredFromFenced, recoveredFromKeptStores, keptReplicaRemoved, incarnationPassed, moveAdopted
    case epochKeyLost, rewrapLeftInLogTail, recoveredWithoutUnusedKey
    case earlierDiskTurnedAway, earlierDiskFenced, earlierDiskMetEmptyDisk
    case backupRestored, restoreTakenOver, restoreAbandoned, abandonRefused, changesRedone, heldPlacementOpened
    case keysRestoredInPart, versionReturned
    case remnantWritten, remnantHadUnappliedKey, remnantHadLostVersion, remnantAwaitedVoters, remnantErased
    case attestationAwaitedEpochKey, receiptNamedEarlierIncarnation
    case remnantGivenUp
    case trailContained, trailLackedWrite
    case planEmptied, planInterrupted, fencedDiskReadmitted, diskSalvaged, lostWriteRepeated, warningAcknowledged
    case nameRevokedOnLostSide, revokedNameMerged, revocationOutlivedLift
    case remnantMerged, backupMerged, mergeLeftKey, sourceDiscarded, sourceReplacedSurvivor, namedBaseReplacedRows
    case foundedRowsKept
    case versionRenumbered, keyRenamed, destroyedOnlyInPlacement, destroyedOnlyInSource, rightNotMerged
    case receiptAwaitedSource, startedFromCopies, divergedNodeFenced
    case auditRowWritten, auditRowNotRepeated, auditGapNoted
    case retentionShortened, pruneApproved
    case versionDelivered, rotationAwaitedPartner, lateAnswerRefused, keyWithheld, ownerEndedLease, leaseEndedByCount
    case copyOutOfLease, copyRevoked, copyResubscribed, wipeAcknowledged, partnerReceiptCompleted
    case publicationInterrupted, subscriptionDiverged, partnerWipeAttested
    case deliveryNotRecorded, receiptOpenAfterLease, copyWipedBySilence
    case approvedRequestRevoked, firstRequestRevoked, partnerRemovedUnderRequest, restoreUndidWipe
    case snapshotReadInBackground, sweptInBackground, crashInBackgroundWork, transferDiscarded, floodOutlived
    case cacheServed, cacheOutlivedKey, cacheRenewalRefused, cacheRaiseApproved, cachePolicyRedone, cachePolicyCopied
    // The situations in which a mistake has shown. Pinned seeds bring them about.
    case leadHandedToPreferred, renewedLeaderMetLaggingNode, wholeSnapshotResumed, knownSnapshotOffered
    case jointLeftAfterFailedTransfer, replicaMadeAgain, lossAwaitedRemoval, endOfConnectionOvertaken
    case quarantinedByLateAnswer, acknowledgedEntryReplaced, lastVoterLostPowerAfterChange, haltedBeforeVoteRequest
    case rowsAskedOfDeadStore, digestAskedOfDeadStore, onlyReplicaAwaitedNewDisk
    case emptyDiskLetIn, emptyDiskTurnedAwayByMeeting, twoFormerHoldersLackedEpoch
    case movedAfterMissedMove, movedBesideLeavingVoter, diskLostAfterMissedMove, lostNodeToldByQuorum
    case cloudKeptForDemotedVoter
    case refusedLoadKeptRetention, sparedSecretRemovedByRival, abandonedWrapNotRepeated, retryAwaitedTenantKey
    case laterHolderNamed, receiptAwaitedLaterHolder, stopAwaitedBacklog, renewalAwaitedBacklog
    case keptReplicaShowedLead, diskOfForgottenMoveDestroyed, forbiddenPartnerRowLost
    case destructionDelayedByNetwork, approversLeftInBacklog, attestedReceiptReopened
    case appliedAfterRefusal, historyOrdered, historyUnknown

    /// The event that has this name in a report.
    package init?(name: String) {
        guard let place = Self.names.firstIndex(of: name) else { return nil }
        self = Self.allCases[place]
    }

    private static let names = allCases.map(\.name)

    package var name: String {
        "\(self)".reduce(into: "") { text, letter in
            if letter.isUppercase { text += "-" }
            text += letter.lowercased()
        }
    }
}

/// How often each happened.
package struct RareEventCounts: Hashable, Sendable {
    private var counts = Array(repeating: UInt64(0), count: RareEvent.allCases.count)

    package init() {}

    package subscript(event: RareEvent) -> UInt64 { counts[event.rawValue] }
    /// Counts the event.
    package mutating func note(_ event: RareEvent, _ times: UInt64 = 1) { counts[event.rawValue] += times }

    package static func += (a: inout Self, b: Self) {
        for place in a.counts.indices { a.counts[place] += b.counts[place] }
    }

    /// Events that never happened and should have. A history that could not be judged is none of those.
    package var missing: [RareEvent] { RareEvent.allCases.filter { self[$0] == 0 && $0 != .historyUnknown } }
}
