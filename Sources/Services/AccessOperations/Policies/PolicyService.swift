import Audit
import Cluster
package import KeyModel
import KeyReplication

/// Whose policies are meant: a placement's, or with an empty name the directory's own, which decide over actions on the
/// cluster.
enum PolicyOwner {
    case placement(PlacementRuntime)
    case directory(DirectoryView)

    /// Nil for the directory.
    var runtime: PlacementRuntime? { if case .placement(let runtime) = self { runtime } else { nil } }

    var policies: CompiledPolicies {
        switch self {
        case .placement(let runtime): runtime.view.policies
        case .directory(let view): view.policies
        }
    }

    /// What a request about the policies themselves is about.
    var target: AccessTarget {
        switch self {
        case .placement(let runtime): AccessTarget(placement: runtime.name)
        case .directory: .cluster
        }
    }

    var featureLevel: UInt32 {
        switch self {
        case .placement(let runtime): runtime.view.featureLevel
        case .directory(let view): view.state.cluster?.featureLevel ?? 0
        }
    }

    func policy(named name: String) -> Policy? { policies.policies.first { $0.name == name } }
}

extension KeyService {
    /// Stores a policy. Takes effect at every holder when it has applied it. Refused where nobody could change policies
    /// afterwards. `text` is what the policy was read from, for the audit log; a long one is not kept in the policy.
    package func putPolicy(
        _ policy: Policy, text: String = "", placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Policy> {
        try await audited(.putPolicy, in: context) { record in
            let owner = try await self.policyOwner(placement, .putPolicy, in: context, record: &record)
            if let problem = policy.problem { throw KMSError(problem) }
            // A node that lags would count on somebody whose rights are gone.
            await self.confirm(owner, in: context)
            try policy.requireKnown(at: owner.featureLevel)
            let others = owner.policies.policies.filter { $0.name != policy.name }
            try self.requireAdministrator(others + [policy], of: owner)
            record.effect = "policy \(policy.name)"
            record.attachText(of: policy, text: text)
            let token: ConsistencyToken
            switch owner {
            case .placement(let runtime):
                token = try await self.propose(
                    .putPolicy(policy), at: runtime,
                    idempotency: try self.idempotency(idempotencyKey, request: Self.request(toPut: policy).utf8),
                    in: context, record: &record
                ).token
                // The entry lacks a long text, so this node adds a record that has it.
                if policy.document.isEmpty, !text.isEmpty { record.change?.term = 0 }
            case .directory:
                try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: owner.featureLevel)
                let written = try await self.proposeToDirectory(.putPolicy(policy), in: context)
                if case .policy(let stored) = written.value { record.notes = ["generation \(stored.version)"] }
                token = written.token
                record.change = AuditedChange(group: token.group, term: 0, index: token.index)
            }
            // The policy was stored, as every holder records, even if another call has deleted it since.
            return Written(owner.policy(named: policy.name) ?? policy, token: token)
        }
    }

    /// What the idempotency key of a put stands for. Clients repeat a call at any node, so the text stays as the first
    /// release makes it.
    package static func request(toPut policy: Policy) -> String {
        "policy\0Policy(name: \(policy.name.debugDescription), version: \(policy.version), "
            + "statements: \(policy.statements.debugDescription), document: \(policy.document.debugDescription))"
    }

