/// A question to the policies.
package struct AccessRequest: Hashable, Sendable {
    /// SPIFFE id.
    package var principal: String
    package var action: Action
    package var target: AccessTarget
    /// The caller's encryption context.
    package var context: [ContextEntry]
    /// The names of the only policies that may allow the request; nil for all. Every policy may forbid it.
    package var narrowing: [String]?
    /// Whether the principal is a partner's. It can then have only the rights in `Action.openToPartners`.
    package var isForeign = false

    package init(
        principal: String, action: Action, target: AccessTarget, context: [ContextEntry] = [],
        narrowing: [String]? = nil
    ) {
        self.principal = principal
        self.action = action
        self.target = target
        self.context = context
        self.narrowing = narrowing
    }

    /// Whether a statement with this effect counts for the request if it stands in this policy.
    func counts(_ effect: PolicyStatement.Effect, of policy: String) -> Bool {
        guard let narrowing, effect == .allow else { return true }
        return narrowing.contains(policy)
    }
}

/// The answer, with what decided it: for the audit record, never for the caller.
package struct AccessDecision: Hashable, Sendable {
    /// What the policies say: allowed by one and forbidden by none, forbidden, or not mentioned.
    package enum Verdict: String, Hashable, Sendable { case allowed, forbidden, notAllowed }

    package let verdict: Verdict
    /// The statements that decided, as `policy/statement`, in byte order: all that forbid, else all that allow, else
    /// none.
    package let statements: [String]
    /// Whether the call is allowed for only some of the tenants and keys within what it names.
    package let isPartial: Bool

    package init(verdict: Verdict, statements: [String], isPartial: Bool = false) {
        self.verdict = verdict
        self.statements = statements
        self.isPartial = isPartial
    }

    package var isAllowed: Bool { verdict == .allowed }
}

/// How one statement bears on a request: for people who ask why.
package struct StatementExplanation: Hashable, Sendable {
    /// `policy/statement`.
    package let statement: String
    package let effect: PolicyStatement.Effect
    package let principalMatches: Bool
    package let actionMatches: Bool
    package let keyMatches: Bool
    package let conditionsHold: Bool
    /// The statement selects only some keys of the tenant or placement that was asked about, and counts for those.
    package var appliesInPart = false

    package var applies: Bool { principalMatches && actionMatches && keyMatches && conditionsHold }
}
