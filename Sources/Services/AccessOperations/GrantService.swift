import Audit
import Bytes
package import KeyModel
import KeyReplication
import Sovereignty

extension KeyService {
    /// Stores a grant, whose id and issuer are set here. Callers who may not change the placement's policies pass on
    /// only what those allow themselves.
    package func createGrant(
        _ asked: Grant, on text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Grant> {
        try await audited(.createGrant, in: context) { record in
            let (runtime, key) = try await self.confirmedKey(text, .createGrant, in: context, record: &record)
            let policies = runtime.view.policies
            var request = AccessRequest(
                principal: context.principal, action: .putPolicy, target: AccessTarget(placement: runtime.name))
            var grant = asked
            grant.actions = Action.allCases.filter(asked.actions.contains)
            grant.context.sort { NameRules.precedes($0.key, $1.key) }
            (grant.issuer, grant.isDelegated) = (context.principal, !self.decide(request, by: policies).isAllowed)
            // The id follows from the contents, so that a repeated call finds its approval and adds no second grant.
            grant.id = Hexadecimal.encode(try Self.digest(key.id.bytes + grant.bytes).prefix(12))
            try grant.check(at: self.wallClock())
            (request.target, request.context) = (AccessTarget(key.name, tags: key.tags), grant.context)
            for action in grant.actions where grant.isDelegated {
                request.action = action
                guard policies.decide(request).isAllowed else {
                    record.decision = .deny
                    throw KMSError.denied(
                        action, on: request.target, to: context.principal, isKeyNamed: true,
                        detail: "no policy allows it with this context, so createGrant cannot pass it on")
                }
            }
            record.effect =
                "\(grant.rule) to \(grant.principal): \(grant.actions.map(\.rawValue).joined(separator: ", "))"
            let token = try await self.change(
                .access(.createGrant(key.name, grant)), at: runtime, idempotencyKey, context, &record
            ).token
            return Written(grant, token: token)
        }
    }

    /// Ends a grant. This never waits for approval.
    package func revokeGrant(
        _ id: String, on text: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.revokeGrant, in: context) { record in
            let (runtime, key) = try await self.confirmedKey(text, .revokeGrant, in: context, record: &record)
            guard NameRules.isName(id) else { throw KMSError(.invalidRequest, "this is not the id of a grant") }
            record.effect = "grant:\(id) revoked"
            return try await self.change(
                .access(.revokeGrant(key.name, id: id)), at: runtime, idempotencyKey, context, &record
            ).token
        }
    }

    /// The principal's grants on the key of a request, each with the part of it that the request does not meet.
    func grants(
        for request: AccessRequest, by policies: CompiledPolicies
    ) -> [(rule: String, mismatch: String?)] {
        guard let name = request.target.keyName, let grants = placements[name.placement]?.view.grants(on: name) else {
            return []
        }
        let now = wallClock()
        return grants.filter { $0.principal == request.principal }.map {
            ($0.rule, $0.mismatch(with: request, at: now, policies: policies, revocations: revocations))
        }
    }

    /// The key as a quorum has it, if the caller may do this to it.
    func confirmedKey(
        _ text: String, _ action: Action, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> (PlacementRuntime, Key) {
        _ = await confirm([try KeyName(parsing: text).placement], in: context)
        return try await changeable(text, action, in: context, record: &record)
    }
}
