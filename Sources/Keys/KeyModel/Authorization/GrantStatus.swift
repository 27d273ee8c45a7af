/// Whether a grant works at this moment, for lists and reports.
package struct GrantStatus: Hashable, Sendable, CustomStringConvertible {
    /// For how many of its actions the grant works: all, some or none.
    package enum State: String, Hashable, Sendable { case active, limited, inactive }

    package let state: State
    /// Why it does not work. An active grant has a cause only if its issuer is revoked.
    package let cause: String?

    package var description: String { state.rawValue + (cause.map { ": \($0)" } ?? "") }
}

extension Grant {
    /// The status of the grant, which is on this key. `now` is in milliseconds since 1970.
    package func status(
        on key: Key, at now: Int64, policies: CompiledPolicies, revocations: [Revocation]
    ) -> GrantStatus {
        guard now < expiresAt else { return GrantStatus(state: .inactive, cause: "ended") }
        let isIssuerRevoked = revocations.lists(issuer)
        if isDelegated, isIssuerRevoked { return GrantStatus(state: .inactive, cause: "issuer revoked") }
        if revocations.lists(principal) { return GrantStatus(state: .inactive, cause: "principal revoked") }
        let obstacles = actions.compactMap { obstacle(to: $0, on: key, at: now, policies: policies) }
        guard let first = obstacles.first else {
            return GrantStatus(state: .active, cause: isIssuerRevoked ? "outlives its revoked issuer" : nil)
        }
        return GrantStatus(state: obstacles.count == actions.count ? .inactive : .limited, cause: first)
    }

    /// These need an active version. Other uses also work with one that only opens and verifies.
    private static let protectingActions: Set<Action> = [
        .encrypt, .sign, .generateMac, .asymmetricEncrypt, .encapsulate, .reEncryptTo, .generateDataKey,
        .generateDataKeyWithoutPlaintext, .generateDataKeyPair, .generateDataKeyPairWithoutPlaintext,
    ]

    private func obstacle(to action: Action, on key: Key, at now: Int64, policies: CompiledPolicies) -> String? {
        let context = bindsContext(to: action) ? self.context : []
        if !action.hasContext, !context.isEmpty { return "call has no context" }
        var request = AccessRequest(
            principal: principal, action: action, target: AccessTarget(key), context: context)
        if policies.decide(request).verdict == .forbidden { return "forbidden by a policy" }
        if isDelegated {
            request.principal = issuer
            let isCovered =
                isContextExact ? policies.decide(request).isAllowed : policies.allowsWithMoreContext(request)
            if !isCovered { return "issuer lost the right" }
        }
        let use: KeyUse = Self.protectingActions.contains(action) ? .protect : .process
        let isUsable = key.versions.contains {
            key.obstacle(to: use, version: $0.number, at: now, allowingCompromised: true) == nil
        }
        if key.obstacleInAttributes(to: action, at: now) != nil { return "key not usable" }
        return isUsable || action == .describeKey ? nil : "key not usable"
    }
}

extension [Revocation] {
    /// Whether the SPIFFE id itself is revoked, and not merely one of its keys.
    package func lists(_ principal: String) -> Bool { contains { $0.subject == principal } }
}
