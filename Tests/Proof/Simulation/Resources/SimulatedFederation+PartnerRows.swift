import Bytes
import KeyModel
import KeyReplication
import Raft

/// Operators who add, renew and remove a few partners by what any node shows them, and I63. The partners compete for
/// the same trust domains and authorities.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    /// The entry that the service would propose; nil where it would refuse the call or change nothing.
    func nextPartnerChange(in view: KeyView) -> KeyCommand.Body? {
        let name = Partner.rivalPrefix + "\(random.draw(below: 3))"
        var seen: [ResourceID: UInt64] = [:]
        let read = { (id: ResourceID) -> Resource? in
            let resource = view.resource(id)
            seen[id] = resource?.generation ?? 0
            return resource
        }
        var edit: PartnerEdit?
        if view.resource(Partner.id(named: name)) != nil, random.draw(below: 2) == 0 {
            edit = PartnerEdit.removing(name, read: read)
        } else if view.approvers.isEmpty, let partner = rival(named: name) {
            edit = try? PartnerEdit.adding(partner, read: read)
        }
        guard let edit else { return nil }
        var bodies: [ResourceID: [UInt8]?] = [Partner.id(named: name): edit.partner?.body]
        for added in edit.addedIndexNames {
            bodies[PartnerIndexRow.id(named: added)] = PartnerIndexRow(partner: name).body
        }
        for removed in edit.removedIndexNames { bodies[PartnerIndexRow.id(named: removed)] = .some(nil) }
        return .resources(
            seen.sorted { $0.key < $1.key }.map { id, generation in
                switch bodies[id] {
                case .none: .require(id, expectedGeneration: generation)
                case .some(.none): .delete(id, expectedGeneration: generation)
                case .some(.some(let body)): .put(Resource(id, body: body), expectedGeneration: generation)
                }
            })
    }

    private func rival(named name: String) -> Partner? {
        let numbers = Set([random.draw(below: 4), random.draw(below: 4)]).sorted()
        let authorities = numbers.map { number in
            let key = "sha256:" + Hexadecimal.encode([UInt8](repeating: UInt8(0xA0 + number), count: 32))
            return Partner.Authority(certificate: [UInt8(number)], key: key, expiresAt: Milliseconds.latest - 1)
        }
        return try? Partner(
            name: name, trustDomain: "rival\(random.draw(below: 2)).example", authorities: authorities, federation: nil,
            operatedUnder: [], issuer: servicePrincipal)
    }

    /// I63: a trust domain or an authority leads to the one partner that lists it, and to none after it was dropped.
    func checkPartnerRows(in view: KeyView) {
        let rows = view.image().resources.filter(\.id.isOfPartner)
        let stored = rows.filter { $0.id.kind == .partner }.compactMap { Partner(body: $0.body) }
        for partner in stored {
            let isWhole = view.partner(named: partner.name)?.body == partner.body
            checker.require(isWhole, "I63", "the trust domain or an authority of \(partner.name) leads elsewhere")
        }
        let indexed = rows.count { $0.id.kind == .partnerIndex }
        let listed = stored.flatMap(\.indexNames).count
        checker.require(indexed == listed, "I63", "the index has \(indexed) names, and the partners list \(listed)")
    }
}

extension Partner {
    /// What the names of these operators' partners begin with.
    fileprivate static let rivalPrefix = "rival"
}

extension KeyView {
    /// All rows of the first of these operators' partners; empty without one.
    var rowsOfFirstRival: [Resource] {
        guard let partner = partners.first(where: { $0.name.hasPrefix(Partner.rivalPrefix) }) else { return [] }
        return ([Partner.id(named: partner.name)] + partner.indexNames.map(PartnerIndexRow.id)).compactMap(resource)
    }
}

extension ResourceID {
    /// Whether it names one of the rows of a partner.
    var isOfPartner: Bool { kind == .partner || kind == .partnerIndex }
}
