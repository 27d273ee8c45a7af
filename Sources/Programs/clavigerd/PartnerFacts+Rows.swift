import Compliance
import FoundationEssentials
import Identity
import KeyModel
import KeyOperations
import KeyReplication
import Verification

/// Gathers what the doctor judges about the partners of a placement.
extension PartnerFacts {
    /// A partner that pulls has answered within this time, in milliseconds.
    private static let patience = Milliseconds.minute
    /// A wipe waits for a turnover at the partner.
    private static let wipePatience = Milliseconds.hour

    /// By name. `now` is in milliseconds since 1970.
    static func all(in view: KeyView, rule: Placement, revocations: [Revocation], now: Int64) -> [PartnerFacts] {
        var facts: [String: PartnerFacts] = [:]
        var sites: [String: PartnerSite] = [:]
        for partner in view.partners {
            facts[partner.name, default: Self(partner.name)].authoritiesEnd = end(of: partner, revocations, now: now)
            sites[partner.name] = partner.site
        }
        for key in view.publishedKeys {
            for publication in key.publications {
                let name = publication.partner
                let site = sites[name].flatMap { $0.isSamePlacement(as: publication.site) ? $0 : nil }
                let isAllowed = site.map { $0.obstacle(toKeysOf: rule, partner: name) == nil } ?? false
                facts[name, default: Self(name)].add(publication, of: key, isAllowed: isAllowed, now: now)
            }
        }
        for subscription in view.subscriptions {
            let name = subscription.partner
            let copy = view.subscription(named: subscription.name)?.copy
            let canPull = subscription.obstacle(toPullFrom: view.partner(named: name)) == nil
            facts[name, default: Self(name)].add(subscription, copy: copy, canPull: canPull, now: now)
        }
        return facts.values.sorted { $0.name < $1.name }
    }

    /// An authority that is revoked, or that begins after the others have ended, keeps no caller served.
    private static func end(of partner: Partner, _ revocations: [Revocation], now: Int64) -> Int64 {
        let certificates = partner.authorities.filter { !revocations.lists($0.key) }.map(\.certificate)
        let gap = TrustBundle.firstGap(in: certificates, from: Date(timeIntervalSince1970: Double(now / 1000)))
        return Int64(gap.timeIntervalSince1970) * 1000
    }

    private mutating func add(_ publication: Publication, of key: Key, isAllowed: Bool, now: Int64) {
        var conditions: [PublicationCondition] = []
        if let since = key.wipeAwaitedSince(under: publication), since < now - Self.wipePatience {
            conditions.append(.wipeAwaited)
        }
        if key.awaitedPartners.contains(name), key.pendingVersion?.createdAt ?? now < now - Self.patience {
            conditions.append(.rotationWaits)
        }
        switch publication.state {
        case _ where key.isDestroyed: break
        case .revoked:
            let hasPrimary = key.protectsWithRevokedVersion && key.primaryVersion?.delivery(to: name) != nil
            if hasPrimary, publication.endedAt ?? 0 < now - Self.patience { conditions.append(.notRotated) }
        case .interrupted: conditions.append(.interrupted)
        case .active where !isAllowed: conditions.append(.withheld)
        case .active where publication.hasCopyDiverged: conditions.append(.diverged)
        case .active:
            if let lease = publication.lease {
                grantedLeases.append(Lease(end: lease.date, length: publication.terms.leaseLength))
            } else {
                let isSubscribed = publication.leaseEndedAt > 0 && !publication.isSubscriptionWiped
                conditions.append(isSubscribed ? .leaseEnded : .notSubscribed)
            }
        }
        for condition in conditions { publications[condition, default: 0] += 1 }
    }

    private mutating func add(_ subscription: Subscription, copy: Key?, canPull: Bool, now: Int64) {
        let state = subscription.state(of: copy, at: now)
        let origin = copy?.origin.flatMap { $0.lease == nil ? nil : $0 }
        if state == .live, canPull, let origin, let lease = origin.lease {
            heldLeases.append(Lease(end: lease.date, length: origin.terms.leaseLength))
        }
        let condition: SubscriptionCondition? =
            switch state {
            case .live: canPull ? nil : .ownerRemoved
            case .removed: nil
            case .revoked, .destroyed: .endedByOwner
            case .wiped, .keyExists: .lost
            case .diverged: .diverged
            case .leaseEnded: .leaseEnded
            case .withheld where origin != nil: .withheld
            case .waiting, .unpublished, .superseded, .withheld:
                if let origin {
                    origin.isLeaseOver(at: now) ? .leaseEnded : .notRenewed
                } else {
                    subscription.createdAt < now - Self.patience ? .unanswered : nil
                }
            }
        if let condition { subscriptions[condition, default: 0] += 1 }
    }
}
