/// The owner's side of a pull, as far as it changes the key's row. A node runs it to see whether a pull needs a log
/// entry, and apply runs it again.
extension Key {
    /// A reported use is recorded if it is this much later than the recorded one, in milliseconds.
    package static let partnerUseResolution = Milliseconds.hour

    /// What the owner answers to this report. `site` is the partner as the placement knows it now.
    package func status(
        for delivery: PublicationCommand.RecordDelivery, site: PartnerSite, rule: Placement
    ) -> PullAnswer.Status {
        guard let publication = publication(to: delivery.partner), publication.site.isSamePlacement(as: site) else {
            return .unknown
        }
        if publication.state == .revoked { return .revoked }
        if publication.hasOutlived(delivery.report) { return .superseded }
        if publication.state == .interrupted { return .interrupted }
        let obstacle = site.obstacle(toKeysOf: rule, partner: delivery.partner, plaintextNow: delivery.servePlaintextAt)
        return obstacle == nil ? .published : .withheld
    }

    /// Adds the versions and the lease that an active publication gives for this report. The primary version comes
    /// first, because no lease is given without it, and then the newest ones.
    package func grant(_ delivery: inout PublicationCommand.RecordDelivery, now: Int64) {
        let report = delivery.report
        guard report.wantsVersions else { return }
        let known = Set(report.held + report.wipes.map(\.version))
        let missing = versions.map(\.number).filter { !known.contains($0) && isDeliverable($0, at: now) }
        let byUrgency = missing.filter { $0 != primary } + missing.filter { $0 == primary }
        let chosen = byUrgency.suffix(PublishedKey.maximumDelivered(of: algorithm)).sorted()
        guard report.wantsLease || !chosen.isEmpty, isCovered(by: report.held + chosen, at: now) else { return }
        delivery.versions = chosen
        delivery.grantsLease = true
    }

    /// Takes in what a partner reports, and what it is given. Throws if it may not be given that.
    package mutating func record(
        _ delivery: PublicationCommand.RecordDelivery, site: PartnerSite, rule: Placement, now: Int64,
        in lifecycle: LifecycleRecord
    ) throws(Refusal) {
        let status = status(for: delivery, site: site, rule: rule)
        guard status != .unknown, let place = publications.firstIndex(where: { $0.partner == delivery.partner }) else {
            throw Refusal(.notPublished, .key(name), .name(delivery.partner))
        }
        let report = delivery.report
        if delivery.grantsLease || !delivery.versions.isEmpty {
            let areDeliverable = delivery.versions.allSatisfy { isDeliverable($0, at: now) }
            guard status == .published, report.wantsVersions, delivery.grantsLease, areDeliverable,
                isCovered(by: report.held + delivery.versions, at: now)
            else { throw Refusal(.pullOvertaken) }
        }
        guard !publications[place].hasOutlived(report) else { return }
        if report.subscription > publications[place].subscription {
            // A declared or an attested wipe has ended the lease early. A copy that is still there may have kept it.
            let disprovesWipe = report.held.contains { version($0)?.delivery(to: delivery.partner)?.isWiped == true }
            let hasReturned = !report.held.isEmpty && publications[place].isSubscriptionWiped
            if hasReturned || disprovesWipe && publications[place].lease == nil {
                publications[place].renewLease(now: now, in: lifecycle)
            }
            publications[place].subscription = report.subscription
            publications[place].isSubscriptionWiped = false
            updateDeliveries(to: delivery.partner) { line, version in
                line.confirmedAt = nil
                // A recovery of the partner may have undone a wipe that one of its holders had not applied.
                guard line.isWiped, report.held.contains(version.number) else { return }
                line = Delivery(partner: line.partner, deliveredAt: line.deliveredAt)
            }
        }
        publications[place].hasCopyDiverged = report.hasDiverged
        assumeHoldings(of: report, at: place, now: now, in: lifecycle)
        takeConfirmation(of: report, under: publications[place], now: now)
        takeWipes(of: report, at: place, now: now)
        for position in delivery.versions.compactMap(position(of:)) {
            versions[position].noteDelivery(to: delivery.partner, isAssumed: false, now: now)
        }
        if delivery.grantsLease {
            publications[place].site = site
            publications[place].renewLease(now: now, in: lifecycle)
        }
        settleDeliveries()
    }

