/// Makes a key the copy of a partner's key. A copy has the ID of that key, and opens its ciphertexts.
package struct KeyOrigin: Hashable, Sendable {
    /// How long both clocks must be past the lease before the copy is wiped, in milliseconds.
    package static let wipeDelay = 7 * Milliseconds.day

    /// The owner, by its name in this placement.
    package var partner: String
    /// The ID of the owner's federation. Ciphertexts are bound to it, and to the placement and tenant of `source`.
    package var cluster: [UInt8]
    /// The name of the key at the owner.
    package var source: KeyName
    package var terms: PublicationTerms
    /// Counts from before the pull that brought it. Nil before the first lease, and after the copy was wiped.
    package var lease: Deadline?
    /// Whether counted time has reached the lease. That stops the copy also if the date has gone back.
    package var hasLapsed = false

    package init(partner: String, cluster: [UInt8], source: KeyName, terms: PublicationTerms) {
        self.partner = partner
        self.cluster = cluster
        self.source = source
        self.terms = terms
    }

    /// Whether either clock has reached the lease. `now` is in milliseconds since 1970.
    package func isLeaseOver(at now: Int64) -> Bool { hasLapsed || now >= lease?.date ?? 0 }

    /// When the copy is wiped unless the lease is renewed.
    package var wipeDeadline: Deadline? {
        lease.map { Deadline(date: $0.date + Self.wipeDelay, elapsed: $0.elapsed + Self.wipeDelay) }
    }

    /// Whether a tenth of the lease will have passed by either clock when the pull after this one is sent. A lease
    /// that is longer than its terms allow came from a wrong date or from earlier terms, and is renewed too.
    package func needsRenewal(now: Int64, elapsed: Int64) -> Bool {
        guard let lease, !hasLapsed else { return true }
        let leftByDate = lease.date - now
        let leftByCount = lease.elapsed - Deadline.longestTick - elapsed
        let isTenthOver = min(leftByDate, leftByCount) - PullRequest.interval <= terms.leaseLength / 10 * 9
        return isTenthOver || leftByDate > terms.leaseLength
    }

    /// The moment at which counted time alone ends the lease; nil once it has.
    var lapseDeadline: Deadline? { hasLapsed ? nil : lease.map { Deadline(date: 0, elapsed: $0.elapsed) } }
}

extension Key {
    /// Why a copy may not be used for this action, or nil. `obstacle(to:version:at:)` covers the lease.
    package func obstacle(toAction action: Action) -> Refusal? {
        guard let origin, !origin.terms.allows(action) else { return nil }
        return Refusal(
            .actionNotPublished, .key(name), .name(action.rawValue), .names(origin.terms.actions.map(\.rawValue)))
    }

    /// Throws if the key is a copy, whose versions only its owner changes.
    package func checkIsOwn() throws(KMSError) {
        do { try validateIsOwn() } catch { throw KMSError(error) }
    }

    func validateIsOwn() throws(Refusal) {
        if let origin { throw Refusal(.keyIsCopy, .key(name), .name(origin.partner)) }
    }

    /// The moments at which the leader proposes `endLeases` for this key.
    package var leaseDeadlines: [Deadline] {
        guard let origin else { return publications.compactMap(\.lease) }
        return [origin.lapseDeadline, origin.wipeDeadline].compactMap(\.self)
    }

    /// Whether the next `endLeases` wipes this copy.
    package func isDueForWipe(now: Int64, elapsed: Int64) -> Bool {
        origin?.wipeDeadline?.isReached(now: now, elapsed: elapsed) == true
    }
}
