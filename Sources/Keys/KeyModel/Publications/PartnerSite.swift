import Sovereignty

/// The placement of a partner that keys may go to, as the partner has declared it.
package struct PartnerSite: Hashable, Sendable {
    package var trustDomain: String
    /// The ID of the partner's federation.
    package var cluster: [UInt8]
    package var placement: PlacementName
    /// The jurisdictions that the partner's placement allows.
    package var jurisdictions: [String]
    package var servePlaintextAt: [String]
    /// The jurisdictions with power over the partner's operators, as the operator who added the partner has stated.
    package var operatedUnder: [String]
    package var regions: [Region]

    package init(
        trustDomain: String, cluster: [UInt8], placement: PlacementName, jurisdictions: [String],
        servePlaintextAt: [String], operatedUnder: [String], regions: [Region]
    ) {
        self.trustDomain = trustDomain
        self.cluster = cluster
        self.placement = placement
        self.jurisdictions = jurisdictions
        self.servePlaintextAt = servePlaintextAt
        self.operatedUnder = operatedUnder
        self.regions = regions
    }

    /// Whether both name one placement of one federation. Anybody can declare a cluster ID, so the trust domain counts.
    package func isSamePlacement(as other: PartnerSite) -> Bool {
        trustDomain == other.trustDomain && cluster == other.cluster && placement == other.placement
    }

    /// Why the keys of a placement may not go here, or nil. `plaintextNow` is the partner's present `servePlaintextAt`,
    /// which it may have widened since it declared the site.
    package func obstacle(toKeysOf owner: Placement, partner: String, plaintextNow: [String] = []) -> Refusal? {
        let laws = jurisdictions + operatedUnder + regions.flatMap(\.jurisdictions)
        if let foreign = laws.first(where: { !owner.permits(jurisdictions: [$0]) }) {
            return Refusal(.partnerOutsidePlacement, .name(partner), .name(foreign), .placement(owner.name))
        }
        let foreign = (servePlaintextAt + plaintextNow).first { !Jurisdictions.all([$0], in: owner.servePlaintextAt) }
        return foreign.map {
            Refusal(.partnerServesPlaintextOutside, .name(partner), .name($0), .placement(owner.name))
        }
    }

    /// Roughly the bytes of the site in a row.
    var estimatedSize: Int {
        let regionWords = regions.flatMap { [$0.name, $0.cloud] + $0.jurisdictions }
        let words = [trustDomain, placement.rawValue] + jurisdictions + servePlaintextAt + operatedUnder + regionWords
        return words.reduce(cluster.count) { $0 + $1.utf8.count + 3 }
    }
}

extension Partner {
    /// Nil for a partner that only has callers.
    package var site: PartnerSite? {
        federation.map { declared in
            PartnerSite(
                trustDomain: trustDomain, cluster: declared.clusterID, placement: declared.placement,
                jurisdictions: declared.allowedJurisdictions, servePlaintextAt: declared.servePlaintextAt,
                operatedUnder: operatedUnder, regions: declared.regions)
        }
    }
}

extension KeyStateMachine {
    /// Throws unless the placement has a partner of this name that has declared a placement.
    static func site<Table: KeyTable>(of name: String, in table: inout Table) throws(Refusal) -> PartnerSite {
        guard NameRules.isName(name), let partner = Partner.named(name, read: { table.resource($0) }) else {
            throw Refusal(.partnerUnknown)
        }
        guard let site = partner.site else { throw Refusal(.partnerTakesNoKeys, .name(name)) }
        return site
    }
}
