import Audit
package import KeyModel
import KeyReplication

extension KeyService {
    /// Stores or replaces a rate limit.
    package func setLimit(
        _ limit: RateLimit, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setLimit, in: context) { record in
            let runtime = try await self.administered(placement, .setLimit, in: context, record: &record)
            // The name of another placement's key must reach neither log nor record.
            try RateLimit.check(limit.subject, of: limit.scope, in: runtime.name)
            record.effect = "\(Self.name(limit.scope, limit.subject)): \(limit.rate) a second, burst \(limit.burst)"
            return try await self.change(.access(.setLimit(limit)), at: runtime, idempotencyKey, context, &record).token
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
                .access(.removeLimit(scope, subject: subject)), at: runtime, idempotencyKey, context, &record
            ).token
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
        subject.isEmpty ? "default limit of a \(scope.noun)" : "limit of \(scope.noun) \(subject)"
    }

}

extension RateLimit.Scope {
    var noun: String { self == .flagged ? "flagged principal" : rawValue }
}
