import Audit
package import Compliance
package import KeyModel
import KeyOperations
import KeyReplication
import LoginOperations
package import ServiceCore

/// Says what may still serve after a change. `ReachFacts` reads the facts, and `Reach` judges them.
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

    private let core: NodeCore
    private let logins: LoginService
    private let trustDomain: String

    package init(core: NodeCore, trustDomain: String) {
        self.core = core
        self.trustDomain = trustDomain
        logins = LoginService(core: core, trustDomain: trustDomain)
    }

    /// Answers from the rows as a quorum confirms them, so they have every change that was acknowledged before.
    package func remainders(after change: Change, of name: String, in context: RequestContext)
        async throws(KMSError) -> [Remainder]
    {
        try await core.serve(change.actions[0], in: context) { call in
            call.record.effect = .read(.shown(.reach))
            let scope = try ReachScope(name, for: change)
            let runtime = try await core.enter(scope.subject, reading: .quorum, call: &call)
            let key = try admit(change, to: scope, at: runtime, call: &call)
            guard let rule = runtime.view.placement?.placement else { throw KMSError(Refusal(.groupNotInitialized)) }
            // Ends count from now, so the date is read before the wait for silent holders.
            var reach = Reach(now: core.wallClock(), rule: rule, lifecycle: runtime.view.lifecycle)
            let facts = ReachFacts(
                change: change, scope: scope, key: key, runtime: runtime, context: context, core: core, logins: logins,
                trustDomain: trustDomain)
            for kind in StoredKind.allCases { try facts.add(kind, to: &reach) }
            let withdrawal = try change.withdrawal(of: key)
            let holders = runtime.view.holders
            reach.silentNodes = holders.map(\.node)
            let directory = core.directory.state
            reach.fencedNodes = Set(holders.filter { directory.isFenced(replica: $0.replica) }.map(\.node))
            // Nobody waits for holders whose silence would not matter, as for a key that is in full use.
            if reach.remainders(after: withdrawal).contains(where: { $0.kind == .holder }) {
                let timeout = min(Self.patience, context.remaining / 2)
                reach.silentNodes = await core.holdersBehind(runtime, among: holders, timeout: timeout).map(\.node)
            }
            let remainders = reach.remainders(after: withdrawal)
            // The change has its own record, and which nodes answer is a part of the federation's status.
            if remainders.allSatisfy({ $0.kind == .holder }) { call.omitRecord() }
            return remainders
        }
    }

    /// Whoever may make the change must learn what it has left, even without the right to describe its subject.
    private func admit(_ change: Change, to scope: ReachScope, at runtime: PlacementRuntime, call: inout Call)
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
