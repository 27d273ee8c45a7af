import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension Publication {
    init(_ row: ProtoPublicationRow) throws(CodecError) {
        self.init(
            partner: row.partner, site: try PartnerSite(row.site), terms: try PublicationTerms(stored: row.terms),
            serial: row.serial, publishedAt: try time(row.publishedAt), publishedBy: row.publishedBy)
        state = try required(State(rawValue: row.state), "a publication's state")
        if row.hasEndedAt { endedAt = try time(row.endedAt) }
        if row.hasLease { lease = try Deadline(lease: row.lease) }
        leaseRenewedAt = try time(row.leaseRenewedAt)
        leaseEndedAt = try time(row.leaseEndedAt)
        waivedThrough = KeyVersionNumber(row.waivedThrough)
        subscription = row.subscription
        isSubscriptionWiped = row.subscriptionWiped
        hasCopyDiverged = row.copyDiverged
    }

    var proto: ProtoPublicationRow {
        var row = ProtoPublicationRow()
        row.partner = partner
        row.site = site.proto
        row.terms = terms.proto
        row.serial = serial
        row.publishedAt = publishedAt
        row.publishedBy = publishedBy
        row.state = state.rawValue
        if let endedAt { row.endedAt = endedAt }
        if let lease { row.lease = lease.proto }
        row.leaseRenewedAt = leaseRenewedAt
        row.leaseEndedAt = leaseEndedAt
        row.waivedThrough = waivedThrough.rawValue
        row.subscription = subscription
        row.subscriptionWiped = isSubscriptionWiped
        row.copyDiverged = hasCopyDiverged
        return row
    }
}

extension PartnerSite {
    fileprivate init(_ row: ProtoPartnerSiteRow) throws(CodecError) {
        self.init(
            trustDomain: row.trustDomain, cluster: [UInt8](row.cluster),
            placement: try legal(row.placement, PlacementName.init(_:)), jurisdictions: row.jurisdictions,
            servePlaintextAt: row.servePlaintextAt, operatedUnder: row.operatedUnder,
            regions: row.regions.map { Region(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions) })
    }

    fileprivate var proto: ProtoPartnerSiteRow {
        var row = ProtoPartnerSiteRow()
        row.trustDomain = trustDomain
        row.cluster = Data(cluster)
        row.placement = placement.rawValue
        row.jurisdictions = jurisdictions
        row.servePlaintextAt = servePlaintextAt
        row.operatedUnder = operatedUnder
        row.regions = regions.map { region in
            .with {
                $0.name = region.name
                $0.cloud = region.cloud
                $0.jurisdictions = region.jurisdictions
            }
        }
        return row
    }
}

extension PublicationTerms {
    /// The terms of a command, which apply checks.
    init(_ row: ProtoTermsRow) throws(CodecError) {
        let actions = try row.actions.map { word throws(CodecError) in try required(Action(rawValue: word), "an action")
        }
        self.init(actions: actions, leaseLength: row.leaseLength)
    }

    /// The terms of a row, whose lease is added to dates.
    fileprivate init(stored row: ProtoTermsRow) throws(CodecError) {
        try self.init(row)
        guard Self.leaseLengths.contains(leaseLength) else { throw CodecError("a lease is out of range") }
    }

    var proto: ProtoTermsRow {
        var row = ProtoTermsRow()
        row.actions = actions.map(\.rawValue)
        row.leaseLength = leaseLength
        return row
    }
}

extension Deadline {
    /// A lease ends up to its length after the latest date.
    fileprivate init(lease row: ProtoDeadlineRow) throws(CodecError) {
        guard [row.date, row.elapsed].allSatisfy((0...2 * Milliseconds.latest).contains) else {
            throw CodecError("the end of a lease is out of range")
        }
        self.init(date: row.date, elapsed: row.elapsed)
    }

    var proto: ProtoDeadlineRow {
        var row = ProtoDeadlineRow()
        row.date = date
        row.elapsed = elapsed
        return row
    }
}

extension Delivery {
    init(_ row: ProtoDeliveryRow) throws(CodecError) {
        self.init(partner: row.partner, deliveredAt: try time(row.deliveredAt))
        isAssumed = row.assumed
        if row.hasConfirmedAt { confirmedAt = try time(row.confirmedAt) }
        if row.hasUnusableSince { unusableSince = try time(row.unusableSince) }
        isUnusableByLease = row.unusableByLease
        isWiped = row.hasWipe
        wipe = WipeDates(row.wipe)
        for date in [wipe.goneFromStores, wipe.goneFromBackups] { _ = try time(date ?? 0) }
        attestedBy = row.attestedBy
    }

    var proto: ProtoDeliveryRow {
        var row = ProtoDeliveryRow()
        row.partner = partner
        row.deliveredAt = deliveredAt
        row.assumed = isAssumed
        if let confirmedAt { row.confirmedAt = confirmedAt }
        if let unusableSince { row.unusableSince = unusableSince }
        row.unusableByLease = isUnusableByLease
        if isWiped { row.wipe = wipe.proto }
        row.attestedBy = attestedBy
        return row
    }
}

extension WipeDates {
    init(_ row: ProtoWipeDatesRow) {
        self.init(
            goneFromStores: row.hasGoneFromStores ? row.goneFromStores : nil,
            goneFromBackups: row.hasGoneFromBackups ? row.goneFromBackups : nil)
    }

    var proto: ProtoWipeDatesRow {
        var row = ProtoWipeDatesRow()
        if let goneFromStores { row.goneFromStores = goneFromStores }
        if let goneFromBackups { row.goneFromBackups = goneFromBackups }
        return row
    }
}

extension KeyOrigin {
    init(_ row: ProtoKeyOriginRow) throws(CodecError) {
        self.init(
            partner: row.partner, cluster: [UInt8](row.cluster), source: try legal(row.source, KeyName.init(parsing:)),
            terms: try PublicationTerms(stored: row.terms))
        if row.hasLease { lease = try Deadline(lease: row.lease) }
        hasLapsed = row.lapsed
    }

    var proto: ProtoKeyOriginRow {
        var row = ProtoKeyOriginRow()
        row.partner = partner
        row.cluster = Data(cluster)
        row.source = source.description
        row.terms = terms.proto
        if let lease { row.lease = lease.proto }
        row.lapsed = hasLapsed
        return row
    }
}
