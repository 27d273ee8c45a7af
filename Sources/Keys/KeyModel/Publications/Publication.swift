/// What a partner may do with a copy, and for how long without word from the owner.
package struct PublicationTerms: Hashable, Sendable {
    /// The lengths that a lease may have, in milliseconds.
    package static let leaseLengths = Milliseconds.minute...90 * Milliseconds.day
    /// The actions that a key can be published for.
    package static let publishableActions = ActionGroup.use.actions.filter { $0 != .generateRandom }

    /// In the order of `Action.allCases`, and each once.
    package let actions: [Action]
    /// In milliseconds.
    package let leaseLength: Int64

    package init(actions: [Action], leaseLength: Int64) {
        self.actions = Action.allCases.filter(actions.contains)
        self.leaseLength = leaseLength
    }

    /// An action includes those that a forbid of it would include: `decrypt` allows `reEncryptFrom`, for example.
    /// Actions that do not use the key, and reading a public key, are always allowed.
    package func allows(_ action: Action) -> Bool {
        guard action != .getPublicKey, Self.publishableActions.contains(action) else { return true }
        return actions.contains { $0 == action || $0.equivalents.contains(action) }
    }

    /// Throws what apply would say of these terms.
    package func check() throws(KMSError) {
        do { try validate() } catch { throw KMSError(error) }
    }

    func validate() throws(Refusal) {
        guard !actions.isEmpty, actions.allSatisfy(Self.publishableActions.contains) else {
            throw Refusal(.unpublishableActions, .alternatives(Self.publishableActions.map(\.rawValue)))
        }
        guard Self.leaseLengths.contains(leaseLength) else { throw Refusal(.leaseOutOfRange) }
    }
}

/// The owner's record that a partner may pull a key. It stays in the key's row as evidence after it has ended.
/// Dates are milliseconds since 1970.
package struct Publication: Hashable, Sendable {
    /// The most partners of one key, including those whose publication has ended.
    package static let maximumPerKey = 16
    /// The most bytes of one key's publications. Each part of the key in a backup repeats them.
    package static let maximumBytesPerKey = 16 << 10
    /// The most keys of one placement that are published at a time.
    package static let maximumKeys = 1024

    /// The numbers are in rows.
    package enum State: UInt32, Hashable, Sendable {
        case active = 1
        /// An operator has ended it. The partner wipes its copy at its next pull.
        case revoked = 2
        /// A restore or a recovery has ended it. The partner's copy serves until its lease ends.
        case interrupted = 3
    }

    package let partner: String
    /// As it was when the key was last published or delivered.
    package var site: PartnerSite
    package var terms: PublicationTerms
    /// Grows with each revocation, and each time that the key is published after an end, also across restores.
    package var serial: UInt64
    package var publishedAt: Int64
    package var publishedBy: String
    package var state = State.active
    /// Nil while the publication is active.
    package var endedAt: Int64?

    /// Nil unless the partner may have a lease. The leader ends it once both clocks have reached it.
    package var lease: Deadline?
    /// Zero before the first lease.
    package var leaseRenewedAt: Int64 = 0
    /// Since when the partner has no lease; zero while it has one, and before its first.
    package var leaseEndedAt: Int64 = 0
    /// Versions up to this one become primary without waiting for the partner.
    package var waivedThrough = KeyVersionNumber(0)

    /// The serial of the partner's newest subscription. Late reports of earlier ones are ignored.
    package var subscription: UInt64 = 0
    /// Whether that subscription has wiped its copy, so that its late pulls get nothing.
    package var isSubscriptionWiped = false
    /// Whether that subscription has halted, because its versions no longer match the key's.
    package var hasCopyDiverged = false

    package init(
        partner: String, site: PartnerSite, terms: PublicationTerms, serial: UInt64, publishedAt: Int64,
        publishedBy: String
    ) {
        self.partner = partner
        self.site = site
        self.terms = terms
        self.serial = serial
        self.publishedAt = publishedAt
        self.publishedBy = KeyExport.shortened(publishedBy)
    }

    /// The word that lists and reports show. `present` is what the partner's name stands for now.
    package func stateText(site present: PartnerSite?, rule: Placement?) -> String {
        switch state {
        case .revoked: return "revoked"
        case .interrupted: return "interrupted"
        case .active:
            guard let present, present.isSamePlacement(as: site) else { return "partner removed" }
            if hasCopyDiverged { return "diverged" }
            let obstacle = rule.flatMap { present.obstacle(toKeysOf: $0, partner: partner) }
            return obstacle == nil ? "active" : "withheld"
        }
    }

    /// Whether the partner would have renewed its lease by now if it could reach the owner.
    package func isRenewalOverdue(at now: Int64) -> Bool {
        lease != nil && now > leaseRenewedAt + terms.leaseLength / 10 + Milliseconds.minute
    }

    /// A renewal never shortens the owner's count, because the partner may not get the answer.
    mutating func renewLease(now: Int64, in record: LifecycleRecord) {
        let next = Deadline(after: terms.leaseLength, now: now, in: record)
        lease = Deadline(date: max(next.date, lease?.date ?? 0), elapsed: max(next.elapsed, lease?.elapsed ?? 0))
        leaseRenewedAt = now
        leaseEndedAt = 0
    }

    mutating func endLease(now: Int64) {
        guard lease != nil else { return }
        lease = nil
        leaseEndedAt = now
    }

    var estimatedSize: Int {
        let actionBytes = terms.actions.reduce(0) { $0 + $1.rawValue.utf8.count + 2 }
        return site.estimatedSize + partner.utf8.count + publishedBy.utf8.count + actionBytes + 120
    }
}

