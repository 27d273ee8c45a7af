import KeyModel

/// What is true of the keys that two federations share, whatever their rows say.
struct PartnershipHistory {
    /// A place in one history of a side's log.
    struct Entry: Hashable {
        let history: Int
        let index: UInt64
    }

    /// A lease that the owner has granted.
    struct Lease {
        let key: KeyID
        /// In milliseconds of dates.
        let length: Int64
        /// The true time at which the pull was sent.
        let sentAt: UInt64
        /// Milliseconds by which the sender's date was ahead.
        let senderLead: Int64
        /// A sender that lags counts from an earlier tick, which only shortens its lease.
        let hadNewestCount: Bool
        /// A restore or a recovery of either side loses what was promised with the lease.
        let ownerHistory: Int
        let subscriberHistory: Int

        /// The earliest true time at which clocks of this rate, in thousandths, can have counted the lease.
        func end(atRate rate: UInt64) -> UInt64 { sentAt + UInt64(length) * SimulatedClock.millisecond * 1000 / rate }
    }

    /// A version that one subscription has destroyed.
    struct Tombstone: Hashable {
        let version: VersionIdentity
        let subscription: UInt64
    }

    /// The symbolic key of each version that has reached the subscriber, as each side numbers it.
    var material: [VersionIdentity: (owners: SymbolicKey, subscribers: SymbolicKey)] = [:]
    /// Versions whose latest delivery is not in the rows from which the owner was restored or recovered.
    var forgotten: Set<VersionIdentity> = []
    /// The owner's history whose first rows `forgotten` has taken in.
    var ownerHistory = 0
    /// Every version that has left the owner.
    var departed: Set<VersionIdentity> = []
    /// Versions that became primary by a waiver, or while their publication had ended.
    var unawaited: Set<VersionIdentity> = []
    var destroyedByOwner: Set<VersionIdentity> = []
    var revoked: Set<KeyID> = []
    /// By the serial of a subscription: the subscriber's first history that has pulled with it.
    var subscribedIn: [KeyName: [UInt64: Int]] = [:]
    /// The subscriber's history that the owner's rows have last shown for a key, in the owner's present history.
    var heardOf: [KeyID: Int] = [:]
    /// By the date since which a version is said to be gone from its stores: the subscriber's last history to say so.
    var declaredIn: [VersionIdentity: [Int64: Int]] = [:]
    /// The owner's history in which its rows last showed an operator's word for the wipe of a version.
    var attestedIn: [VersionIdentity: Int] = [:]
    /// The latest entries of these kinds in the owner's log.
    var lastVote: Entry?
    var lastRecovery: Entry?
    var lastRemoval: Entry?
    var lastRevocations: [KeyName: Entry] = [:]
    /// Whether the owner's row of the partner names a law that the placement forbids; nil where that is not known.
    var isPartnerForbidden: Bool? = false
    /// The history of the owner's entry that was followed last.
    var followedHistory = 0

    /// By the payload of the command that applies them.
    var proposedLeases: [[UInt8]: Lease] = [:]
    /// In the order of the subscriber's log.
    var appliedLeases: [(index: UInt64, lease: Lease)] = []
    /// When the subscriber's leader first saw an entry.
    var firstSeen: [Entry: UInt64] = [:]
    var tombstones: Set<Tombstone> = []
    var skipped: SkippedDays?
    /// Whether the receipt of a version that the subscriber had has been complete.
    var hasCompletedReceipt = false
    /// Whether the fault `backlogs` has struck.
    var hasHadBacklog = false
}
