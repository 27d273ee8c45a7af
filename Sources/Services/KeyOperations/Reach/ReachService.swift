import Audit
package import Compliance
package import KeyModel
import KeyReplication
package import ServiceCore

/// Gathers the facts by which `Reach` says what may still serve after a change.
package struct ReachService: Sendable {
    /// The kind of change that a caller asks about. It decides what the name in the question is.
    package enum Change: Sendable {
        case keyState(only: KeyVersionNumber?)
        case keyIfDisabled, keyRights
        case publication(partner: String)
        case partner(String)
        case caller, policy, secret, caching, setting, leases
    }

    /// A holder that is connected answers in milliseconds. The others are named.
    private static let patience = Duration.milliseconds(1500)

    let core: NodeCore

    /// Answers from the rows as a quorum confirms them, so they have every change that was acknowledged before.
    package func remainders(after change: Change, of name: String, in context: RequestContext)
        async throws(KMSError) -> [Remainder]
    {
        try await core.serve(change.actions[0], in: context) { call in
            call.record.effect = .read(.shown(.reach))
            let scope = try Scope(name, for: change)
            let runtime = try await core.enter(scope.subject, reading: .quorum, call: &call)
            let key = try admit(change, to: scope, at: runtime, call: &call)
            guard let rule = runtime.view.placement?.placement else { throw KMSError(Refusal(.groupNotInitialized)) }
            // Ends count from now, so the date is read before the wait for silent holders.
            var reach = Reach(now: core.wallClock(), rule: rule, lifecycle: runtime.view.lifecycle)
            if let key {
                addFacts(of: key, to: &reach, at: runtime, in: context)
            } else {
                Self.addFacts(within: scope, for: change, to: &reach, from: runtime.view)
                for key in Self.keysOfClusters(within: scope, for: change, in: runtime.view) {
                    addClusters(of: key, to: &reach, at: runtime, in: context)
                }
            }
            let withdrawal = try change.withdrawal(of: key)
            let holders = runtime.view.holders
            reach.silentNodes = holders.map(\.node)
            let directory = core.directory.state
            reach.fencedNodes = Set(holders.filter { directory.isFenced(replica: $0.replica) }.map(\.node))
            // Nobody waits for holders whose silence would not matter, as for a key that is in full use.
            if reach.remainders(after: withdrawal).contains(where: { $0.kind == .holder }) {
                let query = AppliedIndexQuery(placement: runtime.name, index: runtime.appliedToken.index, core: core)
                let timeout = min(Self.patience, context.remaining / 2)
                reach.silentNodes = await query.unanswered(of: holders, timeout: timeout).map(\.node)
            }
            let remainders = reach.remainders(after: withdrawal)
            // The change has its own record, and which nodes answer is a part of the federation's status.
            if remainders.allSatisfy({ $0.kind == .holder }) { call.omitRecord() }
            return remainders
        }
    }

    /// Whoever may make the change must learn what it has left, even without the right to describe its subject.
    private func admit(_ change: Change, to scope: Scope, at runtime: PlacementRuntime, call: inout Call)
        throws(KMSError) -> Key?
    {
        let target = scope.target(for: change, in: runtime.view)
        let action = change.actions.first { core.permits($0, on: target, at: runtime, in: call.context) }
        try core.authorize(target, as: action, call: &call)
        guard let name = scope.key else { return nil }
        guard let key = runtime.view.key(named: name)?.key else {
            throw KMSError(reason: .notFound(.key), "there is no key \(name)")
        }
        call.record.keyID = key.id.bytes
        return key
    }

    private func addFacts(of key: Key, to reach: inout Reach, at runtime: PlacementRuntime, in context: RequestContext)
    {
        reach.longestCacheAge = key.longestCacheAge(tenant: runtime.view.tenant(key.tenant))
        reach.publishedKeys = [key]
        addClusters(of: key, to: &reach, at: runtime, in: context)
    }

    /// A caller who may not see the records still learns that something is left.
    private func addClusters(
        of key: Key, to reach: inout Reach, at runtime: PlacementRuntime, in context: RequestContext
    ) {
        let visible = core.visibleClusterRecords(of: key, in: context).map(\.record)
        reach.clusters += visible
        if visible.isEmpty { reach.hiddenClusters += runtime.view.clusterRecords(of: key).all }
    }

    /// The plugin of a cluster is a caller too.
    private static func keysOfClusters(within scope: Scope, for change: Change, in view: KeyView) -> [Key] {
        switch change {
        case .caller, .policy:
            let keys = view.resources(.all(.clusterRecords), limit: .max).compactMap {
                view.key(attachedBy: $0.id)?.key
            }
            return keys.filter { $0.tenant == scope.tenant ?? $0.tenant }
        default: return []
        }
    }

    /// Only the changes that need them pay for reading the grants and the leases.
    private static func addFacts(within scope: Scope, for change: Change, to reach: inout Reach, from view: KeyView) {
        let tenant = scope.tenant
        let tenants = tenant.map { [$0] } ?? view.tenants.map(\.name)
        reach.longestCacheAge = tenants.map(view.longestCacheAge).max() ?? 0
        reach.hasReleasableKeys = tenants.contains(where: view.hasReleasableKeys)
        reach.hasSecrets = tenants.contains { view.resourceCount(of: .secret, tenant: $0) > 0 }
        switch change {
        case .partner:
            reach.publishedKeys = view.publishedKeys
            reach.copies = view.subscriptions.compactMap { view.subscription(named: $0.name)?.copy }
        case .policy:
            reach.publishedKeys = view.publishedKeys
            reach.grants = view.grantsByKey.values.flatMap(\.self)
            reach.leases = leases(of: tenant, in: view)
        case .caller: reach.leases = leases(of: tenant, in: view)
        case .leases:
            reach.leases = leases(of: tenant, in: view).filter {
                $0.state == .ended && "\($0.id)/".hasPrefix("\(scope.secret ?? "")/")
            }
        case .keyState, .keyIfDisabled, .keyRights, .publication, .secret, .caching, .setting: break
        }
    }

    private static func leases(of tenant: TenantName?, in view: KeyView) -> [AccountLease] {
        AccountLease.State.allCases.flatMap { state in
            let query: ResourceQuery = tenant.map { .named(state.kind, tenant: $0, prefix: "") } ?? .all(state.kind)
            return view.resources(query, limit: .max).compactMap(AccountLease.init(stored:))
        }
    }
}

