/// Which tenants and keys of a placement one caller is shown by an action whose answers are filtered.
package struct Visibility: Sendable {
    package let placement: PlacementName
    private let policies: CompiledPolicies
    private let principal: String
    private let action: Action
    private let isOperator: Bool
    private let narrowing: [String]?

    /// An operator is shown whatever no statement forbids.
    package init(
        of placement: PlacementName, to principal: String, for action: Action, by policies: CompiledPolicies,
        isOperator: Bool, narrowing: [String]? = nil
    ) {
        self.placement = placement
        self.policies = policies
        self.principal = principal
        self.action = action
        self.isOperator = isOperator
        self.narrowing = narrowing
    }

    /// Whether nothing can be hidden. This follows from the statements alone, so it tells nothing about what exists.
    package var isComplete: Bool {
        let whole = AccessTarget(placement: placement)
        return shows(whole) && policies.forbidsWithin(request(about: whole)).isEmpty
    }

    /// Whether the caller is shown what belongs to exactly this key, tenant or placement.
    package func shows(_ target: AccessTarget) -> Bool {
        let verdict = policies.decide(request(about: target)).verdict
        return verdict == .allowed || isOperator && verdict != .forbidden
    }

    /// The policies with only those statements that select one of the visible `keys`, or nothing but visible keys.
    /// A statement that selects a tenant's secrets requires that the whole tenant is shown.
    /// The keys are walked once.
    package func filter(_ all: [Policy], keys: some Sequence<Key>) -> [Policy] {
        // By tenant, because the selectors of hidden tenants never match, and must not be compared with every key.
        var unmatched: [TenantName?: [KeySelector]] = [:]
        var hiddenSelectors: Set<KeySelector> = []
        for statement in all.flatMap(\.statements) where shows(withoutKeys: statement) == nil {
            unmatched[statement.keys.tenant, default: []].append(statement.keys)
            hiddenSelectors.insert(statement.keys)
        }
        for key in keys {
            guard !unmatched.isEmpty else { break }
            let target = AccessTarget(key)
            for tenant in [nil, target.tenant] {
                guard var selectors = unmatched.removeValue(forKey: tenant) else { continue }
                let firstMatch = selectors.partition { $0.matches(target) }
                hiddenSelectors.subtract(selectors[firstMatch...])
                selectors.removeSubrange(firstMatch...)
                if !selectors.isEmpty { unmatched[tenant] = selectors }
            }
        }
        return all.compactMap { policy in
            var shown = Policy(name: policy.name, version: policy.version, statements: [], changedAt: policy.changedAt)
            shown.statements = policy.statements.filter {
                shows(withoutKeys: $0) ?? !hiddenSelectors.contains($0.keys)
            }
            return shown.statements.isEmpty ? nil : shown
        }
    }

    /// Nil where the answer depends on whether the statement selects a visible key.
    private func shows(withoutKeys statement: PolicyStatement) -> Bool? {
        if let tenant = statement.secrets?.tenant, statement.keys == .any {
            return shows(AccessTarget(placement: placement, tenant: tenant))
        }
        return shows(statement.keys.sample(within: AccessTarget(placement: placement))) ? true : nil
    }

    private func request(about target: AccessTarget) -> AccessRequest {
        AccessRequest(principal: principal, action: action, target: target, narrowing: narrowing)
    }
}
