package import KeyModel

/// The owner's side of one pull, for one report. A holder makes a responder, proposes its command if it has one, and
/// then asks it for the answer.
package struct PullResponder: Sendable {
    /// An answer, and the material that the transport seals into it.
    package struct Response: Sendable {
        package var answer: PullAnswer
        /// The key that the answer is about; nil for the status `unknown`.
        package var key: Key?
        /// The versions of `key` whose material may leave with this answer.
        package var versions: [KeyVersion] = []
    }

    /// Nil for a pull that writes nothing.
    package private(set) var command: KeyCommand.Body?
    /// Nil if the report names no key that is published to this partner.
    package private(set) var delivery: PublicationCommand.RecordDelivery?
    private let report: SubscriptionReport
    private let site: PartnerSite

    /// The caller has checked the request, and that a node of `site` has sent it. `now` is in milliseconds since 1970.
    /// Without `grants`, the answer has neither material nor a lease.
    package init(
        to report: SubscriptionReport, of request: PullRequest, partner: String, site: PartnerSite, in view: KeyView,
        now: Int64, grants: Bool = true
    ) {
        self.report = report
        self.site = site
        guard let key = view.keyAndPosition(for: report).key, let rule = view.placement?.placement else { return }
        var delivery = PublicationCommand.RecordDelivery(
            key: key.id, partner: partner, servePlaintextAt: request.servePlaintextAt, report: report)
        let status = key.status(for: delivery, site: site, rule: rule)
        guard status != .unknown, let publication = key.publication(to: partner) else { return }
        if let reopening = report.reopening(key, under: publication) {
            delivery.report = reopening
        } else if status == .published, grants {
            key.grant(&delivery, now: now)
        }
        self.delivery = delivery

        var after = key
        try? after.record(delivery, site: site, rule: rule, now: now, in: view.lifecycle)
        let hasNewUses = !after.newUses(in: delivery, usage: view.usage(of: key.id), now: now).isEmpty
        if delivery.grantsLease || after != key || hasNewUses { command = .publication(.recordDelivery(delivery)) }
    }

    /// `outcome` is that of `command`, or nil if it was not proposed or its fate is unknown. The answer then has the
    /// key's states, but neither material nor a lease.
    package func response(after outcome: CommandOutcome?, in view: KeyView, now: Int64) -> Response {
        var named = report
        named.key = delivery?.key ?? report.key
        let (found, position) = view.keyAndPosition(for: named)
        var response = Response(answer: PullAnswer(status: .unknown, position: position))
        guard let delivery, let key = found, let publication = key.publication(to: delivery.partner),
            let rule = view.placement?.placement, publication.site.isSamePlacement(as: site)
        else {
            response.answer.acknowledgesWipe = report.wholeWipe != nil
            return response
        }
        response.key = key
        response.answer.status = key.status(for: delivery, site: site, rule: rule)
        response.answer.key = PublishedKey(key, under: publication)
        response.answer.acknowledgesWipe = isWipeRecorded(in: key, under: publication)

        // The states that go with a lease must not be older than its record.
        let isRecorded = outcome?.key.map { $0.generation <= key.generation } ?? false
        // The subscriber counts by the terms in the answer, which may have been changed since the record.
        let recordedLength = outcome?.key?.publication(to: delivery.partner)?.terms.leaseLength
        guard recordedLength ?? .max >= publication.terms.leaseLength else { return response }
        let versions = delivery.versions.compactMap(key.version)
        let areDeliverable = versions.allSatisfy { key.isDeliverable($0.number, at: now) }
        guard isRecorded, delivery.grantsLease, response.answer.status == .published, areDeliverable else {
            return response
        }
        response.answer.grantsLease = true
        response.versions = versions
        return response
    }

    private func isWipeRecorded(in key: Key, under publication: Publication) -> Bool {
        guard report.wholeWipe != nil else { return false }
        guard !publication.hasOutlived(report) else { return true }
        let isClosed = key.versions.allSatisfy { $0.delivery(to: publication.partner)?.wipe.isComplete ?? true }
        return isClosed && publication.isSubscriptionWiped && publication.subscription == report.subscription
    }
}
