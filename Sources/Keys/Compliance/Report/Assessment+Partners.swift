import Bytes
import KeyModel
import Sovereignty

/// Which partners have keys of the placement, and which keys are copies of theirs.
extension Assessment {
    var partnerTables: [Report.Table] { [publications, partnerSites, deliveries, subscriptions] }

    /// The owner of a copy, or all who were given a version.
    func partners(of key: Key) -> [String] {
        if let origin = key.origin { return ["from \(origin.partner)"] }
        return key.publications.map(\.partner).filter { partner in
            key.versions.contains { $0.delivery(to: partner) != nil }
        }.map { "to \($0)" }
    }

    func checkPublications(of key: Key, _ found: inout Findings) {
        for publication in key.publications {
            let subject = "\(key.name) at \(publication.partner)"
            let isOutside = sites(of: publication).contains {
                $0.obstacle(toKeysOf: state.rule, partner: publication.partner) != nil
            }
            if isOutside, key.mayHaveCopy(at: publication.partner) { found.add(.partnerOutside, subject) }
            if key.wipeAwaitedSince(under: publication) != nil { found.add(.partnerNotWiped, subject) }
        }
    }

    /// The part of the evidence for locations that is about partners; empty if none may have a copy.
    var partnerEvidence: String {
        var holders: Set<String> = []
        var laws: Set<String> = []
        for key in keysWithCopies {
            for publication in key.publications where key.mayHaveCopy(at: publication.partner) {
                holders.insert(publication.partner)
                for site in sites(of: publication) { laws.formUnion(site.jurisdictions + site.operatedUnder) }
            }
        }
        guard !holders.isEmpty else { return "" }
        return "; partners with copies: \(holders.count); as declared, those are under: "
            + laws.sorted().joined(separator: ", ")
    }

    /// The site to which the key was last delivered, and what the partner has declared for it since.
    private func sites(of publication: Publication) -> [PartnerSite] {
        let present = source.partners.first { $0.name == publication.partner }?.site
        guard let present, present != publication.site, present.isSamePlacement(as: publication.site) else {
            return [publication.site]
        }
        return [publication.site, present]
    }

    /// The word that `claviger publication list` shows.
    private func stateText(of publication: Publication) -> String {
        let present = source.partners.first { $0.name == publication.partner }?.site
        return publication.stateText(site: present, rule: state.rule)
    }

    private var publications: Report.Table {
        Report.Table(
            "publications",
            ["key", "partner", "state", "actions", "lease", "leaseEnds", "published", "publishedBy", "ended"],
            note: "Only an honest partner keeps to the actions and the lease.", forEach: keysWithCopies
        ) { key, row in
            for publication in key.publications {
                row([
                    .text(key.name.description), .text(publication.partner), .text(stateText(of: publication)),
                    .list(publication.terms.actions.map(\.rawValue)),
                    .text(TimeText.period(publication.terms.leaseLength)), .date(publication.lease?.date),
                    .date(publication.publishedAt), .text(publication.publishedBy), .date(publication.endedAt),
                ])
            }
        }
    }

    private var partnerSites: Report.Table {
        Report.Table(
            "partnerLocations",
            [
                "partner", "trustDomain", "cluster", "placement", "declaredRegions", "declaredJurisdictions",
                "declaredPlaintextAt", "operatedUnder",
            ],
            note: "Where published keys go, as declared by the partner. Nothing here can check it. Under which laws a "
                + "partner is operated is the word of whoever added it. A partner has a row for each declaration."
        ) { row in
            var seen: [String: Set<PartnerSite>] = [:]
            for publication in keysWithCopies.lazy.flatMap(\.publications) {
                for site in sites(of: publication) where seen[publication.partner, default: []].insert(site).inserted {
                    row([
                        .text(publication.partner), .text(site.trustDomain), .text(Hexadecimal.encode(site.cluster)),
                        .text(site.placement.rawValue), .list(site.regions.map(\.name)), .list(site.jurisdictions),
                        .list(site.servePlaintextAt), .list(site.operatedUnder),
                    ])
                }
            }
        }
    }

    private var deliveries: Report.Table {
        Report.Table(
            "deliveries", ["key", "version", "state"] + DeliveryEvidence.Line.columns,
            note: DeliveryEvidence.Line.note
                + " Publications that a restore or a recovery has lost are only in the audit log.",
            forEach: keysWithCopies
        ) { key, row in
            guard !key.publications.isEmpty else { return }
            for version in key.versions {
                let subject: [Report.Value] = [
                    .text(key.name.description), .number(UInt64(version.number.rawValue)),
                    .text(key.status(of: version, at: now).text),
                ]
                let given = DeliveryEvidence(of: version, in: key, exports: evidence(of: version, in: key))
                for line in given.lines { row(subject + line.cells) }
            }
        }
    }

    private var subscriptions: Report.Table {
        var copies: [KeyID: Key] = [:]
        for key in keysWithCopies where key.origin != nil { copies[key.id] = key }
        return Report.Table(
            "subscriptions", ["key", "partner", "copyOf", "state", "actions", "versions", "leaseEnds", "created"],
            note: "Copies of partners' keys. Backups leave them out.",
            of: source.subscriptions.filter { isReported($0.name.tenant) }
        ) { subscription in
            let copy = subscription.key.flatMap { copies[$0] }.flatMap { subscription.hasMade($0) ? $0 : nil }
            return [
                .text(subscription.name.description), .text(subscription.partner),
                .text(subscription.source.description), .text(subscription.state(of: copy, at: now).rawValue),
                .list(copy?.origin?.terms.actions.map(\.rawValue) ?? []), .count(copy?.heldVersions.count ?? 0),
                .date(copy?.origin?.lease?.date), .date(subscription.createdAt),
            ]
        }
    }

    var partnerAuthorities: Report.Table {
        Report.Table(
            "partners", ["partner", "trustDomain", "authority", "expires", "changed", "issuer"],
            note: "A partner's authority can issue any name of its trust domain. Whatever a statement says, those "
                + "principals can only use and describe keys. Uses of a published key at a partner are its own word."
        ) { row in
            for partner in source.partners {
                for authority in partner.authorities {
                    row([
                        .text(partner.name), .text(partner.trustDomain), .text(authority.key),
                        .date(authority.expiresAt), .date(partner.changedAt), .text(partner.issuer),
                    ])
                }
            }
        }
    }
}
