import KeyModel

extension Policy {
    /// Names the statements that seem to give a partner's principals more than they can have.
    func warnings(under partners: [Partner]) -> [String] {
        statements.filter { $0.effect == .allow }.flatMap { statement in
            let idle = statement.actions.filter { !$0.actions.allSatisfy(Action.openToPartners.contains) }
            guard !idle.isEmpty else { return [String]() }
            let named = partners.filter { partner in
                statement.principals.contains { Partner.trustDomain(of: $0.text) == partner.trustDomain }
            }
            return named.map {
                "statement \(statement.id) allows \(idle.map(\.rawValue).joined(separator: ", ")) to principals of "
                    + "the partner \($0.name), who can have no more than use and describeKey"
            }
        }
    }
}
