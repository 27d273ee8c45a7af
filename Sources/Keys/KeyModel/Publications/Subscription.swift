extension ResourceKindNumber {
    /// The kind `subscription`.
    package static let subscription = ResourceKindNumber(41)
}

/// A placement's wish for the copy of a partner's key. It is a resource, because it exists before the key's ID is
/// known, and because backups keep it while they leave the copy out.
package struct Subscription: Hashable, Sendable {
    /// The most subscriptions of one placement.
    package static let maximumCount = 1024

    /// Why the copy was wiped. The numbers are in rows.
    package enum WipeCause: UInt8, Hashable, Sendable {
        /// An operator has removed the subscription.
        case removed = 1
        /// The owner has revoked the publication.
        case revoked = 2
        /// The owner has destroyed every version.
        case destroyed = 3
        /// Both clocks were seven days past the lease.
        case lapsed = 4
        /// Another key of this placement has the ID of the owner's key, so no copy was made.
        case keyExists = 5
    }

    /// The destruction of whatever material the subscription has ever received, also in refused log entries.
    package struct Wipe: Hashable, Sendable {
        package var cause: WipeCause
        package var destruction: Destruction
        /// Whether the owner has recorded both dates. The subscription pulls until then.
        package var isAcknowledged = false
    }

    /// The name of the copy.
    package let name: KeyName
    package let partner: String
    /// The ID of the owner's federation.
    package let cluster: [UInt8]
    /// The name of the key at the owner.
    package let source: KeyName
    /// Milliseconds since 1970.
    package var createdAt: Int64
    /// Higher for each new subscription, and after each restore and recovery. It orders the reports at the owner.
    package var serial: UInt64

    /// Nil until an answer has named the key.
    package var key: KeyID?
    /// Of the latest answer that was applied; nil before the first.
    package var ownerStatus: PullAnswer.Status?
    package var ownerPosition = HistoryPosition(generation: 0, term: 0, index: 0)
    package var revision = KeyRevision(publication: 0, generation: 0)
    /// The index of the log entry that last changed what the copy serves. A longer lease is no such change.
    package var changeIndex: UInt64 = 0

    package var isDisabledHere = false
    package var isDisabledByOwner = false
    /// Whether the owner's versions no longer match those of the copy. The copy then gets no version and no lease.
    package var hasDiverged = false
    package var wipe: Wipe?
    /// Whether an operator has removed the subscription, so that it stays only to report its wipe.
    package var isRemoved = false

    package init(name: KeyName, partner: String, cluster: [UInt8], source: KeyName, createdAt: Int64, serial: UInt64) {
        self.name = name
        self.partner = partner
        self.cluster = cluster
        self.source = source
        self.createdAt = createdAt
        self.serial = serial
    }

    /// The resource that has the subscription of this name.
    package static func id(of name: KeyName) -> ResourceID {
        ResourceID(kind: .subscription, tenant: name.tenant, name: name.key)
    }

    /// Whether the subscription has anything to ask of the owner, or to tell it.
    package var pulls: Bool { wipe?.isAcknowledged != true }

    /// Whether this key is the copy that the subscription has made.
    package func hasMade(_ copy: Key) -> Bool { copy.id == key && copy.name == name && copy.origin != nil }
}

extension Subscription {
    /// What operators see of a subscription. The raw values are shown to them.
    package enum State: String, Hashable, Sendable, CaseIterable {
        /// The owner has not answered yet, or has given no lease yet.
        case waiting
        case live
        /// The owner does not publish the key to this placement. A copy serves until its lease ends.
        case unpublished
        /// The owner has heard from a newer subscription, as after a restore with a wrong date.
        case superseded
        case withheld
        case diverged
        case leaseEnded = "lease ended"
        case revoked
        /// The owner has destroyed the key.
        case destroyed
        /// The copy was wiped seven days after its lease.
        case wiped
        case keyExists = "key exists"
        case removed
    }

    /// `now` is in milliseconds since 1970.
    package func state(of copy: Key?, at now: Int64) -> State {
        if isRemoved { return .removed }
        switch wipe?.cause {
        case .removed: return .removed
        case .revoked: return .revoked
        case .destroyed: return .destroyed
        case .lapsed: return .wiped
        case .keyExists: return .keyExists
        case nil: break
        }
        if hasDiverged { return .diverged }
        switch ownerStatus {
        case .unknown, .interrupted, .revoked: return .unpublished
        case .superseded: return .superseded
        case .withheld: return .withheld
        case .published, nil: break
        }
        guard let origin = copy?.origin, origin.lease != nil else { return .waiting }
        return origin.isLeaseOver(at: now) ? .leaseEnded : .live
    }
}
