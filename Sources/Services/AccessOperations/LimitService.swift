import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Sets, removes and lists the rate limits of placements.
package struct LimitService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Stores or replaces a rate limit.
    package func setLimit(
        _ limit: RateLimit, placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setLimit, in: context) { call in
            let subject = try await admit(limit.scope, subject: limit.subject, placement: placement, call: &call)
            let limit = RateLimit(scope: limit.scope, subject: subject, rate: limit.rate, burst: limit.burst)
            call.record.effect = .access(
                .limitSet(limit.scope, subject: limit.subject, rate: limit.rate, burst: limit.burst))
            return try await core.proposer.propose(
                .access(.setLimit(limit)), idempotencyKey: idempotencyKey, call: &call
            ).token
        }
    }

    /// Removes a rate limit; with an empty subject, the default of the scope.
    package func removeLimit(
        _ scope: RateLimit.Scope, subject: String, placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setLimit, in: context) { call in
            let subject = try await admit(scope, subject: subject, placement: placement, isRemoval: true, call: &call)
            call.record.effect = .access(.limitRemoved(scope, subject: subject))
            return try await core.proposer.propose(
                .access(.removeLimit(scope, subject: subject)), idempotencyKey: idempotencyKey, call: &call
            ).token
        }
    }

    /// The rate limits of a placement that the caller may see, by scope and subject. `acceptsPartial` says that the
    /// caller sees the mark on a partial answer.
    package func limits(
        of placement: String, acceptsPartial: Bool = false, in context: RequestContext
    ) async throws(KMSError) -> (limits: [RateLimit], isPartial: Bool) {
        try await core.serve(.listLimits, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            let visibility = core.access.visibility(of: runtime, by: .listLimits, in: context)
            if !visibility.isComplete {
                let outcome = core.outcomeOfPartialAnswer(isAccepted: acceptsPartial, showing: visibility, at: runtime)
                if outcome == .refused { throw core.refusePartialAnswer(call: &call) }
            }
            let shown = runtime.view.limits.all.filter { visibility.shows($0, in: runtime.view) }
            let sorted = shown.sorted { ($0.scope.rawValue, $0.subject) < ($1.scope.rawValue, $1.subject) }
            return (sorted, !visibility.isComplete)
        }
    }

    /// Admits a caller who may change a limit for all that it covers. Returns the subject as it is stored, which
    /// for a key is its own name.
    private func admit(
        _ scope: RateLimit.Scope, subject: String, placement: String, isRemoval: Bool = false, call: inout Call
    ) async throws(KMSError) -> String {
        let runtime = try await core.enterPlacement(placement, call: &call)
        // The name of another placement's key must reach neither log nor record.
        try RateLimit.check(subject, of: scope, in: runtime.name)
        let target = try scope.target(of: subject, in: runtime.name, view: runtime.view)
        // A limit may have been stored under a name before that name stood for a key.
        let removesAsNamed =
            isRemoval && runtime.view.limits.all.contains { $0.scope == scope && $0.subject == subject }
        if let name = target.keyName, !removesAsNamed { return try core.authorizeName(name, call: &call).target.path }
        call.record.describe(target)
        try core.authorize(target, call: &call)
        return subject
    }
}
