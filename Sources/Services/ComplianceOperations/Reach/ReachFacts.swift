import AccessOperations
import Compliance
import KeyModel
import KeyOperations
import KeyReplication
import LoginOperations
import ServiceCore

/// Reads what a placement stores that outlasts one change.
struct ReachFacts {
    /// The changes that the same things outlast.
    private enum Topic { case key, publication, partner, caller, policy, secret, caching, setting, leases }

    let change: ReachService.Change
    let scope: ReachScope
    /// The key that the question names.
    let key: Key?
    let runtime: PlacementRuntime
    let context: RequestContext
    let core: NodeCore
    let logins: LoginService
    let trustDomain: String

    private var view: KeyView { runtime.view }

    /// The switch has no default, so that a new kind needs an answer: which changes it outlasts, or why none. Only
    /// those changes pay for reading it.
    func add(_ kind: StoredKind, to reach: inout Reach) throws(KMSError) {
        switch kind {
        case .key: addKeys(to: &reach)
        case .tenant:
            let ofKey = key.map { $0.longestCacheAge(tenant: view.tenant($0.tenant)) }
            reach.longestCacheAge = ofKey ?? tenants.map(view.longestCacheAge).max() ?? 0
        case .clusterRecords:
            if follows(.key, .caller, .policy) { addClusters(to: &reach) }
        case .subscription:
            if follows(.partner) {
                reach.copies = view.subscriptions.compactMap { view.subscription(named: $0.name)?.copy }
            }
        case .secret:
            if follows(.caller, .policy) {
                reach.hasSecrets = tenants.contains { view.resourceCount(of: .secret, tenant: $0) > 0 }
            }
        case .pendingLease: addLeases(of: .pendingLease, to: &reach)
        case .lease: addLeases(of: .activeLease, to: &reach)
        case .endedLease: addLeases(of: .endedLease, to: &reach)
        case .grant:
            if follows(.policy) { reach.grants = view.grantsByKey.values.flatMap(\.self) }
            if follows(.caller), maySee(.listGrants, &reach) { reach.legacies += issuedGrants(at: reach.now) }
        case .approvers:
            // A revocation needs no approval, so it must not change who approves.
            if follows(.caller), maySee(.listApprovals, &reach) {
                reach.legacies += view.approvers.members.map { Legacy(.approver, of: $0.principal) }
            }
        case .custodians:
            if follows(.caller), maySee(.describeBackups, &reach) {
                reach.legacies += view.backupSettings.custodians.map { Legacy(.custodian, of: $0.principal) }
            }
        case .credential:
            if follows(.caller), maySee(.manageCredentials, &reach) { reach.legacies += credentials(at: reach.now) }
        case .kmipBinding:
            if follows(.caller), maySee(.getPolicy, &reach) { reach.legacies += try bindings() }
        case .secretID:
            if follows(.caller, .policy) { try addSecretIDs(to: &reach) }
        case .token:
            if follows(.caller, .policy, .setting) { try addLogins(to: &reach) }
        case .wrappedAnswer:
            // Those of a caller end with its name, its credential or its role.
            if follows(.key, .secret, .policy) { reach.wrappedAnswers = try wrappedAnswers() }

        // These are read with the kind that they belong to, and count only while that does.
        case .countedSecretID, .accessKey, .userToken, .tokenTenant, .kmipCaller, .partnerIndex, .leaseRenewal,
            .secretValue, .approvalRequest:
            break
        // Each call is checked against these as they are then. A command that drops an operator reads the policies.
        case .policy, .partner, .loginMethod, .loginRole, .loginKeys, .alias, .mount: break
        // These only refuse.
        case .limit, .revokedName: break
        // These describe something, or are public, and let nobody do anything.
        case .description, .keyPolicy, .objectID, .keyCertificate, .pairAttributes, .issuerCertificate, .database,
            .secretMetadata, .secretDefaults, .secretReceipt, .secretRule, .secretSchedule, .liftedName, .history:
            break
        // Holders are asked after every change, and receipts account for the epoch keys.
        case .holder, .epoch: break
        }
    }

    // MARK: The question

    private func follows(_ topics: Topic...) -> Bool {
        let topic: Topic =
            switch change {
            case .keyState, .keyIfDisabled, .keyRights: .key
            case .publication: .publication
            case .caching: .caching
            case .partner: .partner
            case .caller: .caller
            case .policy: .policy
            case .secret: .secret
            case .setting: .setting
            case .leases: .leases
            }
        return topics.contains(topic)
    }

    private var tenants: [TenantName] { scope.tenant.map { [$0] } ?? view.tenants.map(\.name) }

    /// A tenant that has only logins has no row of its own.
    private func tenants(with kinds: [StoredKind]) -> Set<TenantName> {
        scope.tenant.map { [$0] } ?? Set(kinds.flatMap { rows(of: $0, in: nil) }.compactMap(\.id.tenant))
    }

    private func rows(of kind: StoredKind, in tenant: TenantName?) -> [Resource] {
        view.resourceCatalog.kind(named: kind.rawValue).map { rows(numbered: $0.number, in: tenant) } ?? []
    }

