/// What the owner's row of a key says about its partners.
extension Key {
    /// Also one that has ended.
    package func publication(to partner: String) -> Publication? { publications.first { $0.partner == partner } }

    /// The partners that must get the pending version before it becomes primary. Empty without a pending version.
    package var awaitedPartners: [String] {
        guard !publications.isEmpty, let pending = pendingVersion else { return [] }
        return publications.filter { publication in
            let hasLiveLease = publication.state == .active && publication.lease != nil
            let hasVersion = pending.delivery(to: publication.partner)?.confirmedAt != nil
            return hasLiveLease && !hasVersion && publication.waivedThrough < pending.number
        }.map(\.partner)
    }

    /// Whether the primary version protects although a partner whose publication is revoked was given it.
    package var protectsWithRevokedVersion: Bool {
        guard !publications.isEmpty, let version = primaryVersion, version.state == .active else { return false }
        return version.deliveries.contains { publication(to: $0.partner)?.state == .revoked }
    }

    /// Whether the material of a version may leave now. As with an export, that requires a version that opens.
    /// A merged version with a new number never leaves, because a partner could not tell which ciphertexts it opens.
    package func isDeliverable(_ number: KeyVersionNumber, at now: Int64) -> Bool {
        version(number)?.madeAs == nil
            && obstacle(to: .process, version: number, at: now, allowingCompromised: true) == nil
    }

    /// Whether a partner with these versions can open whatever the owner protects before its next rotation. Only such a
    /// partner gets a lease.
    func isCovered(by versions: [KeyVersionNumber], at now: Int64) -> Bool {
        guard !isDestroyed, let version = primaryVersion else { return false }
        let hasExpired = version.expiry.map { now >= $0.date } ?? false
        let returnsIfCancelled = version.state != .destroyed && version.destruction?.wasActive == true
        let mayProtect = version.state == .active || version.state == .awaitingActivation || returnsIfCancelled
        return versions.contains(primary) || !mayProtect || hasExpired
    }

    /// Makes `unusableSince` of each delivery follow the state of its version and the partner's lease. A later lease
    /// does not make an ending version usable, because the answer that brings the lease also brings the state.
    mutating func settleDeliveries() {
        for publication in publications {
            updateDeliveries(to: publication.partner) { delivery, version in
                guard !delivery.isWiped else { return }
                if !version.state.isEnding {
                    delivery.unusableSince = nil
                    delivery.isUnusableByLease = false
                } else if delivery.unusableSince == nil, publication.lease == nil {
                    delivery.unusableSince = publication.leaseEndedAt
                    delivery.isUnusableByLease = true
                }
            }
        }
    }

    /// Visits the delivery of each version that the partner was given.
    mutating func updateDeliveries(to partner: String, _ change: (inout Delivery, KeyVersion) -> Void) {
        for (place, version) in versions.enumerated() {
            guard let line = version.deliveries.firstIndex(where: { $0.partner == partner }) else { continue }
            change(&versions[place].deliveries[line], version)
        }
    }

    /// Throws if a partner may have used one of the versions lately without a chance to report it.
    func checkPartnersReported(on numbers: [KeyVersionNumber], now: Int64) throws(Refusal) {
        for publication in publications {
            let hasEndedLately = publication.lease == nil && publication.leaseEndedAt > now - KeyUsage.recent
            guard hasEndedLately || publication.isRenewalOverdue(at: now) else { continue }
            for number in numbers where version(number)?.delivery(to: publication.partner)?.mayBeInUse == true {
                throw Refusal(.partnerSilent, .name(publication.partner), .version(number), .key(name))
            }
        }
    }
}

extension KeyVersion {
    /// Nil unless the partner was given this version.
    package func delivery(to partner: String) -> Delivery? { deliveries.first { $0.partner == partner } }

    /// Notes that the partner has or gets the version. That voids whatever was said about an earlier wipe.
    mutating func noteDelivery(to partner: String, isAssumed: Bool, now: Int64) {
        let earlier = delivery(to: partner)
        var delivery = Delivery(partner: partner, deliveredAt: earlier?.deliveredAt ?? now)
        delivery.isAssumed = isAssumed && earlier?.isAssumed != false
        if let line = deliveries.firstIndex(where: { $0.partner == partner }) {
            deliveries[line] = delivery
        } else {
            deliveries.append(delivery)
        }
    }
}

extension Delivery {
    /// Whether the partner has not said that it has stopped using the version.
    fileprivate var mayBeInUse: Bool { !isWiped && (unusableSince == nil || isUnusableByLease) }
}
