import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

extension PolicyService {
    /// What a call would be told, how every statement bears on it, and notes on grants and exceptions. For
    /// administrators: callers never learn why.
    ///
    /// `key` is a key, a tenant, a placement, or empty for the federation. For an action on secrets it is a secret or
    /// a folder. `tags` are those of a key to be made.
    package func explain(
        _ principal: String, _ action: Action, key: String, entries: [ContextEntry], tags: [KeyTag] = [],
        in context: RequestContext
    ) async throws(KMSError) -> (decision: AccessDecision, statements: [StatementExplanation], notes: [String]) {
        try await core.serve(.explainPolicy, in: context) { call in
            let asked = try Self.target(named: key, for: action)
            var request = AccessRequest(principal: principal, action: action, target: asked, context: entries).asCalled
            let owner = try await enter(request.target.placement, call: &call)
            // A policy that was put a moment ago at another holder must count.
            await tryQuorumRead(of: owner, in: context)
            call.record.describe(request.target)
            let named = request.target
            let policies = owner.policies
            let present = try authorize(&request, by: policies, at: owner.runtime, call: &call)
            try Self.requireCall(of: action, on: request.target, hasTags: !tags.isEmpty)
            let makesKey = action == .createKey || action == .importKey && present == nil
            if makesKey {
                request.target.tags = tags
                request.context = []
            }
            let domain = Partner.trustDomain(of: principal)
            let partner = owner.runtime?.view.partner(ofTrustDomain: domain)
            request.isForeign = partner != nil
            let isResolved = request.target.path != named.path
            var notes = Self.notes(
                on: request, asked: isResolved ? request.target : asked, hadContext: !entries.isEmpty)
            if isResolved { notes.append("\(named.path) stands for the key \(request.target.path)") }
            if let partner {
                notes.append("principals of the partner \(partner.name) can have no more than use and describeKey")
            }
            let decision = decideCall(request, at: owner.runtime, by: policies, notes: &notes)
            // The verdict stands, because an authority in ca.pem can issue a name of any trust domain.
            if decision.isAllowed, partner == nil, domain != Partner.trustDomain(of: context.principal) {
                let meant = owner.runtime?.view.partner(named: domain)
                let finding = meant.map { "the partner \($0.name) has the trust domain \($0.trustDomain)" }
                notes.append(
                    (finding ?? "\(domain) is no partner here")
                        + ": the caller is refused unless an authority in ca.pem issued it")
            }
            if isResolved, action == .tagKey, decision.isAllowed {
                var onName = request
                onName.target = named.tagged(request.target.tags)
                if !core.access.decide(onName, by: policies).isAllowed {
                    notes.append("tagKey is allowed on the key, but not on the alias's name \(named.path)")
                }
            }
            notes += core.access.grants(for: request, by: policies).map { rule, mismatch in
                "\(rule) \(mismatch.map { "does not apply: \($0)" } ?? "applies")"
            }
            // Statements about other keys are for those who may ask about every key.
            let seesAll =
                owner.runtime.map {
                    core.access.visibility(of: $0, by: .explainPolicy, in: context).isComplete
                } ?? true
            return (decision, policies.explain(request).filter { seesAll || $0.keyMatches }, notes)
        }
    }

    private static func target(named text: String, for action: Action) throws(KMSError) -> AccessTarget {
        guard action.scope != .ownIdentity else {
            throw KMSError(
                .invalidRequest, "no policy decides \(action.rawValue): it only names calls in the audit log")
        }
        if text.isEmpty { return .cluster }
        return action.scope == .secret ? try AccessTarget(parsingSecret: text) : try AccessTarget(parsing: text)
    }

    /// Authorizes the question, and gives its target the key's own name and tags. Returns that key if it exists.
    private func authorize(
        _ request: inout AccessRequest, by policies: CompiledPolicies, at runtime: PlacementRuntime?, call: inout Call
    ) throws(KMSError) -> Key? {
        // A new key gets the name itself, whatever that stands for now.
        if let name = request.target.keyName, request.action != .createKey {
            let found = try core.authorizeName(name, call: &call)
            request.target = found.target
            return found.key
        }
        let present = request.target.keyName.flatMap { runtime?.view.key(named: $0)?.key }
        if let present { request.target = AccessTarget(present) }
        // No statement about explaining selects single secrets, so the question requires the right for the tenant.
        var subject = request.target
        subject.secret = nil
        try core.authorize(subject, by: policies, call: &call)
        return present
    }