    private func rows(numbered kind: ResourceKindNumber, in tenant: TenantName?) -> [Resource] {
        let query: ResourceQuery = tenant.map { .named(kind, tenant: $0, prefix: "") } ?? .all(kind)
        return view.resources(query, limit: .max)
    }

    private func permits(_ action: Action) -> Bool {
        core.permits(action, on: AccessTarget(placement: scope.placement), at: runtime, in: context)
    }

    /// A missing right is noted whether or not there is anything to see, so that the answer tells nothing.
    private func maySee(_ action: Action, _ reach: inout Reach) -> Bool {
        guard !permits(action) else { return true }
        reach.missingRights.append(action)
        return false
    }

    private func isRevoked(_ name: String) -> Bool { core.access.isRevoked(name, at: runtime) }

    // MARK: The kinds

    private func addKeys(to reach: inout Reach) {
        if let key { reach.publishedKeys = [key] }
        if follows(.partner, .policy) { reach.publishedKeys = view.publishedKeys }
        if follows(.caller, .policy) { reach.hasReleasableKeys = tenants.contains(where: view.hasReleasableKeys) }
    }

    /// The plugin of a cluster is a caller too. Whoever may not see the records still learns that something is left.
    private func addClusters(to reach: inout Reach) {
        let keys =
            key.map { [$0] } ?? rows(of: .clusterRecords, in: nil).compactMap { view.key(attachedBy: $0.id)?.key }
        for key in keys where key.tenant == scope.tenant ?? key.tenant {
            let visible = core.visibleClusterRecords(of: key, in: context).map(\.record)
            reach.clusters += visible
            if visible.isEmpty { reach.hiddenClusters += view.clusterRecords(of: key).all }
        }
    }

    private func addLeases(of kind: ResourceKindNumber, to reach: inout Reach) {
        guard follows(.caller, .policy) || follows(.leases) && kind == .endedLease else { return }
        let leases = rows(numbered: kind, in: scope.tenant).compactMap(AccountLease.init(stored:))
        reach.leases += leases.filter { lease in scope.secret.map { "\(lease.id)/".hasPrefix("\($0)/") } ?? true }
    }

    private func issuedGrants(at now: Int64) -> [Legacy] {
        let live = view.grantsByKey.values.flatMap(\.self).filter { grant in
            let isStopped = isRevoked(grant.principal) || grant.isDelegated && isRevoked(grant.issuer)
            return grant.expiresAt > now && grant.issuer != grant.principal && !isStopped
        }
        return live.map { Legacy(.grant, of: $0.issuer, until: $0.expiresAt) }
    }

    private func credentials(at now: Int64) -> [Legacy] {
        rows(of: .credential, in: scope.tenant).compactMap { row -> Legacy? in
            guard !row.isExpired(at: now), let credential = Credential(row, kinds: view.resourceCatalog) else {
                return nil
            }
            let user = credential.user.uri(in: trustDomain)
            guard user != credential.issuer, !isRevoked(user) else { return nil }
            return Legacy(.credential, of: credential.issuer, until: credential.expiresAt)
        }
    }

    private func bindings() throws(KMSError) -> [Legacy] {
        let stored = try StoredBinding.all(among: rows(of: .kmipBinding, in: nil) + rows(of: .kmipCaller, in: nil))
        return stored.map(\.value).filter { $0.subject != $0.issuer && !isRevoked($0.subject) }.map {
            Legacy(.binding, of: $0.issuer)
        }
    }

    private func addSecretIDs(to reach: inout Reach) throws(KMSError) {
        for tenant in tenants(with: [.secretID, .countedSecretID]) {
            reach.secretIDEnds += try logins.endsOfSecretIDs(of: tenant, at: runtime)
        }
    }

    /// Other logins prove who the caller is, but a secret id can come from anybody who was allowed to make one.
    private func addLogins(to reach: inout Reach) throws(KMSError) {
        let isAboutMethod = follows(.setting)
        guard !isAboutMethod || scope.tenant != nil && permits(.manageCredentials) else { return }
        for tenant in tenants(with: [.loginMethod]) {
            for login in try logins.endsOfLogins(of: tenant, at: runtime) {
                if isAboutMethod { reach.tokenEndsByMethod[login.method] = .some(login.end) }
                if login.isAppRole { reach.appRoleTokenEnds.append(login.end) }
            }
        }
    }

    /// Whoever asks about one key or secret learns nothing of the answers about others.
    private func wrappedAnswers() throws(KMSError) -> [WrappedAnswer] {
        var answers: [WrappedAnswer] = []
        for tenant in tenants(with: [.wrappedAnswer]) {
            answers += try logins.wrappingTokens(of: tenant, at: runtime).map {
                WrappedAnswer(path: $0.row.path, createdAt: $0.row.createdAt, expiresAt: $0.expiresAt ?? 0)
            }
        }
        if let secret = scope.secret { return answers.filter { $0.mayHaveValue(ofSecret: secret) } }
        guard let key, !answers.isEmpty else { return answers }
        let aliases = Set(rows(of: .alias, in: key.tenant).map(\.id.name))
        return answers.filter { $0.mayHavePlaintext(of: key.name, aliases: aliases) }
    }
}