    /// Removes a policy; `expected` is the generation that the caller saw, zero for any.
    package func deletePolicy(
        named name: String, placement: String, expected: UInt64, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await audited(.putPolicy, in: context) { record in
            let owner = try await self.policyOwner(placement, .putPolicy, in: context, record: &record)
            await self.confirm(owner, in: context)
            // An earlier try may have deleted it: the log of a placement knows by the idempotency key.
            if let present = owner.policy(named: name) {
                guard expected == 0 || present.version == expected else {
                    throw KMSError(.generationConflict, "policy \(name) has generation \(present.version)")
                }
            } else if idempotencyKey.isEmpty || placement.isEmpty {
                throw KMSError(.keyNotFound, Self.absence(of: name, placement))
            }
            try self.requireAdministrator(owner.policies.policies.filter { $0.name != name }, of: owner)
            record.effect = "policy \(name) deleted"
            // Below this level the log has no place for a generation: the comparison above is all there is.
            let guarded = owner.featureLevel >= FeatureLevel.guardedCommands ? expected : 0
            let token: ConsistencyToken
            switch owner {
            case .placement(let runtime):
                token = try await self.propose(
                    .deletePolicy(name: name), at: runtime,
                    idempotency: try self.idempotency(idempotencyKey, request: "delete policy\0\(name)".utf8),
                    expected: guarded, in: context, record: &record
                ).token
            case .directory:
                record.notes = owner.policy(named: name).map { ["generation \($0.version)"] } ?? []
                token = try await self.proposeToDirectory(
                    .deletePolicy(name: name), expectedGeneration: guarded, in: context
                ).token
                record.change = AuditedChange(group: token.group, term: 0, index: token.index)
            }
            return token
        }
    }

    package func policies(of placement: String, in context: RequestContext) async throws(KMSError) -> [Policy] {
        try await audited(.getPolicy, in: context) { record in
            let owner = try await self.policyOwner(placement, .getPolicy, in: context, record: &record)
            return owner.policies.policies
        }
    }

    package func policy(named name: String, of placement: String, in context: RequestContext) async throws(KMSError)
        -> Policy
    {
        try await audited(.getPolicy, in: context) { record in
            let owner = try await self.policyOwner(placement, .getPolicy, in: context, record: &record)
            if let policy = owner.policy(named: name) { return policy }
            await self.confirm(owner, in: context)
            guard let policy = owner.policy(named: name) else {
                throw KMSError(.keyNotFound, Self.absence(of: name, placement))
            }
            return policy
        }
    }

    /// The owner, if the caller may do this to its policies.
    private func policyOwner(
        _ placement: String, _ action: Action, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> PolicyOwner {
        let owner = try await policyOwner(placement, in: context, record: &record)
        try authorize(action, owner.target, by: owner.policies, in: context, record: &record)
        return owner
    }

    /// The owner, once this node has applied what the caller has seen: that may be the policy which gives the right.
    func policyOwner(
        _ placement: String, in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> PolicyOwner {
        guard !placement.isEmpty else {
            try await waitUntilCurrent(context)
            guard directory.state.cluster != nil else {
                throw KMSError(.stale, "node \(node) has not joined the federation yet")
            }
            return .directory(directory)
        }
        let name = try PlacementName(placement)
        record.placement = name.rawValue
        let runtime = try runtime(of: name)
        try await waitUntilCurrent(context)
        try checkOpen(runtime, in: runtime.view.rules.stage, to: context, record: &record)
        return .placement(runtime)
    }

    /// Throws where the policies would leave nobody who may change them.
    private func requireAdministrator(_ policies: [Policy], of owner: PolicyOwner) throws(KMSError) {
        let operators = directory.state.cluster?.operators ?? []
        guard LockoutCheck.isAnyoneAllowed(.putPolicy, on: owner.target, policies: policies, operators: operators)
        else {
            throw KMSError(
                .invalidKeyState,
                "nobody could change policies here any more: a statement forbids putPolicy (it is part of admin) to "
                    + "every operator and to everybody else who is allowed it")
        }
    }

    /// Brings the policies up to what was acknowledged anywhere, if a quorum answers in time.
    func confirm(_ owner: PolicyOwner, in context: RequestContext) async {
        switch owner {
        case .placement(let runtime): _ = await confirm([runtime.name], in: context)
        case .directory:
            _ = try? await cluster.barrier(DirectoryController.group, timeout: min(.seconds(1), context.remaining / 2))
        }
    }

    private static func absence(of name: String, _ placement: String) -> String {
        placement.isEmpty ? "the federation has no policy \(name)" : "placement \(placement) has no policy \(name)"
    }
}
