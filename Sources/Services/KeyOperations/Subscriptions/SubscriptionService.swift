import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// A subscription as its placement's operators see it.
package struct SubscriptionStatus: Sendable {
    package let subscription: Subscription
    /// Nil until the owner has answered, and after the subscription was removed.
    package let copy: Key?
    package let state: Subscription.State
    /// The last pull from the partner that succeeded, in milliseconds since 1970; zero if no holder remembers one.
    package let lastPull: Int64
    /// Why the latest pull from the partner failed; empty if it did not.
    package let problem: String

    fileprivate init(_ subscription: Subscription, copy: Key?, pulls: PullSurvey.Contact, now: Int64) {
        self.subscription = subscription
        self.copy = copy
        state = subscription.state(of: copy, at: now)
        lastPull = subscription.pulls ? pulls.succeededAt : 0
        problem = subscription.pulls ? pulls.problem : ""
    }
}

/// Begins, lists and ends subscriptions. `SubscriptionPuller` fetches their copies.
package struct SubscriptionService: Sendable {
    private static let pageSize = 200
    /// The longest wait for the first pull of a new subscription.
    private static let firstPullPatience = Duration.seconds(5)

    let core: NodeCore

    /// Subscribes to a partner's key, and waits a while for the first pull, so that the answer tells what came of it.
    package func subscribe(
        _ text: String, to sourceText: String, of partner: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<SubscriptionStatus> {
        let (runtime, name) = try await core.serve(.subscribeKey, in: context) { call in
            let name = try KeyName(parsing: text)
            let runtime = try await core.admit(to: .newKey(name, tags: []), call: &call)
            let source = try KeyName(parsing: sourceText)
            try name.checkAssignable()
            try runtime.view.check(partnerName: partner)
            try await core.requireFeatureLevel(FeatureLevel.publications, at: runtime, in: context)
            _ = try await core.tenantKeys.ensure(name.tenant, at: runtime, in: context)
            _ = try await core.propose(
                .subscribe(name, partner: partner, source: source), at: runtime, idempotencyKey: idempotencyKey,
                call: &call)
            return (runtime, name)
        }
        await awaitFirstPull(of: name, at: runtime, for: min(Self.firstPullPatience, context.remaining * 3 / 4))
        guard let status = await statuses(of: [name], at: runtime, in: context).first else {
            throw KMSError(.generationConflict, "the subscription \(name) was removed during the call")
        }
        return Written(status, token: runtime.appliedToken)
    }

    private func awaitFirstPull(of name: KeyName, at runtime: PlacementRuntime, for time: Duration) async {
        let began = monotonicNow()
        let end = ContinuousClock.now + time
        while .now < end, let (subscription, copy) = runtime.view.subscription(named: name) {
            let contact = runtime.pulls.contact(with: subscription.partner)
            let hasFailed = contact.problem != nil && contact.endedAt ?? 0 > began
            guard !hasFailed, subscription.state(of: copy, at: core.wallClock()) == .waiting,
                (try? await Task.sleep(for: .milliseconds(25))) != nil
            else { return }
        }
    }

    /// Destroys the copy and frees its name. Without `reportsWipe` the owner never hears of that.
    package func remove(
        _ text: String, evenIfUsed: Bool, reportsWipe: Bool, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.destroyKey, in: context) { call in
            let name = try KeyName(parsing: text)
            let runtime = try await core.enter(.newKey(name, tags: []), reading: .quorum, call: &call)
            let copy = runtime.view.subscription(named: name)?.copy
            try core.authorize(AccessTarget(name, tags: copy?.tags ?? []), call: &call)
            if let copy, !evenIfUsed, !copy.heldVersions.isEmpty {
                let silent = await UsageReporter(core: core, runtime: runtime)
                    .collect(copy.id, within: min(.seconds(2), context.remaining / 2))
                guard silent.isEmpty else { throw KMSError.usageUnknown(atHolders: silent) }
            }
            do throws(KMSError) {
                // The record has no key ID, because a later copy gets the same one. A redo goes by the name.
                let written = try await core.propose(
                    .unsubscribe(name, evenIfUsed: evenIfUsed, reportsWipe: reportsWipe), at: runtime,
                    idempotencyKey: idempotencyKey, call: &call)
                if let copy { core.materials.forget(copy.id) }
                return written.token
            } catch {
                // With its own reason, this refusal would advise an override, and a removal has none.
                guard case .refused(let refusal)? = error.reason, refusal.reason == .versionNeededByCluster else {
                    throw error
                }
                throw KMSError(reason: .copyNeededByCluster, error.message)
            }
        }
    }

    /// The subscriptions under a prefix whose names the caller may list.
    package func list(prefix: String, after token: String, in context: RequestContext) async throws(KMSError)
        -> NamedPage<SubscriptionStatus>
    {
        try await core.serve(.listKeys, in: context) { call in
            call.record.effect = .read(.listed(.subscriptions))
            let scope = try KeyListScope(parsing: prefix)
            let runtime = try await core.enter(.placement(scope.placement), reading: .quorumIfAvailable, call: &call)
            let page = try core.page(
                of: runtime.view.subscriptions.map(\.name).sorted(), in: scope, after: token, size: Self.pageSize,
                at: runtime, call: &call
            ) { name in
                let tags = runtime.view.subscription(named: name)?.copy?.tags ?? []
                return ListedName(name: name, target: AccessTarget(name, tags: tags))
            }
            let found = await statuses(of: page.items, at: runtime, in: context)
            return NamedPage(items: found, next: page.next, isPartial: page.isPartial)
        }
    }

    private func statuses(of names: [KeyName], at runtime: PlacementRuntime, in context: RequestContext) async
        -> [SubscriptionStatus]
    {
        let found = names.compactMap(runtime.view.subscription(named:))
        let pulls = await PullSurvey.take(
            of: Set(found.map(\.subscription.partner)), at: runtime, by: core,
            within: min(.seconds(1), context.remaining / 2))
        let now = core.wallClock()
        return found.map { subscription, copy in
            var contact = pulls[subscription.partner]
            if let obstacle = subscription.obstacle(toPullFrom: runtime.view.partner(named: subscription.partner)) {
                contact = PullSurvey.Contact(problem: obstacle)
            }
            return SubscriptionStatus(subscription, copy: copy, pulls: contact, now: now)
        }
    }
}

extension Subscription {
    /// What keeps the copy from serving in full, for a caller whose use is refused; nil if its states alone decide.
    var restriction: String? {
        switch wipe?.cause {
        case .revoked: "the partner \(partner) has revoked its publication"
        case .destroyed: "the partner \(partner) has destroyed its key"
        case .lapsed: "it was wiped seven days after its lease: subscribe again"
        case .removed, .keyExists: nil
        case nil where ownerStatus == .withheld: "the partner \(partner) withholds its key: ask that partner"
        case nil where isDisabledByOwner: "the partner \(partner) has disabled its key: ask that partner"
        case nil: hasDiverged ? "its versions differ from the owner's: see `claviger subscription list`" : nil
        }
    }

    /// Why the placement's present row of the partner is not that of the key's owner; nil if it is.
    package func obstacle(toPullFrom row: Partner?) -> String? {
        guard let site = row?.site else {
            return "\(partner) is no longer a partner with a placement: run `claviger partner add` with its file"
        }
        guard site.cluster == cluster, site.placement == source.placement else {
            return "the name \(partner) now stands for another placement or federation than the owner of this key"
        }
        return nil
    }
}
