import Sovereignty

/// One principal's right to use one key until a date. It counts only where no statement of a policy applies.
package struct Grant: Hashable, Sendable {
    /// Most grants on one key.
    package static let most = 64
    /// The `expiresAt` of a grant without an end. It is the last second that has a year of four digits.
    package static let noEnd = Milliseconds.latest - 1000

    /// What a grant can have from feature level `namedGrants` on. None of it allows the use of a key.
    package struct Label: Hashable, Sendable {
        /// Empty, or up to 256 bytes of printable ASCII.
        package let name: String
        /// The SPIFFE id of somebody who may end the grant, as its own principal may. Empty for nobody.
        package let retiringPrincipal: String
        /// Whether the issuer has named retiring among the actions. Clients expect to read back what they wrote.
        package let listsRetiring: Bool

        package init(name: String, retiringPrincipal: String, listsRetiring: Bool = false) {
            self.name = name
            self.retiringPrincipal = retiringPrincipal
            self.listsRetiring = listsRetiring
        }
    }

    /// Unique on its key.
    package var id = ""
    /// SPIFFE id.
    package var principal: String
    package var actions: [Action]
    /// Entries that a call's context must have, by key.
    package var context: [ContextEntry]
    /// Whether the call's context may have no other entries.
    package var isContextExact: Bool
    /// Whether `describeKey`, which brings no context, is allowed in spite of one. From feature level
    /// `awsSchedulesAndGrants` on.
    package var describesWithoutContext = false
    /// Milliseconds since 1970.
    package var expiresAt: Int64
    /// SPIFFE id of whoever made it.
    package var issuer = ""
    /// Whether the issuer passes on a right of their own. The grant then covers only calls that policies allow the
    /// issuer at that moment, and none while the issuer is revoked.
    package var isDelegated = false
    package var label: Label?
    /// Milliseconds since 1970. Apply sets it from feature level `namedGrants` on, and it is zero before.
    package var createdAt: Int64 = 0

    package init(
        principal: String, actions: [Action], context: [ContextEntry] = [], isContextExact: Bool = false,
        expiresAt: Int64
    ) {
        self.principal = principal
        self.actions = actions
        self.context = context
        self.isContextExact = isContextExact
        self.expiresAt = expiresAt
    }

    /// Its name in decisions and audit records. No policy's name has a colon.
    package var rule: String { "grant:\(id)" }

    /// Whether a call of the action must bring the grant's context.
    package func bindsContext(to action: Action) -> Bool { action != .describeKey || !describesWithoutContext }

    /// The first part of the grant that a request about its key does not meet; nil if the grant covers the request.
    package func mismatch(
        with request: AccessRequest, at now: Int64, policies: CompiledPolicies, revocations: [Revocation] = []
    ) -> String? {
        guard NameRules.same(principal, request.principal) else { return "principal" }
        guard actions.contains(request.action) else { return "action" }
        guard now < expiresAt else { return "end date" }
        guard !bindsContext(to: request.action) || accepts(request.context) else { return "context" }
        guard isDelegated else { return nil }
        guard !revocations.lists(issuer) else { return "its issuer is revoked" }
        var own = request
        own.principal = issuer
        own.narrowing = nil
        return policies.decide(own).isAllowed ? nil : "rights of its issuer"
    }

    private func accepts(_ given: [ContextEntry]) -> Bool {
        guard !isContextExact || given.count == context.count else { return false }
        return context.allSatisfy { ContextCondition(key: $0.key, test: .equals($0.value)).holds(in: given) }
    }

    /// Throws `invalidRequest` unless the grant is well-formed and has not ended.
    func validate(at now: Int64) throws(Refusal) {
        guard NameRules.isName(id) else { throw Refusal(.malformedGrantID) }
        try PrincipalPattern.checkExact(principal)
        if let label {
            guard NameRules.isPrintable(label.name, 0...256) else { throw Refusal(.malformedGrantName) }
            if !label.retiringPrincipal.isEmpty { try PrincipalPattern.checkExact(label.retiringPrincipal) }
        }
        guard !actions.isEmpty, Set(actions).count == actions.count, actions.allSatisfy(Action.grantable.contains)
        else { throw Refusal(.ungrantableActions) }
        guard context.count <= PolicyStatement.maximumConditions, context.allSatisfy({ !$0.key.isEmpty }),
            context.reduce(0, { $0 + $1.key.utf8.count + $1.value.utf8.count }) <= 2048,
            zip(context, context.dropFirst()).allSatisfy({ NameRules.precedes($0.key, $1.key) })
        else {
            throw Refusal(.malformedGrantContext, .count(PolicyStatement.maximumConditions))
        }
        guard now < expiresAt, expiresAt <= Milliseconds.latest else {
            throw Refusal(.grantExpired)
        }
    }
}
