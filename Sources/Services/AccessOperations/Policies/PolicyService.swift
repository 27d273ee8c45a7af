import Audit
import Cluster
package import KeyModel
import KeyReplication
import MountOperations
import PolicyText
import Raft
package import ServiceCore

/// Whose policies are meant: a placement's, or with an empty name the directory's own, which decide over actions on the
/// cluster.
enum PolicyOwner {
    case placement(PlacementRuntime)
    case directory(DirectoryView)

    /// The placement that owns the policies, or nil if the directory does.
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

/// Stores, reads and explains the policies of placements and of the federation.
package struct PolicyService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Stores a policy. Takes effect at every holder when it has applied it. Refused where nobody could change policies
    /// afterwards. `text` is what the policy was read from, for the audit log; a long one is not kept in the policy.
    package func putPolicy(
        _ policy: Policy, text: String = "", placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Policy> {
        try await core.serve(.putPolicy, in: context) { call in
            let owner = try await admit(to: placement, call: &call)
            if let problem = policy.problem { throw KMSError(problem) }
            // A node that lags would count on somebody whose rights are gone.
            await tryQuorumRead(of: owner, in: context)
            try policy.requireKnown(at: owner.featureLevel)
            let others = owner.policies.policies.filter { $0.name != policy.name }
            try requireAdministrator(others + [policy], of: owner)
            call.record.effect = .access(.policyStored(name: policy.name))
            call.record.attachText(of: policy, text: text)
            let token: ConsistencyToken
            switch owner {
            case .placement:
                let idempotency = try core.proposer.idempotency(idempotencyKey, request: Self.request(toPut: policy))
                token = try await core.proposer.propose(.putPolicy(policy), idempotency: idempotency, call: &call).token
                // The entry lacks a long text, so this node adds a record that has it.
                if policy.document.isEmpty, !text.isEmpty { call.requireOwnRecord() }
            case .directory:
                try FeatureLevel.require(FeatureLevel.guardedCommands, inForce: owner.featureLevel)
                let written = try await core.proposer.proposeToDirectory(.putPolicy(policy), call: &call)
                if case .policy(let stored) = written.value {
                    call.record.notes = [.access(.policyGeneration(stored.version))]
                }
                token = written.token
                call.record.change = AuditedChange(seenByCallerAt: token)
            }
            // The policy was stored, as every holder records, even if another call has deleted it since.
            return Written(owner.policy(named: policy.name) ?? policy, token: token)
        }
    }

    /// What the idempotency key of a put stands for. Clients repeat a call at any node, so the text stays as the first
    /// release makes it.
    package static func request(toPut policy: Policy) -> String {
        let statements = policy.statements.map(requestText).joined(separator: ", ")
        return "policy\0Policy(name: \(policy.name.debugDescription), version: \(policy.version), "
            + "statements: [\(statements)], document: \(policy.document.debugDescription))"
    }

    private static func requestText(of statement: PolicyStatement) -> String {
        var fields = [
            "id: \(String(reflecting: statement.id))", "effect: \(String(reflecting: statement.effect))",
            "principals: \(String(reflecting: statement.principals))",
            "actions: \(String(reflecting: statement.actions))", "keys: \(requestText(of: statement.keys))",
            "conditions: \(String(reflecting: statement.conditions))",
        ]
        if let secrets = statement.secrets { fields.append("secrets: \(String(reflecting: secrets))") }
        return "KeyModel.PolicyStatement(\(fields.joined(separator: ", ")))"
    }

    private static func requestText(of keys: KeySelector) -> String {
        var fields = [
            "placement: \(String(reflecting: keys.placement))", "tenant: \(String(reflecting: keys.tenant))",
            "name: \(String(reflecting: keys.name))", "tags: \(String(reflecting: keys.tags))",
        ]
        if let mount = keys.mount { fields.append("mount: \(mount)") }
        return "KeyModel.KeySelector(\(fields.joined(separator: ", ")))"
    }

    /// Removes a policy; `expected` is the generation that the caller saw, zero for any.
    package func deletePolicy(
        named name: String, placement: String, expected: UInt64, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.putPolicy, in: context) { call in
            let owner = try await admit(to: placement, call: &call)
            await tryQuorumRead(of: owner, in: context)
            // An earlier try may have deleted it: the log of a placement knows by the idempotency key.
            if let present = owner.policy(named: name) {
                guard expected == 0 || present.version == expected else {
                    throw KMSError(.generationConflict, "policy \(name) has generation \(present.version)")
                }
            } else if idempotencyKey.isEmpty || placement.isEmpty {
                throw KMSError(reason: .notFound(.policy), Self.absence(of: name, placement))
            }
            try requireAdministrator(owner.policies.policies.filter { $0.name != name }, of: owner)
            call.record.effect = .access(.policyDeleted(name: name))
            // Below this level the log has no place for a generation: the comparison above is all there is.
            let guarded = owner.featureLevel >= FeatureLevel.guardedCommands ? expected : 0
            let token: ConsistencyToken
            switch owner {
            case .placement:
                let idempotency = try core.proposer.idempotency(idempotencyKey, request: "delete policy\0\(name)")
                token = try await core.proposer.propose(
                    .deletePolicy(name: name), idempotency: idempotency, expectedGeneration: guarded, call: &call
                ).token
            case .directory:
                call.record.notes = owner.policy(named: name).map { [.access(.policyGeneration($0.version))] } ?? []
                token = try await core.proposer.proposeToDirectory(
                    .deletePolicy(name: name), expectedGeneration: guarded, call: &call
                ).token
                call.record.change = AuditedChange(seenByCallerAt: token)
            }
            return token
        }
    }

