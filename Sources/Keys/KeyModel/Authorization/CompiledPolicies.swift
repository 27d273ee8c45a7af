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

        func applies(to request: AccessRequest) -> Bool { keys.matches(request.target) && appliesToCaller(of: request) }

        func appliesToPart(of request: AccessRequest) -> Bool {
            keys.overlaps(request.target) && appliesToCaller(of: request)
        }

        private func appliesToCaller(of request: AccessRequest) -> Bool {
            principals.contains { $0.matches(request.principal) }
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

    /// Corrects the decision about a tenant or a placement by the statements that select only a part of it.
    package func refine(_ whole: AccessDecision, for request: AccessRequest) -> AccessDecision {
        guard request.target.key == nil, whole.verdict != .forbidden else { return whole }
        let scope = request.action.scope
        guard scope == .filtered || scope == .covering else { return whole }
        guard whole.isAllowed else {
            let allowing = scope == .filtered ? allowsWithin(request) : []
            return allowing.isEmpty ? whole : AccessDecision(verdict: .allowed, statements: allowing, isPartial: true)
        }
        let forbidding = forbidsWithin(request)
        if forbidding.isEmpty { return whole }
        // The restore of a tenant knows its keys from the backup, and asks again for each.
        let asksForEachKey = scope == .filtered || request.action == .restoreBackup && request.target.tenant != nil
        return asksForEachKey
            ? AccessDecision(verdict: .allowed, statements: whole.statements, isPartial: true)
            : AccessDecision(verdict: .forbidden, statements: forbidding)
    }

    /// The statements that forbid the request for some keys of its tenant or placement, present or future.
    func forbidsWithin(_ request: AccessRequest) -> [String] {
        rules[request.action.position].filter { $0.effect == .forbid && $0.appliesToPart(of: request) }.map(\.name)
    }

    /// The statements that allow the request for some keys of its tenant or placement, unless a forbid takes them all.
    private func allowsWithin(_ request: AccessRequest) -> [String] {
        rules[request.action.position].filter { rule in
            guard rule.effect == .allow, rule.appliesToPart(of: request) else { return false }
            var part = request
            part.target = rule.keys.sample(within: request.target)
            return decide(part).isAllowed
        }.map(\.name)
    }

    /// Whether the request is allowed as it is, or could be with further entries in its context.
    func allowsWithMoreContext(_ request: AccessRequest) -> Bool {
        rules[request.action.position].contains { rule in
            guard rule.effect == .allow else { return false }
            var extended = request
            for condition in rule.conditions where request.action.hasContext {
                // An entry that is there already comes first, and is the one that counts.
                extended.context.append(condition.example)
            }
            return rule.applies(to: extended) && decide(extended).isAllowed
        }
    }

    /// How each statement bears on the request.
    package func explain(_ request: AccessRequest) -> [StatementExplanation] {
        var counting: [String] = []
        let scope = request.action.scope
        if request.target.key == nil, scope == .filtered || scope == .covering {
            counting = forbidsWithin(request) + (scope == .filtered ? allowsWithin(request) : [])
        }
        return PolicyEvaluator.explain(request, policies: policies).map { explanation in
            var explanation = explanation
            explanation.appliesInPart = !explanation.applies && counting.contains(explanation.statement)
            return explanation
        }
    }
}
