import Sovereignty

/// Policies made ready for the hot path: statements sorted out by action once, so that a request asks only those that
/// can apply. Immutable; made anew when a policy changes.
package final class CompiledPolicies: Sendable {
    private struct Rule: Sendable {
        let name: String
        let effect: PolicyStatement.Effect
        let principals: [PrincipalPattern]
        let keys: KeySelector
        let conditions: [ContextCondition]

        func applies(to request: AccessRequest) -> Bool {
            keys.matches(request.target) && principals.contains { $0.matches(request.principal) }
                && conditions.allSatisfy { $0.holds(in: request.context) }
        }
    }

    /// By name.
    package let policies: [Policy]
    /// By position of the action in `Action.allCases`; in byte order of the rules' names.
    private let rules: [[Rule]]

    package init(_ policies: [Policy]) {
        self.policies = policies.sorted { NameRules.precedes($0.name, $1.name) }
        let named = policies.flatMap { policy in policy.statements.map { ("\(policy.name)/\($0.id)", $0) } }
        var rules = [[Rule]](repeating: [], count: Action.allCases.count)
        for (name, statement) in named.sorted(by: { NameRules.precedes($0.0, $1.0) }) {
            let rule = Rule(
                name: name, effect: statement.effect, principals: statement.principals, keys: statement.keys,
                conditions: statement.conditions)
            for position in Set(statement.coveredActions.map(\.position)).sorted() { rules[position].append(rule) }
        }
        self.rules = rules
    }

    /// Same answer as `PolicyEvaluator.decide`.
    package func decide(_ request: AccessRequest) -> AccessDecision {
        var allowing: [String] = []
        var forbidding: [String] = []
        for rule in rules[request.action.position] where rule.applies(to: request) {
            switch rule.effect {
            case .allow: allowing.append(rule.name)
            case .forbid: forbidding.append(rule.name)
            }
        }
        if !forbidding.isEmpty { return AccessDecision(verdict: .forbidden, statements: forbidding) }
        return AccessDecision(verdict: allowing.isEmpty ? .notAllowed : .allowed, statements: allowing)
    }

    /// The statements that forbid the request for some keys of its tenant, whatever names and tags they select.
    package func forbidsWithinTenant(_ request: AccessRequest) -> [String] {
        rules[request.action.position].filter { rule in
            rule.effect == .forbid && rule.principals.contains { $0.matches(request.principal) }
                && KeySelector(placement: rule.keys.placement, tenant: rule.keys.tenant).matches(request.target)
        }.map(\.name)
    }

    /// How each statement bears on the request.
    package func explain(_ request: AccessRequest) -> [StatementExplanation] {
        PolicyEvaluator.explain(request, policies: policies)
    }
}

extension Action {
    /// Where the action stands in `allCases`.
    fileprivate var position: Int {
        // SAFETY: a case without a payload is stored as its position, in one byte. Comparing cases compares texts.
        Int(unsafeBitCast(self, to: UInt8.self))
    }
}