    package func policies(of placement: String, in context: RequestContext) async throws(KMSError) -> [Policy] {
        try await core.serve(.getPolicy, in: context) { call in
            let owner = try await admit(to: placement, call: &call)
            return owner.policies.policies
        }
    }

    package func policy(named name: String, of placement: String, in context: RequestContext) async throws(KMSError)
        -> Policy
    {
        try await core.serve(.getPolicy, in: context) { call in
            let owner = try await admit(to: placement, call: &call)
            if let policy = owner.policy(named: name) { return policy }
            await tryQuorumRead(of: owner, in: context)
            guard let policy = owner.policy(named: name) else {
                throw KMSError(reason: .notFound(.policy), Self.absence(of: name, placement))
            }
            return policy
        }
    }

    /// What is doubtful about a policy that the caller has put or read. The placement is empty for the federation.
    package func warnings(about policy: Policy, of placement: String) -> [String] {
        let ofText = PolicyDocument.warnings(about: policy, of: placement)
        guard let name = try? PlacementName(placement), let runtime = core.placements[name] else { return ofText }
        let found = ofText + policy.warnings(under: runtime.view.partners) + missedPrincipals(of: policy, at: runtime)
        do throws(KMSError) {
            return found + (try MountService(core: core).warnings(about: policy, in: name))
        } catch {
            return found + ["its paths were not compared with the mounts: \(error.message)"]
        }
    }

    /// The owner, if the caller may do this to its policies.
    private func admit(to placement: String, call: inout Call) async throws(KMSError) -> PolicyOwner {
        guard !placement.isEmpty else {
            try await core.admitToFederation(call: &call)
            return .directory(core.directory)
        }
        return .placement(try await core.admit(to: .placement(PlacementName(placement)), call: &call))
    }

    /// Throws where the policies would leave nobody who may change them.
    private func requireAdministrator(_ policies: [Policy], of owner: PolicyOwner) throws(KMSError) {
        let operators = core.directory.state.cluster?.operators ?? []
        let partnerDomains = owner.runtime?.view.partners.map(\.trustDomain) ?? []
        guard
            LockoutCheck.isAnyoneAllowed(
                .putPolicy, on: owner.target, policies: policies, operators: operators, partnerDomains: partnerDomains)
        else {
            throw KMSError(
                reason: .wouldLockOut,
                "nobody could change policies here any more: a statement forbids putPolicy (part of admin) to "
                    + "every operator and to every other principal who has that right")
        }
    }

    /// Brings the policies up to what was acknowledged anywhere, if a quorum answers in time.
    func tryQuorumRead(of owner: PolicyOwner, in context: RequestContext) async {
        await core.tryQuorumRead(of: owner.runtime?.group ?? GroupID.directory, in: context)
    }

    private static func absence(of name: String, _ placement: String) -> String {
        placement.isEmpty ? "the federation has no policy \(name)" : "placement \(placement) has no policy \(name)"
    }
}
