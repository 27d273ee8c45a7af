import Raft

/// Lengths of time in the unit of the rows.
package enum Milliseconds {
    package static let minute: Int64 = 60_000
    package static let hour = 60 * minute
    package static let day = 24 * hour
    /// The year 10,000. Dates and lengths stay below it, so that their sums cannot overflow.
    package static let latest: Int64 = 253_402_300_800_000

    /// Whether the value lies between 1970 and `latest`.
    package static func isDate(_ value: Int64) -> Bool { (0...latest).contains(value) }
}

/// What a placement's group keeps for turnover and destruction.
package struct LifecycleRecord: Hashable, Sendable {
    package var settings = LifecycleSettings()
    /// Time that leaders have counted by their monotonic clocks. It stands still while nothing waits for it.
    package var elapsed: Int64 = 0
    /// Epochs up to this one are to be replaced now.
    package var outgoingEpoch = EpochNumber(0)
    /// Tenant keys under epochs up to this one are replaced instead of wrapped again.
    package var outgoingTenantKeys = EpochNumber(0)
    /// When the placement was last recovered from a survivor, by the group's clock; zero for never.
    package var recoveredAt: Int64 = 0
    /// In the order in which they left.
    package var formerHolders: [FormerHolder] = []
    /// See `AuditRetention.releasedBefore`. From feature level `guardedEvidence` on.
    package var auditReleasedBefore: Int64 = 0

    package init() {}

    /// Whether a tenant's newest key must get a successor.
    package func isOutgoing(_ key: TenantKey) -> Bool {
        key.isOutgoing || key.epoch.map { $0 <= outgoingTenantKeys } ?? false
    }
}

/// What operators choose about turnover.
package struct LifecycleSettings: Hashable, Sendable {
    /// How long an epoch key wraps.
    package var epochPeriod = Milliseconds.day
    /// How long operators keep copies of the holders' disks.
    package var backupRetention = 30 * Milliseconds.day
    /// The minimum audit retention; nil for the default of `AuditRetention`. From feature level `guardedEvidence` on.
    package var auditRetention: Int64?
    /// The longest `maxStaleness` on record. It is zero until that is lowered or caching is allowed. From feature level
    /// `cachedDataKeys` on.
    package var formerStaleness: Int64 = 0

    package init() {}
}

/// A moment by two clocks, both of which must have reached it: a wall clock that jumps brings it no nearer.
package struct Deadline: Hashable, Sendable {
    /// The most by which one entry advances `LifecycleRecord.elapsed`, and so the most by which that lags.
    package static let longestTick = 10 * Milliseconds.minute

    /// Milliseconds since 1970.
    package var date: Int64
    /// A value of `LifecycleRecord.elapsed`.
    package var elapsed: Int64

    package init(date: Int64, elapsed: Int64) {
        self.date = date
        self.elapsed = elapsed
    }

    /// The next tick may count time from before `now`, so one tick is added.
    init(after wait: Int64, now: Int64, in record: LifecycleRecord) {
        self.init(date: now + wait, elapsed: record.elapsed + wait + Self.longestTick)
    }

    /// Whether both clocks say so.
    package func isReached(now: Int64, elapsed counted: Int64) -> Bool { now >= date && counted >= elapsed }
}

/// A replica that has to wipe epoch keys, and its word that it did.
package struct Wipe: Hashable, Sendable {
    /// A `ReplicaID`.
    package let replica: UInt64
    package let node: String
    package let region: String
    /// Milliseconds since 1970.
    package var confirmedAt: Int64?
    /// The operator who vouched for the destruction of its disk; empty where the node spoke itself.
    package var attestedBy = ""

    package init(replica: UInt64, node: String, region: String) {
        self.replica = replica
        self.node = node
        self.region = region
    }

    init(_ holder: Holder) { self.init(replica: holder.replica, node: holder.node, region: holder.region) }

    /// Counts the disks that the node has had, from 1.
    package var incarnation: UInt32 { UInt32(ReplicaID(replica).incarnation) }
}

/// A replica that left the group. Its disk opens what existed then, until it is wiped or destroyed.
package struct FormerHolder: Hashable, Sendable {
    package var wipe: Wipe
    /// The first epoch whose key it may have had when it left.
    package let oldestEpoch: EpochNumber

    package init(_ wipe: Wipe, oldestEpoch: EpochNumber) {
        self.wipe = wipe
        self.oldestEpoch = oldestEpoch
    }
}
