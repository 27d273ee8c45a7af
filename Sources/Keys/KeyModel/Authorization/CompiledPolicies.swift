import Sovereignty

/// Policies made ready for the hot path: statements sorted out by action once, so that a request asks only those that
/// can apply. Immutable; made anew when a policy changes.
package final class CompiledPolicies: Sendable {
    private struct Rule: Sendable {
        let name: String
        let policy: String
        let effect: PolicyStatement.Effect
        let principals: [PrincipalPattern]
        let selection: Selection
        let conditions: [ContextCondition]

        func applies(to request: AccessRequest) -> Bool {
            selection.matches(request.target) && appliesToCaller(of: request)
        }

        func appliesToPart(of request: AccessRequest) -> Bool {
            appliesToCaller(of: request) && !selection.samples(within: request.target).isEmpty
        }

        func appliesToCaller(of request: AccessRequest) -> Bool {
            principals.contains { $0.matches(request.principal) } && request.counts(effect, of: policy)
                && conditions.allSatisfy { $0.holds(in: request.context) }
        }
    }

    /// By name.
    package let policies: [Policy]
    /// By position of the action in `Action.allCases`; in byte order of the rules' names.
    private let rules: [[Rule]]

    package init(_ policies: [Policy]) {
        self.policies = policies.sorted { NameRules.precedes($0.name, $1.name) }
        let named = policies.flatMap { policy in policy.statements.map { ("\(policy.name)/\($0.id)", policy.name, $0) }
        }
        var rules = [[Rule]](repeating: [], count: Action.allCases.count)
        for (name, policy, statement) in named.sorted(by: { NameRules.precedes($0.0, $1.0) }) {
            for action in Set(statement.coveredActions) {
                let rule = Rule(
                    name: name, policy: policy, effect: statement.effect, principals: statement.principals,
                    selection: Selection(of: statement, for: action), conditions: statement.conditions)
                rules[action.position].append(rule)
            }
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

    /// Corrects the decision about a folder, a tenant or a placement by the statements that select only a part of it.
    package func refine(_ whole: AccessDecision, for request: AccessRequest) -> AccessDecision {
        guard let scope = request.scopeOfParts, whole.verdict != .forbidden else { return whole }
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

    /// The statements that forbid the request for some part of its folder, tenant or placement, present or future.
    package func forbidsWithin(_ request: AccessRequest) -> [String] {
        rules[request.action.position].filter { $0.effect == .forbid && $0.appliesToPart(of: request) }.map(\.name)
    }

    /// The statements that allow the request for some part of its target, unless a forbid takes all of that part.
    private func allowsWithin(_ request: AccessRequest) -> [String] {
        rules[request.action.position].filter { rule in
            guard rule.effect == .allow, rule.appliesToCaller(of: request) else { return false }
            return parts(of: request, selectedBy: rule).contains { decide($0).isAllowed }
        }.map(\.name)
    }

    /// Whether the request is allowed for some part of its target with some encryption context.
    package func allowsAnyPart(of request: AccessRequest) -> Bool {
        rules[request.action.position].contains { rule in
            guard rule.effect == .allow, rule.principals.contains(where: { $0.matches(request.principal) }) else {
                return false
            }
            return parts(of: request, selectedBy: rule).contains(where: allowsWithMoreContext)
        }
    }

    /// The secrets of the request's tenant for which its action is allowed.
    package func secretVisibility(for request: AccessRequest) -> SecretVisibility {
        let applying = rules[request.action.position].filter {
            $0.selection.keys.matches(request.target) && $0.appliesToCaller(of: request)
        }
        return SecretVisibility(
            allowed: applying.filter { $0.effect == .allow }.map(\.selection.path),
            forbidden: applying.filter { $0.effect == .forbid }.map(\.selection.path))
    }

    private func parts(of request: AccessRequest, selectedBy rule: Rule) -> [AccessRequest] {
        rule.selection.samples(within: request.target).map { sample in
            var part = request
            part.target = sample
            return part
        }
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
        if let scope = request.scopeOfParts {
            counting = forbidsWithin(request) + (scope == .filtered ? allowsWithin(request) : [])
        }
        return PolicyEvaluator.explain(request, policies: policies).map { explanation in
            var explanation = explanation
            explanation.appliesInPart = !explanation.applies && counting.contains(explanation.statement)
            return explanation
        }
    }
}
