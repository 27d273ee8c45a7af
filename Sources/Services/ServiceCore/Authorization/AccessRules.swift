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

    /// The keys and names that the whole federation refuses, as this node has them.
    package var revocations: [Revocation] { directory.state.cluster?.revocations ?? [] }

    /// Whether the federation or this placement has revoked a key or a name. Nil asks only the federation.
    package func isRevoked(_ subject: String, at runtime: PlacementRuntime?) -> Bool {
        revocations.lists(subject) || runtime?.view.revocation(of: subject) != nil
    }

    /// The revocations that bear on a grant of this placement.
    package func revocations(for grant: Grant, in view: KeyView) -> [Revocation] {
        revocations + [grant.issuer, grant.principal].compactMap(view.revocation(of:))
    }

    /// The one decision behind every call and every explanation. What nothing allows is denied.
    package func decide(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        if request.isForeign, !Action.openToPartners.contains(request.action) {
            return AccessDecision(verdict: .forbidden, statements: ["partner"])
        }
        let decision = decideAsNamed(request, by: policies)
        return request.target.key == nil ? policies.refine(decision, for: request) : decision
    }

    /// Whether the directory's policies let the caller do this. A narrowing names none of them.
    package func allowsInFederation(_ action: Action, in context: RequestContext) -> Bool {
        context.narrowing == nil && decide(context.request(action, on: .cluster), by: directory.policies).isAllowed
    }

    /// Whether the caller may do any of these for some part of a placement, a tenant, a transit mount or a folder, by a
    /// policy or by a grant.
    package func allowsAny(
        of actions: [Action], within target: AccessTarget, at runtime: PlacementRuntime, in context: RequestContext
    ) -> Bool {
        let view = runtime.view
        let policies = view.policies
        if actions.contains(where: { policies.allowsAnyPart(of: context.request($0, on: target)) }) { return true }
        guard context.narrowing == nil, target.secret == nil else { return false }
        let now = wallClock()
        return view.grantsByKey.contains { id, grants in
            let own = grants.lazy.filter { $0.principal == context.principal && now < $0.expiresAt }
            guard own.contains(where: { $0.actions.contains(where: actions.contains) }),
                let key = view.key(id)?.target
            else { return false }
            let isInTenant = target.tenant == nil || target.tenant == key.tenant
            return isInTenant && (target.mount == nil || target.mount == key.mount)
        }
    }

    /// What the policies decide. Where none says anything, `operator` allows operators to administer, `certificate`
    /// allows every caller to read what the federation is doing, and a grant allows what it names. None of the
    /// three counts for a narrowed caller.
    private func decideAsNamed(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        let decision = policies.decide(request)
        guard decision.verdict == .notAllowed, request.narrowing == nil else { return decision }
        if !request.isForeign, isOperator(request.principal, may: request.action) {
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
        guard let name = request.target.keyName, let view = placements[name.placement]?.view else { return [] }
        let now = wallClock()
        return view.grants(on: name).filter { $0.principal == request.principal }.map { grant in
            let revoked = revocations(for: grant, in: view)
            return (grant.rule, grant.mismatch(with: request, at: now, policies: policies, revocations: revoked))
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

    /// Whether the caller acts as an operator.
    package func isOperator(in context: RequestContext) -> Bool {
        context.canHaveRoles && isOperator(context.principal)
    }

    /// Operators administer the federation and its policies. To use or change keys they need a policy like anybody.
    private func isOperator(_ principal: String, may action: Action) -> Bool {
        let isAdministrative = ActionGroup.admin.actions.contains(action) || ActionGroup.read.actions.contains(action)
        return isAdministrative && isOperator(principal)
    }

    /// Whether the caller may do this for only some of the tenants and keys within the target, or for none.
    package func isPartial(
        _ action: Action, on target: AccessTarget, at runtime: PlacementRuntime, in context: RequestContext
    ) -> Bool {
        let decision = decide(context.request(action, on: target), by: runtime.view.policies)
        return decision.isPartial || !decision.isAllowed
    }

    /// What the caller is shown of the placement by an action whose answers are filtered.
    package func visibility(of runtime: PlacementRuntime, by action: Action, in context: RequestContext) -> Visibility {
        Visibility(
            of: runtime.name, to: context.principal, for: action, by: runtime.view.policies,
            isOperator: context.canHaveRoles && isOperator(context.principal, may: action),
            narrowing: context.narrowing)
    }

    /// Which secrets of the tenant the caller may list.
    package func secretVisibility(of tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext)
        -> SecretVisibility
    {
        let target = AccessTarget(placement: runtime.name, tenant: tenant)
        return runtime.view.policies.secretVisibility(for: context.request(.listSecrets, on: target))
    }

    /// As below for the caller of a request.
    package func role(in context: RequestContext, for action: Action, at runtime: PlacementRuntime) -> String? {
        context.canHaveRoles ? role(of: context.principal, for: action, at: runtime) : nil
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
    /// A key with the tags and the mount that it has now; without tags if it does not exist.
    package func target(_ name: KeyName) -> AccessTarget { key(named: name)?.target ?? AccessTarget(name, tags: []) }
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
