package import KeyModel

/// What a holder does about epoch keys. It follows from the rows and the node's own store, so that any node can die
/// between two steps. The order is in docs/reference/turnover.md.
package enum EpochStep: Hashable, Sendable {
    /// Removes a key from disk and memory.
    case wipe(EpochNumber)
    /// Asks the other holders for a key, and stores it.
    case fetch(EpochNumber)
    /// Makes a key, announces it in the log, and stores it if that was accepted.
    case begin(EpochNumber)
    /// Gives a holder the key, which may be the leader itself, and records its receipt.
    case deliver(EpochNumber, to: Holder)
    /// As `deliver`, for a non-voter. The node goes on to the next step without waiting for the answer.
    case offer(EpochNumber, to: Holder)
    case propose(KeyCommand.Body)

    /// The steps that are due, the most urgent first. A node takes the first one that it has not tried in this pass,
    /// and asks again. `stored` has the check values of the keys on its disk.
    package static func due(
        in view: KeyView, replica own: UInt64, isLeader: Bool, stored: [(epoch: EpochNumber, checkValue: [UInt8])],
        now: Int64
    ) -> [EpochStep] {
        guard view.holder(own) != nil, view.damage == nil else { return [] }
        // Read before the wipes are chosen: no wipe is confirmed that was not among them.
        let epochs = view.openEpochs
        let wipes = stored.map(\.epoch).filter { view.epoch($0)?.state == .retired }
        let lacking = epochs.filter { epoch in
            epoch.isNeeded && !stored.contains { $0.epoch == epoch.number && $0.checkValue == epoch.keyCheckValue }
        }
        var steps = lacking.map { EpochStep.fetch($0.number) } + wipes.map { .wipe($0) }
        for epoch in epochs where !epoch.isNeeded {
            if wipes.isEmpty, epoch.wipes.contains(where: { $0.replica == own && $0.confirmedAt == nil }) {
                steps.append(.propose(.maintenance(.confirmWipe(epoch.number, replica: own))))
            }
            if epoch.state == .active, !epoch.rewrapConfirmations.contains(own),
                lacking.allSatisfy({ $0.state == .pending })
            {
                steps.append(.propose(.maintenance(.confirmRewrap(epoch.number, replica: own))))
            }
        }
        return isLeader ? steps + leading(view, epochs, lacking: lacking.map(\.number), now: now) : steps
    }

    private static func leading(_ view: KeyView, _ epochs: [Epoch], lacking: [EpochNumber], now: Int64) -> [EpochStep] {
        guard let placement = view.placement else { return [] }
        let holders = view.holders
        let voters = placement.voters(among: holders)
        let nonVoters = placement.nonVoters(among: holders)
        let needed = epochs.filter(\.isNeeded)
        var steps: [EpochStep] = []
        for epoch in needed {
            if lacking.contains(epoch.number) {
                // Nobody within reach has the key of a pending epoch. It never wrapped anything, so it is given up.
                if epoch.state == .pending { steps.append(.propose(.retireEpoch(epoch.number))) }
                continue
            }
            // All are tried before the activation, because a holder without the key cannot serve what it wraps.
            let received = epoch.receipts.map(\.replica)
            for holder in nonVoters where !received.contains(holder.replica) {
                steps.append(.offer(epoch.number, to: holder))
            }
            for holder in voters where !received.contains(holder.replica) {
                steps.append(.deliver(epoch.number, to: holder))
            }
            if epoch.state == .pending, epoch.obstacle(holders: holders, in: placement) == nil {
                steps.append(.propose(.activateEpoch(epoch.number)))
            }
        }
        if let oldest = epochs.first(where: { $0.state == .active }), !oldest.isNeeded,
            holders.allSatisfy({ oldest.rewrapConfirmations.contains($0.replica) })
        {
            steps.append(.propose(.retireEpoch(oldest.number)))
        }
        let last = view.epochStatus.last.rawValue
        let mayTurnOver = needed.count == 1 && !placement.isAlone
        let isDue = needed.isEmpty || mayTurnOver && isOver(needed[0], of: epochs, in: view, now: now)
        let isLost = needed.last.map { lacking.contains($0.number) && isLostUnused($0, in: view) } ?? false
        if last < .max, isDue || isLost { steps.append(.begin(EpochNumber(last + 1))) }
        return steps
    }

    /// Whether the epoch is active, wraps nothing, and no assigned holder has its key. A recovery can leave such an
    /// epoch, and no replica gets a vote until another one supersedes it.
    private static func isLostUnused(_ epoch: Epoch, in view: KeyView) -> Bool {
        guard view.featureLevel >= FeatureLevel.keyLifecycle, epoch.state == .active, epoch.tenantKeys == 0,
            let assignment = view.placement?.assignment
        else { return false }
        return (assignment.replicas + assignment.nonVoters).allSatisfy(epoch.isMissing(at:))
    }

    /// Most epochs that wait for an absent voter. Further ones would only fill the others' stores.
    static let maximumWaiting = 16
    /// Most epochs that wait for a non-voter, apart from those that replace the tenant keys. See also `EpochRoom`.
    package static let maximumKept = 256

    /// Whether so many epochs wait for absent holders that no further one begins.
    private static func isPaused(by epochs: [Epoch], in view: KeyView) -> Bool {
        let active = epochs.filter { $0.state == .active }
        guard active.count > maximumWaiting else { return false }
        guard let record = view.placement, !record.nonVotingReplicas.isEmpty else { return true }
        // Keys that a former holder knows must not go on wrapping new keys until a non-voter is back.
        guard active.count <= maximumKept || view.awaitsNewTenantKeys else { return true }
        let voters = record.voters(among: view.holders)
        let waiting = active.count { epoch in voters.contains { !epoch.rewrapConfirmations.contains($0.replica) } }
        return waiting > maximumWaiting
    }

    private static func isOver(_ epoch: Epoch, of epochs: [Epoch], in view: KeyView, now: Int64) -> Bool {
        guard view.featureLevel >= FeatureLevel.keyLifecycle, let since = epoch.activatedAt,
            !isPaused(by: epochs, in: view)
        else { return false }
        let record = view.lifecycle
        // A date far ahead came from a wrong clock, and must not put the turnover off.
        return epoch.number <= record.outgoingEpoch || (now - since).magnitude >= record.settings.epochPeriod
    }
}

extension KeyView {
    /// The check values of the epoch keys that every holder is to have.
    package var neededCheckValues: [[UInt8]] { openEpochs.filter(\.isNeeded).map(\.keyCheckValue) }

    /// Whether the tenant keys are to be replaced, and the epoch for that is not active yet.
    package var awaitsNewTenantKeys: Bool {
        guard let current = epochStatus.current else { return false }
        return current <= lifecycle.outgoingTenantKeys
    }
}
