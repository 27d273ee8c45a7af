/// What adding or removing a partner changes in the rows of a placement. The entry must require that all rows which
/// were read are unchanged. Two partners then never share a trust domain or an authority.
package struct PartnerEdit: Hashable, Sendable {
    package let name: String
    /// Nil if the partner is removed.
    package let partner: Partner?
    /// The rows of the index that are to name the partner.
    package let addedIndexNames: [String]
    package let removedIndexNames: [String]

    /// Adds or renews a partner. Nil if the placement has it in this form already. A partner without a `federation`
    /// keeps the one that it has, and one without `operatedUnder` keeps that.
    package static func adding(_ asked: Partner, read: (ResourceID) -> Resource?) throws(KMSError) -> PartnerEdit? {
        let present = Partner.named(asked.name, read: read)
        if let present { try checkSameParty(asked, as: present) }
        for indexName in asked.indexNames {
            guard let other = Partner.indexed(as: indexName, read: read), other.name != asked.name else { continue }
            let shared = indexName == asked.indexNames[0] ? "trust domain \(asked.trustDomain)" : "key \(indexName)"
            throw KMSError(
                .alreadyExists,
                "the partner \(other.name) has the \(shared) already, and two partners of a placement cannot share a "
                    + "trust domain or an authority: renew or remove \(other.name)")
        }
        let wanted = try Partner(
            name: asked.name, trustDomain: asked.trustDomain, authorities: asked.authorities,
            federation: asked.federation ?? present?.federation,
            operatedUnder: asked.operatedUnder.isEmpty ? present?.operatedUnder ?? [] : asked.operatedUnder,
            issuer: asked.issuer)
        if present?.declaration == wanted.declaration, present?.operatedUnder == wanted.operatedUnder { return nil }
        let former = present?.indexNames ?? []
        return PartnerEdit(
            name: wanted.name, partner: wanted, addedIndexNames: wanted.indexNames.filter { !former.contains($0) },
            removedIndexNames: former.filter { !wanted.indexNames.contains($0) })
    }

    /// Nil if there is no such partner.
    package static func removing(_ name: String, read: (ResourceID) -> Resource?) -> PartnerEdit? {
        guard read(Partner.id(named: name)) != nil else { return nil }
        let indexNames = Partner.named(name, read: read)?.indexNames ?? []
        return PartnerEdit(name: name, partner: nil, addedIndexNames: [], removedIndexNames: indexNames)
    }

    /// Publications and subscriptions know a partner by its name, so a renewal must not give the name to another party.
    private static func checkSameParty(_ asked: Partner, as present: Partner) throws(KMSError) {
        let advice = "choose another name, or remove the partner first"
        guard asked.trustDomain == present.trustDomain else {
            throw KMSError(
                .alreadyExists, "the partner \(present.name) has the trust domain \(present.trustDomain): \(advice)")
        }
        guard let known = present.federation, let new = asked.federation else { return }
        guard known.clusterID == new.clusterID else {
            throw KMSError(.alreadyExists, "the partner \(present.name) is another federation: \(advice)")
        }
        guard known.placement == new.placement else {
            throw KMSError(
                .alreadyExists,
                "the partner \(present.name) stands for its placement \(known.placement), and a placement knows only "
                    + "one placement of each trust domain: remove the partner first")
        }
    }
}