extension ReachService.Change {
    /// Any of them allows the question. The first one names its record.
    fileprivate var actions: [Action] {
        switch self {
        case .keyState, .keyIfDisabled:
            [
                .describeKey, .disableKey, .deactivateKey, .compromiseKey, .scheduleDestruction, .destroyKey,
                .setKeyFloor,
            ]
        case .keyRights: [.describeKey, .revokeGrant, .tagKey]
        case .publication: [.describeKey, .revokePublication]
        case .partner, .policy: [.getPolicy, .putPolicy]
        case .caller: [.getPolicy, .putPolicy, .manageCredentials]
        case .secret: [.describeSecret, .deleteSecret, .destroySecret, .configureSecret]
        case .caching: [.describeKey, .setCachePolicy, .tagKey, .destroyKey]
        case .setting: [.listLimits, .setLimit, .getPolicy, .setApprovers]
        case .leases: [.listLeases, .revokeLease]
        }
    }

    fileprivate func withdrawal(of key: Key?) throws(KMSError) -> Withdrawal {
        switch (self, key) {
        case (.keyState(let number), let key?): return .keyState(key, only: number)
        case (.keyIfDisabled, var key?):
            key.isEnabled = false
            return .keyState(key, only: nil)
        case (.keyRights, let key?): return .keyRights(key)
        case (.publication(let partner), let key?): return .publication(key, partner: partner)
        case (.partner(let partner), _): return .partner(partner)
        case (.caller, _): return .caller
        case (.policy, _): return .policy
        case (.secret, _): return .secret
        case (.caching, _): return .caching
        case (.setting, _): return .setting
        case (.leases, _): return .leases
        case (.keyState, nil), (.keyIfDisabled, nil), (.keyRights, nil), (.publication, nil):
            throw KMSError(.internalError, "the question about a key has found none")
        }
    }
}

/// The placement, tenant, key or secret that a question names.
private struct Scope {
    let placement: PlacementName
    private(set) var tenant: TenantName?
    private(set) var key: KeyName?
    private(set) var secret: String?

    init(_ text: String, for change: ReachService.Change) throws(KMSError) {
        let parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        placement = try PlacementName(parts.first ?? "")
        if parts.count > 1 { tenant = try TenantName(parts[1]) }
        switch change {
        case .keyState, .keyIfDisabled, .keyRights, .publication: key = try KeyName(parsing: text)
        case .secret, .leases: secret = try SecretName(parsing: text).path
        case .caching: if parts.count != 2 { key = try KeyName(parsing: text) }
        case .partner, .policy:
            guard parts.count == 1 else { throw KMSError(.invalidRequest, "this change is about a whole placement") }
        case .caller, .setting:
            guard parts.count < 3 else { throw KMSError(.invalidRequest, "name a placement, or placement/tenant") }
        }
    }

    var subject: CallSubject {
        if let key { return .key(.name(key)) }
        return tenant.map { .tenant(placement, $0) } ?? .placement(placement)
    }

    func target(for change: ReachService.Change, in view: KeyView) -> AccessTarget {
        if let key { return view.target(key) }
        if let tenant, let secret { return AccessTarget(placement: placement, tenant: tenant, secret: secret) }
        // The rights to change who comes in are those of the whole placement.
        if case .caller = change { return AccessTarget(placement: placement) }
        return AccessTarget(placement: placement, tenant: tenant)
    }
}
