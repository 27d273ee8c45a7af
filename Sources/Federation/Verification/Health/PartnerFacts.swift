/// What the rows of a placement say about one partner. It names no key. Times are milliseconds since 1970.
package struct PartnerFacts: Sendable {
    /// A partner's permission to use one copy.
    package struct Lease: Sendable {
        let end: Int64
        let length: Int64

        package init(end: Int64, length: Int64) {
            self.end = end
            self.length = length
        }

        /// A lease is renewed after a tenth of its length. The margin outlasts an election and a few pulls.
        func isOverdue(at now: Int64) -> Bool {
            Span.between(now, end) < length / 10 * 9 - min(Span.minute, length / 4)
        }
    }

    /// What is the matter with a key that was published to the partner.
    package enum PublicationCondition: Sendable, CaseIterable {
        case notSubscribed, leaseEnded, interrupted, withheld, diverged, rotationWaits, notRotated, wipeAwaited
    }

    /// What is the matter with a subscription to a key of the partner.
    package enum SubscriptionCondition: Sendable, CaseIterable {
        case unanswered, leaseEnded, withheld, diverged, notRenewed, ownerRemoved, lost, endedByOwner
    }

    package let name: String
    /// From when on it has no authority that is valid and not revoked. Nil if the partner was removed.
    package var authoritiesEnd: Int64?
    /// Those of active publications.
    package var grantedLeases: [Lease] = []
    /// Those of the copies that serve.
    package var heldLeases: [Lease] = []
    /// How many keys are in each condition.
    package var publications: [PublicationCondition: Int] = [:]
    package var subscriptions: [SubscriptionCondition: Int] = [:]

    package init(_ name: String) { self.name = name }
}

extension Diagnosis {
    private typealias Judgement = (severity: Severity, text: String, advice: String)

    /// Renewing an authority takes the partner's operators, and often approvers.
    private static let partnerNotice = 30 * Span.day

    mutating func examine(_ partner: PartnerFacts, of placement: String, now: Int64) {
        var judgements = [partner.authoritiesEnd.map { Self.judge(authoritiesEnd: $0, in: placement, now: now) }]
        judgements.append(Self.judge(granted: partner.grantedLeases, in: placement, now: now))
        judgements.append(Self.judge(held: partner.heldLeases, in: placement, now: now))
        for condition in PartnerFacts.PublicationCondition.allCases {
            judgements.append(partner.publications[condition].map { Self.judge(condition, count: $0, in: placement) })
        }
        for condition in PartnerFacts.SubscriptionCondition.allCases {
            judgements.append(partner.subscriptions[condition].map { Self.judge(condition, count: $0, in: placement) })
        }
        for case let found? in judgements {
            add(
                found.severity, .partner, placement, "partner \(partner.name): \(found.text)", advice: found.advice,
                placement: placement)
        }
    }

    private static func keys(_ count: Int) -> String { count == 1 ? "1 key" : "\(count) keys" }

    private static func judge(authoritiesEnd end: Int64, in placement: String, now: Int64) -> Judgement {
        let left = Span.between(now, end)
        let advice = "get the partner's current file, and repeat 'claviger partner add \(placement) NAME FILE'"
        guard left > 0 else {
            let check = "compare 'claviger partner list \(placement) --output json' with 'claviger ca revoked'"
            return (.failure, "none of its authorities is valid, so it is refused", "\(advice); \(check)")
        }
        return (left < partnerNotice ? .warning : .ok, "its last authority expires in \(Span.text(left))", advice)
    }

    private static func judge(granted leases: [PartnerFacts.Lease], in placement: String, now: Int64) -> Judgement? {
        guard !leases.isEmpty else { return nil }
        let overdue = leases.filter { $0.isOverdue(at: now) }
        guard let first = overdue.map(\.end).min() else {
            return (.ok, "renews its lease of \(keys(leases.count)); how it uses them is its own word", "")
        }
        return (
            .warning, "has not renewed its lease of \(keys(overdue.count)), and \(firstEnd(first, now: now))",
            "ask the partner what 'claviger subscription list' shows there; until its lease ends, rotations wait for "
                + "it, and without a link it learns of no disabling; 'claviger publication list \(placement)' names "
                + "the keys"
        )
    }

