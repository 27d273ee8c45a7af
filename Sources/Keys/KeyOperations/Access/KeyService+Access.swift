import Audit
package import KeyModel
import KeyReplication

extension KeyService {
    // MARK: Limits

    /// Stores or replaces a rate limit.
    package func setLimit(
        _ limit: RateLimit, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setLimit, in: context) { record in
            let runtime = try await self.administered(placement, .setLimit, in: context, record: &record)
            // The name of another placement's key must reach neither log nor record.
            try RateLimit.check(limit.subject, of: limit.scope, in: runtime.name)
            record.effect = "\(Self.name(limit.scope, limit.subject)): \(limit.rate) a second, burst \(limit.burst)"
            return try await self.change(.setLimit(limit), at: runtime, idempotencyKey, context, &record)
        }
    }

    /// Removes a rate limit; with an empty subject, the default of the scope.
    package func removeLimit(
        _ scope: RateLimit.Scope, subject: String, placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setLimit, in: context) { record in
            let runtime = try await self.administered(placement, .setLimit, in: context, record: &record)
            try RateLimit.check(subject, of: scope, in: runtime.name)
            record.effect = "\(Self.name(scope, subject)) removed"
            return try await self.change(
                .removeLimit(scope, subject: subject), at: runtime, idempotencyKey, context, &record)
        }
    }

    /// The rate limits of a placement, by scope and subject.
    package func limits(of placement: String, in context: RequestContext) async throws(KMSError) -> [RateLimit] {
        try await audited(.listLimits, in: context) { record in
            try await self.administered(placement, .listLimits, in: context, record: &record).view.limits.all
                .sorted { ($0.scope.rawValue, $0.subject) < ($1.scope.rawValue, $1.subject) }
        }
    }

    private static func name(_ scope: RateLimit.Scope, _ subject: String) -> String {
        subject.isEmpty ? "default limit of a \(scope.rawValue)" : "limit of \(scope.rawValue) \(subject)"
    }

    // MARK: Steps that approvals, grants and limits share

    /// The placement, brought up to what was acknowledged anywhere if a quorum answers in time.
    func confirmed(
        _ placement: String, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> PlacementRuntime {
        let name = try PlacementName(placement)
        record.placement = name.rawValue
        let runtime = try runtime(of: name)
        try checkJurisdiction(of: context, in: name, record: &record)
        _ = await confirm([name], in: context)
        return runtime
    }

    /// As `confirmed`, if the caller may do this to the whole placement.
    func administered(
        _ placement: String, _ action: Action, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try await confirmed(placement, in: context, record: &record)
        try authorize(action, AccessTarget(placement: runtime.name), at: runtime, in: context, record: &record)
        return runtime
    }

    func change(
        _ command: AccessCommand, at runtime: PlacementRuntime, _ idempotencyKey: [UInt8], _ context: RequestContext,
        _ record: inout AuditRecord
    ) async throws(KMSError) -> ConsistencyToken {
        try FeatureLevel.require(FeatureLevel.keyLifecycle, inForce: runtime.view.featureLevel)
        let request = KeyCommand(.access(command), header: CommandHeader(proposedAt: 0, principal: context.principal))
        let token = try await propose(
            request.body, at: runtime, principal: context.principal,
            idempotency: try idempotency(idempotencyKey, request: KeyCommandCodec.encode(request)),
            deadline: context.deadline
        ).token
        record.change = AuditedChange(group: token.group, term: 0, index: token.index)
        return token
    }
}
