package import KeyModel
package import KeyReplication

/// Says what a principal may do, by policies, grants and roles. It leaves no record and refuses no call.
package struct AccessRules: Sendable {
    private let placements: PlacementTable
    private let directory: DirectoryView
    private let wallClock: @Sendable () -> Int64

    init(placements: PlacementTable, directory: DirectoryView, wallClock: @escaping @Sendable () -> Int64) {
        self.placements = placements
        self.directory = directory
        self.wallClock = wallClock
    }

    /// The revoked keys and names, as this node has them.
    package var revocations: [Revocation] { directory.state.cluster?.revocations ?? [] }

    /// The one decision behind every call and every explanation. What nothing allows is denied.
    package func decide(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        let decision = decideAsNamed(request, by: policies)
        return request.target.key == nil ? policies.refine(decision, for: request) : decision
    }

    /// Whether the directory's policies let the principal do this.
    package func allowsInFederation(_ action: Action, to principal: String) -> Bool {
        decide(AccessRequest(principal: principal, action: action, target: .cluster), by: directory.policies).isAllowed
    }

    /// What the policies decide. Where none says anything, `operator` allows operators to administer, `certificate`
    /// allows every caller to read what the federation is doing, and a grant allows what it names.
    private func decideAsNamed(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        let decision = policies.decide(request)
        guard decision.verdict == .notAllowed else { return decision }
        if isOperator(request.principal, may: request.action) {
            return AccessDecision(verdict: .allowed, statements: ["operator"])
        }
        if request.action == .readCluster, request.target == .cluster {
            return AccessDecision(verdict: .allowed, statements: ["certificate"])
        }
        let grant = grants(for: request, by: policies).first { $0.mismatch == nil }
        return grant.map { AccessDecision(verdict: .allowed, statements: [$0.rule]) } ?? decision
    }

    /// The principal's grants on the key of a request, each with the part of it that the request does not meet.
    package func grants(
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

    /// Whether the topology names the principal as an operator.
    package func isOperator(_ principal: String) -> Bool {
        let operators = directory.state.cluster?.operators ?? []
        return operators.contains { text in
            // Every signed request asks, so only a text with a wildcard is parsed.
            guard text.utf8.contains(UInt8(ascii: "*")) else { return text == principal }
            return (try? PrincipalPattern(parsing: text))?.matches(principal) ?? false
        }
    }

    /// Operators administer the federation and its policies. To use or change keys they need a policy like anybody.
    private func isOperator(_ principal: String, may action: Action) -> Bool {
        let isAdministrative = ActionGroup.admin.actions.contains(action) || ActionGroup.read.actions.contains(action)
        return isAdministrative && isOperator(principal)
    }

    /// Whether the principal may do this for only some of the tenants and keys within the target, or for none.
    package func isPartial(
        _ action: Action, on target: AccessTarget, at runtime: PlacementRuntime, for principal: String
    ) -> Bool {
        let request = AccessRequest(principal: principal, action: action, target: target)
        let decision = decide(request, by: runtime.view.policies)
        return decision.isPartial || !decision.isAllowed
    }

    /// What the principal is shown of the placement by an action whose answers are filtered.
    package func visibility(of runtime: PlacementRuntime, by action: Action, to principal: String) -> Visibility {
        Visibility(
            of: runtime.name, to: principal, for: action, by: runtime.view.policies,
            isOperator: isOperator(principal, may: action))
    }

    /// The role by which the principal may do this without a policy, and whatever policies forbid.
    package func role(of principal: String, for action: Action, at runtime: PlacementRuntime) -> String? {
        let view = runtime.view
        switch action {
        case .approve, .listApprovals:
            return view.approvers.members.contains { $0.principal == principal } ? "approver" : nil
        case .describeBackups:
            // A former custodian counts as long as a share is on record.
            let isCustodian =
                view.backupSettings.custodians.contains { $0.principal == principal }
                || view.escrows.contains { $0.shares.contains { $0.custodian == principal } }
            return isCustodian ? "custodian" : nil
        default: return nil
        }
    }
}

extension KeyView {
    /// A key with the tags that it has now; none if it does not exist.
    package func target(_ name: KeyName) -> AccessTarget { AccessTarget(name, tags: key(named: name)?.key.tags ?? []) }
}

extension RateLimit.Scope {
    /// What a limit covers. A default, or the limit of a principal, holds for calls on every key of the placement.
    package func target(of subject: String, in placement: PlacementName, view: KeyView) throws(KMSError) -> AccessTarget
    {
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
    package func shows(_ limit: RateLimit, in view: KeyView) -> Bool {
        guard let target = try? limit.scope.target(of: limit.subject, in: placement, view: view) else { return false }
        return shows(target)
    }
}