    private static func judge(held leases: [PartnerFacts.Lease], in placement: String, now: Int64) -> Judgement? {
        guard !leases.isEmpty else { return nil }
        let overdue = leases.filter { $0.isOverdue(at: now) }
        guard let first = overdue.map(\.end).min() else {
            return (.ok, "the copies of \(keys(leases.count)) have a current lease", "")
        }
        return (
            .warning, "the lease of \(keys(overdue.count)) was not renewed, and \(firstEnd(first, now: now))",
            "run 'claviger subscription list \(placement)' for the cause, and repair the link; if the owner is lost "
                + "for good, re-encrypt the data with a key of your own before the lease ends"
        )
    }

    private static func firstEnd(_ end: Int64, now: Int64) -> String {
        let left = Span.between(now, end)
        return left > 0 ? "the first lease ends in \(Span.text(left))" : "the first lease has ended"
    }

    private static func judge(_ condition: PartnerFacts.PublicationCondition, count: Int, in placement: String)
        -> Judgement
    {
        let keys = keys(count)
        let list = "'claviger publication list \(placement)' names the keys"
        return switch condition {
        case .notSubscribed:
            (.note, "has no subscription to \(keys) that it may pull", "ask the partner to subscribe; \(list)")
        case .leaseEnded:
            (
                .warning, "its lease of \(keys) has ended, and it may still have the material",
                "ask the partner to check its link, or run 'claviger publication revoke'; \(list)"
            )
        case .interrupted:
            (
                .warning, "a restore or a recovery has ended the publication of \(keys)",
                "repeat 'claviger publication create' before the partner's lease ends, or run 'claviger publication "
                    + "revoke'; \(list)"
            )
        case .withheld:
            (
                .warning, "was removed or has declared a forbidden jurisdiction, so it gets nothing more of \(keys)",
                "correct the partner with 'claviger partner add', or run 'claviger publication revoke'; \(list)"
            )
        case .diverged:
            (
                .warning, "has other versions of \(keys) than this placement, and gets no further version or lease",
                "its copy may be the only one of versions that were lost here: have the partner re-encrypt their data "
                    + "before its lease ends, and then remove its subscription and subscribe again; \(list)"
            )
        case .rotationWaits:
            (
                .warning, "the rotation of \(keys) waits for it",
                "repair the link, or run 'claviger key rotate KEY --without-partners'; \(list)"
            )
        case .notRotated:
            (
                .warning, "has the primary version of \(keys) although the publication is revoked",
                "run 'claviger key rotate KEY', or stop protecting new data with the key; \(list)"
            )
        case .wipeAwaited:
            (
                .warning, "has not reported the wipe of \(keys) after a destruction or a revocation",
                "ask the partner to repair its link; if it never will, get its word in another way, and run 'claviger "
                    + "partner attest-wipe'; \(list)"
            )
        }
    }

    private static func judge(_ condition: PartnerFacts.SubscriptionCondition, count: Int, in placement: String)
        -> Judgement
    {
        let keys = keys(count)
        let cause = "run 'claviger subscription list \(placement)' for the cause"
        let remove = "remove the subscription with 'claviger subscription remove'"
        return switch condition {
        case .unanswered:
            (.warning, "has not delivered \(keys)", "\(cause), and ask the owner whether the key is published")
        case .leaseEnded:
            (
                .failure, "the lease of \(keys) has ended, so the copies serve no requests",
                "\(cause); repair the link, or have the owner publish the keys again, within seven days of the "
                    + "lease's end: then the copies are wiped"
            )
        case .withheld:
            (
                .failure, "its rule no longer allows this placement, so the copies of \(keys) serve no requests",
                "ask the owner which jurisdictions it allows, and bring this placement and its 'servePlaintextAt' "
                    + "within them; the copies are wiped seven days after their lease"
            )
        case .diverged:
            (
                .failure, "the versions of \(keys) differ from those of the copies, which get no further lease",
                "ask the owner about its restore, and re-encrypt the data before the lease ends; then \(remove)"
            )
        case .notRenewed:
            (
                .warning, "no longer gives leases for \(keys), so the copies will stop",
                "\(cause), and ask the owner to publish the keys again"
            )
        case .ownerRemoved:
            (
                .warning, "was removed, so the copies of \(keys) will stop with their lease",
                "add the owner again with 'claviger partner add', or re-encrypt the data and \(remove)"
            )
        case .lost:
            (.warning, "there is no copy of \(keys), and none will come", "\(cause); subscribe again, or \(remove)")
        case .endedByOwner: (.note, "has revoked or destroyed \(keys), whose copies are wiped", remove)
        }
    }
}
