/// Finds policies that would lock everybody out: a statement that forbids operators to administer could never be taken
/// back.
package enum LockoutCheck {
    /// Whether somebody may still do this: an operator whom nothing forbids it, or whom a statement allows it.
    ///
    /// Exact for patterns too: for each `*` stands a segment that no policy spells out, so only a `*` matches it.
    /// Nobody of a trust domain in `partnerDomains` counts, because a partner's principals cannot administer.
    package static func isAnyoneAllowed(
        _ action: Action, on target: AccessTarget, policies: [Policy], operators: [String],
        partnerDomains: [String] = []
    ) -> Bool {
        let compiled = CompiledPolicies(policies)
        let statements = policies.flatMap(\.statements)
        let allowed = statements.filter { statement in
            statement.effect == .allow && statement.actions.contains { $0.actions.contains(action) }
        }.flatMap(\.principals).map(\.text)
        let longest = (statements.flatMap(\.principals).map(\.text) + operators).map(\.utf8.count).max() ?? 0
        let verdict = { (pattern: String) -> AccessDecision.Verdict in
            if partnerDomains.contains(Partner.trustDomain(of: pattern)) { return .forbidden }
            let principal = sample(of: pattern, segment: [UInt8](repeating: UInt8(ascii: "x"), count: longest + 1))
            return compiled.decide(AccessRequest(principal: principal, action: action, target: target)).verdict
        }
        return operators.contains { verdict($0) != .forbidden } || allowed.contains { verdict($0) == .allowed }
    }

    private static func sample(of pattern: String, segment: [UInt8]) -> String {
        String(decoding: pattern.utf8.flatMap { $0 == UInt8(ascii: "*") ? segment : [$0] }, as: UTF8.self)
    }
}
