import Audit
package import KeyModel
import KeyReplication

extension KeyService {
    /// What a call would be told, how every statement bears on it, and notes on grants and exceptions. For
    /// administrators: callers never learn why.
    ///
    /// `key` is a key, a tenant, a placement, or empty for the federation. `tags` are those of a key to be made.
    package func explain(
        _ principal: String, _ action: Action, key: String, entries: [ContextEntry], tags: [KeyTag] = [],
        in context: RequestContext
    ) async throws(KMSError) -> (decision: AccessDecision, statements: [StatementExplanation], notes: [String]) {
        try await audited(.explainPolicy, in: context) { record in
            let asked = key.isEmpty ? AccessTarget.cluster : try AccessTarget(parsing: key)
            var request = AccessRequest(principal: principal, action: action, target: asked, context: entries).asCalled
            let owner = try await self.policyOwner(
                request.target.placement?.rawValue ?? "", in: context, record: &record)
            // A policy that was put a moment ago at another holder must count.
            await self.confirm(owner, in: context)
            record.describe(request.target)
            let present = request.target.keyName.flatMap { owner.runtime?.view.key(named: $0)?.key }
            request.target.tags = present?.tags ?? []
            let policies = owner.policies
            try self.authorize(.explainPolicy, request.target, by: policies, in: context, record: &record)
            try Self.requireCall(of: action, on: request.target, hasTags: !tags.isEmpty)
            let makesKey = action == .createKey || action == .importKey && present == nil
            if makesKey {
                request.target.tags = tags
                request.context = []
            }
            var notes = Self.notes(on: request, asked: asked, hadContext: !entries.isEmpty)
            let decision = self.decideCall(request, at: owner.runtime, by: policies, notes: &notes)
            notes += self.grants(for: request, by: policies).map { rule, mismatch in
                "\(rule) \(mismatch.map { "does not apply: \($0)" } ?? "applies")"
            }
            // Statements about other keys are for those who may ask about every key.
            let seesAll = owner.runtime.map { self.visibility(.explainPolicy, at: $0, in: context).isComplete } ?? true
            return (decision, policies.explain(request).filter { seesAll || $0.keyMatches }, notes)
        }
    }

    /// Refuses a question that stands for no call.
    private static func requireCall(of action: Action, on target: AccessTarget, hasTags: Bool) throws(KMSError) {
        guard !hasTags || action == .createKey || action == .importKey else {
            throw KMSError(.invalidRequest, "only createKey and importKey bring tags; other calls go by the key's own")
        }
        guard target.placement != nil else { return }
        if action.scope == .key, target.key == nil {
            throw KMSError(.invalidRequest, "\(action.rawValue) is about one key: name it as placement/tenant/key")
        }
        if action == .describeKey || action == .setRotation, target.tenant == nil {
            throw KMSError(.invalidRequest, "\(action.rawValue) is about a key or a tenant: name one")
        }
    }

    /// Says which parts of the question no call has.
    private static func notes(on request: AccessRequest, asked: AccessTarget, hadContext: Bool) -> [String] {
        var notes: [String] = []
        let action = request.action.rawValue
        if request.target.path != asked.path {
            let whole = request.target.placement.map { "placement \($0)" } ?? "the federation"
            notes.append("\(action) is decided for \(whole) as a whole")
        }
        if hadContext, request.context.isEmpty { notes.append("this call has no encryption context") }
        return notes
    }

    /// `decide`, together with what stands before it in a call: the handshake, roles and the stage of a restore.
    private func decideCall(
        _ request: AccessRequest, at runtime: PlacementRuntime?, by policies: CompiledPolicies, notes: inout [String]
    ) -> AccessDecision {
        if revocations.lists(request.principal) { return AccessDecision(verdict: .forbidden, statements: ["revoked"]) }
        if let runtime {
            if let role = role(of: request.principal, for: request.action, at: runtime) {
                return AccessDecision(verdict: .allowed, statements: [role])
            }
            if runtime.view.rules.stage != nil, !isOperator(request.principal) {
                return AccessDecision(verdict: .forbidden, statements: ["restore"])
            }
        } else if !request.action.isAskedOfFederation {
            notes.append("only a policy of a placement decides \(request.action.rawValue)")
            return AccessDecision(verdict: .notAllowed, statements: [])
        }
        let decision = decide(request, by: policies)
        if decision.verdict == .forbidden, policies.decide(request).verdict != .forbidden {
            notes.append("the call covers keys for which it is forbidden")
        }
        if decision.isPartial { notes.append("only in part: each tenant and key is decided by itself") }
        guard request.action == .pruneAudit, decision.isAllowed, let other = objectorToPruning(request) else {
            return decision
        }
        notes.append("pruning at node \(node) also needs pruneAudit in \(other)")
        return AccessDecision(verdict: .notAllowed, statements: [])
    }

    /// The federation or the first placement of this node that does not let the principal prune.
    private func objectorToPruning(_ request: AccessRequest) -> String? {
        var request = request
        request.target = .cluster
        guard decide(request, by: directory.policies).isAllowed else { return "the federation" }
        for runtime in placements.all {
            request.target = AccessTarget(placement: runtime.name)
            guard decide(request, by: runtime.view.policies).isAllowed else { return "placement \(runtime.name)" }
        }
        return nil
    }
}
