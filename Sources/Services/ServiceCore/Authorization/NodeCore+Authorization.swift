import Audit
package import KeyModel
import KeyReplication
import Synchronization

/// The last check of a call. The decision goes into the record, and the caller learns only that it was refused.
extension NodeCore {
    /// Decides by the policies of the placement that the call has entered. `action` replaces the call's own.
    package func authorize(
        _ target: AccessTarget, as action: Action? = nil, context: [ContextEntry] = [], call: inout Call
    ) throws(KMSError) {
        let rules = try call.enteredPlacement().view.rules
        try requireOpen(in: rules.stage, call: &call)
        try authorize(target, as: action, context: context, by: rules.policies, call: &call)
    }

    /// As above for a further target or action of a call. The record keeps the rules that have allowed the others.
    package func authorizeAlso(_ target: AccessTarget, as action: Action? = nil, call: inout Call) throws(KMSError) {
        let earlier = call.isAllowed ? call.record.rules : []
        try authorize(target, as: action, call: &call)
        call.record.rules = earlier + call.record.rules.filter { !earlier.contains($0) }
    }

    /// Decides by the policies of the directory.
    package func authorizeInFederation(as action: Action? = nil, call: inout Call) throws(KMSError) {
        try requireDirectory()
        try authorize(.cluster, as: action, by: directory.policies, call: &call)
    }

    /// Decides by the given policies, whatever the stage of a restore.
    package func authorize(
        _ target: AccessTarget, as action: Action? = nil, context: [ContextEntry] = [], by policies: CompiledPolicies,
        call: inout Call
    ) throws(KMSError) {
        try requirePartner(in: target.placement, call: &call)
        try requireJurisdiction(in: target.placement, call: &call)
        // The replica may have caught up with a revocation since the call has entered the placement.
        try requireNotRevoked(call: &call)
        let request = call.context.request(action ?? call.action, on: target, context: context)
        try apply(access.decide(request, by: policies), to: request, call: &call)
    }

    /// Whether `authorize` would allow the action. It leaves no record.
    package func permits(
        _ action: Action, on target: AccessTarget, entries: [ContextEntry] = [], at runtime: PlacementRuntime,
        in context: RequestContext
    ) -> Bool {
        var call = begin(action, in: context)
        call.placement = runtime
        return (try? authorize(target, context: entries, call: &call)) != nil
    }

    /// Whether a statement forbids the action for the target or for any part of it. It leaves no record.
    package func forbids(
        _ action: Action, on target: AccessTarget, at runtime: PlacementRuntime, in context: RequestContext
    ) -> Bool {
        let request = context.request(action, on: target)
        let policies = runtime.view.policies
        return policies.decide(request).verdict == .forbidden || !policies.forbidsWithin(request).isEmpty
    }

    /// Puts a decision into the record, and throws unless it allows the request.
    package func apply(_ decision: AccessDecision, to request: AccessRequest, call: inout Call) throws(KMSError) {
        call.record.rules = decision.statements
        call.record.decision = decision.isAllowed ? .allow : .deny
        guard decision.isAllowed else { throw denial(of: request.action, on: call.asSent(request.target), call: call) }
    }

    /// Empty unless the feature level is too low for a policy with this action.
    static func upgradeAdvice(for action: Action, at runtime: PlacementRuntime?) -> String {
        let isNewOnKeys = action == .publishKey || action == .subscribeKey || action == .setCachePolicy
        guard action.scope == .secret || action.scope == .tenant || isNewOnKeys, let runtime,
            runtime.view.featureLevel < action.featureLevel
        else { return "" }
        return "no policy can allow that yet, so finish the upgrade first: when every node runs the new program, run "
            + "`claviger federation upgrade`"
    }

    /// Allows a caller who has the role for `action` in the placement, and asks the policies about everybody else.
    package func authorizeRoleOrPolicy(roleFor action: Action, call: inout Call) throws(KMSError) {
        let runtime = try call.enteredPlacement()
        guard let role = access.role(in: call.context, for: action, at: runtime) else {
            return try authorize(AccessTarget(placement: runtime.name), call: &call)
        }
        try requireJurisdiction(in: runtime.name, call: &call)
        try requireNotRevoked(call: &call)
        if let stage = runtime.view.rules.stage, !stage.serves(call.action) { try refuse(in: stage, call: &call) }
        call.allow(by: role)
    }

    /// Refuses all but operators until the placement has opened after a restore or a recovery, because its policies
    /// and grants may be ones that were withdrawn since. Operators are refused what the stage does not serve.
    package func requireOpen(in stage: Restoration.Stage?, call: inout Call) throws(KMSError) {
        guard let stage else { return }
        if stage.serves(call.action), access.isOperator(in: call.context) { return }
        try refuse(in: stage, call: &call)
    }

    private func refuse(in stage: Restoration.Stage, call: inout Call) throws(KMSError) {
        guard let placement = try call.enteredPlacement().view.placement else { return }
        call.record.decision = .deny
        call.record.rules = ["restore"]
        throw KMSError(placement.refusal(in: stage))
    }

    /// The authority of a jurisdiction can give any name, so its names count only in placements that allow it.
    package func requireJurisdiction(in name: PlacementName?, call: inout Call) throws(KMSError) {
        guard let jurisdiction = call.context.jurisdiction, let name else { return }
        guard let placement = placements[name]?.view.placement?.placement else {
            throw KMSError(.noLeader, "placement \(name) is being set up")
        }
        if placement.allowedJurisdictions.contains(jurisdiction) { return }
        call.record.rules = ["authority"]
        throw KMSError(
            .permissionDenied,
            "\(call.context.principal) is refused \(call.record.action): certificates of the authority for "
                + "\(jurisdiction) are not accepted in placement \(name), even if `claviger policy explain` allows "
                + "the principal")
    }

    /// Counts one use against the placement's rate limits. It follows the authorization, so that no stranger can empty
    /// a bucket. `now` is in monotonic nanoseconds.
    package func throttle(tenant: TenantName?, key: KeyName?, now: UInt64, call: inout Call) throws(KMSError) {
        let runtime = try call.admittedPlacement()
        let limits = runtime.view.limits
        guard !limits.isEmpty else { return }
        let principal = call.context.principal
        let refusal = runtime.limiter.withLock {
            $0.admit(principal, tenant: tenant, key: key, under: limits, now: now)
        }
        guard let refusal else { return }
        let limit = "the \(refusal.limit.scope.noun)'s limit of \(refusal.limit.rate) calls a second"
        call.record.effect = .call(.throttled(refusal.limit.scope, rate: refusal.limit.rate))
        throw KMSError(
            reason: .rateLimited(refusal.limit.scope, retryAfterMilliseconds: refusal.waitMilliseconds),
            "\(limit) is reached; retry in \(refusal.waitMilliseconds) ms")
    }
}

extension Restoration.Stage {
    /// Whether anybody is served this action. Until the placement is held, its rows are incomplete or lack the redo, so
    /// an answer from them would be wrong. What remains is the restore itself, its approvals, and the audit log, from
    /// which a redo is made.
    fileprivate func serves(_ action: Action) -> Bool {
        switch action {
        case .restoreBackup, .recoverPlacement, .approve, .listApprovals, .readAudit: true
        default: self == .held
        }
    }
}

extension RateLimit.Scope {
    /// What messages and records call the subject of such a limit.
    package var noun: String { self == .flagged ? "flagged principal" : rawValue }
}
