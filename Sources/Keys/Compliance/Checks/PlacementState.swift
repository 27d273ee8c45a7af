package import KeyModel
import Sovereignty

/// What says where a placement's keys are, without the keys.
package struct PlacementState: Sendable {
    package var record: PlacementRecord
    package var holders: [Holder] = []
    /// Those whose key a holder may still have.
    package var epochs: [Epoch] = []
    package var lifecycle = LifecycleRecord()
    package var backup = BackupSettings()
    package var escrows: [EpochEscrow] = []
    package var featureLevel = FeatureLevel.highest

    /// How late the work of nodes may be: it waits for elections and restarts.
    static let grace = Milliseconds.hour

    package init(_ record: PlacementRecord) { self.record = record }

    /// Makes former holders of those whose disks are given up. The rows keep them until others have replaced them, but
    /// they will never vote again.
    package mutating func giveUpHolders(where isFenced: (UInt64) -> Bool) {
        for holder in holders where isFenced(holder.replica) {
            let wipe = Wipe(replica: holder.replica, node: holder.node, region: holder.region)
            lifecycle.formerHolders.append(FormerHolder(wipe, oldestEpoch: EpochNumber(0)))
        }
        holders.removeAll { isFenced($0.replica) }
    }

    var rule: Placement { record.placement }
    var voters: [Holder] { record.voters(among: holders) }
    var nonVoters: [Holder] { record.nonVoters(among: holders) }
    var currentEpoch: Epoch? { epochs.last { $0.state == .active } }

    /// What departs from the placement's rule and settings; `now` is in milliseconds since 1970.
    package func findings(at now: Int64) -> Findings {
        var found = Findings()
        guard !record.isClosed else { return found }
        checkHolders(&found)
        checkEpochs(&found, now)
        checkBackups(&found, now)
        return found
    }

    /// A region that the topology no longer has cannot be judged.
    private func forbids(region name: String) -> Bool {
        record.regions.contains { $0.name == name && !rule.permits(region: $0) }
    }

    private func checkHolders(_ found: inout Findings) {
        for holder in holders {
            if !rule.permits(jurisdictions: holder.jurisdictions) || forbids(region: holder.region) {
                found.add(.holderOutside, "\(holder.node) in \(holder.region)")
            }
        }
        // Redundancy rests on the voters alone.
        let voting = voters
        for voter in voting where epochs.contains(where: { $0.isMissing(at: voter.replica) }) {
            found.add(.epochKeyMissing, voter.node)
        }
        for former in lifecycle.formerHolders where former.wipe.confirmedAt == nil {
            let wipe = former.wipe
            let isOfRemnants = wipe.incarnation == MergeSource.remnantIncarnation
            found.add(.formerHolderNotWiped, "\(wipe.node) \(isOfRemnants ? "remnants" : "disk \(wipe.incarnation)")")
        }
        if voting.count < rule.replicas { found.add(.tooFewHolders, "\(voting.count) of \(rule.replicas)") }
        // While a replica moves, or one is missing, the numbers say nothing about the spread.
        guard voting.count == rule.replicas else { return }
        guard !rule.hasTwoRegions else {
            // Either may go on without the other, unless one has writes that the other lacks.
            if let region = record.mode.aloneIn {
                found.add(.regionHasMajority, "alone in \(region) since \(TimeText.date(record.mode.since))")
            }
            return
        }
        for (domain, check) in [(FailureDomain.region, Check.regionHasMajority), (.cloud, .cloudHasMajority)]
        where rule.survive.covers(domain) {
            for critical in domain.critical(among: record.locations(of: voting)) { found.add(check, critical.name) }
        }
    }

    private func checkEpochs(_ found: inout Findings, _ now: Int64) {
        for epoch in epochs {
            for receipt in epoch.receipts where forbids(region: receipt.region) {
                found.add(.epochKeyOutside, "epoch \(epoch.number) in \(receipt.region)")
            }
        }
        guard featureLevel >= FeatureLevel.keyLifecycle, let epoch = currentEpoch, let since = epoch.activatedAt,
            since < now - lifecycle.settings.epochPeriod - Self.grace
        else { return }
        found.add(.turnoverOverdue, "epoch \(epoch.number) since \(TimeText.date(since))")
    }

    private func checkBackups(_ found: inout Findings, _ now: Int64) {
        for destination in backup.destinations where !rule.permits(jurisdictions: destination.jurisdictions) {
            found.add(.destinationOutside, destination.location)
        }
        // A backup takes time, and one that failed is tried again.
        if backup.interval > 0, (now - backup.lastBackupAt) / 3 > backup.interval / 2 {
            found.add(.backupOverdue, lastBackup)
        }
        // Custodians are people: they have a day.
        for escrow in escrows where escrow.wipeAfter > 0 && escrow.wipeAfter < now - Milliseconds.day {
            // The shares of the newest backup stay, however old it is.
            if backup.newest?.epochKeys.contains(escrow.checkValue) == true { continue }
            for share in escrow.shares where share.confirmedAt == nil {
                found.add(.sharesNotWiped, "epoch \(escrow.epoch) at \(share.custodian)")
            }
        }
    }

    var lastBackup: String {
        backup.lastBackupAt > 0 ? "the last backup is of \(TimeText.date(backup.lastBackupAt))" : "no backup was made"
    }
}
