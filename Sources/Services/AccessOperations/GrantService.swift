import Audit
import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore
import Sovereignty

/// Creates, revokes and lists the grants on keys.
package struct GrantService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Stores a grant, whose id and issuer are set here. Callers who may not change the placement's policies pass on
    /// only what those allow themselves.
    ///
    /// Equal requests give one grant, unless their `distinction` differs.
    package func createGrant(
        _ asked: Grant, on text: String, distinction: [UInt8] = [], idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Grant> {
        try await core.serve(.createGrant, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorumIfAvailable, call: &call)
            let policies = runtime.view.policies
            var request = context.request(.putPolicy, on: AccessTarget(placement: runtime.name))
            var grant = asked
            grant.actions = Action.allCases.filter(asked.actions.contains)
            grant.context.sort { NameRules.precedes($0.key, $1.key) }
            grant.issuer = context.principal
            grant.isDelegated = !core.access.decide(request, by: policies).isAllowed
            // The id follows from the contents, so that a repeated call finds its approval and adds no second grant.
            // It leaves the exemption out, so that a grant of an earlier release is found too, and stays as it is.
            grant.describesWithoutContext = false
            grant.id = Hexadecimal.encode(try sha256(of: key.id.bytes + grant.bytes + distinction).prefix(12))
            let stored = runtime.view.grants(on: key.name).first { $0.id == grant.id }
            let canExempt = runtime.view.featureLevel >= FeatureLevel.awsSchedulesAndGrants
            grant.describesWithoutContext =
                stored?.describesWithoutContext ?? (asked.describesWithoutContext && canExempt)
            try grant.check(at: core.wallClock())
            if grant.label != nil {
                try await core.requireFeatureLevel(FeatureLevel.namedGrants, at: runtime, in: context)
            }
            request.target = AccessTarget(key)
            for action in grant.actions where grant.isDelegated {
                request.action = action
                request.context = grant.bindsContext(to: action) ? grant.context : []
                guard policies.decide(request).isAllowed else {
                    call.record.decision = .deny
                    throw KMSError.denied(
                        action, on: call.asSent(request.target), to: context.principal, isKeyNamed: true,
                        detail: "no policy allows it with this context, so createGrant cannot pass it on")
                }
            }
            call.record.effect = .access(
                .grantCreated(id: grant.id, principal: grant.principal, actions: grant.actions.map(\.rawValue)))
            if context.isDryRun { return Written(grant, token: runtime.appliedToken) }
            let token = try await core.proposer.propose(
                .access(.createGrant(key.name, grant)), idempotencyKey: idempotencyKey, call: &call
            ).token
            grant.createdAt = runtime.view.grants(on: key.name).first { $0.id == grant.id }?.createdAt ?? 0
            return Written(grant, token: token)
        }
    }

    /// Ends a grant. This never waits for approval.
    package func revokeGrant(
        _ id: String, on text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.revokeGrant, in: context) { call in
            let (runtime, key) = try await core.admitToKey(text, reading: .quorumIfAvailable, call: &call)
            return try await end(id, on: key, at: runtime, idempotencyKey: idempotencyKey, call: &call)
        }
    }

    /// As `revokeGrant`, which the grant's principal and its retiring principal may do without a policy.
    package func retireGrant(_ id: String, on name: KeyName, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> ConsistencyToken
    {
        try await core.serve(.revokeGrant, in: context) { call in
            let runtime = try await core.enter(.key(.name(name)), reading: .quorumIfAvailable, call: &call)
            let grant = runtime.view.grants(on: name).first { $0.id == id }
            let isParty = [grant?.principal, grant?.label?.retiringPrincipal].contains(context.principal)
            guard isParty, context.narrowing == nil, let grant, let key = runtime.view.key(named: name)?.key else {
                let key = try core.authorizedKey(.name(name), call: &call)
                return try await end(id, on: key, at: runtime, idempotencyKey: idempotencyKey, call: &call)
            }
            try core.requireOpen(in: runtime.view.rules.stage, call: &call)
            try core.requireJurisdiction(in: runtime.name, call: &call)
            call.allow(by: grant.rule)
            call.record.keyID = key.id.bytes
            return try await end(id, on: key, at: runtime, idempotencyKey: idempotencyKey, call: &call)
        }
    }

    private func end(_ id: String, on key: Key, at runtime: PlacementRuntime, idempotencyKey: [UInt8], call: inout Call)
        async throws(KMSError) -> ConsistencyToken
    {
        guard NameRules.isName(id) else { throw KMSError(.invalidRequest, "this is not the id of a grant") }
        call.record.effect = .access(.grantRevoked(id: id))
        if call.context.isDryRun {
            guard runtime.view.grants(on: key.name).contains(where: { $0.id == id }) else {
                throw KMSError(Refusal(.noSuchGrant, .key(key.name)))
            }
            return runtime.appliedToken
        }
        return try await core.proposer.propose(
            .access(.revokeGrant(key.name, id: id)), idempotencyKey: idempotencyKey, call: &call
        ).token
    }

}
