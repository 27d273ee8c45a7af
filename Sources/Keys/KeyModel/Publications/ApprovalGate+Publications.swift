import Bytes

/// What approvers read about partners' copies. These lines are stored and signed: another wording needs a new feature
/// level.
extension ApprovalGate {
    static func summary(ofPublishing name: KeyName, to partner: String) -> String {
        "publish \(name) to partner \(partner)"
    }

    func describe<Table: KeyTable>(_ change: PublicationCommand, in table: inout Table) throws(Refusal) -> [String]? {
        try FeatureLevel.validate(FeatureLevel.publications, inForce: table.featureLevel())
        let principal = command.header.principal
        let date = KeyStateMachine.date(of: command.header, clock: now, in: &table)
        switch change {
        case .publish(let name, let partner, let terms):
            _ = try KeyStateMachine.published(name, to: partner, terms, by: principal, now: date, in: &table)
            let site = try KeyStateMachine.site(of: partner, in: &table)
            let domain = Self.quoted(site.trustDomain)
            return [
                Self.summary(ofPublishing: name, to: partner),
                "all present and future versions leave for placement \(site.placement) of \(domain)",
                "partner's cluster: \(Hexadecimal.encode(site.cluster))",
                "jurisdictions: \(Self.list(site.jurisdictions)), operated under: \(Self.list(site.operatedUnder))",
                "actions: \(Self.list(terms.actions.map(\.rawValue)))",
                "lease: \(Self.duration(terms.leaseLength))",
            ]
        case .attestWipe(let partner, let name):
            let keys = try KeyStateMachine.attested(partner, key: name, by: principal, now: date, in: &table)
            let count = { (key: Key?) in key?.versions.count { $0.delivery(to: partner)?.wipe.isComplete == true } ?? 0
            }
            let versions = keys.reduce(0) { $0 + count($1) - count(table.key($1.id)) }
            return [
                "attest that partner \(partner) has wiped \(name.map { "its copy of \($0)" } ?? "its copies")",
                "keys: \(keys.count), versions: \(versions)",
            ]
        case .unsubscribe(let name, let evenIfUsed, _):
            // The copy may be the last one, if its owner is lost.
            let subscription = try KeyStateMachine.removable(name, evenIfUsed: evenIfUsed, now: date, in: &table)
            guard KeyStateMachine.copy(of: subscription, in: &table)?.heldVersions.isEmpty == false else { return nil }
            return [
                "destroy the copy \(name) now\(evenIfUsed ? ", even if used" : "")",
                "and end the subscription to \(subscription.source) of partner \(subscription.partner)",
            ]
        case .revoke, .waivePartners, .recordDelivery, .subscribe, .applyPull: return nil
        }
    }
}
