extension ResourceKindNumber {
    /// The kind `partner`, which is named by the partner's name.
    package static let partner = ResourceKindNumber(39)
    /// The kind `partner-index`, which is named by a partner's trust domain or by the key of one of its authorities.
    package static let partnerIndex = ResourceKindNumber(40)
}

/// What the handshake of a partner's caller has proved.
package struct ForeignCaller: Hashable, Sendable {
    package let trustDomain: String
    /// The keys of the authorities that have vouched for the certificate. Placements may know different ones.
    package let authorities: [String]
    /// Digests of the certificates that have accepted the chain, one for each key of each partner.
    package let acceptances: Set<[UInt8]>
    /// Digests of the rows of the partners that have refused the chain.
    package let refusals: Set<[UInt8]>

    package init(
        trustDomain: String, authorities: [String], acceptances: Set<[UInt8]> = [], refusals: Set<[UInt8]> = []
    ) {
        self.trustDomain = trustDomain
        self.authorities = authorities
        self.acceptances = acceptances
        self.refusals = refusals
    }
}

/// Leads from a trust domain or from the key of an authority to its partner, and keeps two partners from sharing one.
///
/// An authority counts only while this row names its partner. After a restore, a redo repeats the deletion of this row
/// for an authority that was dropped, but it cannot repeat the put of the partner.
package struct PartnerIndexRow: Hashable, Sendable {
    private static let format: UInt8 = 1

    package let partner: String

    package init(partner: String) { self.partner = partner }

    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        guard body.first == Self.format, let name = String(validating: body.dropFirst(), as: UTF8.self) else {
            return nil
        }
        partner = name
    }

    package var body: [UInt8] { [Self.format] + partner.utf8 }

    /// The row for one of a partner's `indexNames`.
    package static func id(named name: String) -> ResourceID {
        ResourceID(kind: .partnerIndex, tenant: nil, name: name)
    }

    static func name(ofDomain trustDomain: String) -> String { "spiffe://\(trustDomain)" }
}

/// Finds partners among the rows of a placement. `read` gives a resource of a table, a view or a transaction.
extension Partner {
    /// The row of the partner with this name.
    package static func id(named name: String) -> ResourceID { ResourceID(kind: .partner, tenant: nil, name: name) }

    /// The partner with the authorities that count.
    package static func named(_ name: String, read: (ResourceID) -> Resource?) -> Partner? {
        guard let resource = read(id(named: name)), var partner = Partner(body: resource.body), partner.name == name,
            owner(of: PartnerIndexRow.name(ofDomain: partner.trustDomain), read: read) == name
        else { return nil }
        partner.generation = resource.generation
        partner.authorities = partner.authorities.filter { owner(of: $0.key, read: read) == name }
        return partner
    }

    /// The one partner that has this trust domain.
    package static func of(trustDomain: String, read: (ResourceID) -> Resource?) -> Partner? {
        indexed(as: PartnerIndexRow.name(ofDomain: trustDomain), read: read)
    }

    /// The partners among all resources of a placement, in their order.
    package static func all(among resources: [Resource]) -> [Partner] {
        var rows: [ResourceID: Resource] = [:]
        for resource in resources where resource.id.kind == .partner || resource.id.kind == .partnerIndex {
            rows[resource.id] = resource
        }
        return resources.filter { $0.id.kind == .partner }.compactMap { named($0.id.name) { rows[$0] } }
    }

    /// Whether an authority that this partner has at a date has vouched for the caller.
    package func vouches(for caller: ForeignCaller, at now: Int64) -> Bool {
        caller.trustDomain == trustDomain
            && authorities.contains { now < $0.expiresAt && caller.authorities.contains($0.key) }
    }

    /// The names of the partner's rows in the index, each once.
    package var indexNames: [String] {
        [PartnerIndexRow.name(ofDomain: trustDomain)] + Set(authorities.map(\.key)).sorted()
    }

    /// A row of the index counts only while its partner has the name, because a redo may leave such a row behind.
    static func indexed(as indexName: String, read: (ResourceID) -> Resource?) -> Partner? {
        guard let name = owner(of: indexName, read: read), let partner = named(name, read: read) else { return nil }
        return partner.indexNames.contains(indexName) ? partner : nil
    }

    private static func owner(of indexName: String, read: (ResourceID) -> Resource?) -> String? {
        read(PartnerIndexRow.id(named: indexName)).flatMap { PartnerIndexRow(body: $0.body) }?.partner
    }
}
