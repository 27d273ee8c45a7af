import Audit
package import KeyModel
import KeyReplication

extension KeyService {
    /// Stores or replaces a rate limit.
    package func setLimit(
        _ limit: RateLimit, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.setLimit, in: context) { record in
            let runtime = try await self.authorizeLimit(
                limit.scope, subject: limit.subject, placement: placement, in: context, record: &record)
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
            let runtime = try await self.authorizeLimit(
                scope, subject: subject, placement: placement, in: context, record: &record)
            record.effect = "\(Self.name(scope, subject)) removed"
            return try await self.change(
                .access(.removeLimit(scope, subject: subject)), at: runtime, idempotencyKey, context, &record
            ).token
        }
    }

    /// The rate limits of a placement that the caller may see, by scope and subject.
    package func limits(
        of placement: String, in context: RequestContext
    ) async throws(KMSError) -> (limits: [RateLimit], isPartial: Bool) {
        try await audited(.listLimits, in: context) { record in
            let runtime = try await self.administered(placement, .listLimits, in: context, record: &record)
            let visibility = self.visibility(.listLimits, at: runtime, in: context)
            let shown = runtime.view.limits.all.filter { visibility.shows($0, in: runtime.view) }
            let sorted = shown.sorted { ($0.scope.rawValue, $0.subject) < ($1.scope.rawValue, $1.subject) }
            return (sorted, !visibility.isComplete)
        }
    }

    /// The placement, if the caller may change a limit for all that it covers.
    private func authorizeLimit(
        _ scope: RateLimit.Scope, subject: String, placement: String, in context: RequestContext,
        record: inout AuditRecord
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try await confirmed(placement, in: context, record: &record)
        // The name of another placement's key must reach neither log nor record.
        try RateLimit.check(subject, of: scope, in: runtime.name)
        let target = try scope.target(of: subject, in: runtime.name, view: runtime.view)
        record.describe(target)
        try authorize(.setLimit, target, at: runtime, in: context, record: &record)
        return runtime
    }

    private static func name(_ scope: RateLimit.Scope, _ subject: String) -> String {
        subject.isEmpty ? "default limit of a \(scope.noun)" : "limit of \(scope.noun) \(subject)"
    }
}

extension RateLimit.Scope {
    var noun: String { self == .flagged ? "flagged principal" : rawValue }

    /// What a limit covers. A default, or the limit of a principal, holds for calls on every key of the placement.
    fileprivate func target(
        of subject: String, in placement: PlacementName, view: KeyView
    ) throws(KMSError) -> AccessTarget {
        guard !subject.isEmpty else { return AccessTarget(placement: placement) }
        switch self {
        case .principal, .flagged: return AccessTarget(placement: placement)
        case .tenant: return AccessTarget(placement: placement, tenant: try TenantName(subject))
        case .key: return view.target(try KeyName(parsing: subject))
        }
    }
}

extension Visibility {
    /// Whether the caller is shown the key, tenant or placement that the limit covers.
    func shows(_ limit: RateLimit, in view: KeyView) -> Bool {
        guard let target = try? limit.scope.target(of: limit.subject, in: placement, view: view) else { return false }
        return shows(target)
    }
}