    /// The checks before the authorization. Nil stands for the federation.
    private func enter(_ placement: PlacementName?, call: inout Call) async throws(KMSError) -> PolicyOwner {
        guard let placement else {
            try await core.waitForToken(of: call.context)
            try core.requireDirectory()
            return .directory(core.directory)
        }
        let runtime = try await core.enter(.placement(placement), call: &call)
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        return .placement(runtime)
    }

    /// Refuses a combination of action, target and tags that no real call can have.
    private static func requireCall(of action: Action, on target: AccessTarget, hasTags: Bool) throws(KMSError) {
        let acceptsTags = action == .createKey || action == .importKey
        guard !hasTags || acceptsTags else {
            throw KMSError(
                .invalidRequest,
                "only createKey and importKey accept tags; other calls are decided by the tags that the key has")
        }
        guard target.placement != nil else { return }
        if action.scope == .key, target.key == nil {
            throw KMSError(.invalidRequest, "\(action.rawValue) is about one key: name it as placement/tenant/key")
        }
        if action.scope == .tenant, target.tenant == nil {
            throw KMSError(.invalidRequest, "\(action.rawValue) is about a tenant: name it as placement/tenant")
        }
        if action == .describeKey || action == .setRotation || action == .setCachePolicy, target.tenant == nil {
            throw KMSError(.invalidRequest, "\(action.rawValue) is about a key or a tenant: name one")
        }
    }

    /// Says which parts of the question no call has.
    private static func notes(on request: AccessRequest, asked: AccessTarget, hadContext: Bool) -> [String] {
        var notes: [String] = []
        let action = request.action.rawValue
        if request.target.path != asked.path {
            let noun = request.target.tenant == nil ? "placement" : "tenant"
            let whole = request.target.placement == nil ? "the federation" : "\(noun) \(request.target.path)"
            notes.append("\(action) is decided for \(whole) as a whole")
        }

        if hadContext, request.context.isEmpty { notes.append("this call has no encryption context") }
        return notes
    }

    /// `decide`, together with what stands before it in a call: the handshake, roles and the stage of a restore.
    private func decideCall(
        _ request: AccessRequest, at runtime: PlacementRuntime?, by policies: CompiledPolicies, notes: inout [String]
    ) -> AccessDecision {
        if core.access.isRevoked(request.principal, at: runtime) {
            return AccessDecision(verdict: .forbidden, statements: ["revoked"])
        }
        if let runtime {
            if !request.isForeign, let role = core.access.role(of: request.principal, for: request.action, at: runtime)
            {
                return AccessDecision(verdict: .allowed, statements: [role])
            }
            if runtime.view.rules.stage != nil, request.isForeign || !core.access.isOperator(request.principal) {
                return AccessDecision(verdict: .forbidden, statements: ["restore"])
            }
        } else if !request.action.isAskedOfFederation {
            notes.append("only a policy of a placement decides \(request.action.rawValue)")
            return AccessDecision(verdict: .notAllowed, statements: [])
        }
        let decision = core.access.decide(request, by: policies)
        let isAboutSecrets = request.action.scope == .secret
        if decision.verdict == .forbidden, !request.isForeign, policies.decide(request).verdict != .forbidden {
            notes.append("the call covers \(isAboutSecrets ? "secrets" : "keys") for which it is forbidden")
        }
        if decision.isPartial {
            notes.append("only in part: each \(isAboutSecrets ? "secret" : "tenant and key") is decided by itself")
        }
        guard request.action == .pruneAudit, decision.isAllowed, let other = objectorToPruning(request) else {
            return decision
        }
        notes.append("pruning at node \(core.node) also needs pruneAudit in \(other)")
        return AccessDecision(verdict: .notAllowed, statements: [])
    }

    /// The federation or the first placement of this node that does not let the principal prune.
    private func objectorToPruning(_ request: AccessRequest) -> String? {
        var request = request
        request.target = .cluster
        guard core.access.decide(request, by: core.directory.policies).isAllowed else { return "the federation" }
        for runtime in core.placements.all {
            request.target = AccessTarget(placement: runtime.name)
            guard core.access.decide(request, by: runtime.view.policies).isAllowed else {
                return "placement \(runtime.name)"
            }
        }
        return nil
    }
}
