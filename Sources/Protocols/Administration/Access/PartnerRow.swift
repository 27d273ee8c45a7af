package import ClientAPI

/// A partner of a placement as commands show it.
package struct PartnerRow: Encodable {
    /// One of the partner's authorities.
    package struct Authority: Encodable {
        package let key: String
        @Nullable package var expires: String?
    }

    /// A region, as the partner has declared it.
    package struct Region: Encodable {
        let name: String
        let cloud: String
        let jurisdictions: [String]
    }

    package let name: String
    package let trustDomain: String
    package let fingerprint: String
    package let authorities: [Authority]
    package let operatedUnder: [String]
    /// The ID, the placement and the lists below are empty for a partner that only has callers.
    @Nullable var clusterId: String?
    @Nullable package var placement: String?
    package let jurisdictions: [String]
    let servePlaintextAt: [String]
    let regions: [Region]
    let endpoints: [String]
    let issuer: String
    @Nullable var changed: String?

    package init(_ partner: Claviger_V1_Partner) {
        let federation = partner.federation
        name = partner.name
        trustDomain = partner.trustDomain
        fingerprint = partner.fingerprint
        authorities = partner.authorities.map { Authority(key: $0.keyFingerprint, expires: Timestamp.text($0.expires)) }
        operatedUnder = partner.operatedUnder
        jurisdictions = federation.jurisdictions
        servePlaintextAt = federation.servePlaintextAt
        regions = federation.regions.map { Region(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions) }
        endpoints = federation.endpoints
        issuer = partner.issuer
        clusterId = federation.clusterID.unlessEmpty
        placement = federation.placement.unlessEmpty
        changed = Timestamp.text(partner.changed)
    }

    package static let columns: [Column<PartnerRow>] = [
        Column("name") { $0.name }, Column("trust domain") { $0.trustDomain },
        Column("placement") { $0.placement ?? "-" },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",").unlessEmpty ?? "-" },
        Column("operated under") { $0.operatedUnder.joined(separator: ",").unlessEmpty ?? "-" },
        Column("authorities") { "\($0.authorities.count)" },
        Column("last expires") { $0.authorities.compactMap(\.expires).max() ?? "-" },
        Column("fingerprint") { $0.fingerprint },
    ]
}