/// That a partner was given a version, and what has become of it there. It is the partner's line in the version's
/// receipt. Dates are milliseconds since 1970, and nil while they are open.
package struct Delivery: Hashable, Sendable {
    package let partner: String
    /// When the first delivery was committed. Its answer may never have arrived.
    package var deliveredAt: Int64
    /// Whether the record of the delivery is lost or may be, as after a restore. `deliveredAt` is then when it was
    /// assumed.
    package var isAssumed = false
    /// When the partner said that all of its holders have the version.
    package var confirmedAt: Int64?

    /// Set only while the version is ending, or after the partner has wiped it.
    package var unusableSince: Int64?
    /// Whether `unusableSince` is the end of the lease, and not the partner's word.
    package var isUnusableByLease = false
    /// Whether the partner has said that it has destroyed the version, or an operator has attested that.
    package var isWiped = false
    /// As the partner has declared them, unless `attestedBy` is set. The end of a lease sets neither.
    package var wipe = WipeDates()
    /// The operator who has vouched for the wipe; empty where the partner spoke itself.
    package var attestedBy = ""

    package init(partner: String, deliveredAt: Int64) {
        self.partner = partner
        self.deliveredAt = deliveredAt
    }
}

/// How far a partner's wipe has come. Dates are milliseconds since 1970, and nil while they are open.
package struct WipeDates: Hashable, Sendable {
    package var goneFromStores: Int64?
    package var goneFromBackups: Int64?

    package init(goneFromStores: Int64? = nil, goneFromBackups: Int64? = nil) {
        self.goneFromStores = goneFromStores
        self.goneFromBackups = goneFromBackups
    }

    /// The dates of the subscriber's own receipt.
    package init(_ receipt: DestructionReceipt) {
        goneFromStores = receipt.goneFromStores.map { min($0, Milliseconds.latest) }
        goneFromBackups = receipt.goneFromBackups.map { min($0, Milliseconds.latest) }
    }

    /// Whether both dates are known. The second one may lie in the future.
    package var isComplete: Bool { goneFromStores != nil && goneFromBackups != nil }

    var isWellFormed: Bool { [goneFromStores ?? 0, goneFromBackups ?? 0].allSatisfy(Milliseconds.isDate) }
}
