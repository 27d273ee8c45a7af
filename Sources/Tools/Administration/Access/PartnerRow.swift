package import ClientAPI
import NIOCore

/// A partner of a placement as commands show it.
package struct PartnerRow: Encodable, Sendable {
    /// One of the partner's authorities.
    package struct Authority: Encodable, Sendable {
        package let key: String
        @Nullable package var expires: String?
        /// Nil if the revocations could not be read.
        @Nullable var revoked: Bool?
    }

    /// A region, as the partner has declared it.
    package struct Region: Encodable, Sendable {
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

    /// The partners of a placement, by name.
    package static func all(in placement: String, by client: FailoverClient) async throws -> [PartnerRow] {
        let partners = try await client.partners(in: placement)
        // The placement can have a quorum while the directory has none.
        let revoked = try? await client.revocations(timeout: .seconds(2)).entries.map(\.subject)
        if revoked == nil, !partners.isEmpty {
            Invocation.notify("the revocation list could not be read, so an authority in this list may be revoked")
        }
        return partners.map { PartnerRow($0, revoked: revoked) }
    }

    /// `revoked` has the subjects of the federation's revocations, or is nil if they are not known.
    package init(_ partner: Claviger_V1_Partner, revoked: [String]?) {
        let federation = partner.federation
        name = partner.name
        trustDomain = partner.trustDomain
        fingerprint = partner.fingerprint
        authorities = partner.authorities.map { authority in
            let key = authority.keyFingerprint
            return Authority(key: key, expires: Timestamp.text(authority.expires), revoked: revoked?.contains(key))
        }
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
        Column("authorities") { $0.authorityCount },
        Column("last expires") { $0.unrevoked.compactMap(\.expires).max() ?? "-" },
        Column("fingerprint") { $0.fingerprint },
    ]

    private var unrevoked: [Authority] { authorities.filter { $0.revoked != true } }

    private var authorityCount: String {
        let revoked = authorities.count - unrevoked.count
        return revoked == 0 ? "\(authorities.count)" : "\(authorities.count) (\(revoked) revoked)"
    }
}
