package import KeyModel

/// The subscriber's side of one pull, for one subscription. The leader makes a ticket, sends its report, and proposes
/// the command that the ticket makes of the answer.
package struct PullTicket: Sendable {
    package let subscription: Subscription
    package let report: SubscriptionReport
    /// The only tenant key that may wrap the answer's material; nil if the report asks for none. A later tenant key
    /// could outlive the version's destruction, and would open its wrap in a refused log entry.
    package let tenantKey: TenantKeyNumber?
    private let sentAt: Deadline
    /// An owner that has restored such a version may deliver it again. Its wrap must not reach the log, since the
    /// subscriber's receipt would not cover it.
    private let destroyed: Set<KeyVersionNumber>

    /// Nil if there is no such subscription, or if it has nothing more to pull. Every holder that can still serve must
    /// have applied the log up to `settledIndex`. `now` is in milliseconds since 1970.
    package init?(for name: KeyName, in view: KeyView, settledIndex: UInt64, now: Int64) {
        // The tenant key is read first, so a wipe that is not seen here has that key replaced.
        let currentKey = view.tenant(name.tenant)?.current?.number
        guard let (subscription, copy) = view.subscription(named: name), subscription.pulls else { return nil }
        self.subscription = subscription
        sentAt = Deadline(date: now, elapsed: view.lifecycle.elapsed)
        destroyed = Set(copy?.versions.filter { $0.state == .destroyed }.map(\.number) ?? [])
        let isSettled = subscription.changeIndex <= settledIndex

        var report = SubscriptionReport(source: subscription.source, subscription: subscription.serial)
        report.key = subscription.key
        if let wipe = subscription.wipe {
            let receipt = view.receipt(for: wipe.destruction, createdAt: subscription.createdAt)
            if isSettled { report.wholeWipe = WipeDates(receipt) }
        } else {
            report.wantsVersions = !subscription.hasDiverged && currentKey != nil
            let needsLease = copy?.origin?.needsRenewal(now: now, elapsed: sentAt.elapsed) ?? true
            report.wantsLease = report.wantsVersions && needsLease
        }
        if let copy {
            report.held = copy.heldVersions
            report.uses = Self.uses(of: copy, in: view, now: now)
        }
        if let copy, isSettled, !subscription.hasDiverged, subscription.wipe == nil {
            if subscription.isFollowingOwner { report.confirmed = subscription.revision }
            report.wipes = Self.wipes(of: copy, in: view)
        }
        self.report = report
        tenantKey = report.wantsVersions ? currentKey : nil
    }

    /// The requests for these tickets of one partner, each with its tickets in the order of its reports.
    package static func requests(
        for tickets: [PullTicket], of placement: Placement
    ) -> [(request: PullRequest, tickets: [PullTicket])] {
        stride(from: 0, to: tickets.count, by: PullRequest.maximumReports).map { start in
            let page = Array(tickets[start...].prefix(PullRequest.maximumReports))
            let request = PullRequest(
                placement: placement.name, servePlaintextAt: placement.servePlaintextAt, reports: page.map(\.report))
            return (request, page)
        }
    }

    /// Nil where the answer changes nothing. `material` must have every version that the answer has brought, wrapped
    /// under `tenantKey`.
    package func command(for answer: PullAnswer, material: [Rewrap.Version]) -> KeyCommand.Body? {
        let isNews =
            subscription.wipe == nil
            ? answer.grantsLease || subscription.isChanged(by: answer)
            : answer.acknowledgesWipe && report.wholeWipe != nil
        guard isNews else { return nil }
        let pull = PublicationCommand.ApplyPull(
            name: subscription.name, subscription: subscription.serial, sentAt: sentAt, answer: answer,
            material: material.filter { !destroyed.contains($0.number) }.sorted { $0.number < $1.number })
        return .publication(.applyPull(pull))
    }

    /// A version that a Kubernetes cluster needs counts as in use, because its record cannot hold the owner back.
    private static func uses(of copy: Key, in view: KeyView, now: Int64) -> [SubscriptionReport.Use] {
        let callers = view.usage(of: copy.id)?.callers ?? []
        let clusters = view.clusterRecords(of: copy).all
        return copy.heldVersions.compactMap { number in
            let isNeeded = clusters.contains { $0.needs(number) }
            let lastUsed = isNeeded ? now : callers.first { $0.version == number }?.lastUsed
            return lastUsed.map { SubscriptionReport.Use(version: number, lastUsed: $0) }
        }
    }

    private static func wipes(of copy: Key, in view: KeyView) -> [SubscriptionReport.VersionWipe] {
        copy.versions.compactMap { version in
            guard version.state == .destroyed, let receipt = view.receipt(for: version) else { return nil }
            return SubscriptionReport.VersionWipe(version: version.number, dates: WipeDates(receipt))
        }
    }
}

extension Subscription {
    /// Whether the copy has exactly the states of `revision`.
    fileprivate var isFollowingOwner: Bool { ownerStatus == .published || ownerStatus == .withheld }
}