    /// The reported uses that `usage` lacks, as uses by the principal `partner/NAME`.
    package func newUses(in delivery: PublicationCommand.RecordDelivery, usage: KeyUsage?, now: Int64)
        -> [KeyUsage.Caller]
    {
        let principal = "partner/\(delivery.partner)"
        let recorded = usage?.callers ?? []
        return delivery.report.uses.compactMap { use in
            guard version(use.version)?.delivery(to: delivery.partner) != nil else { return nil }
            let lastUsed = min(use.lastUsed, now)
            let ofVersion = recorded.filter { $0.version == use.version }
            // A full list keeps only the last caller of an old version, and would drop this one again at each pull.
            let rivals = ofVersion.filter { recorded.count >= KeyUsage.maximumCallers || $0.principal == principal }
            guard rivals.allSatisfy({ $0.lastUsed + Self.partnerUseResolution <= lastUsed }) else { return nil }
            return KeyUsage.Caller(version: use.version, principal: principal, region: "partner", lastUsed: lastUsed)
        }
    }

    /// The partner knows what it holds better than a restored owner, or than an operator who has attested its wipe.
    private mutating func assumeHoldings(
        of report: SubscriptionReport, at place: Int, now: Int64, in lifecycle: LifecycleRecord
    ) {
        let partner = publications[place].partner
        for position in report.held.compactMap(position(of:)) {
            let line = versions[position].delivery(to: partner)
            guard line.map({ !$0.attestedBy.isEmpty }) ?? (publications[place].state == .active) else { continue }
            versions[position].noteDelivery(to: partner, isAssumed: true, now: now)
            if publications[place].lease == nil { publications[place].renewLease(now: now, in: lifecycle) }
        }
    }

    private mutating func takeConfirmation(of report: SubscriptionReport, under publication: Publication, now: Int64) {
        guard publication.state == .active, let confirmed = report.confirmed,
            confirmed.publication == publication.serial
        else { return }
        let held = Set(report.held)
        // An earlier generation may have been followed by a cancellation that is still on its way to the partner.
        let hasPresentStates = confirmed.generation == generation
        updateDeliveries(to: publication.partner) { line, version in
            guard !line.isWiped else { return }
            if held.contains(version.number) { line.confirmedAt = line.confirmedAt ?? now }
            if hasPresentStates, version.state.isEnding { line.unusableSince = line.unusableSince ?? now }
        }
    }

    private mutating func takeWipes(of report: SubscriptionReport, at place: Int, now: Int64) {
        guard report.wholeWipe != nil || !report.wipes.isEmpty else { return }
        var wipes: [KeyVersionNumber: WipeDates] = [:]
        for wipe in report.wipes { wipes[wipe.version] = wipe.dates }
        updateDeliveries(to: publications[place].partner) { line, version in
            // A diverged copy may have a merged version under its former number, and other material under this one.
            let isMeant = version.madeAs == nil || !report.hasDiverged
            let ofVersion = version.state == .destroyed && isMeant ? wipes[version.number] : nil
            // Dates that are complete stay, and a late report takes no date back.
            guard let dates = ofVersion ?? report.wholeWipe, !line.wipe.isComplete else { return }
            line.isWiped = true
            line.confirmedAt = nil
            line.unusableSince = line.unusableSince ?? now
            line.wipe.goneFromStores = line.wipe.goneFromStores ?? dates.goneFromStores
            line.wipe.goneFromBackups = dates.goneFromBackups
        }
        guard report.wholeWipe != nil else { return }
        publications[place].isSubscriptionWiped = true
        publications[place].endLease(now: now)
    }
}

extension Publication {
    /// Whether the report is older than what the owner has heard from this partner since.
    package func hasOutlived(_ report: SubscriptionReport) -> Bool {
        let isFromBeforeWipe = isSubscriptionWiped && report.wholeWipe == nil
        return report.subscription < subscription || report.subscription == subscription && isFromBeforeWipe
    }
}
