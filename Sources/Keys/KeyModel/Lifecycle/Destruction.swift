/// The end of a version, from the moment when it is scheduled. Times are in milliseconds.
package struct Destruction: Hashable, Sendable {
    /// The waiting periods that callers may choose.
    package static let waitingDays: ClosedRange<Int64> = 7...90
    package static let defaultWaitingDays: Int64 = 30

    package var unusableSince: Int64
    /// The `elapsed` of its deadline; the date is in the version's state.
    package var dueElapsed: Int64 = 0
    /// Whether the version protected until then, and does so again if this is cancelled.
    package var wasActive = false
    /// Until it is destroyed: the Kubernetes clusters whose records do not hold it back.
    package var overriddenClusters: [String] = []
    package var destroyedAt: Int64?
    /// Once destroyed: the last epoch whose key may lead to a wrap of the version.
    package var lastEpoch = EpochNumber(0)
    /// Once destroyed: the placement's setting at that time.
    package var backupRetention: Int64 = 0
    /// Once destroyed: what caches were allowed until then, so that no later policy changes the receipt. From feature
    /// level `cachedDataKeys` on.
    package var caches: CacheExposure?

    package init(unusableSince: Int64) { self.unusableSince = unusableSince }

    /// A destruction without a waiting period.
    init(at now: Int64, lastEpoch: EpochNumber, backupRetention: Int64) {
        unusableSince = now
        destroyedAt = now
        self.lastEpoch = lastEpoch
        self.backupRetention = backupRetention
    }
}

/// How far a version is gone. Dates are milliseconds since 1970, and nil while they are open.
package struct DestructionReceipt: Hashable, Sendable {
    package let destruction: Destruction
    /// Every replica that has or had a way to open the version since it was destroyed.
    package let holders: [Wipe]
    /// Everybody who was given a share that opens a backup with the version, each with their latest wipe.
    package private(set) var custodians: [ShareWipe] = []
    /// Every partner that was ever given the version. Its dates are its own word, or an operator's.
    package var partners: [Delivery] = []

    /// `epoch` is the destruction's last one. Epochs are retired and wiped in order, so it speaks for all before it.
    package init(_ destruction: Destruction, epoch: Epoch?, holders: [Holder], formerHolders: [FormerHolder]) {
        self.destruction = destruction
        let present = epoch.flatMap { $0.state == .retired ? $0.wipes : nil } ?? holders.map { Wipe($0) }
        let former = formerHolders.filter { former in
            guard let destroyedAt = destruction.destroyedAt else { return former.wipe.confirmedAt == nil }
            return former.oldestEpoch <= destruction.lastEpoch && former.wipe.confirmedAt ?? .max >= destroyedAt
        }
        self.holders = present + former.map(\.wipe)
    }

    /// Takes in the custodians of an epoch key that leads to the version.
    package mutating func add(_ escrow: EpochEscrow) {
        for share in escrow.shares {
            guard let place = custodians.firstIndex(where: { $0.custodian == share.custodian }) else {
                custodians.append(share)
                continue
            }
            if share.confirmedAt ?? .max > custodians[place].confirmedAt ?? .max { custodians[place] = share }
        }
    }

    /// Since when neither the placement nor an honest partner uses the version.
    package var unusableSince: Int64? { latest(destruction.unusableSince, \.unusableSince) }

    /// Since when no node has a key that leads to the version, here or at a partner.
    package var goneFromStores: Int64? { latest(goneFromOwnStores, \.wipe.goneFromStores) }

    /// From when no backup has one, here or at a partner.
    package var goneFromBackups: Int64? {
        goneFromStores == nil ? nil : latest(goneFromOwnBackups, \.wipe.goneFromBackups)
    }

    /// Nil while the placement's own date, or that of a partner, is open.
    private func latest(_ own: Int64?, _ ofPartner: (Delivery) -> Int64?) -> Int64? {
        let dates = partners.compactMap(ofPartner)
        return own.flatMap { dates.count == partners.count ? dates.reduce($0, max) : nil }
    }

    /// Since when no node of this federation has a key that leads to the version.
    package var goneFromOwnStores: Int64? {
        let dates = holders.compactMap(\.confirmedAt)
        guard let destroyedAt = destruction.destroyedAt, dates.count == holders.count else { return nil }
        return dates.reduce(destroyedAt, max)
    }

    /// From when no copy of a node's disk has one, and no share opens a backup that has.
    package var goneFromOwnBackups: Int64? {
        let dates = custodians.compactMap(\.confirmedAt)
        guard let goneFromOwnStores, dates.count == custodians.count else { return nil }
        return dates.reduce(goneFromOwnStores + destruction.backupRetention, max)
    }
}
