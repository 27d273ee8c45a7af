import Sovereignty

/// One epoch of a placement. Its key goes from holder to holder outside the log; here is only what proves where it is.
package struct Epoch: Hashable, Sendable {
    /// Announced, wrapping, or no longer needed. The numbers are in rows.
    package enum State: UInt8, Hashable, Sendable, CaseIterable {
        /// The key is being given to the holders.
        case pending = 1
        /// Enough holders have the key on disk: it may wrap.
        case active = 2
        /// Nothing needs the key any more: holders wipe it.
        case retired = 3
    }

    package let number: EpochNumber
    package var state: State
    /// Tells a holder that it was given the right key, without giving the key away.
    package let keyCheckValue: [UInt8]
    /// By replica.
    package var receipts: [EpochReceipt]
    /// How many tenant keys are wrapped under it. It is retired at zero only: by count, never by time.
    package var tenantKeys: UInt64
    /// Milliseconds since 1970.
    package let createdAt: Int64
    package var activatedAt: Int64?
    /// Whether a later epoch wraps. This and what follows from feature level `keyLifecycle` on.
    package var isSuperseded = false
    /// The replicas that have confirmed that their rows need the key no more; sorted.
    package var rewrapConfirmations: [UInt64] = []
    /// The holders at the time of its retirement.
    package var wipes: [Wipe] = []

    package init(
        number: EpochNumber, state: State = .pending, keyCheckValue: [UInt8], receipts: [EpochReceipt] = [],
        tenantKeys: UInt64 = 0, createdAt: Int64, activatedAt: Int64? = nil
    ) {
        self.number = number
        self.state = state
        self.keyCheckValue = keyCheckValue
        self.receipts = receipts
        self.tenantKeys = tenantKeys
        self.createdAt = createdAt
        self.activatedAt = activatedAt
    }

    /// Whether the key wraps something or is going to. Only then is it handed from node to node.
    package var isNeeded: Bool { state != .retired && (!isSuperseded || tenantKeys > 0) }

    /// Whether a holder may still have the key.
    package var isOpen: Bool { state != .retired || wipes.contains { $0.confirmedAt == nil } }

    /// Whether the epoch wraps keys that the replica could not open.
    package func isMissing(at replica: UInt64) -> Bool {
        state == .active && isNeeded && !receipts.contains { $0.replica == replica }
    }

    /// Why the epoch may not become active yet, or nil. Receipts count for voters of now only: a majority of them (and
    /// of the number of replicas that the placement asks for), in at least two of the failure domains that its goal
    /// names. Losing the only holders of an epoch key loses every key under it, so this is the one rule that
    /// availability never bends.
    package func obstacle(holders all: [Holder], in record: PlacementRecord) -> Refusal? {
        let holders = record.voters(among: all)
        let placement = record.placement
        let present = holders.filter { holder in receipts.contains { $0.replica == holder.replica } }
        guard !placement.hasTwoRegions else { return obstacle(inTwoRegions: holders, present: present, record) }
        let needed = max(holders.count, placement.replicas) / 2 + 1
        guard present.count >= needed else {
            return Refusal(.tooFewReceipts, .epoch(number), .count(present.count), .count(needed))
        }
        let domains = placement.survive.census(of: record.locations(of: present))
        guard placement.replicas > 1, domains.count < 2 else { return nil }
        return switch placement.survive {
        case .node: Refusal(.receiptsFromOneNode, .epoch(number))
        case .region: Refusal(.receiptsFromOneRegion, .epoch(number))
        case .cloud: Refusal(.receiptsFromOneCloud, .epoch(number))
        }
    }

    /// Either region may go on by itself, so each needs a majority. The rows do not tell who votes during a move, which
    /// matters once they name a witness.
    private func obstacle(inTwoRegions voters: [Holder], present all: [Holder], _ record: PlacementRecord) -> Refusal? {
        let isAssigned = { (holder: Holder) in record.assignment?.contains(holder.replica) ?? true }
        guard record.mode.lineage == nil || voters.allSatisfy(isAssigned) else {
            return Refusal(.replicasStillMoving, .placement(record.placement.name))
        }
        let present = all.filter(isAssigned)
        let share = record.placement.replicas / 2
        let lacking = record.placement.regions.first { region in 2 * present.count { $0.region == region } <= share }
        return lacking.map { Refusal(.regionLacksReceipts, .epoch(number), .name($0)) }
    }
}

/// A holder's statement that it has the epoch's key on its own disk, sealed.
package struct EpochReceipt: Hashable, Sendable {
    /// A `ReplicaID`.
    package let replica: UInt64
    package let region: String
    /// Digest of the signed receipt, which is kept outside.
    package let digest: [UInt8]

    package init(replica: UInt64, region: String, digest: [UInt8]) {
        self.replica = replica
        self.region = region
        self.digest = digest
    }
}
